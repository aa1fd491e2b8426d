package cmdutil

import (
	"io"
	"strings"
	"testing"

	"dlock/ui/reach"
)

func TestARestoreCommandHasNoAddressFromBehindATunnel(t *testing.T) {
	var out strings.Builder
	f := NewFactory(nil, strings.NewReader(""), io.Discard, &out)
	f.Settings.Tunnel = new(reach.Tunnel)
	f.PrintRestore(SavedCopy{File: "copy", addrs: []string{"127.0.0.1:7001"}})
	for _, want := range []string{"redis-cli -h HOST -p PORT < copy", "to 127.0.0.1:7001"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("want %q in %s", want, &out)
		}
	}
}
