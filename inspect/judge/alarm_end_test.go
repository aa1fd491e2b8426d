package judge

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/trace"
	"dlock/lockcore"
)

// workload returns the lock after each further second of a constant load.
type workload func(second int) *Lock

// withQueue is the reply for a lock whose library records its waiters. They have waited since a time.
func withQueue(answer says, waiters int, since time.Time) says {
	return func(now time.Time) evidence.Sample {
		one := answer(now)
		queue := dialect.Extra{WaitingKnown: true, Waiting: waiters}
		for range waiters {
			queue.Waiters = append(queue.Waiters, dialect.Waiter{Since: since})
		}
		one.Beside = evidence.BesideOf(queue)
		return one
	}
}

// comesAndGoes reports whether a client waits in a second. It waits for 12 s, and tries again after a pause.
func comesAndGoes(r *rand.Rand) func(second int) (waiters int, waited time.Duration) {
	const patience = 12
	cycle := patience + 1 + r.IntN(15)
	return func(second int) (int, time.Duration) {
		if second%cycle >= patience {
			return 0, 0
		}
		return 1, time.Duration(second%cycle) * time.Second
	}
}

// deadHolder is a hold of an hour that is never renewed. If r is not nil, its waiter comes and goes.
func deadHolder(s *stage, r *rand.Rand) workload {
	waiting := func(int) (int, time.Duration) { return 0, 0 }
	if r != nil {
		waiting = comesAndGoes(r)
	}
	return func(second int) *Lock {
		waiters, waited := waiting(second)
		l, _ := s.step(withQueue(has(plainToken, time.Hour-time.Duration(second)*time.Second), waiters, s.now.Add(-waited)))
		return &l
	}
}

// afterShortHolds gives the lock's group a history.
func afterShortHolds(s *stage) *stage {
	for range 5 {
		s.step(free)
		token := uuid.NewString()
		s.step(has(token, time.Hour))
		s.step(has(token, time.Hour-time.Second))
	}
	s.step(free)
	return s
}

// busyLock has another holder at each read, or none.
func busyLock(r *rand.Rand) says {
	if r.IntN(3) == 0 {
		return free
	}
	return has(uuid.NewString(), 10*time.Second)
}

var longQueueOf9 = holds.Contention{Waiters: 9, Wait: 2 * time.Second, Hold: time.Second / 10, Rate: 10}

// flashSale is 200 clients that retry one lock, which serves 100 of them a second. The server is so busy that only its
// first seconds are traced in full, and then one second in ten.
func flashSale(t *testing.T, r *rand.Rand) workload {
	const clients, rounds, perRound = 200, 100, 10
	s := newServer(t, true, true)
	tokens := make([]string, clients)
	for n := range tokens {
		tokens[n] = uuid.NewString()
	}
	holder := 0
	return func(second int) *Lock {
		isSampled := second < 4 || second%10 == 0
		s.sampled = s.now
		s.replay.Continued = second < 4
		for round := range rounds {
			if isSampled {
				s.release(holder, tokens[holder])
			}
			tokens[holder] = uuid.NewString()
			first := round * perRound % clients
			order := r.Perm(perRound)
			holder = first + order[0]
			s.value = ""
			for _, n := range order {
				if isSampled {
					s.attempt(first+n, tokens[first+n], 10*time.Second)
				}
			}
			s.value = tokens[holder]
			s.now = s.sampled.Add(time.Duration(round+1) * time.Second / rounds)
			s.expiry = s.now.Add(10 * time.Second)
		}
		if isSampled {
			s.sample()
		}
		s.poll()
		return &s.last
	}
}

// severalLocks has any keys of one history, on one node. As in a Watch, a lock is classified only if it may have changed.
type severalLocks struct {
	*stage
	keys    map[string]*steppedKey
	changed []string // by the last step
	trace   *holds.Trace
}

type steppedKey struct {
	track  Track
	sample evidence.Sample
	ruling Ruling
}

func newSeveralLocks(t *testing.T) *severalLocks {
	s := newStage(t, 1, Rules{})
	return &severalLocks{stage: s, keys: make(map[string]*steppedKey), trace: s.track.Holds.NewTrace()}
}

func (s *severalLocks) stepAll(answers map[string]says) map[string]*Lock {
	s.now = s.now.Add(time.Second)
	s.track.Begin(s.now, time.Second)
	traced, _ := s.track.Holds.Changes()
	locks := make(map[string]*Lock)
	for key, answer := range answers {
		sample := answer(s.now)
		k := s.keys[key]
		hasChanged := k == nil || sample.Presence != k.sample.Presence || slices.Contains(slices.Concat(s.changed, traced), key)
		if k == nil {
			k = new(steppedKey)
			s.keys[key] = k
		} else {
			sample = sample.Succeeds(k.sample)
		}
		k.sample = sample
		isDue := !k.ruling.Due.IsZero() && !k.ruling.Due.After(s.now)
		if hasChanged || isDue {
			ballot := &Ballot{Node: &s.nodes[0], Answers: true, Sampled: true, Sample: sample}
			k.ruling = s.track.Step(&k.track, ID{Key: key}, Ballots{ballot})
		}
		locks[key] = k.ruling.Lock
	}
	s.changed = s.track.End()
	return locks
}

// deadlock steps two locks whose holders wait for each other. isSeen says whether the trace shows those waits.
func (s *severalLocks) deadlock() func(second int, isSeen bool) map[string]says {
	tokens := map[string]string{"lock:a": uuid.NewString(), "lock:b": uuid.NewString()}
	for key, token := range tokens {
		s.trace.Observe(key, nil, holds.Hold{TokenHash: trace.TokenHash(token), Start: s.now}, s.now)
	}
	return func(second int, isSeen bool) map[string]says {
		answers := make(map[string]says)
		for key, other := range map[string]string{"lock:a": "lock:b", "lock:b": "lock:a"} {
			var waits holds.Contention
			if isSeen {
				waits = holds.Contention{At: s.now, WaitsFor: other, Deadlocked: true}
			}
			s.trace.Contended(key, waits)
			answers[key] = has(tokens[key], time.Hour-time.Duration(second)*time.Second)
		}
		return answers
	}
}

// leakOf leaks a lock each 25 s. They expire after 155 s, so that four or five are overdue at a time.
func leakOf(t *testing.T, _ *rand.Rand) workload {
	const every, ttl = 25, 155
	s := newSeveralLocks(t)
	for n := range 40 {
		key := fmt.Sprint("lock:order:", 2000+n)
		for _, answer := range []says{free, has(plainToken, ttl*time.Second), has(plainToken, (ttl-1)*time.Second), free} {
			s.stepAll(map[string]says{key: answer})
		}
	}
	return func(second int) *Lock {
		answers := make(map[string]says)
		for n := 0; n*every <= second+1; n++ {
			key := fmt.Sprint("lock:order:", 1000+n)
			left := n*every + ttl - second
			answers[key] = free
			if left > 0 && left <= ttl {
				answers[key] = has(fmt.Sprintf("%08d%s", n, plainToken[8:]), time.Duration(left)*time.Second)
			}
		}
		var worst *Lock
		for _, l := range s.stepAll(answers) {
			if worst == nil || l.Status().Rank() < worst.Status().Rank() {
				worst = l
			}
		}
		return worst
	}
}

// storedAs has the same replies each second, from nodes that store a token of an hour (a or b), are free (f) or are down (u).
func storedAs(s *stage, nodes string) workload {
	tokens := map[rune]string{'a': plainToken, 'b': uuid.NewString()}
	return func(second int) *Lock {
		answers := make([]says, len(nodes))
		for n, node := range nodes {
			if node == 'f' {
				answers[n] = free
			} else if node != 'u' {
				answers[n] = has(tokens[node], time.Hour-time.Duration(second)*time.Second)
			}
		}
		l, _ := s.step(answers...)
		return &l
	}
}

// lostInRestart is a hold that three of five nodes have lost.
func lostInRestart(t *testing.T, _ *rand.Rand) workload {
	s := newStage(t, 5, Rules{})
	storedAs(s, "aaaaa")(0)
	for _, node := range s.nodes[:3] {
		s.track.Away(node.Name, s.now.Add(time.Second))
	}
	storedAs(s, "uuuaa")(0)
	return storedAs(s, "fffaa")
}

// possiblyEvicted is a long hold that has ended while its node evicted keys.
func possiblyEvicted(t *testing.T, _ *rand.Rand) workload {
	s := newStage(t, 1, Rules{})
	held := storedAs(s, "a")
	for second := range 70 {
		held(second)
	}
	s.track.Evicted("n1", s.now.Add(time.Second))
	return storedAs(s, "f")
}

// afterAnExpiry is a busy lock, one of whose holds has expired. A trace may have seen its holder go on working.
func afterAnExpiry(t *testing.T, r *rand.Rand, isTraced bool) workload {
	s := afterShortHolds(newStage(t, 1, Rules{}))
	for left := 10; left > 0; left-- {
		s.step(has(plainToken, time.Duration(left)*time.Second))
	}
	s.step(has(uuid.NewString(), 10*time.Second))
	return func(second int) *Lock {
		l, _ := s.after(time.Second*9/10, busyLock(r)) // the alarm lasts for five minutes
		if isTraced {
			l.add(Finding{ID: evidence.FindingOverrun, Severity: High})
		}
		return &l
	}
}

func stalledWatchdog(s *stage, r *rand.Rand) workload {
	const ttl = 10 * time.Minute
	token := lockcore.Token{UUID: uuid.New(), Ticket: 1, Owner: "worker-1"}.String()
	waiting := func(int) (int, time.Duration) { return 0, 0 }
	if r != nil {
		waiting = comesAndGoes(r)
	}
	for second := range 12 {
		s.step(has(token, ttl-time.Duration(second%3)*time.Second))
	}
	return func(second int) *Lock {
		waiters, waited := waiting(second)
		l, _ := s.step(withQueue(has(token, ttl-time.Duration(3+second)*time.Second), waiters, s.now.Add(-waited)))
		return &l
	}
}

// steadyWorkloads has constant loads for each problem status.
func steadyWorkloads() map[string]map[string]func(*testing.T, *rand.Rand) workload {
	type loads = map[string]func(*testing.T, *rand.Rand) workload
	oneNode := func(t *testing.T) *stage { return newStage(t, 1, Rules{}) }
	stored := func(nodes string) loads {
		return loads{nodes: func(t *testing.T, _ *rand.Rand) workload { return storedAs(newStage(t, len(nodes), Rules{}), nodes) }}
	}
	return map[string]loads{
		"split":    stored("aabbf"),
		"partial":  stored("aafff"),
		"unknown":  stored("aauuu"),
		"degraded": stored("aaaff"),
		"leak":     {"around its least size": leakOf},
		"lost":     {"a restart": lostInRestart},
		"lost?":    {"an eviction": possiblyEvicted},
		"overdue":  {"no waiters": func(t *testing.T, _ *rand.Rand) workload { return deadHolder(afterShortHolds(oneNode(t)), nil) }},
		"overdue?": {"no waiters": func(t *testing.T, _ *rand.Rand) workload { return stalledWatchdog(oneNode(t), nil) }},

		"two-holders":  {"a busy lock": func(t *testing.T, r *rand.Rand) workload { return afterAnExpiry(t, r, true) }},
		"two-holders?": {"a busy lock": func(t *testing.T, r *rand.Rand) workload { return afterAnExpiry(t, r, false) }},
		"no-expiry": {"of unknown age": func(t *testing.T, _ *rand.Rand) workload {
			s := oneNode(t)
			return func(int) *Lock {
				l, _ := s.step(hasForever(plainToken))
				return &l
			}
		}},
		"deadlock?": {"slow retries": func(t *testing.T, r *rand.Rand) workload {
			s := newSeveralLocks(t)
			answers := s.deadlock()
			every := 2 + r.IntN(15)
			return func(second int) *Lock { return s.stepAll(answers(second, second < 3 || second%every == 0))["lock:a"] }
		}},
		"blocking": {
			"overdue": func(t *testing.T, r *rand.Rand) workload { return deadHolder(afterShortHolds(oneNode(t)), r) },
			"old": func(t *testing.T, r *rand.Rand) workload {
				return deadHolder(newStage(t, 1, Rules{StuckAfter: 30 * time.Second}), r)
			},
			"old, with a traced waiter": func(t *testing.T, r *rand.Rand) workload {
				s := newServer(t, true, true)
				s.track.StuckAfter = 30 * time.Second
				s.attempt(1, plainToken, time.Hour)
				waiting := comesAndGoes(r)
				return func(second int) *Lock {
					waiters, _ := waiting(second)
					s.waiter = nil
					if waiters > 0 {
						s.tries(tick, time.Hour)
					}
					s.wait(time.Second)
					return &s.last
				}
			},
		},
		"blocking?": {
			"not renewed":        func(t *testing.T, r *rand.Rand) workload { return deadHolder(oneNode(t), r) },
			"a stopped watchdog": func(t *testing.T, r *rand.Rand) workload { return stalledWatchdog(oneNode(t), r) },
		},
		"convoy": {
			"a flash sale": flashSale,
			"bursts": func(t *testing.T, r *rand.Rand) workload {
				s := oneNode(t)
				tr := s.track.Holds.NewTrace()
				waiting := comesAndGoes(r)
				return func(second int) *Lock {
					var waits holds.Contention
					answer := free
					waiters, _ := waiting(second)
					if waiters > 0 {
						waits = longQueueOf9
						waits.At = s.now
						answer = busyLock(r)
					}
					tr.Contended("lock:x", waits)
					l, _ := s.step(answer)
					return &l
				}
			},
		},
	}
}

func TestAConstantLoadKeepsItsStatusForFiveMinutes(t *testing.T) {
	t.Parallel()
	workloads := steadyWorkloads()
	for _, status := range Statuses() {
		if status.Problem() && len(workloads[status.String()]) == 0 {
			t.Errorf("no workload has the status %s", status)
		}
		for name, start := range workloads[status.String()] {
			for seed := range uint64(2) {
				load := start(t, rand.New(rand.NewPCG(seed, 1)))
				raised := -1
				for second := range 300 {
					got := load(second).Status()
					if got == status && raised < 0 {
						raised = second
					}
					if raised >= 0 && got != status {
						t.Errorf("%s, %s, seed %d: raised after %d s, and %s after %d s", status, name, seed, raised, got, second)
						break
					}
				}
				if raised < 0 || raised > 180 {
					t.Errorf("%s, %s, seed %d: raised after %d s", status, name, seed, raised)
				}
			}
		}
	}
}

// secondsUntil returns after how many steps the status no longer has a name, or -1 if it does for a minute.
func secondsUntil(ends StatusName, step func(second int) Lock) int {
	for second := range 60 {
		l := step(second)
		if l.Status().Name != ends {
			return second
		}
	}
	return -1
}

func TestBlockingEndsOnEvidence(t *testing.T) {
	t.Parallel()
	left := func(second int) time.Duration { return time.Hour - time.Duration(second)*time.Second }
	for name, c := range map[string]struct {
		next func(second int) says
		want int
	}{
		"a release":         {func(int) says { return free }, 0},
		"the next holder":   {func(int) says { return has(uuid.NewString(), time.Hour) }, 0},
		"a renewal":         {func(int) says { return has(plainToken, time.Hour) }, 0},
		"the waiter leaves": {func(second int) says { return has(plainToken, left(60+second)) }, int(keepFor.Seconds())},
	} {
		s := newStage(t, 1, Rules{})
		since := s.now
		var l Lock
		for second := range 60 {
			l, _ = s.step(withQueue(has(plainToken, left(second)), 1, since))
		}
		got := secondsUntil(StatusBlocking, func(second int) Lock {
			l, _ := s.step(withQueue(c.next(second), 0, since))
			if l.Status().Problem() && s.ruling.Due.After(s.now.Add(keepFor)) {
				t.Errorf("%s: the lock is due at %v", name, s.ruling.Due.Sub(s.now))
			}
			return l
		})
		if l.Status().Name != StatusBlocking || got != c.want {
			t.Errorf("%s: %s ends after %d s, want %d", name, l.Status(), got, c.want)
		}
	}
}

func TestWaitersThatHaveLeftRaiseNoAlarm(t *testing.T) {
	t.Parallel()
	s := newStage(t, 1, Rules{})
	since := s.now
	for second := range 120 {
		waiters := 0
		if second < 40 {
			waiters = 1
		}
		l, _ := s.step(withQueue(has(plainToken, time.Hour-time.Duration(second)*time.Second), waiters, since))
		if l.Status().Problem() {
			t.Fatalf("%s after %d s", l.Status(), second)
		}
	}
}

func TestAConvoyEndsOnEvidence(t *testing.T) {
	t.Parallel()
	kept := int(keepFor.Seconds())
	busy := func(int) says { return has(uuid.NewString(), time.Hour) }
	dead := func(second int) says { return has(plainToken, time.Hour-time.Duration(second)*time.Second) }
	measured := func(waiters int, wait time.Duration, rate float64) holds.Contention {
		return holds.Contention{Waiters: waiters, Wait: wait, Hold: time.Second / 100, Rate: rate}
	}
	for name, c := range map[string]struct {
		waits  holds.Contention
		answer func(second int) says
		want   int
	}{
		"no waiters":    {holds.Contention{}, busy, kept},
		"a short queue": {measured(holds.MinConvoy-1, time.Second, 4), busy, kept},
		"short waits":   {measured(9, time.Second/10, 100), busy, kept},
		"short samples": {measured(250, time.Second/10, 100), busy, -1},
		"a dead holder": {measured(9, 2*time.Second, 0), dead, int(LongWait.Seconds())},
	} {
		for _, wasConvoy := range []bool{true, false} {
			s := newStage(t, 1, Rules{})
			tr := s.track.Holds.NewTrace()
			step := func(waits holds.Contention, answer says) Lock {
				if waits.Waiters > 0 {
					waits.At = s.now.Add(time.Second)
				}
				tr.Contended("lock:x", waits)
				l, _ := s.step(answer)
				return l
			}
			want := 0
			if wasConvoy {
				step(longQueueOf9, busy(0))
				want = c.want
			}
			got := secondsUntil(StatusConvoy, func(second int) Lock { return step(c.waits, c.answer(second)) })
			if got != want {
				t.Errorf("%s, after a convoy %t: it ends after %d s, want %d", name, wasConvoy, got, want)
			}
		}
	}
}

func TestAConvoyThatIsOnlyKeptSaysWhenItWasSeen(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]says{"held": has(uuid.NewString(), time.Hour), "free": free} {
		s := newStage(t, 1, Rules{})
		tr := s.track.Holds.NewTrace()
		queue := longQueueOf9
		queue.At = s.now.Add(time.Second)
		tr.Contended("lock:x", queue)
		l, _ := s.step(has(uuid.NewString(), time.Hour))
		shown, _ := l.StuckFinding()

		tr.Contended("lock:x", holds.Contention{})
		l, _ = s.step(answer)
		kept, _ := l.StuckFinding()
		if shown.ID != evidence.FindingConvoy || shown.At != 0 || kept.At != happenedAt(queue.At) {
			t.Errorf("%s: %+v, and then %+v", name, shown, kept)
		}
	}
}

func TestTheQueueOfAReleasedLockIsNoConvoy(t *testing.T) {
	t.Parallel()
	s := afterShortHolds(newStage(t, 1, Rules{}))
	load := deadHolder(s, nil)
	for second := range 50 {
		load(second)
	}
	tr := s.track.Holds.NewTrace()
	var statuses []StatusName
	for range keepFor/time.Second + 1 {
		waits := longQueueOf9
		waits.At = s.now
		tr.Contended("lock:x", waits)
		l, _ := s.step(has(uuid.NewString(), time.Hour))
		statuses = append(statuses, l.Status().Name)
	}
	if slices.Index(statuses, StatusConvoy) != len(statuses)-1 {
		t.Errorf("want a convoy only once the queue has had time to drain: %v", statuses)
	}
}

func TestADeadlockEndsWithEitherHold(t *testing.T) {
	t.Parallel()
	for _, released := range []string{"lock:a", "lock:b"} {
		s := newSeveralLocks(t)
		answers := s.deadlock()
		for second := range 3 {
			s.stepAll(answers(second, true))
		}
		after := answers(3, false)
		after[released] = free
		for key, l := range s.stepAll(after) {
			if l.Status().Problem() || l.chained() {
				t.Errorf("after the release of %s, %s is %s", released, key, l.Status())
			}
		}
	}
}

func TestTheStateOfCopiesIsNotKept(t *testing.T) {
	t.Parallel()
	for _, nodes := range []string{"aabbf", "aafff", "aauuu", "aaaff"} {
		s := newStage(t, 5, Rules{})
		load := storedAs(s, nodes)
		for second := range 30 {
			load(second)
		}
		l := storedAs(s, "aaaaa")(30)
		if l.Status().Problem() {
			t.Errorf("%s is still %s on all nodes", nodes, l.Status())
		}
	}
}

func TestAnAlarmIsForgottenWithItsLock(t *testing.T) {
	t.Parallel()
	s := afterShortHolds(newStage(t, 1, Rules{}))
	load := deadHolder(s, nil)
	for second := range 50 {
		load(second)
	}
	for !s.ruling.Over {
		s.step(free)
	}
	if len(s.track.alarms) > 0 {
		t.Errorf("%+v", s.track.alarms)
	}
}

func TestLikelyWaitersCountUntilTheKeyHasBeenIdle(t *testing.T) {
	t.Parallel()
	const lastAttempt = 60
	s := newStage(t, 1, Rules{})
	step := func(second int) Lock {
		l, _ := s.step(func(now time.Time) evidence.Sample {
			one := has(plainToken, time.Hour-time.Duration(second)*time.Second)(now)
			one.IdleAsked = true
			one.Touched = one.Asked
			one.Idle = uint32(max(0, second-lastAttempt))
			return one
		})
		return l
	}
	for second := range lastAttempt {
		step(second)
	}
	got := secondsUntil(StatusBlocking, func(second int) Lock { return step(lastAttempt + second) })
	if got != int(keepFor.Seconds()) {
		t.Errorf("it ends %d s after the last attempt", got)
	}
}

func TestARenewalEndsTheAlarmOfAnOldLockWhoseWaiterHasLeft(t *testing.T) {
	t.Parallel()
	s := newStage(t, 1, Rules{StuckAfter: 30 * time.Second})
	since := s.now
	var before Lock
	for second := range 60 {
		before, _ = s.step(withQueue(has(plainToken, time.Hour-time.Duration(second)*time.Second), 1, since))
	}
	after, _ := s.step(withQueue(has(plainToken, time.Hour), 0, since))
	if before.Status().Name != StatusBlocking || after.Status().Problem() || after.hasFinding(evidence.FindingBlocking) {
		t.Errorf("%s, and then %s with %v", before.Status(), after.Status(), findingIDs(after))
	}
}

func TestADeadlockIsKeptFromItsLastSample(t *testing.T) {
	t.Parallel()
	const seenFor = 10
	s := newSeveralLocks(t)
	answers := s.deadlock()
	for second := range seenFor {
		s.stepAll(answers(second, true))
	}
	got := secondsUntil(StatusDeadlock, func(second int) Lock { return *s.stepAll(answers(seenFor+second, false))["lock:a"] })
	if got != int(keepFor.Seconds()) {
		t.Errorf("it ends after %d s", got)
	}
}

func TestAWaitIsNotKeptForTheNextHolderOfTheOtherLock(t *testing.T) {
	t.Parallel()
	s := newSeveralLocks(t)
	answers := s.deadlock()
	for second := range 3 {
		s.stepAll(answers(second, true))
	}
	// The next holder of b waits for a, whose holder has stopped waiting.
	next := uuid.NewString()
	s.trace.Observe("lock:b", nil, holds.Hold{TokenHash: trace.TokenHash(next), Start: s.now}, s.now)
	var a *Lock
	for second := 3; second < 6; second++ {
		after := answers(second, false)
		after["lock:b"] = has(next, time.Hour-time.Duration(second)*time.Second)
		s.trace.Contended("lock:b", holds.Contention{At: s.now, WaitsFor: "lock:a", Deadlocked: true})
		a = s.stepAll(after)["lock:a"]
	}
	if a.Status().Problem() || a.chained() {
		t.Errorf("a is %s with %v", a.Status(), findingIDs(*a))
	}
}

func TestAConvoyEndsWithoutAChangeOfItsLock(t *testing.T) {
	t.Parallel()
	s := newSeveralLocks(t)
	step := func(second int) Lock {
		return *s.stepAll(map[string]says{"lock:a": has(plainToken, time.Hour-time.Duration(second)*time.Second)})["lock:a"]
	}
	s.trace.Contended("lock:a", holds.Contention{At: s.now, Waiters: 9, Wait: 5 * time.Minute, Hold: 30 * time.Second, Rate: 0.03})
	step(-1)
	s.trace.Contended("lock:a", holds.Contention{})
	got := secondsUntil(StatusConvoy, step)
	if got != int(keepFor.Seconds()) {
		t.Errorf("it ends after %d s", got)
	}
}

func TestAWaiterThatHasLeftDoesNotConfirmAnAlarm(t *testing.T) {
	t.Parallel()
	s := newStage(t, 1, Rules{})
	since := s.now
	for second := range 60 {
		s.step(withQueue(has(plainToken, time.Hour-time.Duration(second)*time.Second), 1, since))
	}
	l, _ := s.step(withQueue(has(plainToken, 59*time.Minute), 0, since))
	if l.hasFinding(evidence.FindingBlocking) || !l.hasFinding(evidence.FindingWaiting) {
		t.Errorf("%s with %v", l.Status(), findingIDs(l))
	}
}
