package poll

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// churning is a server on which short locks are acquired faster than the budget allows to reread them.
type churning struct {
	began time.Time
	cost  time.Duration // of reading one key
}

const churnRate, churnTTL = 2500, 1500 * time.Millisecond

func (churning) Describe() store.Description {
	return store.Description{Name: "n1", Addr: "a:1", Timeout: time.Second}
}

func (churning) Release(context.Context, evidence.Action) (dialect.Effect, error) {
	return dialect.Other, errors.New("read-only")
}

func (c churning) Look(_ context.Context, q store.Request) store.Report {
	const each = time.Second / churnRate
	now, value := time.Now(), text("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d")
	locks := map[string]evidence.Sample{"lock:leader": {Presence: evidence.Present, Reading: value, Life: 9 * time.Second}}
	for age := time.Duration(0); age < churnTTL; age += each {
		locks[fmt.Sprint("lock:order:", int64((now.Sub(c.began)-age+time.Hour)/each))] = evidence.Sample{Presence: evidence.Present,
			Reading: value, Life: churnTTL - age}
	}
	r := q.AnswerFrom(locks, when(now))
	spent := time.Duration(q.InTurn) * c.cost
	r.SpentInTurn = store.Spending{Keys: q.InTurn, Server: spent, Wall: spent}
	return r
}

func TestChurnBeyondTheBudgetStaysBounded(t *testing.T) {
	labtest.NotQuick(t)
	synctest.Test(t, func(t *testing.T) {
		const existing = int(churnRate * churnTTL / time.Second)
		began := time.Now()
		ctx, stop := context.WithTimeout(t.Context(), 30*time.Second)
		defer stop()
		var last judge.Snapshot
		layout := &store.Layout{Topology: evidence.Single, Servers: []store.Server{churning{began, 20 * time.Microsecond}}}
		i := New(layout, Config{StuckAfter: 3 * time.Second, Tombstone: time.Second}, time.Now)
		_ = i.Watch(ctx, func(s judge.Snapshot) {
			last = s
			if slices.ContainsFunc(i.live.Load().scheduler.(*watchScheduler).deadlines, func(k *knownKey) bool { return k.dropped }) {
				t.Error("a dropped lock stays in memory until its next deadline")
				stop()
			}
			if counted := s.Target.Nodes[0].Locks.Value; counted > existing+1 || len(s.Locks) > 4*existing {
				t.Errorf("after %v: %d locks counted and %d listed, where %d exist", s.At.Sub(began), counted, len(s.Locks), existing)
				stop()
			}
		})
		for _, l := range last.Locks {
			if l.Has(judge.Stuck) != (l.ID.Key == "lock:leader") {
				t.Fatalf("%s has the flags %v", l.ID.Key, l.Flags)
			}
		}
		if g := last.Groups.Of("lock:order:1"); last.Scan.Dropped.IsZero() || g.Holds() < 24*churnRate || g.Released+g.Lost > 0 {
			t.Errorf("dropped at %v; %+v", last.Scan.Dropped, g)
		}
	})
}

func TestEndedLocksAreBounded(t *testing.T) {
	labtest.NotQuick(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithTimeout(t.Context(), 12*time.Second)
		defer stop()
		layout := &store.Layout{Topology: evidence.Single, Servers: []store.Server{churning{time.Now(), time.Microsecond}}}
		most := 0
		_ = New(layout, Config{Tombstone: time.Minute}, time.Now).Watch(ctx, func(s judge.Snapshot) { most = max(most, len(s.Locks)) })
		if most < maxTombstones || most > maxTombstones+6*churnRate {
			t.Errorf("up to %d locks were listed", most)
		}
	})
}
