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

func (l *Locker) metOtherList(owner string, theirs int) error {
	l.sharesNames.Store(true)
	return callError(fmt.Sprintf("%s has this lock with another node list (length %d, not %d); "+
		"give all clients of a lock the same list, and change it one node at a time", owner, theirs, len(l.voters)))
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

// mustHearAll reports whether the acquisition of a lock waits for the nodes beyond its quorum, which
// may show a holder with a shorter list. A name that is used again does not pay for that, unless
// this Locker has met such a holder.
func (l *Locker) mustHearAll(key string) bool {
	return l.quorum < len(l.voters) && (l.sharesNames.Load() || !l.used.has(key) && !l.cfg.faults.firstQuorum)
}

// repliesDue returns how long an attempt with a quorum still waits for other nodes. The limit leaves
// the votes that it has enough time to count.
func (a *attempt) repliesDue(now time.Time) (left time.Duration) {
	if !a.hearsAll {
		return 0
	}
	limit := min(a.cfg.nodeTimeout, a.cfg.roundLimit/2, a.cfg.ttl/4)
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.inFlight && !b.granted && !b.slow {
			left = max(left, limit-elapsed(b.sent, now))
		}
	}
	return left
}

// checkOlderHolders is for the tokens of older clients, which have no number. Such a token on a
// minority is usually a leftover. But if the node granted it without a marker, its client lists that
// node alone. A node that does not reply in time is passed over, like one that is down.
func (a *attempt) checkOlderHolders(ctx context.Context) error {
	l := a.locker
	if !a.hearsAll || l.marker == "" || l.cfg.faults.usedIsNew {
		return nil
	}
	for i := range a.ballots {
		b := &a.ballots[i]
		t, ok := ParseToken(b.vote.found)
		isOlder := ok && t.listedNodes() == 0 && !t.isPlaceholder()
		if isOlder && !b.granted && a.predatesMarker(ctx, i, b.vote.found) {
			a.rejectNode(i, l.metOtherList(t.Owner, 1))
		}
	}
	return a.otherListError()
}

func (a *attempt) predatesMarker(ctx context.Context, i int, token string) bool {
	l, replies := a.locker, make(chan string, 1)
	l.voters[i].pipeliner.send(&call{
		script: predatesScript, args: []any{4, a.entry.keys[0], a.entry.keys[1], l.marker, firstUseKey(l.cfg.prefix), token},
		done: func(reply string, _ bool, _ error) { replies <- reply },
	})
	timer := time.NewTimer(a.cfg.nodeTimeout)
	defer timer.Stop()
	select {
	case reply := <-replies:
		return reply == "1"
	case <-timer.C:
	case <-ctx.Done():
	}
	return false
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
