//go:build unix

package cli

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/exit"
)

func TestRenewalOutweighsTheHolderCommand(t *testing.T) {
	t.Parallel()
	short := in(300 * time.Millisecond)
	for name, c := range map[string]struct {
		first, later inspect.Lock
		said         string
		sent         int
	}{
		"renewed":     {lockOf("lock:a", in(time.Hour), tokenA), lockOf("lock:a", in(2*time.Hour), tokenA), "just renewed", 0},
		"not renewed": {lockOf("lock:a", short, tokenA), lockOf("lock:a", short, tokenA), "released", 1},
		"unreadable":  {lockOf("lock:a", short, tokenA), lockOf("lock:a", short, "!"), "cannot determine whether", 0},
	} {
		fake := &fakeInspector{snapshot: picture(1, []inspect.Lock{c.first}), later: new(picture(1, []inspect.Lock{c.later}))}
		e := invocation{args: []string{"release", "lock:a", "--if-holder-gone", "--holder-command", ": %o", "--audit", "none"}, fake: fake}.run(t)
		if len(fake.executed) != c.sent || !strings.Contains(e.out, c.said) || (e.code == exit.OK) != (c.sent == 1) {
			t.Errorf("%s: %d sent, exit code %d\n%s%s", name, len(fake.executed), e.code, e.out, e.err)
		}
	}
}
