package record

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// Bounds of what a recording may hold. A file is taken for hostile, so what it
// makes us keep is limited, far above what a live inspection has.
const (
	maxLine   = 64 << 20
	maxLocks  = 1_000_000
	maxCopies = 4_000_000 // of all locks together
	maxEvents = 100_000   // in one snapshot
	maxWords  = 4096
	maxPast   = 20_000
	// historyMost is how many events of one lock follow from the events of the
	// snapshots; a history that is longer, or otherwise, stands there in full.
	historyMost = 32
)

// state is what the lines up to one of them add up to. The writer has one as
// well as the reader and moves it on by reading what it writes, so that both
// know the same.
type state struct {
	seq      uint64
	at       int64 // like all times here in ms since 1970
	complete bool
	interval time.Duration
	topology inspect.Topology
	store    dialect.Store
	quorum   int
	nodes    []inspect.NodeStatus
	asked    []asked // when each node was last asked about locks
	findings []inspect.NodeFinding
	scan     inspect.Progress
	groups   inspect.Groups
	events   []inspect.Event
	apart    []uint64 // as Snapshot.EventsApart
	total    uint64   // events up to now
	stay     stay

	statements inspect.Statements
	leaders    []inspect.Leadership

	locks   []*lock // by number; nil for one that is gone
	number  map[string]int
	copies  int
	words   []string
	kinds   []kind
	past    map[string][]inspect.Event // of locks that are gone
	holders map[string]string          // by key: the token that held a lock before its next event
	told    []told                     // what is not in the locks' histories yet

	before struct { // of the line before
		at    int64
		asked []asked
	}
	room   []inspect.Event // for a history that is being read
	shared int             // locks of an older generation than this are in a snapshot
}

// told is an event that is still to go into the history of the lock it is about:
// between two snapshots a lock has many, and its history grows once.
type told struct {
	event  *inspect.Event
	before int // one more than the place of the lock's event before, 0 for none
}

// toldMost bounds how many of them wait.
const toldMost = 200_000

// stay are the events of a line that stay though newer ones do not.
type stay struct {
	events  []inspect.Event
	numbers []uint64
}

// asked is when a node was asked about a lock, 0 for never, and the round trip.
// For the copy of a lock, live says that it is when the node was last asked
// about locks.
type asked struct {
	at   int64
	rtt  time.Duration
	live bool
}

// kind is what many locks have in common.
type kind struct {
	lib, kind, typ    string
	candidates        []string
	confidence        dialect.Confidence
	habits            dialect.Habits
	shared, anonymous bool
}

// lock is one lock as it was recorded. The times of its copies and its Idle are
// filled in when a snapshot is made. What each line touches stands first: on the
// way to a moment that is most of the time.
type lock struct {
	generation int
	told       int // one more than the place of its newest event in told, 0 for none
	// When all copies end and last changed, if that is so and not in them yet.
	end            inspect.Expiry
	changedAt      int64
	ended, changed bool
	ends, votes    bool   // what follows from the copies is to be worked out anew
	asOf, idle     int64  // when it was last judged, 0 for always now; since when nobody has touched it
	token, name    string // of its first owner
	inspect.Lock
	number int
	asked  []asked // by copy
}

func newState() *state { return &state{holders: make(map[string]string)} }

// reset forgets what a key frame says anew.
func (s *state) reset() {
	s.store = dialect.Redis
	s.topology, s.quorum, s.nodes, s.asked, s.findings, s.scan = "", 0, nil, nil, nil, inspect.Progress{}
	s.events, s.apart, s.stay, s.locks, s.copies = nil, nil, stay{}, nil, 0
	s.groups = nil
	s.statements = nil
	s.leaders = nil
	s.allRecalled()
	s.number, s.past = make(map[string]int), make(map[string][]inspect.Event)
	s.words, s.kinds, s.holders = nil, nil, make(map[string]string)
	s.before.at, s.before.asked = 0, nil
}

func (s *state) time(ms int64) time.Time { return time.UnixMilli(ms) }

// find returns the lock of a key, nil if there is none.
func (s *state) find(key string) *lock {
	if n, ok := s.number[key]; ok {
		return s.locks[n]
	}
	return nil
}

// edit returns a lock that may be changed: what was handed out in a snapshot
// is not.
func (s *state) edit(n int) *lock {
	l := s.locks[n]
	if l.generation >= s.shared {
		return l
	}
	c := *l
	c.Copies, c.asked = slices.Clone(l.Copies), slices.Clone(l.asked)
	c.Owners = slices.Clone(l.Owners)
	c.generation = s.shared
	s.locks[n] = &c
	return &c
}

func (s *state) remove(n int) {
	l := s.locks[n]
	s.recall(l)
	s.keepPast(l.ID.Key, l.History)
	s.copies -= len(l.Copies)
	delete(s.number, l.ID.Key)
	s.locks[n] = nil
}

// keepPast keeps what happened to a lock that is not there.
func (s *state) keepPast(key string, events []inspect.Event) {
	if _, known := s.past[key]; (known || len(s.past) < maxPast) && len(events) > 0 {
		s.past[key] = events
	}
}

// keepApart takes in the numbers of the events that stand apart from the newest:
// of those that follow in a key frame, else of some that there are.
func (s *state) keepApart(numbers []uint64) (ok bool) {
	if len(s.events) == 0 {
		s.apart = numbers
		return true
	}
	s.stay = stay{numbers: numbers}
	at := inspect.Snapshot{Events: s.events, EventsApart: s.apart, EventsDropped: s.total - uint64(len(s.events))}
	for i := 0; i < len(s.events) && len(s.stay.events) < len(numbers); i++ {
		if at.EventNumber(i) == numbers[len(s.stay.events)] {
			s.stay.events = append(s.stay.events, s.events[i])
		}
	}
	return len(s.stay.events) == len(numbers)
}

// keepNewest drops the events but for so many, and those that stay.
func (s *state) keepNewest(n int) {
	s.events, s.apart = s.events[len(s.events)-n:], s.stay.numbers
	if len(s.apart) > 0 {
		s.events = slices.Concat(s.stay.events, s.events)
	}
	s.stay = stay{}
}

// happened adds an event to the snapshot's and to the history of the lock it is
// about, nil for one that is not there.
func (s *state) happened(e inspect.Event, about *lock) {
	if len(s.events) == cap(s.events) {
		// As many are dropped at the beginning as come, so that it moves on.
		s.events = slices.Grow(s.events, len(s.events)+64)
	}
	s.events = append(s.events, e)
	s.total++
	if holder := holderAfter(&e); holder != "" || e.Kind == inspect.Released || e.Kind == inspect.Ended {
		s.setHolder(e.Key, holder)
	}
	switch {
	case about != nil:
		if len(s.told) >= toldMost {
			s.recallAll()
		}
		l := s.edit(about.number)
		s.told = append(s.told, told{&s.events[len(s.events)-1], l.told})
		l.told = len(s.told)
	case e.Key != "":
		s.keepPast(e.Key, remembered(s.past[e.Key], &e))
	}
}

// recall brings a lock's history up to now.
func (s *state) recall(l *lock) {
	if l.told == 0 {
		return
	}
	var newest [historyMost]*inspect.Event
	n := len(newest)
	for at := l.told; at > 0 && n > 0; at = s.told[at-1].before {
		n--
		newest[n] = s.told[at-1].event
	}
	l.told, l.History = 0, remembered(l.History, newest[n:]...)
}

// current brings a lock's history and copies up to now.
func (s *state) current(l *lock) *inspect.Lock {
	s.recall(l)
	l.spread()
	return &l.Lock
}

func (s *state) recallAll() {
	for _, l := range s.locks {
		if l != nil {
			s.recall(l)
		}
	}
	s.allRecalled()
}

// allRecalled forgets what is in the histories of all locks.
func (s *state) allRecalled() {
	clear(s.told) // events that are in no history any more are not to be kept
	s.told = s.told[:0]
}

// remembered appends events, no more than historyMost. They may stand in the same
// array, behind what snapshots have of it.
func remembered(events []inspect.Event, more ...*inspect.Event) []inspect.Event {
	events = events[max(0, len(events)+len(more)-historyMost):]
	if n := len(events) + len(more); n > cap(events) {
		// Room for a few more only: there are many locks.
		events = append(make([]inspect.Event, 0, n+n/8+1), events...)
	}
	for _, e := range more {
		events = append(events, *e)
	}
	return events
}

// node returns the place of a node, -1 for one that is not in the target; n is
// where it most often is.
func (s *state) node(name string, n int) int {
	if n < len(s.nodes) && s.nodes[n].Name == name {
		return n
	}
	return slices.IndexFunc(s.nodes, func(st inspect.NodeStatus) bool { return st.Name == name })
}

// silent reports whether an answer is none, so that what is known of the copy is
// from before.
func silent(a inspect.Answer) bool {
	return a == inspect.AnswerUnreachable || a == inspect.AnswerPending
}

// spread enters into the copies what they share.
func (l *lock) spread() {
	if !l.ended && !l.changed {
		return
	}
	for c := range l.Copies {
		if l.ended {
			l.Copies[c].Expiry = l.end
		}
		if l.changed {
			l.Copies[c].ChangedAt = time.UnixMilli(l.changedAt)
		}
	}
	l.ended, l.changed = false, false
}

// derive works out what follows from a lock's copies, if they have changed: how
// long its owners and itself will last, and who votes for whom.
func (l *lock) derive() {
	l.spread()
	if !l.ends && !l.votes {
		return
	}
	votes := l.votes
	l.ends, l.votes = false, false
	var room [8]inspect.Expiry
	for n := range l.Owners {
		o := &l.Owners[n]
		o.Loss, o.Expiry = inspect.Expiry{}, inspect.Expiry{}
		if votes {
			o.Votes = make([]string, 0, len(l.Copies))
		}
		ends := room[:0]
		for c := range l.Copies {
			one := &l.Copies[c]
			if (one.Answer == inspect.AnswerHeld || one.Answer == inspect.AnswerOther) && one.Stores(o.Token) {
				if votes {
					o.Votes = append(o.Votes, one.Node)
				}
				ends = append(ends, one.Expiry)
				for at := len(ends) - 1; at > 0 && ends[at-1].Before(ends[at]); at-- {
					ends[at-1], ends[at] = ends[at], ends[at-1]
				}
			}
		}
		if len(ends) > 0 {
			o.Expiry = ends[0]
		}
		if k := l.Votes.Need; k > 0 && len(ends) >= k {
			o.Loss = ends[k-1]
		}
	}
	l.Expiry = inspect.Expiry{}
	if len(l.Owners) > 0 {
		l.Expiry = l.Owners[0].Expiry
		if l.Owners[0].Holds {
			l.Expiry = l.Owners[0].Loss
		}
	}
}

// idleAt is how long nobody has touched the lock, at the moment it was judged.
func (l *lock) idleAt(now int64) time.Duration {
	if l.asOf != 0 {
		now = l.asOf
	}
	return time.Duration(now-l.idle) * time.Millisecond
}

// snapshot is the picture at this line. It is not changed by later lines.
func (s *state) snapshot() inspect.Snapshot {
	out := inspect.Snapshot{
		Seq: s.seq, At: s.time(s.at), Complete: s.complete, Interval: s.interval,
		Target:   inspect.Target{Store: s.store, Topology: s.topology, Quorum: s.quorum, Nodes: slices.Clone(s.nodes)},
		Findings: s.findings, Scan: s.scan, Groups: s.groups, Statements: s.statements, Leaders: s.leaders,
		Events: s.events[:len(s.events):len(s.events)], EventsDropped: s.total - uint64(len(s.events)),
		EventsApart: s.apart[:min(len(s.apart), len(s.events))],
	}
	s.recallAll()
	order, copies := make([]*lock, 0, len(s.number)), 0
	for _, l := range s.locks {
		if l != nil {
			order = append(order, l)
		}
		if l != nil && l.generation < s.shared {
			copies += len(l.Copies)
		}
	}
	inspect.SortLocks(order, func(l *lock) *inspect.Lock { return &l.Lock })
	out.Locks = make([]*inspect.Lock, len(order))
	room := make([]inspect.Copy, copies)
	for n, l := range order {
		l.derive()
		one := new(inspect.Lock)
		*one, out.Locks[n] = l.Lock, one
		if one.Idle.Known {
			one.Idle.Value = l.idleAt(s.at)
		}
		mine := l.Copies
		if l.generation < s.shared { // an earlier snapshot has them
			mine, room = room[:len(mine):len(mine)], room[len(mine):]
			copy(mine, l.Copies)
		}
		for c := range mine {
			a := l.asked[c]
			if a.live {
				a = s.askedNow(l.Copies[c].Node, c)
			}
			mine[c].SampledAt, mine[c].RTT = s.moment(a.at), a.rtt
		}
		if len(mine) > 0 {
			one.Copies, l.Copies = mine, mine // edit makes others before one changes
		}
	}
	s.shared++
	return out
}

func (s *state) moment(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return s.time(ms)
}

func (s *state) askedNow(node string, c int) asked {
	if n := s.node(node, c); n >= 0 {
		return s.asked[n]
	}
	return asked{}
}
