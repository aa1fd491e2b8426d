package inspect

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// SetVisible says which locks a person looks at: of many locks a Watch asks about
// these in each look, and about the others in turn. Without any it is those on
// top of the last snapshot's list. Keys beyond the first thousand count as not
// visible, and those that are no locks do no harm. It does not wait, holds until
// the next call, and may be called at any time from any goroutine; the next look
// goes by it.
func (i *Inspector) SetVisible(keys []string) {
	keys = slices.Clone(keys[:min(len(keys), visibleMost)])
	i.mu.Lock()
	i.visible = keys
	i.mu.Unlock()
}

func (i *Inspector) nowVisible() []string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.visible
}

// rotation is the order in which the locks of a Watch have their turn when there
// are too many to ask about all in each look.
type rotation struct {
	on     bool        // they are asked about in turn at present
	pass   []*knownKey // those of the pass under way, those asked longest ago first
	next   int
	began  time.Time   // the pass
	oldest time.Time   // the answer that waits longest for its turn
	front  []*knownKey // those that shall not wait for their turn
}

// hurry has a key asked about in one of the next looks.
func (r *rotation) hurry(k *knownKey) {
	if r.on && !k.turn.hurried {
		k.turn.hurried = true
		r.front = append(r.front, k)
	}
}

// onScreen yields the keys that each look asks about in any case: visible locks
// with all their keys, those whose values a refresh wants, and companions that
// are watched for standing without their lock. Some may come twice.
func (in *inspection) onScreen(yield func(*knownKey)) {
	known := func(key string) {
		if k := in.known[key]; k != nil {
			yield(k)
		}
	}
	lock := func(key string) {
		known(key)
		for _, part := range in.folds.parts[key] {
			known(part)
		}
	}
	visible, top := in.inspector.nowVisible(), 0
	if len(visible) == 0 {
		top = visibleUsual
	}
	if slices.ContainsFunc(in.members, func(m *member) bool { return m.fresh }) {
		top = refreshMost
	}
	for n := range min(top, len(in.shown)) {
		lock(in.shown[n].ID.Key)
	}
	for key := range in.folds.orphans {
		known(key)
	}
	// What comes last is asked about most closely.
	for _, key := range visible {
		lock(key)
	}
}

// waits reports whether a node is not to be asked at present.
func (m *member) waits(now time.Time) bool {
	return m.busy || m.failures > 0 && now.Before(m.status.NextTry)
}

// rotate makes the jobs of a look among very many keys.
func (t *turns) rotate(now time.Time, interval time.Duration, asks func(*knownKey) bool) []job {
	hot := make(map[*knownKey]struct{})
	var visible []*knownKey
	t.onScreen(func(k *knownKey) {
		if _, twice := hot[k]; !twice {
			hot[k] = struct{}{}
			visible = append(visible, k)
		}
	})
	keys, rest := t.shares(visible), t.shares(t.turn(hot, now, interval))
	all := sync.OnceValue(func() [][]*knownKey { return t.shares(t.allKeys()) })
	jobs := make([]job, len(t.members))
	for n, m := range t.members {
		// The other half of the budget is for those whose turn it is.
		jobs[n] = job{keys: keys[n], asks: asks, budget: t.inspector.config.ScanBudget / 2}
		switch {
		case m.waits(now):
			m.owe(rest[n])
		case m.askedAfresh():
			m.backlog = backlog{owed: all()[n], behind: true}
		default:
			jobs[n].rest = append(m.piece(), rest[n]...)
		}
	}
	return jobs
}

// turn picks the keys whose turn it is, as many as every server can be asked
// about within its budget. Those in hot are left out. All servers are asked about
// the same keys at the same time, so that their answers can be compared.
func (t *turns) turn(hot map[*knownKey]struct{}, now time.Time, interval time.Duration) []*knownKey {
	room := make([]int, len(t.members))
	for n, m := range t.members {
		room[n] = m.affords(interval, t.inspector.config.ScanBudget)
	}
	if !t.layout.Sharded() {
		room = []int{slices.Min(room)}
	}
	first := slices.Clone(room)
	for n := range first {
		first[n] /= 2
	}
	var keys []*knownKey
	t.picks++
	// take reports whether there was room for a key.
	take := func(k *knownKey, room []int) bool {
		if k.dropped {
			return true
		}
		if _, done := hot[k]; done {
			return true
		}
		if k.turn.picked == t.picks {
			return true
		}
		at := 0
		if t.layout.Sharded() {
			if at = t.layout.Owner(k.key); at < 0 {
				return true
			}
		}
		if room[at] <= 0 {
			return false
		}
		pick := func(k *knownKey) {
			k.turn.picked = t.picks
			keys = append(keys, k)
			room[at]--
		}
		pick(k)
		for _, part := range t.folds.parts[k.key] {
			pick(t.known[part])
		}
		return true
	}
	r := &t.rotation
	n := 0
	for n < len(r.front) && take(r.front[n], first) {
		r.front[n].turn.hurried = false
		n++
	}
	r.front = r.front[n:]
	for n := range room {
		room[n] -= room[n]/2 - first[n]
	}
	if r.next >= len(r.pass) {
		r.pass, r.next, r.began = t.byAge(), 0, now
	}
	for ; r.next < len(r.pass); r.next++ {
		k := r.pass[r.next]
		if _, part := t.folds.partOf[k.key]; part {
			continue // it comes with its lock
		}
		if r.oldest = t.askedAt(k); !r.oldest.Before(r.began) {
			continue
		}
		if !take(k, room) {
			return keys
		}
	}
	r.oldest = r.began
	return keys
}

// byAge lists all known keys, those asked about longest ago first.
func (t *turns) byAge() []*knownKey {
	type aged struct {
		key *knownKey
		at  int64
	}
	all := make([]aged, 0, len(t.known))
	for _, k := range t.known {
		all = append(all, aged{k, t.askedAt(k).UnixNano()})
	}
	slices.SortFunc(all, func(a, b aged) int { return cmp.Compare(a.at, b.at) })
	keys := make([]*knownKey, len(all))
	for n := range all {
		keys[n] = all[n].key
	}
	return keys
}

// askedAt is when those who answer were last asked about a key, the one that is
// longest ago. A server that refuses the key does not count: it is asked seldom
// on purpose.
func (t *turns) askedAt(k *knownKey) time.Time {
	var oldest time.Time
	_, voters := t.voters(k.key)
	for n, m := range voters {
		one, ok := k.sample(n)
		if !ok || !m.answers() || one.presence == forbidden {
			continue
		}
		if at := one.sent(); oldest.IsZero() || at.Before(oldest) {
			oldest = at
		}
	}
	return oldest
}

// pace is how long asking one server about keys takes.
type pace struct {
	wall    time.Duration // for one key whose turn it is
	rest    time.Duration // of the server's time, for such a key
	visible time.Duration // of the server's time, for one that each look asks about
	keys    int           // how many of those there were
}

// learn takes in what a look has spent. Of the server's time only too much can
// be measured, when this machine or the network is slow, so small figures are
// believed at once and large ones bit by bit.
func (p *pace) learn(keys, rest spending) {
	least := func(old *time.Duration, s spending) {
		if s.keys == 0 {
			return
		}
		one := max(keyFloor, s.server/time.Duration(s.keys))
		if *old > 0 {
			one = min(one, *old+*old/32+1)
		}
		*old = one
	}
	least(&p.visible, keys)
	least(&p.rest, rest)
	p.keys = keys.keys
	if rest.keys > 0 {
		p.wall = max(1, (p.wall+rest.wall/time.Duration(rest.keys))/2)
	}
}

// restFirst is how many keys are asked about in turn before it is known what a key costs, and
// restLeast how many are however long that takes the server.
const restFirst, restLeast = 500, 100

// affords is how many keys a server can be asked about in turn in one look:
// within the half of its budget that the scan does not use, less what visible
// locks take, and within a quarter of the interval.
func (m *member) affords(interval time.Duration, budget float64) int {
	p := m.pace
	if p.rest == 0 || p.wall == 0 {
		return restFirst
	}
	share := time.Duration(float64(interval)*budget/2) - time.Duration(p.keys)*p.visible
	return max(restLeast, int(min(share/p.rest, interval/4/p.wall)))
}

// owe notes whose turn came while a node was busy. A node that is down is asked
// about everything when it is back, and one that is behind is about to be.
func (m *member) owe(keys []*knownKey) {
	switch {
	case m.backlog.behind || m.failures > 0:
	case len(m.backlog.owed)+len(keys) > everyLook:
		m.backlog.owed, m.backlog.behind = nil, true
	default:
		m.backlog.owed = append(m.backlog.owed, keys...)
	}
}
