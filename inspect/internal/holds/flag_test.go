package holds

import (
	"fmt"
	"testing"
	"time"
)

func TestWhichSignsShowAFlag(t *testing.T) {
	for name, c := range map[string]struct {
		signs FlagSigns
		want  bool
	}{
		"holds that only expire":              {FlagSigns{Unreleased: 3}, true},
		"a run after one that overran":        {FlagSigns{Releases: 3, Late: 3, Unreleased: 3}, false},
		"far more expiries than late ones":    {FlagSigns{Releases: 3, Late: 3, Unreleased: 9}, true},
		"releases that are due":               {FlagSigns{Releases: 1, Late: 1, Unreleased: 9, Pending: 9}, false},
		"a trace that began during a run":     {FlagSigns{Releases: 2, Late: 2, Unpaired: 3, Free: 3, First: 3}, false},
		"whose hold was seen to expire":       {FlagSigns{Releases: 2, Late: 1, Unreleased: 2, Unpaired: 1, First: 1}, false},
		"such deletes without a late release": {FlagSigns{Releases: 9, Unpaired: 3, Free: 3, First: 3}, true},
		"deletes by known connections":        {FlagSigns{Releases: 9, Late: 9, Unpaired: 3, Free: 3}, true},
		"a new connection for each delete":    {FlagSigns{Releases: 9, Late: 2, Unpaired: 20, Free: 20, First: 20}, true},
	} {
		if c.signs.ShowAFlag() != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestAReleaseIsPendingUntilItsClientAcquiresAgain(t *testing.T) {
	const key = "lock:job"
	log := new(Log)
	trace := log.NewTrace()
	at := start
	expire := func(host int, isLate bool) {
		h := Hold{Addr: fmt.Sprintf("10.0.0.%d:1", host), Start: at, End: at.Add(time.Second), Ending: Expired}
		at = at.Add(time.Minute)
		if isLate {
			h.LateRelease = at
		}
		trace.Observe(key, nil, h, at)
	}

	expire(1, true)
	for host := 1; host <= 3; host++ {
		expire(host, false)
	}
	if log.Group(key).IsFlag() {
		t.Error("three hosts that may still be at work make it a flag")
	}
	expire(1, false)
	if !log.Group(key).IsFlag() {
		t.Error("a host that has skipped its release does not make it a flag")
	}
}
