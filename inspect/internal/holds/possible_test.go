package holds

import (
	"fmt"
	"testing"
	"time"
)

func TestHoldsThatAreSetAsideAreBoundedAndCountOnce(t *testing.T) {
	var log Log
	now := time.Unix(1_800_000_000, 0)
	end := func(key string) {
		now = now.Add(10 * time.Second)
		h := Hold{Start: now.Add(-time.Second), End: now, StartSeen: true, Ending: Released}
		log.PolledPossible(key, h, now, time.Second)
	}
	for n := range 2 * maxRecent {
		end(fmt.Sprint("sync:crm:", n))
	}
	for n := range 2 * maxPossibleGroups {
		end(fmt.Sprintf("once:%c%c", 'g'+n/20, 'g'+n%20))
	}
	if len(log.possible) != maxPossibleGroups || len(log.Groups(now)) > 0 {
		t.Fatalf("%d groups are set aside, and %d count", len(log.possible), len(log.Groups(now)))
	}

	log.ConfirmGroup("sync:crm:999")
	log.ConfirmGroup("sync:crm:999")
	groups := log.Groups(now)
	if len(groups) != 1 || groups[0].Released != maxRecent {
		t.Errorf("the groups are %v", groups)
	}
}

func TestHoldsThatWereSetAsideDoNotDisplaceTheRunningOne(t *testing.T) {
	const key = "sync:crm:lock"
	var log Log
	for n := range 2 * MaxHistory {
		h := parseHold(t, fmt.Sprintf("T%d %d..%d released", n, 10*n, 10*n+2))
		log.PolledPossible(key, h, h.End, time.Second)
	}
	log.NewTrace().Observe(key, nil, parseHold(t, "A ~900.. @crm-1"), second(901))

	log.ConfirmGroup(key)
	running, found, _ := log.Traced(key)
	if !found || running.Addr != "crm-1" {
		t.Errorf("the running hold is %+v", running)
	}
}
