package poll

import (
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

const (
	// shownFor is how long a lock that is not on screen and of which nothing is
	// new stays as it was judged last: so old its Idle, the times of its answers
	// and the figures in its Findings may be. Among very many it is longer, as
	// everything is, up to shownMost.
	shownFor  = 10 * time.Second
	shownMost = 2 * time.Minute
	// agedWait is how much longer such a lock may wait for others, see [turns.rebuildAged].
	agedWait = 2 * time.Second
	// companionsAge is how old what companions tell of a lock that is not on screen
	// may be.
	companionsAge = 10 * time.Second
)

// repeated is an answer that told nothing new. The history of its lock takes it in
// after the locks were judged of which something is new, so that these are
// compared with what was told before.
type repeated struct {
	key    *knownKey
	judged uint32 // the key's, when the answer came
	from   *member
	at     int // among the voters
	life   time.Duration
	asked  *evidence.Trip
}

// repeats reports whether a member's answer about a key tells nothing that the last
// snapshot does not show, so that its lock need not be judged anew for it. If so,
// it is noted for the lock's history.
func (t *turns) repeats(m *member, k *knownKey, at int, before, one evidence.Sample) bool {
	if k.track == nil || k.lock == nil || k.turn.seen == t.looks || m.outdated(before) || !k.track.Stands(k.lock, at, before, one) {
		return false
	}
	age := min(shownMost, time.Duration(1+len(t.known)/everyLook)*shownFor)
	aged := one.Sent().Sub(k.lock.Copies[at].SampledAt) >= store.Spread(age, k.key)
	if len(t.folds.parts[k.key]) > 0 || aged && len(t.known) <= everyLook {
		return false
	}
	if aged {
		if len(t.aged) == 0 {
			t.agedSince = one.Sent()
		}
		t.aged = append(t.aged, k)
	}
	t.repeated = append(t.repeated, repeated{k, k.turn.judged, m, at, one.Life, one.Asked})
	return true
}

// rebuildAged has the aged locks judged together, or along with other changes. Each snapshot
// with a rebuilt lock needs a new list of all locks, which among very many is most of the garbage.
func (t *turns) rebuildAged(now time.Time) {
	if len(t.news) == 0 && now.Sub(t.agedSince) < agedWait {
		return
	}
	for _, k := range t.aged {
		t.mark(k)
	}
	t.aged = nil
}

// takeRepeated moves the histories on by the answers that told nothing new, but not
// those of locks that were judged with them.
func (t *turns) takeRepeated() {
	for _, r := range t.repeated {
		if tr := r.key.track; tr != nil && r.judged == r.key.turn.judged && r.from.answers() {
			tr.Repeat(r.at, r.life, r.asked)
		}
	}
	clear(t.repeated)
	t.repeated = t.repeated[:0]
}

// lookAt begins a look: it notes which keys are on screen, and returns whose
// companions are asked in it. Those of other locks have their turn.
func (t *turns) lookAt(interval time.Duration) (asks func(*knownKey) bool) {
	t.looks++
	t.onScreen(func(k *knownKey) { k.turn.seen = t.looks })
	turn, turns := t.looks, uint32(max(1, companionsAge/interval))
	return func(k *knownKey) bool { return k.turn.seen == t.looks || (store.Scatter(k.key)+turn)%turns == 0 }
}
