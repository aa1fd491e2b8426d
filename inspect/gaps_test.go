package inspect_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

var gapSeeds = flag.Uint64("gap-seeds", 24, "how many seeds TestAGapInThePollsIsNoEvidence runs")

const (
	gapSceneLength = 5 * time.Minute
	// slowestPoll is the longest time between two replies that dlock does not take for a gap.
	slowestPoll    = 4 * time.Second
	requestTimeout = 2 * time.Second
	// pollingError is how far a time may be off without a gap, since a key is read up to a timeout before the reply.
	// A seed fixes the scene but not dlock's jitter, so the checks must hold wherever the polls fall.
	pollingError = slowestPoll + requestTimeout
)

// isLikeASlowPoll allows for a gap that takes effect only with the next poll, and so is shorter than planned.
func (g pollGap) isLikeASlowPoll() bool { return g.to.Sub(g.from) < pollingError }

// gapScene is a seeded application, with the checks of what a Watch says about it.
type gapScene struct {
	*replayServer
	t       *testing.T
	random  *rand.Rand
	longest map[string]time.Duration // of the released holds, by group
	alarms  map[string]inspect.Status
	failed  map[string]bool
}

func newGapScene(t *testing.T, seed uint64) *gapScene {
	return &gapScene{
		replayServer: &replayServer{began: time.Now(), holds: map[string][]plannedHold{}, readAt: map[string]time.Time{}},
		t:            t,
		random:       rand.New(rand.NewPCG(seed, 1)),
		longest:      map[string]time.Duration{},
		alarms:       map[string]inspect.Status{},
		failed:       map[string]bool{},
	}
}

func (s *gapScene) upTo(d time.Duration) time.Duration {
	return time.Duration(s.random.Int64N(int64(d)))
}

func (s *gapScene) token() string {
	return fmt.Sprintf("%08x-8a55-4c8e-9f0e-0b7c%08x", s.random.Uint32(), s.random.Uint32())
}

// jobs plans holds that are released. A key that ends with a colon gets a number for each. Two holds with the
// same value or without a TTL are so far apart that only a gap can hide the release.
func (s *gapScene) jobs(key string, work time.Duration, like plannedHold) {
	rest := min(work/10, time.Second)
	if like.value != "" || like.ttl == 0 {
		rest = pollingError + time.Second
	}
	h := like
	h.start = s.began.Add(2*time.Second + s.upTo(work))
	for n := 1000; h.start.Sub(s.began) < gapSceneLength; n++ {
		name := key
		if key[len(key)-1] == ':' {
			name = fmt.Sprint(key, n)
		}
		h.value = cmp.Or(like.value, s.token())
		h.end = h.start.Add(work - s.upTo(work/3))
		s.add(name, h)
		s.longest[dialect.GroupOf(name)] = work
		h.start = h.end.Add(rest)
	}
}

// stays plans one hold that outlasts the scene.
func (s *gapScene) stays(key string, start time.Duration, h plannedHold) {
	h.value = cmp.Or(h.value, s.token())
	h.start = s.began.Add(start)
	h.end = s.began.Add(2 * inspect.DefaultStuckAfter)
	s.add(key, h)
}

func (s *gapScene) planHealthyLocks() {
	const second = time.Second
	s.jobs("lock:order:", 2*second, plannedHold{ttl: time.Hour})
	s.jobs("lock:stock", 4*second, plannedHold{ttl: 10 * second, hasWaiters: true})
	s.jobs("lock:hot", second/2, plannedHold{ttl: time.Hour, hasWaiters: true})
	s.jobs("lock:slow", 8*second, plannedHold{ttl: 10 * second})
	s.jobs("lock:renewed", 12*second, plannedHold{ttl: 6 * second, renewal: 2 * second})
	s.jobs("lock:constant", 4*second, plannedHold{value: "1", ttl: time.Hour, hasWaiters: true})
	s.jobs("lock:named", 4*second, plannedHold{value: "worker-3.example.com:4711", ttl: time.Hour})
	s.jobs("lock:setnx", 4*second, plannedHold{value: "locked", hasWaiters: true})
	s.jobs("lock:unique-setnx", 4*second, plannedHold{})
	s.stays("lock:leader", -time.Hour, plannedHold{ttl: 10 * second, renewal: 3 * second, hasWaiters: true})
	s.stays("lock:slow-leader", -time.Hour, plannedHold{ttl: 120 * second, renewal: 30 * second, hasWaiters: true})
	s.stays("report:lock", -2*time.Minute, plannedHold{ttl: time.Hour})
}

func (s *gapScene) planDeadLocks() {
	const old = -12 * time.Minute
	unwanted := plannedHold{isDead: true, ttl: time.Hour}
	wanted := plannedHold{isDead: true, ttl: time.Hour, hasWaiters: true}
	s.stays("lock:order:7", old, wanted)
	s.stays("lock:order:8", s.upTo(time.Minute), unwanted)
	s.stays("lock:order:11", old, unwanted)
	s.stays("billing:lock", old, wanted)
	s.stays("lock:cron", old, plannedHold{isDead: true, value: "locked", ttl: time.Hour, hasWaiters: true})
	s.stays("lock:import", old, plannedHold{isDead: true, value: "locked", hasWaiters: true})
	s.stays("lock:export", old, plannedHold{isDead: true, value: "locked"})
}

// planGaps leaves the end of the scene free, so that each delayed verdict can follow.
func (s *gapScene) planGaps() {
	for _, latest := range []time.Duration{2 * time.Second, time.Minute, 2 * time.Minute} {
		if s.random.IntN(3) == 0 {
			continue
		}
		kind := []gapKind{linkDrops, linkDrops, linkHangs, dlockSleeps}[s.random.IntN(4)]
		start := s.upTo(latest)
		length := s.upTo([]time.Duration{8 * time.Second, 80 * time.Second}[s.random.IntN(2)])
		s.t.Logf("%s from %v to %v", kind, start, start+length)
		s.gaps = append(s.gaps, pollGap{kind, s.began.Add(start), s.began.Add(start + length)})
	}
}

func (s *gapScene) watch(length time.Duration) (first inspect.Snapshot) {
	n, err := node.Open("redis://127.0.0.1:1", node.Options{Timeout: requestTimeout, Dialer: s.dial})
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), length)
	defer cancel()
	config := inspect.Config{Discover: true, AwaitAge: true, Holds: new(inspect.HoldLog)}
	_ = inspect.New([]*node.Node{n}, config).Watch(ctx, func(snapshot inspect.Snapshot) {
		if first.At.IsZero() && snapshot.Target.Nodes[0].State != inspect.NodePending {
			first = snapshot
		}
		s.check(&snapshot)
		time.Sleep(s.gapLeft(dlockSleeps))
	})
	_ = n.Close()
	time.Sleep(time.Minute) // for the replies that are on their way
	return first
}

// fail reports each fault of a key once.
func (s *gapScene) fail(key, fault string, details ...any) {
	if !s.failed[key+fault] {
		s.t.Errorf("%s: %s, after %v: %v", key, fault, time.Since(s.began), details)
	}
	s.failed[key+fault] = true
}

func (s *gapScene) check(snapshot *inspect.Snapshot) {
	for _, g := range snapshot.Groups {
		if max(g.Longest, g.Max) > s.longest[g.Pattern]+pollingError {
			s.fail(g.Pattern, "the usual hold is too long", g.Longest, g.Max)
		}
		if g.Expired+g.Lost > 0 {
			s.fail(g.Pattern, "a release counts as an expiry or a loss", g.Endings)
		}
		if g.MixedTTLs && !slices.ContainsFunc(s.gaps, pollGap.isLikeASlowPoll) {
			s.fail(g.Pattern, "one TTL counts as several", g.StreakTTL)
		}
	}
	for _, l := range snapshot.Locks {
		if l.State == inspect.Held {
			s.checkAge(l, snapshot.Assess(l).Age)
		}
		if l.State != inspect.Unknown {
			s.checkAlarm(l)
		}
	}
}

func (s *gapScene) checkAge(l *inspect.Lock, age inspect.Age) {
	key := l.ID.Key
	h := s.holdAt(key, l.Copies[0].SampledAt)
	if h == nil { // it began or ended during the round trip
		return
	}
	if age.Earliest.Sub(h.start) > pollingError {
		s.fail(key, "the age is too low", age.Earliest.Sub(h.start))
	}
	if !age.Since().IsZero() && h.start.Sub(age.Since()) > pollingError {
		s.fail(key, "the age is too high", h.start.Sub(age.Since()))
	}
}

func (s *gapScene) checkAlarm(l *inspect.Lock) {
	key := l.ID.Key
	status := l.Status()
	before, hadAlarm := s.alarms[key]
	switch {
	case status.Problem() && !s.holds[key][0].isDead:
		s.fail(key, "a healthy lock has an alarm", status, l.Findings[0].Text)
	case status.Problem():
		s.alarms[key] = status
	case hadAlarm:
		s.fail(key, "the alarm has ended", before, status)
	}
}

func (s *gapScene) checkDeadLocks() {
	for key, all := range s.holds {
		if all[0].isDead && !s.alarms[key].Problem() {
			s.fail(key, "a dead lock never has an alarm")
		}
	}
}

// A gap may delay a verdict or widen an age, and nothing else.
func TestAGapInThePollsIsNoEvidence(t *testing.T) {
	seeds := *gapSeeds
	if testing.Short() {
		seeds = min(seeds, 6)
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newGapScene(t, seed)
				s.planHealthyLocks()
				if seed%2 == 1 {
					s.planDeadLocks()
				}
				s.planGaps()
				s.watch(gapSceneLength)
				s.checkDeadLocks()
			})
		})
	}
}

func TestRepeatedGapsOnlyDelayAnAlarm(t *testing.T) {
	const length = inspect.DefaultStuckAfter * 3 / 2
	for _, kind := range []gapKind{linkDrops, linkHangs, dlockSleeps} {
		t.Run(string(kind), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newGapScene(t, 0)
				s.jobs("lock:setnx", 4*time.Second, plannedHold{value: "locked", hasWaiters: true})
				s.stays("lock:import", 5*time.Second, plannedHold{isDead: true, value: "locked", hasWaiters: true})
				s.stays("lock:export", 5*time.Second, plannedHold{isDead: true, value: "1"})
				for start := 20 * time.Second; start < length; start += 25 * time.Second {
					s.gaps = append(s.gaps, pollGap{kind, s.began.Add(start), s.began.Add(start + pollingError)})
				}
				s.watch(length)
				s.checkDeadLocks()
			})
		})
	}
}

func TestADropAtAnyRoundTripOfTheFirstScanMakesNoLockNew(t *testing.T) {
	const connected = 500 * time.Millisecond
	for start := connected; start < 2*time.Second; start += 80 * time.Millisecond {
		for _, length := range []time.Duration{time.Second, 8 * time.Second} {
			t.Run(fmt.Sprint(length, " from ", start), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := newGapScene(t, 0)
					s.planDeadLocks()
					s.gaps = []pollGap{{linkDrops, s.began.Add(start), s.began.Add(start + length)}}
					first := s.watch(15 * time.Second)
					if length == time.Second && first.Target.Up() == 0 {
						t.Error("the first poll has not awaited the reconnect")
					}
				})
			})
		}
	}
}
