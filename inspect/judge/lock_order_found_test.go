package judge

import (
	"testing"

	"dlock/inspect/evidence"
)

func TestALockThatIsRenewedOnTimeIsStuckOnlyAmongTheChosenKeys(t *testing.T) {
	var s Snapshot
	leader := Lock{State: Held, Flags: []Flag{Stuck}, Findings: []Finding{{ID: evidence.FindingRenewing}}}
	leader.Waiters = evidence.Known(1) // a standby
	dead := leader
	dead.Findings = nil
	for _, word := range []string{string(Stuck), WordBlocking} {
		for _, onlyFound := range []bool{false, true} {
			leader.OnlyFound = onlyFound
			dead.OnlyFound = onlyFound
			if s.FailsCheck(&leader, word) == onlyFound || !s.FailsCheck(&dead, word) {
				t.Errorf("%s, only found %v: the leader fails %v, and the dead holder %v",
					word, onlyFound, s.FailsCheck(&leader, word), s.FailsCheck(&dead, word))
			}
		}
	}
}

func TestAPossibleLockIsNotWatchedUnderAGlobThatASearchHasAdded(t *testing.T) {
	s := Snapshot{Scan: Progress{Match: []string{"lock:*", "job:*"}, Chosen: []string{"lock:*"}}}
	for key, want := range map[string]bool{"lock:a": true, "job:a": false} {
		l := Lock{ID: ID{Key: key}, Resource: "a", State: Held, Flags: []Flag{Perhaps}, OnlyFound: s.Scan.OnlyFound(key)}
		if s.Watched(&l) != want {
			t.Errorf("%s is watched: %v", key, !want)
		}
	}
}
