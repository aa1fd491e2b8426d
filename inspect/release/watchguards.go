package release

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

// The keys of a [Watch] share connections, and a server does not say which of them was written. So the
// keys of a written batch start again in smaller batches, until each running hold has a connection of
// its own. Each restart costs up to the whole age, so the holds that look young have their own from the start.
// The inspector limits the connections, and the holds for which it has none are left out.

const (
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
	// guardWanted is for a unique token without a TTL, whose reuse a guard can show. It is like guardRequired, unless
	// the server offers no guard at all.
	guardWanted
	// guardRequired is for a value that the next holder may write too. The hold is selected only in guardActive,
	// and its age counts from the start of that guard.
	guardRequired
)

// guardState is where a hold is in the cycle of its guards:
//
//	guardAwaited -> guardActive    Watch.GuardBegan
//	guardActive  -> guardAwaited   Watch.Written, as long as Watch.mayRestart
//	guardAwaited -> guardAbsent    the server rejects the first wanted guard
//
// A hold can be left out in any state. That is final, and it gets no further guard.
type guardState uint8

const (
	// guardAbsent means that the hold has no guard, and gets none.
	guardAbsent guardState = iota
	// guardAwaited means that writes to the key go unseen. Unless the hold is left out, the watch is not done.
	guardAwaited
	// guardActive means that a guard watches the key on each server that the release is sent to, and has reported
	// nothing.
	guardActive
)

// guarding is what a watch knows of a hold's guard.
type guarding struct {
	need  guardNeed
	guard *inspect.Guard // nil except in guardActive
	// batch is how many keys shared a connection of its last guard, and maxBatch how many may in the
	// next; 0 for any number.
	batch, maxBatch int
	// restarts counts those that maxRestarts limits.
	restarts int
	// wasGuarded says that the server has accepted a guard of its key before.
	wasGuarded bool
	// isAlone says that its first guard is to give it a connection of its own.
	isAlone bool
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

// HasUnguarded reports whether some hold that is unchanged so far has no guard, so that only reads show a write to it.
func (w *Watch) HasUnguarded() bool {
	return w.keysOf(func(h *watched) bool { return h.state() == guardAbsent }) != nil
}

// guardGroup is the holds that may share a guard. Unique tokens get their own, since their release may not use it and
// would look like a write to the other keys.
type guardGroup struct {
	yields bool // see [Watch.yields]
	need   guardNeed
}

// guardOrder is the order in which the groups get their connections.
var guardOrder = []guardGroup{{false, guardRequired}, {false, guardWanted}, {true, guardRequired}, {true, guardWanted}}

// awaiting returns the keys of a group that await a guard.
func (w *Watch) awaiting(group guardGroup) []string {
	return w.keysOf(func(h *watched) bool { return h.awaitsGuard() && guardGroup{w.yields(h), h.need} == group })
}

// KeysToGuard are the keys for the next guard. The list is nil if no guard is needed, and empty for a guard that only
// counts the connections.
func (w *Watch) KeysToGuard() []string {
	if w.needsCount() {
		return []string{}
	}
	var keys []string
	for _, group := range guardOrder {
		if keys == nil {
			keys = w.awaiting(group)
		}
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

// youngKeys are those of the holds that await a guard and may well be running.
func (w *Watch) youngKeys() []string {
	return w.keysOf(func(h *watched) bool { return h.awaitsGuard() && h.youth != LooksOld })
}

// separateYoung takes the guard that has counted the connections, which may be nil. The holds that are probably the
// newest come first.
func (w *Watch) separateYoung(count *inspect.Guard) {
	if count == nil {
		return
	}
	room := count.ConnectionLimit(0)
	for _, group := range guardOrder { // each has its own batches
		room -= min(inspect.MaxGuarded, len(w.awaiting(group)))
	}

	young := w.youngKeys()
	slices.SortStableFunc(young, func(a, b string) int {
		one, other := w.holds[a], w.holds[b]
		return cmp.Or(
			other.first.Expiry.At.Compare(one.first.Expiry.At),
			cmp.Or(other.estimated, w.began).Compare(cmp.Or(one.estimated, w.began)),
		)
	})
	for _, key := range young[:min(len(young), maxAlone, max(0, room))] {
		w.holds[key].isAlone = true
	}
}

// GuardBegan takes the guard of those keys, which had begun at a time. It is nil if the store has none.
func (w *Watch) GuardBegan(g *inspect.Guard, at time.Time) {
	keys := w.KeysToGuard()
	if w.needsCount() {
		w.separateYoung(g)
	}
	w.hasCounted = true
	w.skipSleeps(at)

	for _, key := range keys {
		h := w.holds[key]
		h.since = at // the time without a guard proves nothing
		h.isAlone = false
		h.batch = (len(keys) + inspect.MaxGuarded - 1) / inspect.MaxGuarded
		if g != nil && g.Sharing[key] > 0 {
			h.batch = g.Sharing[key]
		}

		switch why := h.whyUnguarded(w.Conditions, g); {
		case why == Selected:
			h.guard = g
			h.wasGuarded = true
		case why == Unguarded && h.wasGuarded: // a proxy whose server is down seems to reject the guard
			h.reason = GuardLost
		case why == Unguarded && h.need == guardWanted:
			h.need = guardUnneeded
		default:
			h.reason = why
		}
	}
}

// whyUnguarded is [Selected] if a guard, which may be nil, would show the next acquisition of a hold's lock.
func (h *watched) whyUnguarded(c Conditions, g *inspect.Guard) Reason {
	if g == nil {
		return Unguarded
	}
	plan, _ := h.plan(c) // it was made before
	nodes := make(map[judge.WatchState]int)
	for _, s := range plan.Steps {
		if s.Send {
			nodes[g.States[judge.NodeKey{Node: s.Node, Key: s.Key}]]++
		}
	}

	// A new holder has to write to one node of any quorum. Only the release of a unique token can do with those.
	hasQuorum := h.need == guardWanted && nodes[judge.Watching] > 0 && h.first.Votes.Suffice(nodes[judge.Watching])
	switch {
	case hasQuorum:
		return Selected
	case nodes[judge.WatchNoConnection] > 0:
		return NoConnection
	case nodes[judge.WatchFailed]+nodes[judge.WatchOmitted] > 0:
		return GuardLost
	case nodes[judge.WatchRejected] > 0:
		return Unguarded
	}
	return Selected
}

// Written takes what one of those guards has seen until now. The holds that it can no longer vouch for start again.
func (w *Watch) Written(g *inspect.Guard, changes map[string]inspect.Change, now time.Time) {
	w.skipSleeps(now)
	again := make(map[*watched]inspect.Change)
	isExplained := false
	for key, change := range changes {
		w.owner.recordWrite(key, change, now)
		h := w.holds[key]
		if h == nil || h.guard != g {
			continue
		}
		h.guard = nil
		switch {
		case h.reason != Selected:
			isExplained = true
		case change == inspect.ChangeWritten:
			h.reason = Changed
		default:
			again[h] = change
		}
	}

	for h, change := range again {
		why := ChangedInBatch
		switch {
		case change == inspect.ChangeUnknown:
			why = GuardLost
			h.restarts++
		case h.need == guardWanted && isExplained:
			// A read has found a changed token, so smaller batches would cost connections and probably find no other.
			// Each job ends only once, and those of a busy application must not use up the restarts of dead locks.
		default:
			h.maxBatch = (h.batch + 1) / 2
			h.restarts++
		}

		if w.mayRestart(h, now) {
			h.since = now
		} else {
			h.reason = why
		}
	}
}
