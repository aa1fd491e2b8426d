package release

import (
	"cmp"
	"math"
	"slices"
	"time"

	"dlock/inspect"
)

// The keys of a [Watch] share connections, and a server does not say which of them was written. So the
// keys of a written batch start again in smaller batches, until each running hold has a connection of
// its own. Each restart costs up to the whole age, so the holds that look young have their own from the start.

const (
	// maxConnections bounds those that the guards of a watch keep open to each server.
	maxConnections = inspect.MaxGuardConnections
	// safetyConnections may be open on any server for holds that would else be released without a guard.
	safetyConnections = 3 * inspect.MaxGuarded
	// maxRestarts is enough to halve the largest batch down to one key.
	maxRestarts = 12
	// maxAlone bounds the holds that get a connection of their own from the start.
	maxAlone = 3 * inspect.MaxGuarded
)

// guardNeed is what a guard adds to the reads of a hold. The only transition is from guardWanted to guardUnneeded.
type guardNeed uint8

const (
	// guardUnneeded means that the reads alone decide.
	guardUnneeded guardNeed = iota
	// guardWanted is for a unique token without a TTL, whose reuse a guard can show. The hold may be selected
	// without one, unless its last guard has seen a write that nothing explains.
	guardWanted
	// guardRequired is for a value that the next holder may write too. The hold is selected only in guardActive,
	// and its age counts from the start of that guard.
	guardRequired
)

// guardState is where a hold is in the cycle of its guards:
//
//	guardAwaited -> guardActive    Watch.GuardBegan
//	guardActive  -> guardAwaited   Watch.Written, at most maxRestarts times
//	either       -> guardAbsent    a wanted guard is given up
//
// A hold can be left out in any state. That is final, and it gets no further guard.
type guardState uint8

const (
	// guardAbsent means that the hold has no guard, and gets none.
	guardAbsent guardState = iota
	// guardAwaited means that writes to the key go unseen. Unless the hold is left out, the watch is not done.
	guardAwaited
	// guardActive means that a guard watches the key on each server that the release is sent to, and has reported
	// nothing. Its share of a connection counts towards the limit, even if the hold is left out.
	guardActive
)

// guarding is what a watch knows of a hold's guard.
type guarding struct {
	need  guardNeed
	guard *inspect.Guard // nil except in guardActive
	// batch is how many keys shared a connection of its last guard, and maxBatch how many may in the
	// next; 0 for any number.
	batch, maxBatch int
	sharing         int // how many keys share its own connection, fewer than batch for the last
	restarts        int
	// isAlone says that its first guard is to give it a connection of its own.
	isAlone bool
	// ifUnguarded is its reason if it gets no further guard.
	ifUnguarded Reason
}

func (g *guarding) state() guardState {
	switch {
	case g.guard != nil:
		return guardActive
	case g.need == guardUnneeded:
		return guardAbsent
	}
	return guardAwaited
}

func (h *watched) awaitsGuard() bool { return h.state() == guardAwaited }

// KeysToGuard are the keys for the next guard. Unique tokens get their own, since their release may not use it and
// would look like a write to the other keys. The list is nil if no guard is needed, and empty for a guard that only
// counts the connections.
func (w *Watch) KeysToGuard() []string {
	if w.needsCount() {
		return []string{}
	}
	keys := w.keysOf(func(h *watched) bool { return h.need == guardRequired && h.awaitsGuard() })
	if keys == nil {
		keys = w.keysOf((*watched).awaitsGuard)
	}
	alone := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !w.holds[key].isAlone })
	if len(alone) > 0 {
		return alone[:min(len(alone), inspect.MaxGuarded)]
	}

	limit := len(keys)
	for n, key := range keys {
		if w.holds[key].maxBatch > 0 {
			limit = min(limit, w.holds[key].maxBatch*inspect.MaxGuarded)
		}
		if n >= limit {
			return keys[:n]
		}
	}
	return keys
}

// needsCount reports whether some hold that looks young would share a connection of its first guard.
func (w *Watch) needsCount() bool {
	return !w.hasCounted && len(w.keysOf((*watched).awaitsGuard)) > inspect.MaxGuarded && w.youngKeys() != nil
}

// youngKeys are those of the holds that await a guard and may well be running. An estimate may decide that, since
// it only assigns connections.
func (w *Watch) youngKeys() []string {
	return w.keysOf(func(h *watched) bool {
		looksOld := !h.estimated.IsZero() && h.since.Sub(h.estimated) >= w.Conditions.HeldFor
		return h.awaitsGuard() && !looksOld
	})
}

// separateYoung takes the guard that has counted the connections, which may be nil. The latest expiry comes first,
// since that hold is probably the newest.
func (w *Watch) separateYoung(count *inspect.Guard) {
	if count == nil {
		return
	}
	w.available = count.FreeConnections
	room := min(w.connectionLimit(), cmp.Or(count.MaxConnections, maxConnections))
	for _, need := range []guardNeed{guardRequired, guardWanted} { // each has its own batches
		room -= min(inspect.MaxGuarded, len(w.keysOf(func(h *watched) bool { return h.need == need })))
	}

	young := w.youngKeys()
	slices.SortStableFunc(young, func(a, b string) int {
		return w.holds[b].first.Expiry.At.Compare(w.holds[a].first.Expiry.At)
	})
	for _, key := range young[:min(len(young), maxAlone, max(0, room))] {
		w.holds[key].isAlone = true
		w.separated++
	}
}

// GuardBegan takes the guard of those keys, which had begun at a time. It is nil if the store has none.
func (w *Watch) GuardBegan(g *inspect.Guard, at time.Time) {
	keys := w.KeysToGuard()
	if w.needsCount() {
		w.separateYoung(g)
	}
	w.skipSleeps(at)    // only now, since it changes which holds look young
	w.hasCounted = true // the holds have their connections now
	if len(keys) == 0 {
		return
	}

	batch := (len(keys) + inspect.MaxGuarded - 1) / inspect.MaxGuarded
	for n, key := range keys {
		h := w.holds[key]
		h.guard = g
		h.batch = batch
		h.sharing = min(batch, len(keys)-n/batch*batch)
		h.isAlone = false
		if g != nil && g.Sharing[key] > 0 {
			h.batch = g.Sharing[key]
			h.sharing = h.batch
		}
		if h.need == guardRequired || h.restarts == 0 { // a long search or a prompt may have followed the first read
			h.since = at
		}

		plan, _ := h.plan(w.Conditions) // it was made before
		plan = plan.Guarded(g)
		isUnwatched := func(s inspect.Step) bool { return s.Send && !plan.Watches(s) }
		switch {
		case g != nil && !slices.ContainsFunc(plan.Steps, isUnwatched):
		case h.need == guardWanted:
			h.stopGuarding(h.ifUnguarded)
		case g.LacksConnection(plan):
			h.stopGuarding(NoConnection)
		case g.FailedOn(plan) != nil:
			h.stopGuarding(GuardLost)
		default:
			h.stopGuarding(Unguarded)
		}
	}

	if g != nil && g.FreeConnections.Known {
		w.available = inspect.Known(g.FreeConnections.Value + w.connections())
	}
	w.limitConnections()
}

// stopGuarding leaves a hold out. If why is Selected, it goes on without a wanted guard, and still awaits a required one.
func (h *watched) stopGuarding(why Reason) {
	h.reason = why
	h.guard = nil
	if h.need == guardWanted {
		h.need = guardUnneeded
	}
}

// Written takes what one of those guards has seen until now. Unique tokens keep their age if a
// connection was lost, or if the last read has found a change, which explains the write.
func (w *Watch) Written(g *inspect.Guard, changes map[string]inspect.Change, now time.Time) {
	w.skipSleeps(now)
	again := make(map[*watched]inspect.Change)
	isExplained := false
	for key, change := range changes {
		w.owner.noteWrite(key, change, now)
		h := w.holds[key]
		if h == nil || h.guard != g {
			continue
		}
		h.guard = nil
		if change == inspect.ChangeUnknown {
			w.abandoned += 1 / float64(h.sharing)
		}
		switch {
		case h.reason != Selected:
			isExplained = true
		case change == inspect.ChangeWritten:
			h.reason = Changed
		default:
			again[h] = change
		}
	}

	hasSpareConnections := w.connections() < maxConnections/2+w.separated
	for h, change := range again {
		switch isLost := change == inspect.ChangeUnknown; {
		case h.need == guardWanted && (isLost || isExplained):
			h.ifUnguarded = Selected
			if !hasSpareConnections {
				h.need = guardUnneeded
			}
		case isLost:
			h.ifUnguarded = GuardLost
		default:
			h.ifUnguarded = ChangedInBatch
			h.maxBatch = (h.batch + 1) / 2
		}
		w.restart(h, now)
	}
	if len(again) > 0 {
		w.limitConnections()
	}
}

func (w *Watch) restart(h *watched, now time.Time) {
	h.restarts++
	switch {
	case h.restarts > maxRestarts || !now.Before(w.lastRestart.Add(w.sleptBetween(w.began, now))):
		h.stopGuarding(h.ifUnguarded)
	case h.ifUnguarded == Selected:
	default:
		h.since = now
	}
}

// connections is about how many are open to each server. The inspector closes those that have seen a write.
func (w *Watch) connections() int {
	open := w.abandoned
	for _, h := range w.holds {
		if h.state() == guardActive {
			open += 1 / float64(h.sharing)
		}
	}
	return int(math.Round(open))
}

// connectionLimit leaves half of a server's free connections to the application, since a watch can last for hours.
func (w *Watch) connectionLimit() int {
	if !w.available.Known {
		return maxConnections
	}
	return min(maxConnections, max(inspect.MaxGuarded, w.available.Value/2))
}

// limitConnections gives up the holds that wait to start again, if the next guard would take too many connections.
func (w *Watch) limitConnections() {
	needed := w.connections() + min(len(w.KeysToGuard()), inspect.MaxGuarded)
	if needed <= w.connectionLimit() {
		return
	}
	for _, key := range w.keysOf((*watched).awaitsGuard) {
		h := w.holds[key]
		if h.ifUnguarded != Selected || needed > safetyConnections {
			h.stopGuarding(h.ifUnguarded)
		}
	}
}
