package words

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/ui/internal/text"
)

func TestAWatchWordsALowerBoundAsOne(t *testing.T) {
	end := time.Unix(1_700_000_000, 0)
	e := release.Evidence{Lock: &inspect.Lock{HeldSince: end.Add(-20 * time.Second)}, Estimated: end.Add(-50 * time.Second)}
	for isMinimum, want := range map[bool]text.Safe{
		false: "unchanged for 20.0s, estimated age 50.0s",
		true:  "unchanged for 20.0s, age probably at least 50.0s",
	} {
		e.IsMinimum = isMinimum
		if Observed(e, end) != want {
			t.Errorf("%q, want %q", Observed(e, end), want)
		}
	}
}
