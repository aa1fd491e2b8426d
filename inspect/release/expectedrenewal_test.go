package release

import (
	"testing"
	"time"
)

func TestAnAnswerCoversOnlyTheShownRenewalsOfAUniqueToken(t *testing.T) {
	for _, c := range []struct {
		token              string
		isRenewed, covered bool
	}{{unique, true, true}, {unique, false, false}, {constant, true, false}} {
		s := stored{key: "a", token: c.token, expires: start.Add(time.Hour)}
		h := shownHold(t, Conditions{}, nil, s)
		h.ShowedRenewals(s.read(start), c.isRenewed)
		if Confirm([]*Hold{h})[0].ValueOnly != c.covered {
			t.Errorf("%+v", c)
		}
	}
}
