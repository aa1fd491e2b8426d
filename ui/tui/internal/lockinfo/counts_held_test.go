package lockinfo_test

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/tui/internal/tuitest"
)

func lockWith(answers string, state inspect.State, flags ...inspect.Flag) inspect.Lock {
	return tuitest.LockOf("lock:"+answers, answers, state, time.Minute, flags...)
}

func hot(l inspect.Lock) inspect.Lock {
	l.Findings = []inspect.Finding{{ID: evidence.FindingHot, Severity: inspect.Low}}
	return l
}

func TestOnlyHeldLocksAreCountedAsHeld(t *testing.T) {
	s := tuitest.Fresh(5,
		lockWith("hhhhh", inspect.Held), lockWith("hhhff", inspect.Held, inspect.Degraded), hot(lockWith("hhoof", inspect.Split)),
		lockWith("hhhhh", inspect.Held, inspect.Perhaps), lockWith("hffff", inspect.Partial), lockWith("hhoof", inspect.Split),
		lockWith("fffff", inspect.Expired), hot(lockWith("fffff", inspect.Expired)))
	counts := tuitest.Count(&s, nil)
	if counts.Held != 3 || counts.HiddenWaiters() != "waiters unknown for 3 held locks" {
		t.Errorf("%d held; %s", counts.Held, counts.HiddenWaiters())
	}
}

func TestTheToleranceNamesTheLocksThatItDoesNotApplyTo(t *testing.T) {
	type locks = []inspect.Lock
	unknown := lockWith("hhffu", inspect.Unknown)
	weak := lockWith("hhhfu", inspect.Held, inspect.Degraded)
	renewed := lockWith("hhfff", inspect.Partial)
	renewed.Renewals = 3
	for name, c := range map[string]struct {
		up    int
		locks locks
		want  string
	}{
		"all votes":      {4, locks{lockWith("hhhhu", inspect.Held)}, ": tolerates 1 more failure"},
		"unknown locks":  {4, locks{unknown, unknown, lockWith("hhhhu", inspect.Held)}, ": tolerates 1 more failure, except for 2 locks"},
		"a lost quorum":  {5, locks{renewed}, ": tolerates 2 failures, except for 1 lock"},
		"weak locks too": {4, locks{unknown, weak}, ": 1 lock has no known quorum; 1 lock loses quorum if n1, n2 or n3 fails"},
		"a race":         {5, locks{lockWith("hhoof", inspect.Split)}, ": tolerates 2 failures"},
		"a handover":     {4, locks{hot(unknown), hot(lockWith("hfffu", inspect.Partial))}, ": tolerates 1 more failure"},
	} {
		s := tuitest.Fresh(c.up, c.locks...)
		s.At = tuitest.Now
		s.Complete = c.up == 5
		s.Scan.Passes = 1
		got := tuitest.Count(&s, nil).Margin(&s)
		if !strings.HasSuffix(string(got), c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
