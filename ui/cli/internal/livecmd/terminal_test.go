package livecmd

import (
	"errors"
	"io"
	"runtime"
	"strings"
	"testing"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

// A live view is refused where the cursor cannot be moved.
func TestNeedCursor(t *testing.T) {
	for env, want := range map[string]int{"TERM=xterm": exit.OK, "TERM=linux": exit.OK, "TERM=dumb": exit.Usage, "TERM=": exit.Usage, "LANG=C": exit.Usage} {
		if want != exit.OK && !strings.Contains(env, "dumb") && runtime.GOOS == "windows" {
			continue
		}
		err := requireCursor(cmdutil.NewFactory([]string{env}, nil, io.Discard, io.Discard))
		if want == exit.OK {
			if err != nil {
				t.Errorf("%s: %v", env, err)
			}
			continue
		}
		var exitErr *exit.Error
		if !errors.As(err, &exitErr) || exitErr.Code != want || !strings.Contains(err.Error(), "dlock ls") {
			t.Errorf("%s: %v", env, err)
		}
	}
}
