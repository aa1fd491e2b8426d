package lockcore

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// Two clients exclude each other only if their quorums share a node. That holds if one node list is
// the other plus one node, but not with two more. Such lists are a mistake in the configuration,
// which is detected and not prevented. A token says how many nodes its client lists. If any reply
// shows a token whose number differs by more than one, the acquisition fails, or the lock is lost
// if it has been granted. model/nodelist.pml checks that.

// listCheck decides whether an acquisition waits for the nodes beyond its quorum. A Locker's first
// does, so that a program which takes one lock finds the mistake before its work starts. So do all
// that follow the discovery of another list.
type listCheck struct {
	hasGranted, sawOtherList atomic.Bool
}

func (c *listCheck) awaitsAllNodes() bool { return !c.hasGranted.Load() || c.sawOtherList.Load() }

func (c *listCheck) markGranted() {
	if !c.hasGranted.Load() { // a write by every caller would make them contend
		c.hasGranted.Store(true)
	}
}

// otherList returns the cause if a value is the token of a client whose quorums may share no node with ours.
func (l *Locker) otherList(value string) error {
	t, ok := ParseToken(value)
	theirs := t.listedNodes()
	if !ok || theirs == 0 {
		return nil
	}

	ours := len(l.voters)
	quorumsOverlap := max(theirs-ours, ours-theirs) <= 1
	if quorumsOverlap {
		return nil
	}

	l.lists.sawOtherList.Store(true)
	return listMismatch{callError(fmt.Sprintf("%s has this lock with another node list (length %d, not %d); "+
		"give all clients of a lock the same list, and change it one node at a time", t.Owner, theirs, ours))}
}

// listMismatch is the error of a node that shows a holder with another node list.
type listMismatch struct{ callError }

// rejectNode notes that node i shows a holder with another list. The attempt then fails.
func (a *attempt) rejectNode(i int, cause error) {
	a.otherLists = append(a.otherLists, NodeError{a.locker.voters[i].Name(), cause})
}

// otherListError names only the nodes that show another list, since nothing else is worth waiting for.
func (a *attempt) otherListError() error {
	if len(a.otherLists) == 0 {
		return nil
	}
	return &NoQuorumError{
		Resource: a.resource,
		Need:     a.locker.quorum,
		Reached:  a.reached(),
		Of:       len(a.ballots),
		Nodes:    a.otherLists,
	}
}

// checkNodeLists fails an attempt that has won a lease if a node shows a holder with another list.
func (a *attempt) checkNodeLists(ctx context.Context, won lease) error {
	l := a.locker
	if l.quorum == len(l.voters) {
		return nil
	}
	if l.lists.awaitsAllNodes() {
		if err := a.awaitOtherNodes(ctx, won); err != nil {
			return err
		}
	}
	return a.otherListError()
}

// awaitOtherNodes reads the replies that the quorum did not need. It leaves the caller three
// quarters of the lease, and half of the time until its deadline.
func (a *attempt) awaitOtherNodes(ctx context.Context, won lease) error {
	began := a.cfg.now()
	limit := won.remaining(began) / 4
	deadline, ok := ctx.Deadline()
	if ok {
		limit = min(limit, time.Until(deadline)/2)
	}

	timer := time.NewTimer(limit)
	defer timer.Stop()
	for {
		now := a.cfg.now()
		for _, e := range a.box.take(nil) {
			a.apply(e, now)
		}
		left := min(a.repliesDue(now), limit-elapsed(began, now))
		if left <= 0 || len(a.otherLists) > 0 {
			return a.otherListError()
		}

		timer.Reset(left)
		select {
		case <-a.box.signal:
		case <-timer.C:
			limit = 0
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-a.locker.closing:
			return ErrClosed
		}
	}
}

// repliesDue returns how long the outstanding replies are still awaited. Each node has the node timeout, and
// its dial timeout for connecting. A node that left its last request unanswered is not awaited again.
func (a *attempt) repliesDue(now time.Time) (left time.Duration) {
	for i := range a.ballots {
		b := &a.ballots[i]
		v := &a.locker.voters[i]
		if b.inFlight && !b.granted && !v.pipeliner.isUnanswered() {
			left = max(left, v.DialTimeout()+a.cfg.nodeTimeout-elapsed(b.sent, now))
		}
	}
	return left
}

// checkOtherHolder ends the lock if the value that node i has in place of its token belongs to a
// client with another list. It does not block.
func (k *Lock) checkOtherHolder(i int, value string) {
	l := k.locker
	if value == "" {
		return
	}

	cause := l.otherList(value)
	if cause != nil {
		nodes := []NodeError{{l.voters[i].Name(), cause}}
		_ = k.lose(&LostError{Resource: k.resource, Reason: LossTaken, Holder: value, At: k.cfg.now(), Nodes: nodes})
	}
}

func (k *Lock) isLostToOtherList() bool {
	err := k.Err()
	return err != nil && errors.As(err, new(listMismatch))
}
