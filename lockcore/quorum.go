package lockcore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// quorumVotes is Redlock's majority test. It returns the nodes that have granted the lock in time if they are
// a quorum of separate servers, and otherwise nil. The error is that of ctx, if it may have cut the test short.
func (a *attempt) quorumVotes(ctx context.Context, now time.Time) ([]int, error) {
	votes := a.counting(now)
	if len(votes) < a.locker.quorum {
		return nil, nil
	}
	separate := a.separateVotes(ctx, slices.Clone(votes))
	if len(separate) < a.locker.quorum {
		return nil, ctx.Err()
	}
	return separate, nil
}

// counting lists the nodes whose grants are votes at this time.
func (a *attempt) counting(now time.Time) []int {
	return a.appendCounting(make([]int, 0, 8), now) // inlined, this stays on the caller's stack
}

func (a *attempt) appendCounting(nodes []int, now time.Time) []int {
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.granted && !b.slow && a.inTime(b.since(), now) {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

func (a *attempt) validity() time.Duration { return a.cfg.ttl - a.cfg.allowance() }

// inTime reports whether a grant that was requested at since still counts.
func (a *attempt) inTime(since, now time.Time) bool {
	return elapsed(since, now) < a.validity() && !a.locker.tooSlow(a.cfg, since, now)
}

// tooLate is the error of a quorum that did not grant in time.
func (a *attempt) tooLate(took time.Duration) error {
	if took < a.validity() {
		return fmt.Errorf("%w: %q: a quorum took %v, "+
			"and the limit is %v for a TTL above %v and for the first use of a TTL",
			ErrExpiredDuringAcquire, a.resource, took.Round(time.Millisecond), a.cfg.roundLimit, a.cfg.brief)
	}
	return &expiredError{resource: a.resource, ttl: a.cfg.ttl, took: took}
}

// confirm turns the grants of a quorum into a lease.
func (a *attempt) confirm(ctx context.Context, quorum []int) (lease, *failure) {
	won, err := a.leaseOf(ctx, quorum)
	switch {
	case err == nil:
		return won, nil
	case len(a.otherLists) > 0:
		return lease{}, &failure{giveUp, err}
	case context.Cause(ctx) != nil || errors.Is(err, ErrClosed):
		return lease{}, &failure{giveUp, joined(a.lastError, err)}
	default:
		return lease{}, &failure{yield, err}
	}
}

// leaseOf settles the fencing token and the validity. If more nodes than a quorum have granted,
// the validity counts from the quorum that was asked last.
func (a *attempt) leaseOf(ctx context.Context, nodes []int) (lease, error) {
	if err := a.agreeOnFence(ctx, nodes); err != nil {
		return lease{}, err
	}

	bases := make([]time.Time, 0, 8) // a constant size stays on the stack
	for _, n := range nodes {
		bases = append(bases, a.ballots[n].since())
	}
	slices.SortFunc(bases, func(x, y time.Time) int { return y.Compare(x) })
	won := lease{base: bases[a.locker.quorum-1], length: a.validity()}
	now := a.cfg.now()
	if !a.inTime(won.base, now) {
		return lease{}, a.tooLate(elapsed(won.base, now))
	}

	if a.entry.terms.marker != "" { // or no node has recorded the TTL
		a.locker.sawQuorum(a.cfg)
	}
	if a.cfg.replicas > 0 {
		a.replicas = a.locker.awaitReplicas(ctx, a, nodes)
		if a.replicas == entryLost {
			return lease{}, fmt.Errorf("%w: %q was gone when its replicas were counted, as after a failover; try again",
				ErrExpiredDuringAcquire, a.resource)
		}
	}
	if err := a.checkNodeLists(ctx, won); err != nil {
		return lease{}, err
	}

	took := elapsed(won.base, a.cfg.now())
	if took >= won.length {
		return lease{}, a.tooLate(took)
	}
	return won, nil
}

// lapsed returns how long a quorum took if it has granted too late for its votes to count, and otherwise 0.
func (a *attempt) lapsed() time.Duration {
	now := a.cfg.now()
	granted := 0
	took := time.Duration(0)
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.granted && !b.slow {
			granted++
			took = max(took, elapsed(b.since(), now))
		}
	}

	if granted < a.locker.quorum || len(a.counting(now)) >= a.locker.quorum {
		return 0
	}
	return took
}
