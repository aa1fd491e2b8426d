package cmdutil

import (
	"io"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/internal/reach"
)

func TestARestoreCommandHasNoAddressFromBehindATunnel(t *testing.T) {
	var out strings.Builder
	f := NewFactory(nil, strings.NewReader(""), io.Discard, &out)
	f.Settings.Tunnel = new(reach.Tunnel)
	f.PrintRestore(SavedCopy{ids: []inspect.ID{{Key: "k"}}, files: []serverFile{{"127.0.0.1:7001", "copy"}}})
	for _, want := range []string{"redis-cli -h HOST -p PORT < copy", "to 127.0.0.1:7001"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("want %q in %s", want, &out)
		}
	}
}
