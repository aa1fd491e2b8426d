package democmd

import (
	"strings"
	"testing"
	"time"

	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/cmdutil"
)

func TestFileOfFaultsThatNeverHappen(t *testing.T) {
	for script, want := range map[string]string{"": "no faults", "# 1s kill n1": "no faults", "1s kill n1\n9s kill n2": "1 of 2 faults; the last is at 9s", "1s kill n1": ""} {
		var said strings.Builder
		f, opts := cmdutil.NewFactory(nil, nil, nil, &said), options{duration: 5 * time.Second}
		opts.conf.Faults, _ = readFaults(f, clitest.TempFile(t, script))
		if warnLateFaults(f, opts); !strings.Contains(said.String(), want) || want == "" && said.Len() > 0 {
			t.Errorf("%q: %s", script, &said)
		}
	}
}

func TestFileFormsOfFaults(t *testing.T) {
	for form := range clitest.Encodings("") {
		t.Run(form, func(t *testing.T) {
			file := func(s string) string { return clitest.TempFile(t, clitest.Encodings(s)[form]) }
			if got, err := readFaults(new(cmdutil.Factory), file("# one\n1s kill n1")); got != "# one\n1s kill n1" {
				t.Errorf("the script is %q, %v", got, err)
			}
		})
	}
}
