package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestANewOutageEndsWhatWasKnownOfTheLastReturn(t *testing.T) {
	down := time.Unix(1_000, 0)
	var h nodeHistory
	h.markDown(down)
	h.markDown(down.Add(time.Second))
	if !h.downSince.Equal(down) {
		t.Errorf("the outage began at %v", h.downSince)
	}

	h.markUp(new(Failover))
	h.markRestarted()
	later := down.Add(time.Minute)
	if !h.downSince.IsZero() || h.failover == nil || !h.restartedBefore(later) {
		t.Errorf("after the return: %+v", h)
	}

	h.markDown(later)
	if h.failover != nil || h.restartedBefore(later) || !h.wasAwaySince(later.Add(-time.Second)) {
		t.Errorf("in the next outage: %+v", h)
	}
}

func TestOnlyAPrimarysCountRulesOutAnExpiry(t *testing.T) {
	now := time.Unix(1_000, 0)
	count := evidence.Maybe[int64]{Value: 7, Known: true}
	var h nodeHistory
	for _, c := range []struct {
		name  string
		facts evidence.Facts
		want  bool
	}{
		{"a primary", evidence.Facts{Role: "master", Expired: count, ExpiredAt: now.Add(-time.Minute)}, true},
		{"a replica", evidence.Facts{Role: "replica", Expired: count, ExpiredAt: now.Add(-time.Minute)}, false},
		{"a recent expiry", evidence.Facts{Role: "master", Expired: count, ExpiredAt: now}, false},
		{"no count", evidence.Facts{Role: "master"}, false},
	} {
		c.facts.At = now
		h.updateCounts(&c.facts, now)
		if got := h.expiredNoKey(period{now.Add(-time.Second), now}); got != c.want {
			t.Errorf("%s: expired no key: %v", c.name, got)
		}
	}
}
