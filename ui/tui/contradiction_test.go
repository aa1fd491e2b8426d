package tui

import (
	"regexp"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// lostBesideARival is a lock that alice has lost, while an earlier attempt of bob is left on the other nodes.
func lostBesideARival(answers string, state inspect.State) inspect.Lock {
	l := lockOf("lock:report", answers, state, 14*time.Minute)
	l.HeldSince = time.Time{}
	l.Owners = append(l.Owners, inspect.Owner{Token: tokenA})[:1]
	l.Owners[0].Name = "bob"
	l.Findings = []inspect.Finding{{ID: evidence.FindingLost, Severity: inspect.Medium, Text: "Lock possibly lost."}}
	l.History = []inspect.Event{{
		At: ago(5 * time.Second), Kind: inspect.Released, Key: l.ID.Key, Token: "alice",
		Reason: &inspect.Reason{Cause: judge.CauseLost | judge.CauseUnconfirmed, LostOn: []string{"n1", "n2", "n3"}},
	}}
	return l
}

func TestALostLockNamesItsHolderBeforeARival(t *testing.T) {
	t.Parallel()
	for answers, state := range map[string]inspect.State{"fffhh": inspect.Partial, "fffff": inspect.Expired} {
		for _, size := range [][2]int{{120, 36}, {80, 24}} {
			s := newScreen(t, size[0], size[1], plain, Config{})
			s.load(onNodes(5, refs(lostBesideARival(answers, state))...))
			s.press("g")
			if !regexp.MustCompile(`LOST\? +(lock:)?report +last: alice`).MatchString(s.view()) {
				t.Errorf("the row does not name alice:\n%s", s.view())
			}
			if state == inspect.Expired {
				s.mustShow("last: alice, 5s ago")
			}
			s.mustShow("Check whether alice, which lost it, is still running")
			s.press("enter")
			s.mustShow("alice", "which lost it")
			if state == inspect.Partial {
				s.mustShow("ATTEMPT?", "never seen with a quorum")
			} else {
				s.mustNotShow("last: bob")
			}
		}
	}
}

func TestAPossibleLockHasTheMarkOnlyWhileItIsRenewed(t *testing.T) {
	t.Parallel()
	for since, isMarked := range map[time.Duration]bool{time.Second: true, time.Minute: false} {
		l := plainLock("scheduler:leader", "h", 8*time.Second)
		l.Flags = []inspect.Flag{inspect.Perhaps}
		l.Renewals = 5
		l.RenewalPeriod = 3 * time.Second
		l.LastRenewal = ago(since)
		s := newScreen(t, 80, 24, plain, Config{})
		s.load(onNodes(1, l))
		s.mustShow("PERHAPS")
		if isMarked {
			s.mustShow("8s ↻")
			s.press("g")
			s.mustShow("renewed 1s ago")
		} else {
			s.mustNotShow("↻")
		}
	}
}

func TestAVoteLostInAnOutageMakesNoPartOfTheScreenSayDegraded(t *testing.T) {
	t.Parallel()
	for _, flags := range [][]inspect.Flag{{inspect.Degraded}, {inspect.Degraded, inspect.NoExpiry}} {
		l := lockOf("lock:report", "hhhff", inspect.Held, time.Minute, flags...)
		l.Findings = []inspect.Finding{{
			ID: evidence.FindingDegraded, Severity: inspect.Medium, Excused: true,
		}}
		snap := onNodes(5, &l)
		snap.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: evidence.FindingBareQuorum, Severity: inspect.Medium}}}
		s := newScreen(t, 120, 36, plain, Config{})
		s.load(snap)
		s.mustShow("1 lock loses quorum if n1, n2 or n3 fails")
		s.mustNotShow("DEGRADED")
		s.press("g")
		s.press("enter")
		s.mustShow("Details")
		s.mustNotShow("DEGRADED")
	}
}
