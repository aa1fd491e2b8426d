package judge

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/trace"
)

func TestAnEarlyEndOnAFullCacheMayBeAnEviction(t *testing.T) {
	for name, c := range map[string]struct{ evicts, traces, want bool }{
		"no eviction":      {},
		"evictions":        {evicts: true, want: true},
		"a traced release": {evicts: true, traces: true},
	} {
		s := newServer(t, true, c.traces)
		if c.evicts {
			s.waiter = func() { s.track.Evicted("n1", s.now) }
		}
		s.wait(time.Second)
		s.jobs(3, "", time.Minute)
		history := s.log.History("lock:x")
		last := history[len(history)-1]
		// The group still learns from it, or no hold on a full cache could become overdue.
		if last.MayBeEvicted != c.want || last.Ending != holds.Released {
			t.Errorf("%s: %+v", name, last)
		}
	}
}

func TestAGroupDoesNotLearnFromAnOverwrittenHold(t *testing.T) {
	const ttl = time.Minute
	for _, laterHolds := range []int{0, 2 * trace.MaxHistory} { // they displace its record before the next poll
		s := newServer(t, true, true)
		s.attempt(1, firstToken, ttl)
		s.tries(time.Second, ttl)
		s.wait(8 * time.Second)
		s.waiter = nil
		s.command(address(7), "GETSET", "lock:x", secondToken)
		s.del(7)
		for range laterHolds {
			token := uuid.NewString()
			s.attempt(2, token, ttl)
			s.now = s.now.Add(20 * time.Millisecond)
			s.release(2, token)
		}
		s.wait(time.Second)

		g := s.log.Group("lock:x")
		if g.Released != int64(1+laterHolds) || g.Longest > time.Second {
			t.Errorf("%d later holds: %+v", laterHolds, g)
		}
		l := s.last
		l.Traced = &Traced{TakenOver: s.log.LastTakeover("lock:x")}
		a := l.Assess(g, s.now)
		if !a.TakenOver || a.Conclusion != SeemsSuspect {
			t.Errorf("%d later holds: %+v", laterHolds, a)
		}
	}
}

func TestASecondHolderShowsThatTheLockIsInUse(t *testing.T) {
	for _, isSecondHolder := range []bool{false, true} {
		s := newServer(t, true, false)
		s.attempt(1, firstToken, 10*time.Second)
		s.leads(firstToken, 9*time.Second)
		s.wait(tick)
		l := s.last
		l.Findings = []Finding{{ID: evidence.FindingForeignRenewal, Severity: High, SecondHolder: isSecondHolder}}
		holder := l.Assess(nil, s.now).Holder
		if holder.RenewedByWaiters == isSecondHolder || holder.Alive() != isSecondHolder {
			t.Errorf("second holder %t: %+v", isSecondHolder, holder)
		}
	}
}
