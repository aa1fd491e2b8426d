package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// learnFrom takes over what a running Watch knows of some keys.
func (in *inspection) learnFrom(live *inspection, keys []string) {
	if live == nil {
		return
	}
	live.mu.Lock()
	defer live.mu.Unlock()
	in.history = live.history.Extract(keys)
	for _, key := range keys {
		in.folds.companions[key] = slices.Clone(live.folds.companions[key])
		theirs := live.known[key]
		if theirs == nil {
			continue
		}
		k := in.enter(key)
		k.track = theirs.track.Clone()
		for _, m := range in.members {
			from := live.at(m.server)
			if from == nil {
				continue
			}
			if one, ok := theirs.sample(live.place(from, key)); ok {
				in.take(k, in.place(m, key), one)
			}
		}
	}
}

// teach leaves what this inspection has read for a running Watch to take over, and
// reports whether any of it is news there.
func (t *table) teach(live *inspection, keys []string) (news bool) {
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
			mine, theirs := t.known[key], live.known[key]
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
			news = news || !evidence.SameValue(before, one)
		}
	}
	return news
}

// correct takes over what a Get has read of a node beside this inspection. The
// node must not be busy: the answers to come would undo it.
func (t *table) correct(m *member) {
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

// correctAll does so for all nodes that are not busy.
func (t *table) correctAll() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range t.members {
		if !m.busy {
			t.correct(m)
		}
	}
}

// note adds an event to a running Watch, to be seen in its next snapshot.
func (i *Inspector) note(e judge.Event) {
	live := i.live.Load()
	if live == nil {
		return
	}
	live.mu.Lock()
	live.history.Add(e)
	live.mu.Unlock()
	i.Refresh()
}

// renewalPeriod is how often the holder of this token was seen to renew it, 0
// when that is not known.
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
