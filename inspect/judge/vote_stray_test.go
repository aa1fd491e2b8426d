package judge

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

const strayValue = "9e384e87-1245-4ec8-aab2-0d6c1f3b7a55"

// report has some nodes, which are numbered from 1, report facts about their servers.
func (s *stage) report(change func(*evidence.Facts), nodes ...int) {
	for _, n := range nodes {
		f := evidence.Facts{At: s.now, Uptime: evidence.Known(48 * time.Hour)}
		change(&f)
		s.track.Counted(fmt.Sprint("n", n), &f)
	}
}

func upFor(d time.Duration) func(*evidence.Facts) {
	return func(f *evidence.Facts) { f.Uptime = evidence.Known(d) }
}

func isFull(f *evidence.Facts) {
	f.Eviction = "noeviction"
	f.MaxMemory = evidence.Known[int64](1 << 20)
	f.UsedMemory = f.MaxMemory
}

// onlyOnN1 has the replies of five nodes.
func onlyOnN1(reply says) []says { return []says{reply, free, free, free, free} }

func TestOneReadCallsACopyStrayUnlessALossCanExplainItsVotes(t *testing.T) {
	restarted := upFor(time.Minute)
	flushed := func(f *evidence.Facts) { f.Flushes = evidence.Known(evidence.Flushes{All: 1}) }
	evicting := func(f *evidence.Facts) { f.Evicted = evidence.Known[int64](7) }
	promoted := func(f *evidence.Facts) { f.Promoted = true }
	onlyN1Persists := func(f *evidence.Facts) {
		restarted(f)
		f.AOF = evidence.Known(false)
		f.Save = evidence.Known("")
	}
	startedEmpty := func(f *evidence.Facts) {
		restarted(f)
		f.LoadedNoKeys = true
	}
	restartedWithAOF := func(f *evidence.Facts) {
		restarted(f)
		f.AOF = evidence.Known(true)
	}
	for name, c := range map[string]struct {
		change func(*evidence.Facts)
		nodes  []int
		want   StatusName
	}{
		"healthy nodes":          {restarted, nil, StatusStray},
		"too few restarts":       {restarted, []int{2}, StatusStray},
		"enough restarts":        {restarted, []int{2, 3}, StatusPartial},
		"restarts long ago":      {upFor(2 * time.Hour), []int{2, 3}, StatusStray},
		"all started empty":      {startedEmpty, []int{1, 2, 3, 4, 5}, StatusStray},
		"all loaded an AOF":      {restartedWithAOF, []int{1, 2, 3, 4, 5}, StatusPartial},
		"one full node":          {isFull, []int{2}, StatusStray},
		"two full nodes":         {isFull, []int{2, 3}, StatusPartial},
		"all loaded snapshots":   {restarted, []int{1, 2, 3, 4, 5}, StatusPartial},
		"only its node persists": {onlyN1Persists, []int{2, 3, 4, 5}, StatusPartial},
		"too few flushes":        {flushed, []int{2}, StatusStray},
		"enough flushes":         {flushed, []int{2, 3}, StatusPartial},
		"evictions":              {evicting, []int{2, 3}, StatusPartial},
		"failovers":              {promoted, []int{2, 3}, StatusPartial},
		"an unknown uptime":      {func(f *evidence.Facts) { f.Uptime.Known = false }, []int{4}, StatusPartial},
	} {
		s := newStage(t, 5, Rules{})
		s.report(c.change, c.nodes...)
		for n := 1; n <= 5; n++ {
			switch {
			case slices.Contains(c.nodes, n):
			case name == "only its node persists":
				s.report(restarted, n)
			default:
				s.report(upFor(48*time.Hour), n)
			}
		}
		l, _ := s.step(onlyOnN1(has(strayValue, time.Hour))...)
		if l.Status().Name != c.want || l.Status().Problem() != (c.want == StatusPartial) || !l.Is("partial", s.now) {
			t.Errorf("%s: %s, %v", name, l.Status(), l.Findings)
		}
	}
}

func TestWhatPollingHasSeenDecidesWhetherACopyIsStray(t *testing.T) {
	restartTwo := func(s *stage) { s.report(upFor(0), 4, 5) }
	for name, c := range map[string]struct {
		play func(s *stage, stored says) Lock
		want StatusName
	}{
		"a hung node runs its SET after the release": {func(s *stage, stored says) Lock {
			s.report(upFor(time.Minute), 3, 4, 5)
			s.step(nil, stored, stored, stored, stored)
			s.step(nil, free, free, free, free)
			s.after(time.Minute, nil, free, free, free, free)
			return s.settle(onlyOnN1(stored))
		}, StatusStray},
		"a release misses a node": {func(s *stage, stored says) Lock {
			s.step(all(5, stored)...)
			s.step(all(5, has(strayValue, 2*time.Hour))...)
			return s.settle(onlyOnN1(storedUntil(strayValue, s.now.Add(2*time.Hour))))
		}, StatusStray},
		"it is renewed after its release": {func(s *stage, stored says) Lock {
			s.step(all(5, stored)...)
			s.settle(onlyOnN1(stored))
			return s.settle(onlyOnN1(has(strayValue, 2*time.Hour)))
		}, StatusPartial},
		"it is renewed": {func(s *stage, stored says) Lock {
			s.step(onlyOnN1(stored)...)
			return s.settle(onlyOnN1(storedUntil(strayValue, s.now.Add(2*time.Hour))))
		}, StatusPartial},
		"its other copies have expired": {func(s *stage, stored says) Lock {
			short := has(strayValue, time.Second/2)
			s.step(stored, short, short, short, short)
			return s.settle(onlyOnN1(stored))
		}, StatusPartial},
		"it has appeared after the restarts": {func(s *stage, stored says) Lock {
			restartTwo(s)
			s.after(5*time.Second, has("another", time.Second/2), free, free, free, free)
			return s.settle(onlyOnN1(stored))
		}, StatusStray},
		"it was read once before the restarts": {func(s *stage, stored says) Lock {
			s.step(onlyOnN1(stored)...)
			restartTwo(s)
			return s.settle(onlyOnN1(stored))
		}, StatusPartial},
		"nodes without persistence restart": {func(s *stage, stored says) Lock {
			s.report(func(f *evidence.Facts) { f.LoadedNoKeys = true }, 1)
			restartTwo(s)
			return s.settle(onlyOnN1(stored))
		}, StatusPartial},
		"the restarted nodes were seen to lack it": {func(s *stage, stored says) Lock {
			s.settle(onlyOnN1(stored))
			s.report(upFor(48*time.Hour), 1, 2, 3, 4, 5)
			s.step(onlyOnN1(stored)...)
			restartTwo(s)
			return s.settle(onlyOnN1(stored))
		}, StatusStray},
		"a flush is reported after the copy was read": {func(s *stage, stored says) Lock {
			s.settle(onlyOnN1(stored))
			s.report(func(f *evidence.Facts) { f.FlushedBy = f.At }, 2, 3)
			return s.settle(onlyOnN1(stored))
		}, StatusPartial},
		"a leftover is beside full nodes": {func(s *stage, stored says) Lock {
			next := storedUntil("nexttoken", s.now.Add(time.Hour))
			s.settle([]says{stored, next, next, next, next})
			s.report(isFull, 2, 3)
			s.after(time.Minute, onlyOnN1(stored)...)
			return s.settle(onlyOnN1(stored))
		}, StatusPartial},
		"replicas leave no quorum free": {func(s *stage, stored says) Lock {
			s.master = map[int]string{3: "n2", 4: "n2"}
			return s.settle(onlyOnN1(stored))
		}, StatusPartial},
		"another client has held the lock beside it": {func(s *stage, stored says) Lock {
			next := storedUntil("nexttoken", s.now.Add(time.Hour))
			s.settle([]says{stored, next, next, next, next})
			return s.settle(onlyOnN1(stored))
		}, StatusStray},
		"a hung node runs a renewal from before the release": {func(s *stage, stored says) Lock {
			s.step(all(5, stored)...)
			s.settle([]says{nil, stored, stored, stored, stored})
			s.step(nil, free, free, free, free)
			s.track.nodes.of("n1").gapEnded = s.now
			return s.settle(onlyOnN1(storedUntil(strayValue, s.now.Add(2*time.Hour))))
		}, StatusStray},
		"a node is in quarantine": {func(s *stage, stored says) Lock {
			s.nodes[4].QuarantineEnds = s.now.Add(time.Hour)
			return s.settle(onlyOnN1(stored))
		}, StatusPartial},
		"it has no TTL": {func(s *stage, _ says) Lock { return s.settle(onlyOnN1(hasForever(strayValue))) }, StatusNoExpiry},
	} {
		s := newStage(t, 5, Rules{})
		s.report(upFor(48*time.Hour), 1, 2, 3, 4, 5)
		l := c.play(s, storedUntil(strayValue, s.now.Add(time.Hour)))
		if l.Status().Name != c.want || l.hasStrayCopy() != (c.want == StatusStray) {
			t.Errorf("%s: %s, %v", name, l.Status(), l.Findings)
		}
	}
}

func TestOnlyTheOneTokenOfACertainLockIsAStray(t *testing.T) {
	storing := func(r *evidence.Reading) says {
		return func(now time.Time) evidence.Sample {
			return evidence.Sample{Presence: evidence.Present, Reading: r, Life: time.Hour, Asked: when(now)}
		}
	}
	for name, c := range map[string]struct {
		change  func(*Case)
		isStray bool
	}{
		"a plain token":            {func(*Case) {}, true},
		"an attempt in quarantine": {func(c *Case) { c.lock.attemptedInQuarantine = true }, false},
		"a possible lock":          {func(c *Case) { c.lock.Flags = []Flag{Perhaps} }, false},
		"no token":                 {func(c *Case) { c.lock.Copies[0].HasToken = false }, false},
		"several holders":          {func(c *Case) { c.lock.Copies[0].Tokens = []string{strayValue, "other"} }, false},
		"two tokens":               {func(c *Case) { c.lock.Copies[1] = Copy{Answer: AnswerOther, HasToken: true, Token: "other"} }, false},
		"a renewal in the trace":   {func(c *Case) { c.lock.Renewals = 1 }, false},
		"an expiry before the next hold": {func(c *Case) {
			c.lock.History = []Event{{Kind: Released, Token: strayValue}}
			c.lock.History[0].addCause(CauseAfterExpiry)
		}, false},
		"a loss": {func(c *Case) {
			c.lock.History = []Event{{Kind: Released, Token: strayValue}}
			c.lock.History[0].addCause(CauseLost)
		}, false},
		"an eviction": {func(c *Case) {
			c.lock.History = []Event{{Kind: Released, Token: strayValue}}
			c.lock.History[0].addCause(CauseEvicted)
		}, false},
		"a forced release": {func(c *Case) {
			c.lock.History = []Event{{Kind: Operator, Token: strayValue}, {Kind: Released, Token: strayValue}}
			c.lock.History[0].addCause(CauseForced)
		}, false},
		"a lost hold": {func(c *Case) { c.locks.open(c.id.Key).lost = &lostHold{until: c.now.Add(time.Hour)} }, false},
		"a list on another node": {func(c *Case) {
			c.ballots[1] = &Ballot{Node: c.ballots[1].Node, Answers: true, Sampled: true, Sample: storing(odd("list", ""))(c.now)}
		}, false},
	} {
		s := newStage(t, 5, Rules{})
		s.report(upFor(48*time.Hour), 1, 2, 3, 4, 5)
		s.step(onlyOnN1(has(strayValue, time.Hour))...)
		step := &s.track.current
		c.change(step)
		if step.isStray() != c.isStray {
			t.Errorf("%s: %t", name, !c.isStray)
		}
	}
}

// settle repeats the replies until no race can explain them.
func (s *stage) settle(replies []says) (l Lock) {
	for range 3 {
		l, _ = s.step(replies...)
	}
	return l
}

func TestAStrayCopyLeavesAQuorumFree(t *testing.T) {
	stored := has(strayValue, time.Hour)
	for want, replies := range map[StatusName][]says{
		StatusStray:   {stored, free, free, free},
		StatusPartial: {stored, stored, free, free},
	} {
		s := newStage(t, 4, Rules{})
		s.report(upFor(48*time.Hour), 1, 2, 3, 4)
		l, _ := s.step(replies...)
		if l.Status().Name != want {
			t.Errorf("got %s, want %s", l.Status(), want)
		}
	}
}

func TestAFindingWithoutATimeKeepsTheStatusOfItsRecording(t *testing.T) {
	for want, l := range map[StatusName]Lock{
		StatusPartial: {State: Partial, Findings: []Finding{{ID: evidence.FindingPartial, Severity: Low}}},
		StatusExpired: {State: Expired, Findings: []Finding{{ID: evidence.FindingLeftover, Severity: Low}}},
	} {
		if l.Status().Name != want {
			t.Errorf("got %s, want %s", l.Status(), want)
		}
	}
}

func TestAReleaseRulesOutARestartOnlyForAUniqueToken(t *testing.T) {
	for value, want := range map[string]StatusName{strayValue: StatusStray, "locked": StatusPartial} {
		s := newStage(t, 5, Rules{})
		s.report(upFor(48*time.Hour), 1, 2, 3, 4, 5)
		stored := storedUntil(value, s.now.Add(time.Hour))
		s.step(all(5, stored)...)
		s.settle(onlyOnN1(stored))
		s.report(upFor(0), 4, 5)
		l := s.settle(onlyOnN1(stored))
		if l.Status().Name != want || l.WasReleasedBy(value) != (want == StatusStray) {
			t.Errorf("%s: %s, %v", value, l.Status(), l.History)
		}
	}
}

func TestACopyKeepsItsStatusWhenItsEventsAreDropped(t *testing.T) {
	for want, othersTTL := range map[StatusName]time.Duration{StatusStray: time.Hour, StatusPartial: time.Second / 2} {
		s := newStage(t, 5, Rules{})
		s.report(upFor(48*time.Hour), 1, 2, 3, 4, 5)
		stored := storedUntil(strayValue, s.now.Add(time.Hour))
		other := has(strayValue, othersTTL)
		s.step(stored, other, other, other, other)
		s.settle(onlyOnN1(stored))
		s.track.locks = newLockHistories(maxLockEvents)
		l := s.settle(onlyOnN1(stored))
		if l.Status().Name != want {
			t.Errorf("got %s, want %s", l.Status(), want)
		}
	}
}

func TestManyPartialLocksTakeTurnsAtTheirSteps(t *testing.T) {
	for locks, wantDue := range map[int]int{10: 10, 3000: 1000} {
		s := newStage(t, 5, Rules{})
		s.report(upFor(48*time.Hour), 1, 2, 3, 4, 5)
		replies := onlyOnN1(storedUntil(strayValue, s.now.Add(time.Hour)))
		s.settle(replies)
		s.now = s.now.Add(time.Second)
		due := 0
		for range locks {
			s.after(0, replies...)
			wait := s.ruling.Due.Sub(s.now)
			if wait <= 0 || wait > latestVoteCheck {
				t.Fatalf("the next step is in %v", wait)
			}
			if wait <= time.Second {
				due++
			}
		}
		if due != wantDue {
			t.Errorf("%d of %d locks are due at the next refresh, want %d", due, locks, wantDue)
		}
	}
}
