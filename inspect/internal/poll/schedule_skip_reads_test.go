package poll

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

func TestOnlyOldQuietLocksRest(t *testing.T) {
	const key, polls = "lock:a", 2 * companionPollsAmongFew
	const resting, inTurn = polls / pollsPerRead, polls / companionPollsAmongFew
	for _, c := range []struct {
		name              string
		age               int           // polls before those that are counted
		ttl, renewedEvery time.Duration // no renewals if 0
		waiters           int
		screen, tracked   bool
		reads, companions int
	}{
		{name: "old", age: 60, ttl: time.Hour, reads: resting, companions: inTurn},
		{name: "young", age: 5, ttl: time.Hour, reads: polls, companions: inTurn},
		{name: "about to expire", age: 60, ttl: 2 * time.Second, renewedEvery: time.Second, reads: polls, companions: inTurn},
		{name: "renewed often", age: 60, ttl: time.Minute, renewedEvery: 4 * time.Second, reads: polls, companions: inTurn},
		{name: "renewed rarely", age: 60, ttl: time.Minute, renewedEvery: 12 * time.Second, reads: resting, companions: inTurn},
		{name: "with waiters", age: 60, ttl: time.Hour, waiters: 1, reads: polls, companions: polls},
		{name: "on a screen", age: 60, ttl: time.Hour, screen: true, reads: polls, companions: polls},
		{name: "left to the server that tracks it", age: 60, ttl: time.Hour, tracked: true, reads: polls, companions: inTurn},
	} {
		start := time.Now()
		now := start
		i := inspectorOf(1, Config{})
		i.now = func() time.Time { return now }
		if c.screen {
			i.SetVisible([]string{key})
		}
		s, reading, progress := schedulerOf(i), text("5d2c1e9f4b4a7c8d3e6f1a2b4c5d6e7f"), store.Progress{Passes: 1}
		s.members[0].launched = now
		if c.tracked {
			progress.Tracked = start
		}
		reads, companions := 0, 0
		for poll := range c.age + polls {
			now = now.Add(time.Second)
			j, r := s.next(now)[0], store.Report{Progress: &progress}
			if poll == 0 || slices.Contains(keysOf(j.keys), key) {
				sinceWrite := now.Sub(start)
				if c.renewedEvery > 0 {
					sinceWrite %= c.renewedEvery
				}
				one := evidence.Sample{Presence: evidence.Present, Reading: reading, Life: c.ttl - sinceWrite, Asked: when(now)}
				one.Beside = evidence.BesideOf(dialect.Extra{Waiting: c.waiters, WaitingKnown: true})
				r.Answers = sampled(map[string]evidence.Sample{key: one})
			}
			if poll >= c.age && len(r.Answers) > 0 {
				reads++
				if j.companionsDue(s.known[key]) {
					companions++
				}
			}
			sendReport(s.inspection, 0, r)
			s.compose()
		}
		if reads != c.reads || companions != c.companions {
			t.Errorf("%s: %d reads and %d of companions in %d polls, want %d and %d", c.name, reads, companions, polls, c.reads, c.companions)
		}
	}
}

func TestALockIsReadInTheLastPollsBeforeItExpires(t *testing.T) {
	const key = "lock:a"
	for _, c := range []struct {
		name           string
		ttl, pollTakes time.Duration
		settled        bool
	}{
		{name: "fast polls", ttl: 5 * time.Second, pollTakes: time.Millisecond, settled: true},
		{name: "slow polls", ttl: 5 * time.Second, pollTakes: 2 * time.Second, settled: false},
		{name: "slow polls and a long TTL", ttl: time.Minute, pollTakes: 2 * time.Second, settled: true},
	} {
		now := time.Now()
		i := inspectorOf(1, Config{})
		i.now = func() time.Time { return now }
		s := schedulerOf(i)
		m := s.members[0]
		progress := store.Progress{Passes: 1, Tracked: now}

		m.launched = now
		now = now.Add(c.pollTakes)
		one := heldFor(c.ttl)
		one.Asked = when(now)
		report := store.Report{Progress: &progress, Answers: sampled(map[string]evidence.Sample{key: one})}
		s.applyReply(t.Context(), reply{Report: report, from: m})
		s.compose()

		// One of two polls may be the lock's turn for its companions.
		settled := false
		for range 2 {
			j := s.next(now)[0]
			settled = settled || j.isSettled(s.known[key])
		}
		if settled != c.settled {
			t.Errorf("%s: goes without a read: %v, want %v", c.name, settled, c.settled)
		}
	}
}
