package cli

import (
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/exit"
)

func TestOnly(t *testing.T) {
	old := lockOf("lock:old", in(1e9), "t", "t", "t")
	old.Flags, old.Waiters = []inspect.Flag{inspect.Stuck}, inspect.Known(2)
	locks := []inspect.Lock{lockOf("lock:torn", in(1e9), tokenA, tokenB, ""), old, lockOf("lock:well", in(1e9), "t", "t", "t")}
	for args, c := range map[string]struct {
		code int
		keys []string
	}{
		"split":                 {exit.OK, []string{"lock:torn"}},
		"split,blocking":        {exit.OK, []string{"lock:torn", "lock:old"}},
		"no-expiry":             {exit.OK, nil},
		"split --fail-on split": {exit.Trouble, []string{"lock:torn"}},
		"splt":                  {exit.Usage, nil},
	} {
		for _, format := range []string{"table", "wide", "json", "jsonl", "keys"} {
			e := invocation{args: strings.Fields("ls -o " + format + " --only " + args), fake: &fakeInspector{snapshot: picture(3, locks)}}.run(t)
			wantCode(t, e, c.code)
			if c.code == exit.OK {
				wantSilentStderr(t, e)
			}
			for _, l := range locks {
				if strings.Contains(e.out, l.ID.Key) != slices.Contains(c.keys, l.ID.Key) {
					t.Errorf("--only %s -o %s is wrong about %s:\n%s", args, format, l.ID.Key, e.out)
				}
			}
		}
	}
}
