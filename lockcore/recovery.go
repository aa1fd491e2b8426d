package lockcore

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// Lease recovery shortens a long quarantine. A quarantine lasts for the longest known
// TTL, since the node may have lost a lock of that length. One nightly job that locks
// for twelve hours would then stop all other locks for as long. So a client that finds a
// quarantine longer than config.brief copies the long leases from the other nodes, and
// deletes those that a snapshot has brought back. The node then waits only for brief leases,
// which are not worth a scan. See "Nodes that lose data" in docs/internals/protocol.md.
//
// A lease whose quorum is completed after the copy would be missed, although it counts a vote
// that the node has lost. So the votes for a long lease count only within longLeaseRound of
// their request, and a recovery begins no sooner than that after the loss.

const (
	// longLeaseRound allows Open's timeout for both the grant and the raise of its fencing token.
	longLeaseRound = 2 * openTimeout
	// leaseRecoveryPause is the delay after a failed recovery, and how long other clients
	// leave the node to the client that began one.
	leaseRecoveryPause   = 2 * time.Second
	leaseRecoveryTimeout = 10 * time.Second
	// scanPage is how many keys a node looks through for one answer.
	scanPage = 1000
	// maxRecoveredLeases is the most long leases that are recovered. With more, long
	// leases are the norm, and the node waits for them to expire.
	maxRecoveredLeases = 10_000
	// leaseRecoveryChunk is how many leases are read together.
	leaseRecoveryChunk = 128
)

var errLeaseRecovery = errors.New("cannot recover this node's locks from the other nodes")

// tooSlow reports whether a vote that was requested so long ago may have been missed by a
// recovery. A lease that the quarantine outlasts needs no recovery.
func (l *Locker) tooSlow(cfg *config, took time.Duration) bool {
	return took > cfg.longRound && cfg.ttl > cfg.brief && l.marker != "" && !cfg.faults.slowRounds
}

// awaitRounds waits until no round can still count a vote that the node has lost. left is
// the rest of its quarantine. Close does not cut that short, see followQuarantine.
func (l *Locker) awaitRounds(marker string, left time.Duration) {
	if m, ok := ParseMarker(marker); ok && !l.cfg.faults.earlyRecovery {
		passed := m.Longest + m.Longest/100 - left
		time.Sleep(l.cfg.longRound + l.cfg.longRound/100 - max(0, passed))
	}
}

// recoverLeases copies the long leases of the other nodes to node i, and makes its
// quarantine end when brief leases have expired. marker is the node's current marker.
func (l *Locker) recoverLeases(i int, marker string) error {
	ctx, cancel := context.WithTimeout(context.Background(), leaseRecoveryTimeout)
	defer cancel()
	l.background.Go(func() {
		select {
		case <-ctx.Done():
		case <-l.closing:
			// A program that takes one lock and exits would never complete a recovery that
			// stopped with its Locker.
			timer := time.NewTimer(l.slowest())
			defer timer.Stop()
			select {
			case <-ctx.Done():
			case <-timer.C:
				cancel()
			}
		}
	})
	// One client at a time. Whoever lists locks knows what has such a name, and such
	// a value, for no lock.
	claim := CompanionKey(l.cfg.prefix, FenceCompanion, l.marker)
	if first, err := l.voters[i].Client().SetNX(ctx, claim, "0 0", leaseRecoveryPause).Result(); err != nil || !first {
		return cmp.Or(err, errLeaseRecovery)
	}
	keys, others, err := l.longLeases(ctx, i)
	if err != nil {
		if node.Classify(err) == node.Forbidden {
			// Another client's user may be permitted more.
			_ = l.voters[i].Client().Del(ctx, claim).Err()
		}
		return err
	}
	for some := range slices.Chunk(keys, leaseRecoveryChunk) {
		if err := l.restore(ctx, i, others, some); err != nil {
			return err
		}
	}
	_, err = l.voters[i].eval(settleScript, l.marker, marker, l.cfg.brief.Milliseconds())
	return err
}

// longLeases lists the keys of the locks that last for longer than brief ones on any
// node, and the nodes other than i that answer. It is an error if those are so few that a
// lease could be on none of them: on node i and on all that do not answer.
func (l *Locker) longLeases(ctx context.Context, i int) (keys []string, others []int, err error) {
	own, err := l.voters[i].longLeases(ctx, l.cfg.prefix, l.cfg.brief)
	if err != nil {
		return nil, nil, err
	}
	found := make(map[string]bool)
	for _, key := range own {
		found[key] = true
	}
	var mu sync.Mutex
	var asked sync.WaitGroup
	for j, v := range l.voters {
		if j == i {
			continue
		}
		asked.Go(func() {
			some, failed := v.longLeases(ctx, l.cfg.prefix, l.cfg.brief)
			mu.Lock()
			defer mu.Unlock()
			if failed != nil {
				err = failed
				return
			}
			others = append(others, j)
			for _, key := range some {
				found[key] = true
			}
		})
	}
	asked.Wait()
	if len(others) <= len(l.voters)-l.quorum && !l.cfg.faults.uncheckedRecovery {
		return nil, nil, err
	}
	if len(found) > maxRecoveredLeases {
		return nil, nil, errLeaseRecovery
	}
	return slices.Collect(maps.Keys(found)), others, nil
}

// globEscaper escapes text so that SCAN matches it literally.
var globEscaper = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

// longLeases lists the node's locks that last for longer than brief.
func (v voter) longLeases(ctx context.Context, prefix string, brief time.Duration) ([]string, error) {
	var long []string
	for cursor := uint64(0); ; {
		page, next, err := v.Client().Scan(ctx, cursor, globEscaper.Replace(prefix)+"*", scanPage).Result()
		if err != nil {
			return nil, err
		}
		pipe := v.Client().Pipeline()
		times := make(map[string]*redis.DurationCmd)
		for _, key := range page {
			if _, _, companion := CompanionOf(prefix, key); !companion && key != NodeKey(prefix) {
				times[key] = pipe.PTTL(ctx, key)
			}
		}
		if len(times) > 0 {
			if _, err := pipe.Exec(ctx); err != nil {
				return nil, err
			}
		}
		for key, left := range times {
			if left.Val() > brief {
				long = append(long, key)
			}
		}
		if cursor = next; cursor == 0 || len(long) > maxRecoveredLeases {
			return long, nil
		}
	}
}

// longLease is a lease that a node tells of.
type longLease struct {
	key   string
	token Token // zero for none of ours
	left  time.Duration
	fence int64
	life  counterLife
	votes bool // the node is in no quarantine
}

// counterLife bounds a counter's TTL as of one moment for all nodes, which are read in turn
// and may reply late.
type counterLife struct{ least, most time.Duration }

// readLeases reads the node's entry and counter for each of the keys. The counters' TTLs
// count from began.
func (v voter) readLeases(prefix string, keys []string, began time.Time) ([]longLease, error) {
	all, errs := make([]longLease, len(keys)), make(chan error, len(keys))
	sent := time.Since(began)
	for at, key := range keys {
		v.pipeliner.send(&call{
			script: holdsScript, args: []any{3, key, CompanionKey(prefix, FenceCompanion, key), NodeKey(prefix)},
			done: func(reply string, _ bool, err error) {
				if err == nil {
					r := replyReader{rest: reply}
					votes, life := r.int() == 1, r.ms()
					all[at] = longLease{key: key, votes: votes, life: counterLife{life + sent, life + time.Since(began)}, left: r.ms(), fence: r.int()}
					r.int() // since when
					all[at].token, _ = ParseToken(r.rest)
					err = r.err
				}
				errs <- err
			},
		})
	}
	var failed error
	for range keys {
		if err := <-errs; err != nil {
			failed = err
		}
	}
	return all, failed
}

// discard deletes entries from node i, if it is still in quarantine.
func (l *Locker) discard(i int, stale []longLease) (err error) {
	if l.cfg.faults.keepStale {
		return nil
	}
	errs := make(chan error, len(stale))
	for _, lease := range stale {
		c := newEntry(&l.cfg, l.marker, lease.key, lease.token, "").call(discardScript)
		c.done = func(_ string, _ bool, err error) { errs <- err }
		l.voters[i].pipeliner.send(c)
	}
	for range stale {
		err = cmp.Or(err, <-errs)
	}
	return err
}

// restore deletes node i's entries of leases that are over, and gives it the leases back
// that it may have forgotten.
func (l *Locker) restore(ctx context.Context, i int, others []int, keys []string) error {
	leases, stale, err := l.liveLeases(ctx, i, others, keys)
	if err == nil {
		err = l.discard(i, stale)
	}
	if err != nil {
		return err
	}
	errs, sent := make(chan error, len(leases)), 0
	for _, lease := range leases {
		if lease.left <= l.cfg.brief {
			continue
		}
		sent++
		e := newEntry(&l.cfg, l.marker, lease.key, lease.token, "")
		e.terms.life = l.cfg.fenceLife(lease.left)
		c := e.call(restoreScript, lease.fence, lease.left.Milliseconds())
		c.done = func(reply string, _ bool, err error) {
			if err == nil && reply != "1" {
				err = errLeaseRecovery // another value is there, which may end before the lease does
			}
			errs <- err
		}
		l.voters[i].pipeliner.send(c)
	}
	if sent == 0 {
		return nil
	}
	var failed error
	for range sent {
		failed = cmp.Or(failed, <-errs)
	}
	// A release that was under way may have come to node i before the entry did. That the
	// other nodes lack the entry does not show this: one of them may just have lost it.
	if _, stale, err = l.liveLeases(ctx, i, others, keys); err == nil {
		err = l.discard(i, stale)
	}
	return cmp.Or(failed, err)
}

// liveLeases lists the leases that may still be held: those that too few nodes have
// released to rule out a quorum. Each field is the maximum that any node reports. Node
// i, which is being restored, counts only among the nodes that have released a lease.
// stale lists its entries of leases that are over.
//
// A listed lease may also be an attempt that has no quorum yet. Giving it one more vote
// is still correct, since another holder would show on one of these nodes. Two tokens
// for one lock leave that open and are an error; competing attempts end soon.
func (l *Locker) liveLeases(ctx context.Context, i int, others []int, keys []string) (live, stale []longLease, err error) {
	told := make([][]longLease, 0, 1+len(others))
	began := time.Now()
	for _, j := range append(slices.Clip(others), i) {
		if ctx.Err() != nil {
			return nil, nil, ctx.Err()
		}
		all, err := l.voters[j].readLeases(l.cfg.prefix, keys, began)
		if err != nil {
			return nil, nil, err
		}
		told = append(told, all)
	}
	for at, key := range keys {
		most := make(map[Token]longLease)
		views := make([]longLease, len(told))
		for j, all := range told {
			views[j] = all[at]
			if one := all[at]; j < len(others) && one.token != (Token{}) {
				known := most[one.token]
				most[one.token] = longLease{
					key: key, token: one.token, left: max(known.left, one.left),
					fence: max(known.fence, one.fence), life: counterLife{most: max(known.life.most, one.life.most)},
				}
			}
		}
		possible := 0 // holders
		for _, lease := range most {
			if !l.isOver(lease, views) {
				live = append(live, lease)
				possible++
			}
		}
		if own := views[len(others)]; own.token != (Token{}) {
			lease, elsewhere := most[own.token]
			if !elsewhere {
				lease = own
			}
			if l.isOver(lease, views) {
				stale = append(stale, own)
			} else if !elsewhere {
				possible++ // other nodes in quarantine may have lost it
			}
		}
		if possible > 1 && !l.cfg.faults.uncheckedRecovery {
			return nil, nil, errLeaseRecovery
		}
	}
	return live, stale, nil
}

// isOver reports whether the nodes rule out a quorum for the lease: too many have released
// it, or so many vote that each quorum includes one, and none of those has its entry.
func (l *Locker) isOver(lease longLease, views []longLease) bool {
	voting, carried := 0, false
	for _, v := range views {
		if v.votes {
			voting++
			carried = carried || v.token == lease.token
		}
	}
	minority := len(l.voters) - l.quorum
	return !carried && voting > minority || lease.releasedOn(views, l.cfg.brief/10) > minority
}

// releasedOn counts the nodes that have let go of the lease: they lack its entry and have
// a fencing token at least as large.
//
// A node in quarantine may show a snapshot from before a renewal, in which the entry has
// expired or was not put back yet. Each renewal sets the counter's TTL, so such a node
// counts only if its counter lives as long as the lease's. slack is how much earlier than
// the other nodes it may have received the same renewal.
func (lease longLease) releasedOn(views []longLease, slack time.Duration) int {
	n := 0
	for _, v := range views {
		current := v.votes || v.life.least > lease.life.most || v.fence == lease.fence && v.life.least > lease.life.most-slack
		if current && v.token != lease.token && v.fence >= lease.fence {
			n++
		}
	}
	return n
}
