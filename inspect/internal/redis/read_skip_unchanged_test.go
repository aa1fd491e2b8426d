package redis

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// A key goes without a read only if the same poll has shown that it is unchanged.
func TestOnlyProvenKeysGoUnread(t *testing.T) {
	const key = "lock:a"
	start := time.Now()
	at := func(seconds int) time.Time { return start.Add(time.Duration(seconds) * time.Second) }
	ended := func(_ *unchangedKeys, a *store.Question) {
		a.Before, a.Ended, a.Settled = evidence.Sample{Asked: a.Before.Asked}, true, false
	}
	scanned := func(u *unchangedKeys, a *store.Question) {
		ended(u, a)
		u.scan.coverage, u.pass = coverage{}, when(at(11))
	}
	type change = func(*unchangedKeys, *store.Question)
	for _, c := range []struct {
		name     string
		changes  []change
		answered bool
	}{
		{"settled and tracked", nil, true},
		{"not settled", []change{func(_ *unchangedKeys, a *store.Question) { a.Settled = false }}, false},
		{"read on request", []change{func(_ *unchangedKeys, a *store.Question) { a.Fresh = true }}, false},
		{"written", []change{func(u *unchangedKeys, _ *store.Question) { u.written[key] = struct{}{} }}, false},
		{"untracked", []change{func(u *unchangedKeys, _ *store.Question) { u.scan.coverage = coverage{} }}, false},
		{"another prefix", []change{func(u *unchangedKeys, _ *store.Question) { u.scan.coverage.prefixes = []string{"job:"} }}, false},
		{"a gap since the sample", []change{func(u *unchangedKeys, _ *store.Question) { u.scan.coverage.since = at(11) }}, false},
		{"not read in the last poll", []change{func(_ *unchangedKeys, a *store.Question) { a.Before.Asked = when(at(9)) }}, false},
		{"the last poll was untracked", []change{func(u *unchangedKeys, _ *store.Question) { u.lastDrained = time.Time{} }}, false},
		{"read on another server", []change{func(u *unchangedKeys, _ *store.Question) { u.redirected = at(10) }}, false},
		{"ended and tracked", []change{ended}, true},
		{"ended and written", []change{ended, func(u *unchangedKeys, _ *store.Question) { u.written[key] = struct{}{} }}, false},
		{"ended on a shard", []change{ended, func(u *unchangedKeys, _ *store.Question) { u.server.of.topology = evidence.Cluster }}, false},
		{"ended and not found by a pass", []change{scanned}, true},
		{"outside that pass", []change{scanned, func(u *unchangedKeys, _ *store.Question) { u.scan.patterns = []string{"job:*"} }}, false},
		{"skipped by that pass", []change{scanned, func(u *unchangedKeys, _ *store.Question) { u.scan.filter.data.Add(key) }}, false},
	} {
		scan := &scanState{coverage: coverage{prefixes: []string{"lock:"}, since: start, drained: at(11)}}
		scan.patterns = []string{"lock:*"}
		scan.filter.begin(start)
		u := &unchangedKeys{server: &server{of: new(deployment)}, scan: scan, written: make(map[string]struct{}), lastDrained: at(10)}
		before := evidence.Sample{Presence: evidence.Present, Reading: text("token"), Life: time.Minute, Asked: when(at(10))}
		a := &store.Question{Key: key, Known: true, Before: before, Background: true, Settled: true}
		for _, change := range c.changes {
			change(u, a)
		}
		if answered := u.answer(a); answered != c.answered {
			t.Errorf("%s: answered without a read: %v", c.name, answered)
		} else if answered && (!evidence.SameAnswer(a.Before, a.Sample) || a.Sample.Expiry() != a.Before.Expiry() || !a.Sample.Received().Equal(at(11))) {
			t.Errorf("%s: %+v follows %+v", c.name, a.Sample, a.Before)
		}
	}
}

func TestATrackerCoversOnlyWhatItMustHaveReceived(t *testing.T) {
	start := time.Now()
	now := start
	tr := &tracker{prefixes: []string{"lock:"}, tracks: true, since: start, lastReceived: start, now: func() time.Time { return now }}
	now = now.Add(longestLease)
	if c := tr.coverage(now); c.prefixes != nil {
		t.Errorf("a silent connection covers %+v", c)
	}
	tr.add(node.Notice{})
	if c := tr.coverage(now); c.prefixes == nil || !c.since.Equal(start) {
		t.Errorf("after a lease it covers %+v", c)
	}
	tr.add(node.Notice{Written: []string{}})
	if c := tr.coverage(now); !c.since.Equal(now) {
		t.Errorf("after a flush it covers %+v", c)
	}
}
