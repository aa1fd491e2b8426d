package inspect

import (
	"context"
	"slices"
	"time"
)

// answers reports whether what the node last told is its word at present.
func (m *member) answers() bool {
	switch m.status.State {
	case NodeUp, NodeReplica:
		return true
	case NodeDenied:
		// It may refuse to list names and still answer about keys.
		return m.failures == 0
	default:
		return false
	}
}

// askOthers has those nodes that answer asked about keys that one has told of which
// does not any longer. Where there is none, or each key is on one server, nothing is
// known of them.
func (t *table) askOthers(keys []string) {
	if t.layout.Sharded() || !slices.ContainsFunc(t.members, (*member).answers) {
		return
	}
	for _, key := range keys {
		t.mark(t.admit(key))
	}
}

// rerun takes in which run of its server a member is. One that was restarted between
// two looks was never seen to be silent, but has forgotten as much as one that was.
// What the member had is still known, as the run before told it.
func (in *inspection) rerun(m *member, now time.Time) {
	f := &m.facts
	if f.runID == "" {
		return
	}
	if m.run != "" && m.run != f.runID {
		m.lost = Known(in.longestOn(m, now))
	}
	switch silent := m.failures > 0; {
	case m.run == "":
	case silent && m.run == f.runID:
		in.history.ranOn(m.status.Name)
	case !silent && m.run != f.runID:
		in.history.away(m.status.Name, f.replaced)
		in.history.add(nodeBack(m.status.Name, "was away between two looks, and answers again", true, now))
	}
	m.run = f.runID
}

// share makes a sample use the reading that another node's sample of the key
// already has, if it is the same.
func (k *knownKey) share(one, before sample) sample {
	if one.got == nil || one.got == before.got {
		return one
	}
	for _, other := range k.samples {
		if other.got.equal(one.got) {
			one.got = other.got
			break
		}
	}
	return one
}

// become sets a node's state and leaves the event for the next snapshot. The
// first state of a node is not an event.
func (in *inspection) become(m *member, state NodeState, why string, now time.Time) {
	old, since := m.status.State, m.status.Since
	m.status.Error = why
	if state == old {
		return
	}
	m.status.State, m.status.Since = state, now
	if old == NodePending {
		if m.moved == "" {
			return
		}
		old = m.was // it took another one's place
	}
	up := func(x NodeState) bool { return NodeStatus{State: x}.Up() }
	switch {
	case up(state) && m.moved != "":
		in.history.add(nodeBack(m.status.Name, m.moved, false, now))
		m.moved = ""
	case up(state) && !up(old):
		in.history.add(nodeBack(m.status.Name, "answers again", !m.facts.restarted.Before(since), now))
	case !up(state) && up(old):
		in.history.add(Event{At: now, Kind: NodeFell, Node: m.status.Name, Text: why})
	}
}

// backoff is the pause before a node is tried again after so many failures in
// a row: doubling from the first to the longest, spread by a fifth either way so
// that several watchers do not come back all at once. r is in [0, 1).
func backoff(failures int, r float64) time.Duration {
	d := min(maxBackoff, firstBackoff<<min(max(failures-1, 0), 10))
	return time.Duration(float64(d) * (0.8 + 0.4*r))
}

// confirmRounds is how often keys on which the nodes newly disagree are
// asked for once more before the disagreement is believed, and
// confirmKeys how many of them. Nodes are not asked at the very same
// instant, and a lock that changes hands between two of the questions
// would otherwise look split. A lock that changes hands all the time is asked
// for up to confirmMost times where somebody waits for a single look, as long
// as the nodes disagree in another way each time.
const (
	confirmRounds = 2
	confirmMost   = 20
	confirmKeys   = 1000
)

// confirm asks again for keys that a node was not asked for yet, because
// another node told of them, and for those on which nodes newly disagree.
// With plain nothing but remaining lives and values is asked for.
func (in *inspection) confirm(ctx context.Context, plain bool) {
	rounds := confirmRounds
	if in.purpose != forWatch {
		rounds = confirmMost
	}
	said := make(map[*knownKey]string)
	for round := range rounds {
		missing, disputed := in.doubtful(said, round >= confirmRounds)
		again := make(map[*knownKey]struct{}, len(disputed))
		for _, k := range disputed {
			again[k] = struct{}{}
		}
		fresh := func(k *knownKey) bool { _, ok := again[k]; return ok }
		asked := false
		for n, m := range in.members {
			keys := missing[n]
			if !in.layout.Sharded() {
				keys = append(keys, disputed...)
			}
			if len(keys) > 0 && m.answers() && !m.busy && ctx.Err() == nil {
				in.launch(ctx, m, job{keys: keys, fresh: fresh, plain: plain})
				asked = true
			}
		}
		if !asked {
			return
		}
		in.settle(ctx)
	}
}

// renew has nodes asked anew about what they told longer than lotAge ago: one may have
// been looked through long before another one was, and a lock has ended since.
func (in *inspection) renew(ctx context.Context) {
	old, now := make([][]*knownKey, len(in.members)), in.inspector.now()
	in.mu.Lock()
	for _, k := range in.known {
		_, voters := in.voters(k.key)
		for n, m := range voters {
			if one, ok := k.sample(n); ok && m.answers() && now.Sub(one.received()) > lotAge {
				old[m.at] = append(old[m.at], k)
			}
		}
	}
	in.mu.Unlock()
	for n, m := range in.members {
		if len(old[n]) > 0 {
			in.launch(ctx, m, job{keys: old[n]})
		}
	}
	in.settle(ctx)
}

// doubtful lists the keys that confirm is for: what each node was not asked
// about, and what all are to be asked about again. A key that was not asked
// about everywhere is not in dispute yet. What the disagreements are goes into said;
// with restless only those count that are others than were there.
func (in *inspection) doubtful(said map[*knownKey]string, restless bool) (missing [][]*knownKey, disputed []*knownKey) {
	in.mu.Lock()
	defer in.mu.Unlock()
	missing, now := make([][]*knownKey, len(in.members)), in.inspector.now()
	for k := range in.agenda.unjudged {
		disagree, unasked, asked := false, false, false
		var first sample
		_, voters := in.voters(k.key)
		for n, m := range voters {
			if !m.answers() || m.busy {
				continue
			}
			one, ok := k.sample(n)
			switch {
			case !ok && m.backlog.full(len(missing[m.at])):
				unasked = true // its turn comes
			case !ok, in.purpose == forStream && one.ranOut(now): // while it waited to be handed on
				unasked = true
				missing[m.at] = append(missing[m.at], k)
			case m.outdated(one):
			case !asked:
				first, asked = one, true
			case !sameValue(first, one):
				disagree = true
			}
		}
		switch {
		case unasked, in.folds.hides(k.key):
		case disagree && len(disputed) < confirmKeys:
			what := in.ballots(k).dispute()
			if k.track.dispute() != what && !(restless && said[k] == what) {
				disputed = append(disputed, k)
			}
			said[k] = what
		}
	}
	if restless {
		clear(missing)
	}
	return missing, disputed
}

// ballots lists what each node says about a key. It is good until the next call.
func (t *table) ballots(k *knownKey) Ballots {
	base, voters := t.voters(k.key)
	for len(t.told) < len(voters) {
		t.told = append(t.told, new(Ballot))
	}
	out := t.told[:len(voters)]
	others := t.folds.parts[k.key]
	for n, m := range voters {
		b := out[n]
		*b = Ballot{node: &m.status, answers: m.answers() && m.master == "", master: m.master}
		if base >= 0 {
			b.sample, b.sampled = k.sample(n)
		}
		b.answers = b.answers && !(b.sampled && m.outdated(b.sample))
		if len(others) > 0 && b.sampled {
			keys := append([]string{k.key}, others...)
			samples := make([]sample, len(keys))
			for i, key := range keys {
				// In a cluster another server may have it.
				_, at := t.voters(key)
				var ok bool
				if part := t.known[key]; part != nil {
					samples[i], ok = part.sample(n)
				}
				if there := at[n]; there.answers() && !there.outdated(samples[i]) {
					b.sampled = b.sampled && ok
				} else {
					samples[i] = sample{presence: forbidden, asked: b.sample.asked, got: &reading{err: "its key " + key + " is on " + there.status.Name + ", which does not answer"}}
				}
			}
			b.sample, b.parts = sumParts(keys, samples)
		}
	}
	return out
}

// learnFrom takes over what a running Watch knows of some keys.
func (in *inspection) learnFrom(live *inspection, keys []string) {
	if live == nil {
		return
	}
	live.mu.Lock()
	defer live.mu.Unlock()
	in.history = live.history.extract(keys)
	for _, key := range keys {
		in.folds.companions[key] = slices.Clone(live.folds.companions[key])
		theirs := live.known[key]
		if theirs == nil {
			continue
		}
		k := in.enter(key)
		k.track = theirs.track.clone()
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
				to.inbox = make(map[*knownKey]sample)
			}
			to.inbox[theirs] = one
			before, _ := theirs.sample(live.place(to, key))
			news = news || !sameValue(before, one)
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
			one = fresher(mine, one)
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

// freshKeys says whose values a refresh reads: all, or those on top of the list
// if there are very many.
func (w *watch) freshKeys() func(*knownKey) bool {
	if len(w.known) <= refreshMost || len(w.shown) == 0 {
		return everyKey
	}
	top := make(map[*knownKey]struct{}, refreshMost)
	w.onScreen(func(k *knownKey) { top[k] = struct{}{} })
	return func(k *knownKey) bool { _, ok := top[k]; return ok }
}

// early reports whether a lock that was not shown before cannot be judged yet
// because a node that answers, or is about to for the first time, was not asked
// about it. Such a node is asked with its next job at the latest.
func (in *inspection) early(k *knownKey, ballots Ballots) bool {
	if k.track != nil {
		return false
	}
	starting := false
	_, voters := in.voters(k.key)
	for n, b := range ballots {
		if b.answers && !b.sampled {
			return true
		}
		starting = starting || b.node.State == NodePending && voters[n].busy
	}
	return starting && ballots.state(in.inspector.quorum) != Held
}

// lacking reports whether a node was not asked about a key yet and is about to be.
func (t *table) lacking(key string, ballots Ballots) bool {
	_, voters := t.voters(key)
	for n, b := range ballots {
		if !b.sampled && (b.answers || voters[n].busy) {
			return true
		}
	}
	return false
}

func (in *inspection) progress() Progress {
	p := Progress{Match: in.inspector.config.Match, Cut: in.overrun}
	passes := -1
	for _, m := range in.members {
		p.Keys = max(p.Keys, int64(m.scanned.names))
		p.Cut = p.Cut || m.scanned.cut
		if m.answers() && m.status.State != NodeDenied && (passes < 0 || m.scanned.passes < passes) {
			passes = m.scanned.passes
		}
	}
	p.Passes = max(0, passes)
	return p
}
