package releasecmd

import (
	"regexp"
	"testing"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

func TestASearchIsRefusedAboveItsLimit(t *testing.T) {
	f := cmdutil.NewFactory(nil, nil, nil, nil)
	f.Settings.Look.Match = []string{"lock:orders:*"}
	for nodes, limit := range map[int]int{1: 100_000, 3: 100_000, 5: 75_000} {
		r := search{matches: make([]match, limit, limit+1)}
		r.matches[0].lock = &inspect.Lock{Copies: make([]inspect.Copy, nodes)}
		if err := r.checkLimit(f); err != nil {
			t.Errorf("%d nodes: %v", nodes, err)
		}
		r.matches = r.matches[:limit+1]
		refusal, _ := r.checkLimit(f).(*exit.Error)
		if refusal == nil || refusal.Code != exit.Refused {
			t.Fatalf("%d nodes: %v", nodes, refusal)
		}

		// The advice must leave no key out, and select none twice.
		quoted := regexp.MustCompile(`['"]`).Split(refusal.Error(), -1)
		for _, key := range []string{"lock:orders:14", "lock:orders:5", "lock:orders:ff"} {
			if dialect.GlobMatches(quoted[1], key) == dialect.GlobMatches(quoted[3], key) {
				t.Errorf("%s: %v", key, refusal)
			}
		}
	}
}
