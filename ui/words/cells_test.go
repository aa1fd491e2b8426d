package words

import (
	"testing"

	"dlock/inspect"
	"dlock/ui/text"
)

func TestAShortConstantIsShownLiveOnly(t *testing.T) {
	for value, want := range map[string]text.Safe{"1": "1", "locked": "locked", "true": "true", "1798366000": "?", "\x80\x04\x88.": "?"} {
		l := &inspect.Lock{State: inspect.Held, Owners: []inspect.Owner{{Token: value, Holds: true, Votes: []string{"n1"}}}}
		if live, printed := (Voice{Live: true}).HeldBy(l), (Voice{}).Owners(l); live != want || printed != "?" {
			t.Errorf("%q: live %q, want %q; printed %q, want ?", value, live, want, printed)
		}
	}
}
