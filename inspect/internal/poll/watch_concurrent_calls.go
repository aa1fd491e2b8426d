package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// A Get or a release can run concurrently with a Watch. This file exchanges data between them.

// copyFromWatch copies the samples and history of some keys from a running Watch, and which nodes it cannot reach.
func (in *inspection) copyFromWatch(live *inspection, keys []string) {
	if live == nil {
		return
	}
	live.mu.Lock()
	defer live.mu.Unlock()
	for _, m := range in.members {
		if watched := live.at(m.server); watched != nil {
			m.knownUnreachable = watched.status.State == judge.NodeDown || watched.isStalled(in.inspector.now())
		}
	}

	in.history = live.history.Extract(keys)
	for _, key := range keys {
		in.related.companions[key] = slices.Clone(live.related.companions[key])
		theirs := live.known[key]
		if theirs == nil {
			continue
		}
		k := in.enter(key)
		k.track = theirs.track.Clone()
		for _, m := range in.members {
			// The Watch may still assign the key's cluster slot to the server that had it before a migration, so m's
			// position among the key's voters is looked up separately in each inspection.
			from := live.at(m.server)
			voter := in.place(m, key)
			if from == nil || voter < 0 {
				continue
			}
			if one, ok := theirs.sample(live.place(from, key)); ok {
				in.take(k, voter, one)
			}
		}
	}
}

// queueForWatch queues this inspection's samples for a running Watch, and reports whether any of them differs from
// what the Watch has.
func (t *table) queueForWatch(live *inspection, keys []string) (changed bool) {
	if live == nil {
		return false
	}
	live.mu.Lock()
	defer live.mu.Unlock()
	for _, m := range t.members {
		to := live.at(m.server)
		if !m.answers() || to == nil {
			continue
		}
		for _, key := range keys {
			mine := t.known[key]
			theirs := live.known[key]
			if mine == nil || theirs == nil {
				continue
			}
			one, ok := mine.sample(t.place(m, key))
			if !ok {
				continue
			}
			if to.inbox == nil {
				to.inbox = make(map[*knownKey]evidence.Sample)
			}
			to.inbox[theirs] = one
			before, _ := theirs.sample(live.place(to, key))
			changed = changed || !evidence.SameValue(before, one)
		}
	}
	return changed
}

// applyQueued applies the samples that a concurrent Get has queued for a node. The node must not be busy: the
// replies in flight are older, and would overwrite them.
func (t *table) applyQueued(m *member) {
	for k, one := range m.inbox {
		at := t.place(m, k.key)
		if k.dropped || at < 0 {
			continue
		}
		if mine, ok := k.sample(at); ok {
			one = evidence.Fresher(mine, one)
		}
		t.take(k, at, one)
		t.mark(k)
	}
	m.inbox = nil
}

func (t *table) applyAllQueued() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range t.members {
		// A node that is down keeps its samples from before the outage. They show on its return which locks it has
		// lost.
		if !m.busy && m.failures == 0 {
			t.applyQueued(m)
		}
	}
}

// reportToWatch passes the result of a release or an undo to a running Watch, and adds its event to the next snapshot.
func (i *Inspector) reportToWatch(r *judge.Result, e judge.Event) {
	live := i.live.Load()
	if live == nil {
		return
	}
	live.mu.Lock()
	if k := live.known[e.Key]; k != nil {
		k.track.Released(r, i.now())
	}
	live.history.Restored(*r, i.now())
	live.history.Add(e)
	live.mu.Unlock()
	i.Refresh()
}

// renewalPeriod returns the observed time between renewals of this token, or 0 if it is unknown.
func (i *Inspector) renewalPeriod(key, value string) time.Duration {
	live := i.live.Load()
	if live == nil {
		return 0
	}
	live.mu.Lock()
	defer live.mu.Unlock()
	if k := live.known[key]; k != nil {
		return k.track.RenewalPeriod(value)
	}
	return 0
}
