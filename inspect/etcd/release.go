package etcd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"dlock/inspect/access"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/ensemble"
	"dlock/lockcore/consensus"
)

// leaseGuard has the sorted keys of the lease that the release plan showed.
type leaseGuard struct{ keys []string }

// ending is the release of the lock that kv holds: revoking its lease.
func (l lease) ending(kv consensus.KV) evidence.Ending {
	return evidence.Ending{
		Command: fmt.Sprintf("etcdctl lease revoke %x", kv.Lease),
		Does:    fmt.Sprintf("revokes lease %x", kv.Lease),
		Also:    without(l.keys, kv),
		Guard:   &leaseGuard{l.keys},
		Warnings: []string{
			fmt.Sprintf("The next waiter acquires the lock immediately. "+
				"The old holder only finds out at its next renewal, within about %.0fs, "+
				"and is not stopped: a command run by etcdctl lock runs to completion.",
				math.Ceil(l.granted.Seconds()/3)),
			"dlock does not just delete the key: the old holder would never find out, " +
				"and the lock would have two holders indefinitely.",
		},
	}
}

// Release revokes the lease if the same grant still holds the lock, and the lease has no key
// that was not shown. etcd has no revoke in a transaction, so the session may move on between
// check and revoke. It is the same session even then.
func (s *server) Release(ctx context.Context, a evidence.Action) (dialect.Effect, error) {
	if s.options.ReadOnly {
		return 0, access.ErrReadOnly
	}
	guard, ok := a.Guard.(*leaseGuard)
	if !ok {
		return 0, refused("the release plan is not for etcd; create a new plan")
	}

	queues, err := s.queues(ctx, []string{a.Key})
	if err != nil {
		return 0, unsent(err)
	}
	kv, held := queues[0].holder()
	switch {
	case queues[0].unknown != "":
		return 0, refused(queues[0].unknown)
	case len(queues[0].contenders) == 0:
		return dialect.Gone, nil
	case !held || tokenOf(kv) != a.Token:
		return dialect.Other, nil
	}

	now, err := s.client.Lease(ctx, kv.Lease, true)
	if errors.Is(err, consensus.ErrGone) {
		return dialect.Gone, nil
	} else if err != nil {
		return 0, unsent(err)
	}
	for _, key := range now.Keys {
		if _, was := slices.BinarySearch(guard.keys, string(key)); !was {
			return 0, refused("the lease now has another key, " + string(key) +
				"; release again to see all affected keys")
		}
	}
	return s.revoke(ctx, kv.Lease)
}

func (s *server) revoke(ctx context.Context, lease int64) (dialect.Effect, error) {
	switch err := s.client.Revoke(ctx, lease); {
	case errors.Is(err, consensus.ErrGone):
		return dialect.Gone, nil
	case ensemble.Forbidden(err):
		return 0, refused("this user cannot write all keys attached to the lease; see etcdctl role grant-permission")
	case err != nil:
		f := ensemble.Failure(err)
		if f.Cause == evidence.NotServing { // a leader may fail after it has replicated the revoke
			f.Cause = evidence.Unreachable
		}
		return 0, f
	}
	return dialect.Deleted, nil
}

func refused(why string) error {
	return &evidence.Failure{Cause: evidence.Denied, Text: why, Unsent: true}
}

// unsent is the failure of a check before the revoke.
func unsent(err error) error {
	f := ensemble.Failure(err)
	f.Unsent = true
	return f
}
