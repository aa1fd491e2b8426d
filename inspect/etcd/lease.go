package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/ensemble"
	"dlock/inspect/store"
	"dlock/lockcore/consensus"
)

// lease is what one poll has read about an etcd lease. The zero value is no lease.
type lease struct {
	ttl     time.Duration // remaining TTL at the start of the poll
	granted time.Duration // 0: the lease has ended since its key was read
	overdue bool          // more than half is used up, and clients renew at a third
	keys    []string      // sorted
	hidden  bool          // this user may not read all keys
}

func (s *server) lease(ctx context.Context, id int64, at time.Time) (l lease, err error) {
	if id == 0 {
		return l, nil
	}

	sent := store.Now()
	reply, err := s.client.Lease(ctx, id, true)
	l.hidden = ensemble.Forbidden(err)
	if l.hidden {
		reply, err = s.client.Lease(ctx, id, false)
	}
	if err != nil && !errors.Is(err, consensus.ErrGone) {
		return l, err
	}

	l.granted = time.Duration(reply.Granted) * time.Second
	l.overdue = reply.Left+1 < reply.Granted/2
	// A member that has only just become the leader reports an unlimited TTL.
	left := time.Duration(max(0, min(reply.Left, 2*reply.Granted))) * time.Second
	end := s.ends.update(id, left, evidence.Trip{Sent: sent, Received: store.Now()})
	l.ttl = cmp.Or(end.Sub(at), 1) // 0 would mean no expiry

	for _, key := range reply.Keys {
		l.keys = append(l.keys, string(key))
	}
	slices.Sort(l.keys)
	return l, nil
}

// describe adds the lease's details, findings and release to the listing of the lock that kv holds.
func (l lease) describe(kv consensus.KV, out *evidence.Listing) {
	if l.granted == 0 {
		out.Refusal = "the holder's lease just expired. Check again."
		return
	}

	out.Details = append(out.Details, evidence.Detail{
		Label: "session",
		Text:  fmt.Sprintf("lease %x, TTL %.0fs", kv.Lease, l.granted.Seconds()),
	})
	out.Ending = func(dialect.Holder) (evidence.Ending, error) { return l.ending(kv), nil }

	if l.overdue {
		out.Remarks = append(out.Remarks, evidence.Remark{
			ID:       evidence.FindingRenewalStopped,
			Severity: evidence.Medium,
			Text: "More than half of the lease's TTL has elapsed, and etcd clients renew after a third: " +
				"the holder is dead, is stalled, or acquired the lock for a fixed time.",
			Advice: "The lock is released when the lease expires.",
		})
	}

	if l.hidden {
		const grant = "Connect as a user that can read all keys: etcdctl role grant-permission ROLE --prefix read ''."
		out.Refusal = "revoking the lease would delete keys that this user cannot see. " + grant
		out.Remarks = append(out.Remarks, evidence.Remark{
			ID:       evidence.FindingHidden,
			Severity: evidence.Low,
			Text:     "The lease has keys that this user cannot see.",
			Advice:   grant,
		})
	}
	if len(l.keys) > 1 {
		out.Remarks = append(out.Remarks, l.otherKeysRemark(kv))
	}
}

// otherKeysRemark names the first of the lease's keys besides kv.
func (l lease) otherKeysRemark(kv consensus.KV) evidence.Remark {
	const named = 3
	some := without(l.keys[:min(len(l.keys), named)], kv)
	text := strings.Join(some, ", ")
	if more := len(l.keys) - 1 - len(some); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return evidence.Remark{
		ID:       evidence.FindingSessionHasMore,
		Severity: evidence.Low,
		Text:     "The holder's lease is also attached to " + text + ".",
		Advice:   "A release deletes all keys attached to the lease.",
	}
}

func without(keys []string, own consensus.KV) []string {
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return key == string(own.Key) })
}

// leaseEnds remembers when leases expire. etcd reports whole seconds, so an expiry computed from
// each reply would jitter, and a dead holder would seem to renew.
type leaseEnds struct {
	mu   sync.Mutex
	ends map[int64]leaseEnd
	room int // size above which old entries are pruned
}

// leaseEnd bounds the true end of a lease.
type leaseEnd struct{ earliest, latest, asked time.Time }

// update records a reply, and returns an expiry that changes only if the reply contradicts the known one.
func (e *leaseEnds) update(id int64, left time.Duration, trip evidence.Trip) time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()

	now := leaseEnd{trip.Sent.Add(left), trip.Received.Add(left + time.Second), trip.Sent}
	was, known := e.ends[id]
	// An overdue lease has 0 left until etcd revokes it. The 10 ms allow for drift.
	renewed := left > 0 && now.earliest.After(was.latest.Add(10*time.Millisecond))
	fitsKnownEnd := left == 0 || now.latest.After(was.earliest)
	if known && !renewed && fitsKnownEnd {
		now.earliest = was.earliest
		// Clock drift widens the old bound.
		if bound := was.latest.Add(trip.Sent.Sub(was.asked) / 1000); bound.Before(now.latest) {
			now.latest = bound
		}
	}

	if e.ends == nil {
		e.ends = make(map[int64]leaseEnd)
	}
	e.ends[id] = now
	if len(e.ends) > e.room {
		maps.DeleteFunc(e.ends, func(_ int64, end leaseEnd) bool { return trip.Sent.Sub(end.asked) > 10*time.Minute })
		e.room = 2 * len(e.ends)
	}
	return now.earliest
}
