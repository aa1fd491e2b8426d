package lockcore

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dlock/lockcore/node"
)

// Holding is the state of a lock as the nodes report it. The zero value means that a
// quorum reports the lock as free.
type Holding struct {
	// Held reports that a quorum stores the same value. Value and the fields after it are set only then.
	Held bool
	// Split reports that enough nodes replied, but no quorum agrees. A handover may be in
	// progress, or the holder's quorum includes a node that did not reply.
	Split bool
	// Value is the text of a Token, or what another library's client has stored, truncated
	// to 4096 bytes. It is raw bytes from Redis.
	Value string
	// Owner is the owner part of Value, or "" if Value is not a Token.
	Owner string
	// Type is the Redis type of the key if it is not a string, such as "hash", and otherwise "".
	// Such keys are compared by type only. It is raw bytes from Redis.
	Type string
	// Remaining is the remaining TTL on the first quorum that replied. It is negative if
	// the key has no TTL.
	Remaining time.Duration
}

var (
	holderScript = lockScript([]string{"token"}, 0, prelude{}, "common", "holder")
	holderStep   = stepOf(0, "holder")
)

// Holder reports who holds a lock, without acquiring the lock or queueing for it. The result
// may already be stale: use it for display or routing, never to guard work.
//
// Holder returns as soon as a quorum agrees, and has the same time limit as [Lock.Release].
// It returns a *NoQuorumError if too few nodes replied. A node in quarantine does not count
// as reporting the lock free.
func (l *Locker) Holder(ctx context.Context, name string) (Holding, error) {
	h, err := l.readHolder(ctx, name)
	return h, matchingContext(ctx, err)
}

func (l *Locker) readHolder(ctx context.Context, name string) (Holding, error) {
	if err := l.check(&l.cfg, name); err != nil {
		return Holding{}, err
	}
	if err := context.Cause(ctx); err != nil {
		return Holding{}, err
	}
	select {
	case <-l.closing:
		return Holding{}, ErrClosed
	default:
	}

	for try := 0; ; try++ {
		h, err := l.holding(ctx, name)
		few, _ := errors.AsType[*NoQuorumError](err)
		if l.single != nil && few != nil && few.unmarked() > 0 && try == 0 {
			_ = l.single.awaitMarking(ctx, Key(l.cfg.prefix, name), l.cfg.ttl) // the next round reports a failure
			continue
		}
		if !awaitsAdmission(err) || try == maxMarkerWaits {
			return h, err
		}
		if err := l.sleep(ctx, markerWaitPause); err != nil {
			return Holding{}, err
		}
	}
}

// holding is one round of Holder.
func (l *Locker) holding(ctx context.Context, name string) (Holding, error) {
	e := newEntry(&l.cfg, l.marker, Key(l.cfg.prefix, name), Token{}).carrying(ctx)
	answers := make(chan event, len(l.voters))
	votes := make([]vote, len(l.voters))
	for i, v := range l.voters {
		votes[i].err = errNodeTimeout
		v.holder(e, true, func(got vote) {
			// Here, because Holder does not wait for the replies beyond a quorum.
			if got.verdict == quarantined || got.ahead > 0 {
				l.sawQuarantine(i)
			} else if got.verdict == uninitialized && l.longest.Load() > 0 {
				l.sawUninitialized(i, &l.cfg)
			}
			answers <- event{node: i, vote: got}
		})
	}

	timer := time.NewTimer(max(l.cfg.nodeTimeout, l.slowest()))
	defer timer.Stop()
	for range votes {
		select {
		case a := <-answers:
			votes[a.node] = a.vote
			if a.vote.err != nil {
				continue
			}
			l.sawMarker(a.vote.longest)
			if h, ok := l.agreed(votes, a.vote); ok {
				return h, nil
			}
		case <-timer.C:
			return l.undecided(name, votes)
		case <-ctx.Done():
			_, err := l.undecided(name, votes)
			few, ok := errors.AsType[*NoQuorumError](err)
			if ok {
				return Holding{}, interrupted(ctx, "read", few)
			}
			return Holding{}, context.Cause(ctx)
		case <-l.closing:
			return Holding{}, ErrClosed
		}
	}
	return l.undecided(name, votes)
}

// agreed reports whether a quorum says what one node said.
func (l *Locker) agreed(votes []vote, said vote) (Holding, bool) {
	same := 0
	left := said.left
	for _, v := range votes {
		sameReply := v.verdict == said.verdict && v.found == said.found && v.kind == said.kind
		if v.err == nil && sameReply {
			same++
			if left < 0 || v.left >= 0 && v.left < left {
				left = v.left
			}
		}
	}

	if same < l.quorum {
		return Holding{}, false
	}
	if said.verdict != refused {
		return Holding{}, said.verdict == granted
	}
	t, _ := ParseToken(said.found)
	return Holding{Held: true, Value: said.found, Owner: t.Owner, Type: said.kind, Remaining: left}, true
}

// undecided is the answer of Holder when no more nodes are waited for.
func (l *Locker) undecided(name string, votes []vote) (Holding, error) {
	var silent []NodeError
	fresh := 0 // nodes of a new deployment, which have forgotten nothing
	for i, v := range votes {
		switch {
		case v.err != nil:
			silent = append(silent, NodeError{l.voters[i].Name(), v.err})
		case v.verdict == uninitialized && l.longest.Load() == 0:
			fresh++
		case v.verdict == uninitialized:
			silent = append(silent, NodeError{l.voters[i].Name(), l.voters[i].unmarkedError()})
		case v.verdict == quarantined:
			silent = append(silent, NodeError{l.voters[i].Name(), l.quarantineError(i, v.left)})
		}
	}

	if reached := len(votes) - len(silent); reached < l.quorum {
		return Holding{}, &NoQuorumError{
			Resource: name,
			Need:     l.quorum,
			Reached:  reached,
			Of:       len(votes),
			Nodes:    silent,
		}
	}
	return Holding{Split: fresh < l.quorum}, nil
}

// holder reads what the node has under the lock's key. If again is set, it retries once after a
// broken connection, see acquire.
func (v voter) holder(e *entry, again bool, done func(vote)) {
	c := e.call(holderScript)
	c.done = func(reply string, _ bool, err error) {
		err = cmp.Or(err, v.servers.duplicateError(v.index))
		switch {
		case err == nil:
			done(readVote(reply))
		case v.slotIsOpen(err):
			v.pipeliner.background.Go(func() {
				if r, err := v.step(holderStep, e)(); err != nil {
					done(vote{err: err})
				} else {
					done(readVote(r.rest))
				}
			})
		case again && node.Classify(err) == node.Unreachable:
			v.holder(e, false, done)
		default:
			done(vote{err: err})
		}
	}
	v.send(c, 0)
}
