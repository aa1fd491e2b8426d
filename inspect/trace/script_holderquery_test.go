package trace

import (
	"testing"

	"dlock/lockcore"
)

func TestAQueryForTheHolderIsNoAttempt(t *testing.T) {
	const held = "0 1 set k $A nx px 90000;"
	want := clients(replayed(t, held))
	for token, isQuery := range map[string]bool{lockcore.Token{}.String(): true, "$B": false} {
		// The text is that of a script that includes functions for writing and deleting.
		polls := every(100, 100, 1000, "2 eval 'set''del' 1 k "+token+" | getrange k 0 4095 | pttl k")
		got := clients(replayed(t, held+polls))
		if (got == want) != isQuery {
			t.Errorf("%s: %q, and without its calls %q", token, got, want)
		}
	}
}
