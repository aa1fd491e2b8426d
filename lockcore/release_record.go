package lockcore

import (
	"cmp"
	"slices"
	"strings"
	"sync"
)

// A release that misses a node leaves the entry there, and a recovery cannot tell that from a
// lease whose other entries were lost. So the nodes that the release did reach record the token.
// Tokens are never reused, so one record is proof, however old the node's data is. A recovery
// that finds one finishes the release. model/progress.pml checks that the name becomes grantable,
// and record.pml that no valid lease is released.

var (
	overScript     = lockScript([]string{"token", "ms", "missed", "had"}, 0, prelude{}, "common", "list", "over")
	leftoverScript = luaFile("leftover")
)

// releaseReplies follows the first replies to the release of one token.
type releaseReplies struct {
	attempt *attempt
	need    int // the nodes that must reply for the token to be over

	mu       sync.Mutex
	missing  int
	replied  []int
	missed   int64 // the other nodes, as bits
	leftover bool  // one of them may have the entry
	had      bool  // one of them has granted it
}

// followRelease returns nil for a lease that no recovery copies.
func (a *attempt) followRelease(need int) *releaseReplies {
	isBrief := a.cfg.ttl <= a.cfg.brief && !a.adopted
	if !a.locker.hasWitnesses() || isBrief {
		return nil
	}
	return &releaseReplies{attempt: a, need: need, missing: len(a.ballots)}
}

// add counts node i's reply, as a step of its sequencer. After the last one it has the token
// recorded if a node may keep the entry. A release that reached no quorum is not recorded: its
// token may still hold the lock, and be attached.
func (t *releaseReplies) add(i int, err error) {
	if t == nil {
		return
	}
	leftover := err != nil && t.attempt.isWorthRecording(i) // reads the clock, which may block in tests

	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil {
		t.replied = append(t.replied, i)
	} else {
		t.missed |= 1 << i
		t.had = t.had || t.attempt.ballots[i].granted || t.attempt.ballots[i].putBack
	}
	t.leftover = t.leftover || leftover

	t.missing--
	isOver := len(t.replied) >= t.need
	if t.missing == 0 && t.leftover && isOver {
		t.record()
	}
}

// isWorthRecording bounds the records while node i stays down. An entry is likely there if the node
// has granted it, or if there was time to recover it. Other tokens count only while they are retried.
func (a *attempt) isWorthRecording(i int) bool {
	b := &a.ballots[i]
	isLikely := b.granted || a.adopted || elapsed(b.asked, a.cfg.now()) > a.cfg.roundLimit
	return isLikely || a.locker.voters[i].releaseRetries.Load() < maxReleaseRetries
}

// record ignores errors: without a record the lock is only blocked for longer.
func (t *releaseReplies) record() {
	a := t.attempt
	ms := a.entry.terms.ttl
	had := int64(0)
	if t.had {
		had = 1
	}
	if a.adopted {
		ms = 0
	}

	for _, i := range t.replied {
		c := a.entry.call(overScript, ms, t.missed, had)
		c.done = func(string, bool, error) {}
		a.locker.voters[i].send(c, 0)
	}
}

// finishReleases releases the entries under the keys whose token any of the nodes has recorded.
func (l *Locker) finishReleases(nodes []int, keys []string) error {
	replies := make([]string, len(keys)*len(nodes))
	errs := make(chan error, len(keys)*len(nodes))
	for k, key := range keys {
		for n, j := range nodes {
			l.voters[j].pipeliner.send(&call{
				script: leftoverScript, args: []any{2, key, CompanionKey(l.cfg.prefix, WaitCompanion, key)},
				done: func(reply string, _ bool, err error) {
					replies[k*len(nodes)+n] = reply
					errs <- err
				},
			})
		}
	}
	if err := firstError(errs, len(replies)); err != nil {
		return err
	}

	sent := 0
	for k, key := range keys {
		var stored, released []string
		for _, reply := range replies[k*len(nodes):][:len(nodes)] {
			words := strings.Split(reply, " ")
			stored = append(stored, words[0])
			released = append(released, words[1:]...)
		}
		for n, value := range stored {
			if token, ok := ParseToken(value); ok && slices.Contains(released, value) {
				sent++
				e := newEntry(&l.cfg, l.marker, key, token)
				l.voters[nodes[n]].release(e, 0, 0, noGap, 0, func(a answer) { errs <- a.err })
			}
		}
	}
	return firstError(errs, sent)
}

// firstError receives n results.
func firstError(results <-chan error, n int) (err error) {
	for range n {
		err = cmp.Or(err, <-results)
	}
	return err
}
