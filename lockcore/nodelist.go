package lockcore

import (
	"context"
	"fmt"
	"time"

	"dlock/lockcore/node"
)

// Two clients exclude each other only if their quorums share a node. That holds if one node list is
// the other plus one node, and no longer with two more. Different lists matter only where they meet
// on one lock. So a token says how many nodes its client lists, and an acquisition fails if any node
// shows a token whose number differs by more than one. model/nodelist.pml checks that.

var (
	firstUseScript = luaFile("firstuse")
	predatesScript = luaFile("predates")
)

// firstUseLife is how long a node remembers when it got its marker, see checkOlderHolders.
const firstUseLife = 7 * 24 * time.Hour

// firstUseKey has the form of a floor's key, so that the same ACL patterns allow it.
func firstUseKey(prefix string) string { return internalCounter(prefix, "first-use") }

// otherList returns the cause if a value is the token of a client whose quorums may share no node with ours.
func (l *Locker) otherList(value string) error {
	t, ok := ParseToken(value)
	theirs, ours := t.listedNodes(), len(l.voters)
	if !ok || theirs == 0 || max(theirs-ours, ours-theirs) <= 1 || l.cfg.faults.anyNodeList {
		return nil
	}
	return l.metOtherList(t.Owner, theirs)
}

// listMismatch is the error of a node that shows a holder with another node list.
type listMismatch struct{ callError }

func (l *Locker) metOtherList(owner string, theirs int) error {
	l.sharesNames.Store(true)
	return listMismatch{callError(fmt.Sprintf("%s has this lock with another node list (length %d, not %d); "+
		"give all clients of a lock the same list, and change it one node at a time", owner, theirs, len(l.voters)))}
}

// rejectNode notes that node i shows a holder with another list. The attempt then fails.
func (a *attempt) rejectNode(i int, cause error) {
	a.otherLists = append(a.otherLists, NodeError{a.locker.voters[i].Name(), cause})
}

// otherListError names only the nodes that show another list, since nothing else is worth waiting for.
func (a *attempt) otherListError() error {
	if len(a.otherLists) == 0 {
		return nil
	}
	return &NoQuorumError{Resource: a.resource, Need: a.locker.quorum, Reached: a.reached(), Of: len(a.ballots), Nodes: a.otherLists}
}

// waitsLong reports whether the acquisition of a lock gives the nodes beyond its quorum the whole node
// timeout. A name that is used again does not pay for that, unless this Locker has met another list.
func (l *Locker) waitsLong(key string) bool {
	return l.quorum < len(l.voters) && (l.sharesNames.Load() || !l.used.has(key))
}

// repliesDue returns how long an attempt with a quorum still waits for the other nodes, which may show
// a holder with a shorter list.
func (a *attempt) repliesDue(ctx context.Context, now time.Time) (left time.Duration) {
	if a.cfg.faults.firstQuorum {
		return 0
	}
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.inFlight && !b.granted && !b.slow {
			waited := elapsed(b.sent, now)
			left = max(left, a.replyLimit(ctx, i, waited)-waited)
		}
	}
	return left
}

// replyLimit is how long after its request node i is awaited beyond the quorum. It leaves the votes
// enough time to count, and the caller half of its time. A node that hangs costs the long wait only once.
func (a *attempt) replyLimit(ctx context.Context, i int, waited time.Duration) time.Duration {
	long := min(a.cfg.nodeTimeout, a.cfg.roundLimit/2, a.cfg.ttl/4)
	short := min(long, DefaultNodeTimeout)
	if !a.waitsLong || a.locker.voters[i].pipeliner.isUnanswered() {
		return short
	}
	deadline, ok := ctx.Deadline()
	if ok {
		return max(short, min(long, (waited+time.Until(deadline))/2))
	}
	return long
}

// checkOlderHolders is for the tokens of older clients, which have no number. Such a token on a
// minority is usually a leftover. But if the node granted it without a marker, its client lists that
// node alone. A node that does not reply in time is passed over, like one that is down.
func (a *attempt) checkOlderHolders(ctx context.Context) error {
	l := a.locker
	if l.marker == "" || l.cfg.faults.usedIsNew {
		return nil
	}
	for i := range a.ballots {
		b := &a.ballots[i]
		t, ok := ParseToken(b.vote.found)
		isOlder := ok && t.listedNodes() == 0 && !t.isPlaceholder()
		if !isOlder || b.granted || a.wasOnQuorum(b.vote.found) {
			continue
		}
		predates, err := a.predatesMarker(ctx, i, b.vote.found)
		if err != nil {
			return err
		}
		if predates {
			a.rejectNode(i, l.metOtherList(t.Owner, 1))
		}
	}
	return a.otherListError()
}

// wasOnQuorum reports whether the last replies of a quorum show a value: it is the holder that has handed over.
func (a *attempt) wasOnQuorum(value string) bool {
	nodes := 0
	for i := range a.ballots {
		if a.ballots[i].vote.found == value {
			nodes++
		}
	}
	return nodes >= a.locker.quorum
}

func (a *attempt) predatesMarker(ctx context.Context, i int, token string) (bool, error) {
	l, replies := a.locker, make(chan string, 1)
	l.voters[i].pipeliner.send(&call{
		script: predatesScript, args: []any{4, a.entry.keys[0], a.entry.keys[1], l.marker, firstUseKey(l.cfg.prefix), token},
		done: func(reply string, _ bool, _ error) { replies <- reply },
	})
	timer := time.NewTimer(a.cfg.nodeTimeout)
	defer timer.Stop()
	select {
	case reply := <-replies:
		return reply == "1", nil
	case <-timer.C:
		return false, nil
	case <-ctx.Done():
		return false, context.Cause(ctx)
	}
}

// markNode gives node i a marker if it has none, and first has it record the time. That is a
// request of its own, so that an ACL which forbids its key does not prevent the marker.
func (l *Locker) markNode(i int, nothingForgotten bool, longest time.Duration, done func()) {
	v, marker := l.voters[i], NodeKey(l.cfg.prefix)
	v.pipeliner.send(&call{
		script: firstUseScript, args: []any{2, marker, firstUseKey(l.cfg.prefix), firstUseLife.Milliseconds()},
		done: func(_ string, _ bool, err error) {
			if node.Classify(err) == node.TimedOut {
				done() // the next acquire finds the node unmarked again
				return
			}
			v.initMarker(marker, nothingForgotten, longest, done)
		},
	})
}
