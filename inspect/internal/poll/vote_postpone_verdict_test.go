package poll

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// distantServer needs several round trips for a request, as Redis does, and more of them for one with a scan.
type distantServer struct {
	store.Server
	name string
	rtt  time.Duration
	// tokens returns what the server stores at a time, by key.
	tokens    func(at time.Time) map[string]string
	isDown    func(at time.Time) bool // nil for never
	repliedAt atomic.Pointer[time.Time]
}

func (s *distantServer) Describe() store.Description {
	d := store.Description{Name: s.name, Timeout: 2 * time.Second}
	at := s.repliedAt.Load()
	if at != nil {
		d.RepliedAt = *at
	}
	return d
}

func (s *distantServer) roundTrip(ctx context.Context) {
	_ = store.Sleep(ctx, s.rtt)
	s.repliedAt.Store(new(time.Now()))
}

func (s *distantServer) Look(ctx context.Context, q store.Request) store.Report {
	if s.isDown != nil && s.isDown(time.Now()) {
		return store.Report{Err: &evidence.Failure{Cause: evidence.Unreachable, Text: "connection refused"}}
	}
	for n := 0; n < 5 && q.Find != nil; n++ {
		s.roundTrip(ctx)
	}
	sent := time.Now()
	locks := make(map[string]evidence.Sample)
	for key, token := range s.tokens(sent.Add(s.rtt / 2)) {
		locks[key] = evidence.Sample{Presence: evidence.Present, Reading: text(token), Never: true}
	}
	s.roundTrip(ctx)
	report := q.AnswerFrom(locks, &evidence.Trip{Sent: sent, Received: time.Now()})
	s.roundTrip(ctx)
	return report
}

func distantRedlock(rttMillis []int, tokens func(node int, at time.Time) map[string]string) *store.Layout {
	layout := &store.Layout{Topology: evidence.Redlock}
	for n, rtt := range rttMillis {
		layout.Servers = append(layout.Servers, &distantServer{
			name:   fmt.Sprintf("n%d", n+1),
			rtt:    time.Duration(rtt) * time.Millisecond,
			tokens: func(at time.Time) map[string]string { return tokens(n, at) },
		})
	}
	return layout
}

func watchFor(t *testing.T, layout *store.Layout, d time.Duration) (all []judge.Snapshot) {
	ctx, stop := context.WithTimeout(t.Context(), d)
	defer stop()
	_ = New(layout, Config{}, time.Now).Watch(ctx, func(s judge.Snapshot) { all = append(all, s) })
	return all
}

// healthyLocks has locks that are acquired and released on all nodes at once, half of them with a key per job.
func healthyLocks(r *rand.Rand) func(node int, at time.Time) map[string]string {
	began := time.Now()
	var holds, periods []time.Duration
	for _, longest := range slices.Repeat([]int{4000, 4000, 4000, 400, 400, 40}, 2) {
		hold := time.Duration(10+r.IntN(longest)) * time.Millisecond
		holds = append(holds, hold)
		periods = append(periods, hold+time.Duration(r.IntN(longest))*time.Millisecond)
	}
	return func(_ int, at time.Time) map[string]string {
		tokens := map[string]string{"lock:leader": "leader"}
		for n, period := range periods {
			job := at.Sub(began) / period
			key := fmt.Sprintf("lock:site:%d", n)
			if n%2 == 0 {
				key = fmt.Sprintf("lock:job%d:%d", n, job)
			}
			if at.Sub(began)%period < holds[n] {
				tokens[key] = fmt.Sprintf("9e384e87-1245-4ec8-%04d-%012d", n, job)
			}
		}
		return tokens
	}
}

func mustHaveAllVotes(t *testing.T, s judge.Snapshot) {
	t.Helper()
	for _, l := range s.Locks {
		if l.CopyVerdict() != judge.CopiesSufficient || l.Has(judge.Degraded) {
			t.Fatalf("at %s %s is %s, with the flags %v: %+v", s.At.Format(time.StampMilli), l.ID.Key, l.State, l.Flags, l.Owners)
		}
	}
}

var distances = [][]int{
	{200, 200, 200, 200, 200},
	{300, 300, 150},
	{0, 30, 150, 250, 250},
	{200, 230, 350, 450, 450},
	{1, 1, 1, 600, 600},
}

func TestLocksThatChangeHandsOnDistantNodesLackNoVotes(t *testing.T) {
	for _, rtts := range distances {
		for seed := range uint64(4) {
			t.Run(fmt.Sprint(rtts, seed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					layout := distantRedlock(rtts, healthyLocks(rand.New(rand.NewPCG(seed, 0))))
					all := watchFor(t, layout, 2*time.Minute)
					for _, s := range all {
						mustHaveAllVotes(t, s)
						if s.Scan.Passes > 1 && s.Blind() && slices.Max(rtts) == slices.Min(rtts) {
							t.Errorf("blind at %v: %+v", s.At, s.Scan)
						}
					}
					if l := lock(t, all[len(all)-1], "lock:leader"); l.State != judge.Held {
						t.Errorf("the leader's lock is %s", l.State)
					}
					for range 10 {
						s, _ := New(layout, Config{}, time.Now).Look(t.Context())
						mustHaveAllVotes(t, s)
					}
				})
			})
		}
	}
}

func TestMissingVotesAreReportedUntilTheyReturn(t *testing.T) {
	const from, to = 20 * time.Second, 60 * time.Second
	for status, tokens := range map[judge.StatusName][]string{
		judge.StatusSplit:    {"a", "a", "b", "b", "c"},
		judge.StatusPartial:  {"a", "a", "", "", ""},
		judge.StatusDegraded: {"a", "a", "a", "", ""},
	} {
		for _, rtt := range []int{1, 200} {
			t.Run(fmt.Sprint(status, rtt), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					began := time.Now()
					layout := distantRedlock(slices.Repeat([]int{rtt}, 5), func(node int, at time.Time) map[string]string {
						if at.Sub(began) < from || at.Sub(began) >= to {
							return map[string]string{"lock:a": "a"}
						}
						if tokens[node] == "" {
							return nil
						}
						return map[string]string{"lock:a": tokens[node]}
					})
					all := watchFor(t, layout, to+from)
					for i := 1; i < len(all); i++ {
						// The poll that has made this snapshot began after the last one.
						pollBegan := all[i-1].At.Sub(began)
						l := lock(t, all[i], "lock:a")
						got := l.CopyVerdict().Status().Name
						isDuring := pollBegan >= from && all[i].At.Sub(began) < to
						if isDuring && got != status || pollBegan >= to && got != "" {
							t.Errorf("the poll after %v finds %q", pollBegan, got)
						}
					}
				})
			})
		}
	}
}

func TestASplitIsReportedAlthoughWaitersKeepChangingItsVotes(t *testing.T) {
	for _, rtts := range [][]int{{1, 1, 1, 1, 1}, {0, 30, 150, 250, 250}} {
		synctest.Test(t, func(t *testing.T) {
			layout := distantRedlock(rtts, func(node int, at time.Time) map[string]string {
				return map[string]string{"lock:a": []string{"a", "a", "b", "b", at.Format("waiter.150405.000")}[node]}
			})
			all := watchFor(t, layout, 30*time.Second)
			for _, s := range all[1:] {
				if l := lock(t, s, "lock:a"); l.State != judge.Split {
					t.Errorf("with round trips of %v ms it is %s", rtts, l.State)
				}
			}
		})
	}
}

func TestALeftoverAndAHoldThatEndsAreNoSplit(t *testing.T) {
	for seed := range uint64(4) {
		synctest.Test(t, func(t *testing.T) {
			healthy := healthyLocks(rand.New(rand.NewPCG(seed, 0)))
			layout := distantRedlock([]int{200, 230, 350, 450, 450}, func(node int, at time.Time) map[string]string {
				tokens := healthy(node, at)
				if node == 1 || node == 3 {
					tokens["lock:site:3"] = "leftover"
				}
				return tokens
			})
			for _, s := range watchFor(t, layout, 3*time.Minute) {
				for _, l := range s.Locks {
					if l.CopyVerdict() == judge.CopiesSplit {
						t.Fatalf("seed %d: %s is split: %+v", seed, l.ID.Key, l.Owners)
					}
				}
			}
		})
	}
}

func TestASlowNodeDoesNotDelayALostQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lost := time.Now().Add(30 * time.Second)
		layout := distantRedlock([]int{1, 1, 1, 1, 1500}, func(node int, at time.Time) map[string]string {
			if node > 0 && !at.Before(lost) {
				return nil
			}
			return map[string]string{"lock:a": "a"}
		})
		all := watchFor(t, layout, time.Minute)
		for i, s := range all[1:] {
			if l := lock(t, s, "lock:a"); all[i].At.After(lost) && l.State != judge.Partial {
				t.Errorf("%v after its loss it is %s", s.At.Sub(lost), l.State)
			}
		}
	})
}

func TestARestoredNodeIsUpAfterTheNextPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		restored := time.Now().Add(time.Minute + 100*time.Millisecond)
		layout := distantRedlock([]int{1, 1, 1}, func(int, time.Time) map[string]string { return nil })
		layout.Servers[2].(*distantServer).isDown = restored.After
		for _, s := range watchFor(t, layout, 70*time.Second) {
			if s.Target.Up() < 3 && s.At.Sub(restored) > 3*s.Interval/2 {
				t.Errorf("it is still down %v later", s.At.Sub(restored))
			}
		}
	})
}

func TestRetriesBackOffWhereTheyDoHarm(t *testing.T) {
	in := newInspection(inspectorOf(1, Config{}), forWatch)
	m := &member{failures: 10}
	for failure, backsOff := range map[evidence.Failure]bool{
		{Cause: evidence.Unreachable}:                 false,
		{Cause: evidence.TimedOut, Unconnected: true}: false,
		{Cause: evidence.TimedOut}:                    true,
		{Cause: evidence.NotServing, Text: "LOADING"}: false,
		{Cause: evidence.Unreachable, InTunnel: true}: true,
		{Cause: evidence.Denied}:                      true,
	} {
		if pause := in.retryPause(m, &failure); (pause > time.Second) != backsOff {
			t.Errorf("%+v: %v", failure, pause)
		}
	}
}

// doubtedLock is a key that two of five nodes store. The nodes were read once, at the same time.
type doubtedLock struct {
	*inspection
	key   *knownKey
	votes judge.Ballots
	now   time.Time
}

func newDoubtedLock() *doubtedLock {
	d := &doubtedLock{inspection: schedulerOf(inspectorOf(5, Config{})).inspection, now: time.Now()}
	d.key = d.enter("lock:a")
	d.key.track = new(judge.Track)
	for _, m := range d.members {
		m.status.State = judge.NodeUp
		d.votes = append(d.votes, &judge.Ballot{Node: &m.status, Answers: true})
	}
	d.read("a", "a", "", "", "")
	return d
}

// read gives the first nodes a new sample.
func (d *doubtedLock) read(tokens ...string) {
	trip := &evidence.Trip{Sent: d.now, Received: d.now.Add(time.Millisecond)}
	d.now = d.now.Add(time.Second)
	for n, token := range tokens {
		d.votes[n].Sampled = true
		d.votes[n].Sample = evidence.Sample{Asked: trip}
		if token != "" {
			d.votes[n].Sample = evidence.Sample{Asked: trip, Presence: evidence.Present, Reading: text(token), Never: true}
		}
	}
}

func (d *doubtedLock) fail(nodes ...int) {
	for _, n := range nodes {
		d.members[n].status.State = judge.NodeDown
		d.votes[n].Answers = false
	}
}

func (d *doubtedLock) isPostponed() bool { return d.postpones(d.key, d.votes, d.now) }

func TestAVerdictIsPostponedOnlyForAVoteThatCanBeExpected(t *testing.T) {
	const last = 4
	late := func(d *doubtedLock) {
		d.members[last].late = true
		d.members[last].busy = true
		d.members[last].launched = d.now
	}
	for name, c := range map[string]struct {
		change func(*doubtedLock)
		want   bool
	}{
		"the last node is still to be read": {func(*doubtedLock) {}, true},
		"it was read":                       {func(d *doubtedLock) { d.read("a", "a", "", "", "") }, false},
		"it is down":                        {func(d *doubtedLock) { d.fail(last) }, false},
		"it denies the key":                 {func(d *doubtedLock) { d.votes[last].Sample.Presence = evidence.Forbidden }, false},
		"its request did not have the key":  {func(d *doubtedLock) { d.members[last].launched = d.now }, false},
		"it is late":                        {late, false},
		"it is late, and its vote decides": {func(d *doubtedLock) {
			late(d)
			d.votes[last].Answers = false
		}, true},
		"only a part of the lock was read there": {func(d *doubtedLock) {
			d.read("a", "a", "", "", "")
			d.votes[last].Sampled = false
		}, true},
		"a quorum of nodes is down": {func(d *doubtedLock) { d.fail(1, 2, 3) }, false},
		"all nodes have the token":  {func(d *doubtedLock) { d.read("a", "a", "a", "a", "a") }, false},
	} {
		d := newDoubtedLock()
		if !d.isPostponed() {
			t.Fatal("one read has decided")
		}
		d.read("a", "a", "", "")
		c.change(d)
		if d.isPostponed() != c.want {
			t.Errorf("%s: want postponed %t", name, c.want)
		}
	}
}

func TestARequestBeforeAPostponementDoesNotEndIt(t *testing.T) {
	for _, earlier := range []time.Duration{time.Millisecond, 0} {
		d := newDoubtedLock()
		for _, m := range d.members {
			m.launched = d.now.Add(-earlier)
		}
		for snapshot := range 2 {
			if !d.isPostponed() {
				t.Errorf("requests %v earlier: snapshot %d has a verdict from one read", earlier, snapshot)
			}
		}
	}
}

func TestVotesThatKeepChangingGetAVerdict(t *testing.T) {
	d := newDoubtedLock()
	for changes := range mostChanges + 1 {
		if d.isPostponed() != (changes < mostChanges) {
			t.Fatalf("wrong after %d changes", changes)
		}
		token := fmt.Sprint("token-", changes)
		d.read(token, token, "", "", "")
	}
}

func TestOnlyTheFirstScanIsIncompleteWithoutAPostponedKey(t *testing.T) {
	for passes, isPending := range []bool{true, true, false} {
		d := newDoubtedLock()
		var p draft
		p.Scan.Passes = passes
		ruling := d.keepVerdict(&p, d.key)
		if ruling.Lock != nil || (p.Scan.Pending > 0) != isPending {
			t.Errorf("after %d scans: %+v, with %d keys pending", passes, ruling, p.Scan.Pending)
		}
	}
}
