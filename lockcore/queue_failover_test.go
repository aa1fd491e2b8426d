package lockcore_test

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// handedTTL is the longest TTL with which a waiter relies on a handover's message.
const handedTTL = 10 * time.Second

// The test does not call Parallel: beside the simulations, a waiter may not poll for so long that it is skipped.
func TestWaitersKeepTheirTurnAfterAFailover(t *testing.T) {
	onEachFailoverSetup(t, func(t *testing.T, p *replicatedPair) {
		const waiters = 3
		held, err := p.locker().TryAcquire(background, "job", lockcore.WithTTL(stallProofTTL))
		p.must(err)
		key := held.Key()
		var failedPolls [waiters]atomic.Int64
		turns := make(chan waiterTurn, waiters)
		for i := range waiters {
			l := p.locker(countingFailedPolls(&failedPolls[i]))
			go func() {
				k, err := l.Acquire(t.Context(), "job", lockcore.WithWait(time.Hour))
				turns <- waiterTurn{i, k, err}
			}()
			p.awaitWaiters(key, i+1)
		}

		// The address follows late. Two failed polls would cost a waiter its place if the node were unreachable.
		p.swapRoles(key, waiters)
		for i := range waiters {
			eventually(t, "polls that the old primary rejects", func() bool { return failedPolls[i].Load() > 2 })
		}
		p.redirect()

		for i := range waiters {
			p.awaitWaiters(key, waiters-i)
			if len(turns) > 0 {
				t.Fatalf("an Acquire returned while the lock was held: %+v", <-turns)
			}
			p.must(held.Release(background))
			next := p.awaitTurn(turns, i)
			if next.Fence() <= held.Fence() {
				t.Errorf("fencing token %d follows %d", next.Fence(), held.Fence())
			}
			held = next
		}
		p.must(held.Release(background))
	})
}

func countingFailedPolls(count *atomic.Int64) lockcore.Option {
	return lockcore.WithObserver(lockcore.Observer{Refused: func(_ string, reason error) {
		if errors.Is(reason, lockcore.ErrNoQuorum) {
			count.Add(1)
		}
	}})
}

// waiterTurn is the result of a waiter's Acquire.
type waiterTurn struct {
	waiter int
	lock   *lockcore.Lock
	err    error
}

// awaitTurn returns the next grant, which must be this waiter's, and stored on the primary.
func (p *replicatedPair) awaitTurn(turns <-chan waiterTurn, waiter int) *lockcore.Lock {
	p.t.Helper()
	eventually(p.t, "the next grant", func() bool { return len(turns) > 0 })
	next := <-turns
	p.must(next.err)
	if next.waiter != waiter {
		p.t.Fatalf("waiter %d got the lock before waiter %d", next.waiter, waiter)
	}
	stored := p.primary().Get(background, next.lock.Key()).Val()
	if stored != next.lock.Token().String() {
		p.t.Fatalf("waiter %d holds the lock, but the primary has %q", waiter, stored)
	}
	return next.lock
}

// awaitWaiters returns when this many waiters are subscribed on the primary, and have polled it since the call.
// An older record could be skipped as that of a frozen waiter.
func (p *replicatedPair) awaitWaiters(key string, want int) {
	p.t.Helper()
	freshUntil := time.Now().Add(handedTTL).UnixMilli()
	records := lockcore.CompanionKey(lockcore.DefaultPrefix, lockcore.WaitCompanion, key)
	eventually(p.t, fmt.Sprint(want, " waiters that poll the primary and are subscribed there"), func() bool {
		channels := p.primary().PubSubChannels(background, "lock:wake:*").Val()
		ready := 0
		for _, record := range p.primary().HVals(background, records).Val() {
			fields := strings.Fields(record)
			until, err := strconv.ParseInt(fields[0], 10, 64)
			hasPolled := err == nil && until >= freshUntil
			isSubscribed := slices.Contains(channels, fields[len(fields)-1])
			if hasPolled && isSubscribed {
				ready++
			}
		}
		return ready == want
	})
}

// locker has its own connections, and about the longest node timeout that its TTL allows.
func (p *replicatedPair) locker(opts ...lockcore.Option) *lockcore.Locker {
	p.t.Helper()
	n, err := p.openNode()
	p.must(err)
	p.t.Cleanup(func() { n.Close() })
	opts = append(opts, lockcore.WithTTL(handedTTL), lockcore.WithNodeTimeout(handedTTL-time.Second))
	if p.durable {
		opts = append(opts, lockcore.WithDurable())
	}
	d := &deployment{t: p.t, nodes: []*node.Node{n}}
	return d.locker(opts...)
}

func (p *replicatedPair) openNode() (*node.Node, error) {
	if p.borrowed {
		c := closedLater(p.t, p.applicationClient())
		return node.FromClient(c, node.ClientOptions{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	}
	return node.Open(p.url, node.Options{Dialer: p.dial, Timeout: labtest.Patience, DialTimeout: labtest.Patience})
}
