// Package churntest makes seeded sequences of snapshots, for tests that compare an incremental
// computation with the one from scratch.
package churntest

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// Nodes are the names of the nodes that the locks have copies on.
var Nodes = []string{"n1", "n2", "n3"}

// Snapshots yields snapshots in which locks come, go, change and age. Most locks are the same
// pointers as in the snapshot before. The clock sometimes jumps, also backwards.
func Snapshots(seed uint64, steps int) iter.Seq[judge.Snapshot] {
	return func(yield func(judge.Snapshot) bool) {
		g := generator{rand.New(rand.NewPCG(seed, 0)), time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)}
		var locks []*judge.Lock
		match := []string{"lock:*"}
		for step := range steps {
			pause := oneOf(g, 0, 300*time.Millisecond, time.Second, time.Second, time.Second, 7*time.Second, 40*time.Second)
			g.now = g.now.Add(pause)
			if g.oneIn(12) {
				g.now = g.now.Add(oneOf(g, -time.Minute, -time.Second, 10*time.Minute, 2*time.Hour))
			}
			if g.oneIn(20) {
				match = oneOf(g, []string{"lock:*"}, []string{"*"}, []string{"lock:job:*"})
			}

			locks = g.change(locks, step == 0 || g.oneIn(25))
			s := judge.Snapshot{
				Seq:   uint64(step + 1),
				At:    g.now,
				Locks: locks,
				Scan:  judge.Progress{Match: match, Passes: 1},
			}
			if g.oneIn(30) {
				s.Scan.Passes = 0
			}
			if seed%2 == 0 {
				s.Scan.Oldest = g.now.Add(-5 * time.Second)
			}
			if !yield(s) {
				return
			}
		}
	}
}

type generator struct {
	*rand.Rand
	now time.Time
}

func (g generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func oneOf[T any](g generator, values ...T) T { return values[g.IntN(len(values))] }

// ago has few values, so that locks tie.
func (g generator) ago() time.Time {
	return g.now.Add(-oneOf(g, 0, 2*time.Second, 30*time.Second, 4*time.Minute, time.Hour))
}

func (g generator) change(before []*judge.Lock, many bool) []*judge.Lock {
	locks := slices.Clone(before)
	changes := oneOf(g, 0, 0, 1, 3, 8)
	group := oneOf(g, "order", "job", "user", "cart", "mail")
	if many {
		changes = 80
	} else if g.oneIn(10) {
		locks = slices.DeleteFunc(locks, func(l *judge.Lock) bool { return l.Resource[:3] == group[:3] })
	}

	for range changes {
		if g.oneIn(4) {
			group = oneOf(g, "order", "job", "user", "cart", "mail")
		}
		resource := fmt.Sprintf("%s:%d", group, g.IntN(25))
		at := slices.IndexFunc(locks, func(l *judge.Lock) bool { return l.Resource == resource })
		switch {
		case at < 0:
			locks = append(locks, g.lock(resource))
		case g.oneIn(3):
			locks = slices.Delete(locks, at, at+1)
		case g.oneIn(2):
			locks[at] = new(*locks[at])
		default:
			locks[at] = g.lock(resource)
		}
	}
	judge.Sort(locks)
	return locks
}

func (g generator) lock(resource string) *judge.Lock {
	ttl := oneOf(g, 10*time.Second, time.Minute, 20*time.Minute, 3*time.Hour) + time.Duration(g.IntN(3))*time.Second
	l := &judge.Lock{
		ID:       judge.ID{Key: "lock:" + resource},
		Resource: resource,
		Library:  oneOf(g, dialect.Unknown, dialect.Dlock, "node-redlock"),
		State:    judge.Held,
		Votes:    judge.Votes{Need: 2, Of: len(Nodes)},
		FullTTL:  ttl,
		Expiry:   evidence.Expiry{At: g.now.Add(ttl)},
		Owners:   []judge.Owner{{Token: "token", Name: oneOf(g, "", "web-1", "web-2"), Holds: true}},
	}

	if g.oneIn(5) {
		l.State = oneOf(g, judge.Split, judge.Partial, judge.Unknown, judge.Expired)
	}
	if !g.oneIn(8) {
		l.HeldSince = g.ago()
	}
	if g.oneIn(2) {
		l.Flags = []judge.Flag{judge.Stuck}
		l.Findings = []judge.Finding{{ID: "stuck", Severity: judge.Medium}}
	}
	if g.oneIn(5) {
		flag := oneOf(g, judge.NoExpiry, judge.Expiring, judge.Leftover, judge.Perhaps, judge.Perhaps)
		l.Flags = append(l.Flags, flag)
	}
	if l.Has(judge.NoExpiry) {
		l.Expiry = evidence.Expiry{Never: true}
		l.Habits.Endless = g.oneIn(2)
	}
	if g.oneIn(4) {
		l.Findings = append(l.Findings, judge.Finding{
			ID:       oneOf(g, "hot", "retaken", "lost", "likely-waiters"),
			Severity: oneOf(g, judge.High, judge.Low),
		})
	}
	if g.oneIn(4) {
		l.Renewals = 3
		l.LastRenewal = g.now
		l.RenewalPeriod = oneOf(g, 0, ttl/3)
	}
	if g.oneIn(2) {
		l.Idle = evidence.Known(g.now.Sub(g.ago()))
	}
	if g.oneIn(4) {
		l.Waiters = evidence.Known(g.IntN(3))
	}
	if l.Waiters.Value > 0 && g.oneIn(2) {
		l.WaiterList = []dialect.Waiter{{Since: g.ago()}}
	}
	g.addCopies(l)
	return l
}

func (g generator) addCopies(l *judge.Lock) {
	nodes := Nodes
	if g.oneIn(6) { // as in a cluster
		nodes = []string{oneOf(g, Nodes...)}
		l.Votes = judge.Votes{Need: 1, Of: 1}
	}
	for _, node := range nodes {
		c := judge.Copy{Node: node, Answer: judge.AnswerHeld, SampledAt: g.now, Expiry: l.Expiry}
		if g.oneIn(20) {
			c.Answer = oneOf(g, judge.AnswerFree, judge.AnswerOther, judge.AnswerUnreachable)
		} else {
			l.Votes.Agree++
		}
		l.Copies = append(l.Copies, c)
	}
	if l.State == judge.Held && l.Votes.Agree == 2 && !g.oneIn(5) {
		l.Flags = append(l.Flags, judge.Degraded)
	}
}
