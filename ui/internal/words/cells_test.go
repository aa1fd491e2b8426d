package words

import (
	"testing"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

func TestAShortConstantIsShownLive(t *testing.T) {
	for value, want := range map[string]text.Safe{"1": "1", "locked": "locked", "true": "true", "1798366000": "?", "\x80\x04\x88.": "?"} {
		l := &inspect.Lock{State: inspect.Held, Owners: []inspect.Owner{{Token: value, Holds: true, Votes: []string{"n1"}}}}
		if live := lockdesc.HoldersOf(l).Label(Voice{Live: true}.format()); live != want {
			t.Errorf("%q: got %q, want %q", value, live, want)
		}
	}
}
