package poll

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// delayedServer has one lock, which changes hands at handover. From slowFrom on, its replies take delay.
type delayedServer struct {
	store.Server
	name               string
	handover, slowFrom time.Time
	delay              time.Duration
}

func (s *delayedServer) Describe() store.Description {
	return store.Description{Name: s.name, Timeout: 2 * time.Second}
}

func (s *delayedServer) Look(ctx context.Context, q store.Request) store.Report {
	if !time.Now().Before(s.slowFrom) {
		if err := store.Sleep(ctx, s.delay); err != nil {
			return store.Report{Err: err}
		}
	}
	lock := heldFor(time.Hour)
	if !time.Now().Before(s.handover) {
		lock.Reading = text("next")
	}
	return q.AnswerFrom(map[string]evidence.Sample{"lock:a": lock}, when(time.Now()))
}

func TestASlowNodeDoesNotDelayTheOthers(t *testing.T) {
	const handover = 5 * time.Second
	for name, c := range map[string]struct {
		slowFrom, delay time.Duration
		uncounted       int // votes in the end
	}{
		"hung from the start":    {0, time.Hour, 1},
		"hung since a handover":  {handover, time.Hour, 1},
		"hung after a handover":  {handover + 2*time.Second, time.Hour, 0},
		"always far from others": {0, 800 * time.Millisecond, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				at := start.Add(handover)
				layout := &store.Layout{Topology: evidence.Redlock, Servers: []store.Server{
					&delayedServer{name: "n1", handover: at},
					&delayedServer{name: "n2", handover: at},
					&delayedServer{name: "n3", handover: at, slowFrom: start.Add(c.slowFrom), delay: c.delay},
				}}
				ctx, stop := context.WithTimeout(t.Context(), 2*handover)
				defer stop()
				last := judge.Snapshot{At: start}
				_ = New(layout, Config{}, time.Now).Watch(ctx, func(s judge.Snapshot) {
					if gap := s.At.Sub(last.At); gap > s.Interval+minLateAfter {
						t.Errorf("no snapshot for %v", gap)
					}
					if len(s.Locks) != 1 || s.Locks[0].State != judge.Held || s.Locks[0].Has(judge.Leftover) {
						t.Fatalf("after %v the locks are %+v", s.At.Sub(start), s.Locks)
					}
					last = s
				})
				if got := 3 - last.Locks[0].Votes.Agree; got != c.uncounted {
					t.Errorf("%d votes are not counted, want %d", got, c.uncounted)
				}
			})
		})
	}
}

// emptyServer has no keys. It hangs between two times.
type emptyServer struct {
	delayedServer
	hangsFrom, wakesAt time.Time
}

func (s *emptyServer) Look(ctx context.Context, q store.Request) store.Report {
	if !time.Now().Before(s.hangsFrom) {
		if err := store.Sleep(ctx, max(0, time.Until(s.wakesAt))); err != nil {
			return store.Report{Err: err}
		}
	}
	return q.AnswerFrom(nil, when(time.Now()))
}

func TestALateReplyDoesNotCureADegradedHold(t *testing.T) {
	const raceOver = 12 * time.Second
	const hang, wake, end = 15 * time.Second, 19 * time.Second, 22 * time.Second
	for name, c := range map[string]struct {
		handover time.Duration
		want     judge.StatusName // just before the node wakes
	}{
		"the hold goes on":       {time.Hour, judge.StatusDegraded},
		"the lock changes hands": {hang + time.Second, judge.StatusHeld},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				layout := &store.Layout{Topology: evidence.Redlock, Servers: []store.Server{
					&emptyServer{delayedServer{name: "n1"}, start.Add(hang), start.Add(wake)},
					&delayedServer{name: "n2", handover: start.Add(c.handover)},
					&delayedServer{name: "n3", handover: start.Add(c.handover)},
				}}
				ctx, stop := context.WithTimeout(t.Context(), end)
				defer stop()
				var whileLate judge.StatusName
				_ = New(layout, Config{}, time.Now).Watch(ctx, func(s judge.Snapshot) {
					elapsed := s.At.Sub(start)
					if elapsed < raceOver {
						return
					}
					l := lock(t, s, "lock:a")
					status := l.Status().Name
					if elapsed < c.handover && status != judge.StatusDegraded {
						t.Errorf("after %v the lock is %s with %+v", elapsed, status, l.Votes)
					}
					if elapsed < wake {
						whileLate = status
					}
				})
				if whileLate != c.want {
					t.Errorf("the lock is %s while n1 is late, want %s", whileLate, c.want)
				}
			})
		})
	}
}

type refusingServer struct{ delayedServer }

func (*refusingServer) Look(context.Context, store.Request) store.Report {
	return store.Report{Err: errors.New("connection refused")}
}

func TestAStalledNodeThatIsNeededMakesSnapshotsBlind(t *testing.T) {
	for name, c := range map[string]struct{ sharded, oneDown, blind bool }{
		"a shard":              {sharded: true, blind: true},
		"the last of a quorum": {oneDown: true, blind: true},
		"a minority":           {},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				layout := withHungNode(time.Now().Add(3 * time.Second))
				if c.oneDown {
					layout.Servers[1] = &refusingServer{delayedServer{name: "n2"}}
				}
				if c.sharded {
					layout.Topology = evidence.Cluster
					layout.Owners = []int16{0, 1, 2}
					layout.Slot = func(string) int { return 2 }
				}
				ctx, stop := context.WithTimeout(t.Context(), 10*time.Second)
				defer stop()
				var all []judge.Snapshot
				_ = New(layout, Config{}, time.Now).Watch(ctx, func(s judge.Snapshot) { all = append(all, s) })

				last := all[len(all)-1]
				if all[1].Blind() || last.Blind() != c.blind {
					t.Errorf("blind before the stall: %t, during it: %t", all[1].Blind(), last.Blind())
				}
				if gap := last.At.Sub(all[len(all)-2].At); gap > last.Interval {
					t.Errorf("each poll takes %v", gap)
				}
			})
		})
	}
}

func withHungNode(from time.Time) *store.Layout {
	return &store.Layout{Topology: evidence.Redlock, Servers: []store.Server{
		&delayedServer{name: "n1"},
		&delayedServer{name: "n2"},
		&delayedServer{name: "n3", slowFrom: from, delay: time.Hour},
	}}
}

func TestGetDoesNotWaitForANodeThatTheWatchCannotReach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := New(withHungNode(time.Now()), Config{}, time.Now)
		if s, _ := i.Get(t.Context(), "lock:a"); s.Target.Up() != 3 {
			t.Errorf("without a Watch, %d nodes were read", s.Target.Up())
		}

		go func() { _ = i.Watch(t.Context(), func(judge.Snapshot) {}) }()
		time.Sleep(3 * time.Second)
		s, err := i.Get(t.Context(), "lock:a")
		if err != nil || s.Complete || s.Target.Nodes[2].State != judge.NodeDown {
			t.Errorf("%v: %+v", err, s.Target.Nodes[2])
		}
		if l := lock(t, s, "lock:a"); l.State != judge.Held || l.Votes.Agree != 2 {
			t.Errorf("%+v", l)
		}
	})
}
