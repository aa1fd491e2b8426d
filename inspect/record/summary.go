package record

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/period"
	"dlock/inspect/timeorder"
)

// Summary is what happened in a recording, as a report tells it. All names and
// texts in it may hold raw bytes from Redis.
type Summary struct {
	// From and To are the ends of what was summed up, Looks the snapshots in it.
	From, To time.Time
	Looks    int
	Target   inspect.Target // at the end
	// Before are those that were looked at before, if they were others; no more
	// than 20.
	Before []inspect.Target
	// Locks has those that were held at some time, worst first: with findings,
	// forgotten by nodes or released by an operator before others, then by their
	// longest hold.
	Locks []LockSummary
	// Stuck has the holds that were a problem, the worst status first and then the longest.
	Stuck []StuckHold
	// Shortages are when too few nodes answered, oldest first: no lock, or in a
	// cluster not every lock, could be taken or renewed.
	Shortages []Shortage
	// LostQuorums are when too few nodes could grant locks, oldest first, unless a shortage says all of that.
	LostQuorums []LostQuorum
	// Outages are when nodes did not answer; Findings are what was found, about
	// locks and nodes, worst first and then in the order of their beginning.
	Outages  []Outage
	Findings []Found
	// Actions are the releases by a person, Gaps when nothing was looked at.
	Actions, Gaps []inspect.Event
	// Releases are the Actions together with what [Recording.Summarise] was told,
	// oldest first.
	Releases []Release
	// Waits are when somebody waited for a lock, the longest first. Of each lock the three
	// longest are kept; WaitCount counts all.
	Waits     []Wait
	WaitCount int
	// Heard are the clients that MONITOR samples showed, those of the locks with most waiters
	// first. HeardCut says that some are left out.
	Heard    []TracedUse
	HeardCut bool
	// Breaks are the times that nobody recorded, oldest first.
	Breaks []Break
	// Missed counts the events that were not recorded.
	Missed uint64

	groups inspect.Groups // at the end
}

// GroupOf returns the pattern of a key's group.
func (s *Summary) GroupOf(key string) string {
	g := s.groups.Of(key)
	if g != nil {
		return g.Pattern
	}
	return dialect.GroupOf(key)
}

// holdsKept is how many holds of one lock a summary lists.
const holdsKept = 20

// LockSummary is what happened to one lock.
type LockSummary struct {
	Key string
	// Count is how often it was held, Total how long in all and HandOvers how
	// often it went from one holder to the next without having been free.
	Count, HandOvers int
	Total            time.Duration
	// Longer is set if it may have been held for longer than Total, and Shorter if
	// it may have been for less; see [Hold.Longer] and [Hold.Late].
	Longer, Shorter bool
	Longest         Hold
	// Holds are the newest, oldest first.
	Holds []Hold
	// Worst is the worst finding about it, the zero value for none; Acted says
	// that an operator released it, and Forgotten that it was gone when nodes came
	// back.
	Worst            inspect.Finding
	Acted, Forgotten bool
	// Status is the worst that it had while it had a finding, the zero value for none.
	Status inspect.Status
	// FailedOver says that it was last Forgotten in a failover.
	FailedOver bool
	// LossUnconfirmed says that it may have been released instead, each time that it was Forgotten.
	LossUnconfirmed bool
	// Awaited says that somebody waited for the lock.
	Awaited bool
}

// Perhaps reports whether the key may be data.
func (l *LockSummary) Perhaps() bool { return l.Worst.ID == string(inspect.Perhaps) }

// Hold is one time that somebody held a lock. What was held at an end of the
// recording was so for longer: Before is set if it may have begun earlier, and
// Ended is empty if it had not ended, and Operator if it was released by force.
// Ended is Gap if the hold was last seen at To, before a [Break].
// Late is set if it may have ended earlier, unseen. Text and Reason are those of the
// event that ended it.
type Hold struct {
	Owner, Token string
	From, To     time.Time
	Before, Late bool
	Ended        inspect.EventKind
	Text         string
	Reason       *inspect.Reason
	// Estimated is a start before From that follows from the lock's TTL, or zero. If the holder
	// renews the lock, it is the time of a renewal, and the hold is older.
	Estimated time.Time
}

// For is how long it was held, within the recording.
func (h Hold) For() time.Duration { return h.To.Sub(h.From) }

// Longer reports whether it may have been held for longer than that: it had begun
// before the recording, or had not ended with it.
func (h Hold) Longer() bool { return h.Before || h.Ended == "" || h.Ended == inspect.Gap }

// Shortage is a time for which fewer nodes answered than are needed. Up is how
// many did at the worst moment, of Of; Over is false if it was so at the end.
type Shortage struct {
	Up, Needed, Of int
	From, To       time.Time
	Over           bool
	Cut            bool // a [Break] began at To, so the end was not seen
	// Unreadable says that enough nodes were reachable all along, and dlock could not
	// read them. Clients may have been locking as usual.
	Unreadable bool
}

// Outage is a time for which a node did not answer. Over is false if it had not
// answered again at the end.
type Outage struct {
	Node, Addr, Why string
	From, To        time.Time
	Over            bool
	Cut             bool // a [Break] began at To, so the end was not seen
	// Unreadable says that the node was reachable all along, and dlock could not read it.
	Unreadable bool
	// Removed says that it was over because the node had left the deployment.
	Removed bool
}

// Found is a finding and for how long it held. Key is empty for one about nodes.
// Once is set for what happened at one moment, From, such as a restart.
type Found struct {
	inspect.Finding
	Key      string
	Nodes    []string
	From, To time.Time
	Over     bool
	Once     bool
	Cut      bool // a [Break] began at To, so the end was not seen
	// Most is the largest number of waiters meanwhile, which was reached at Grew.
	Most int
	Grew time.Time
	// Alike are those of Nodes that had the same finding, and that Text does not speak of.
	Alike []string

	token string // of the holder when the finding was last seen
}

// summing makes a summary.
type summing struct {
	out    *Summary
	locks  map[string]*lockSum
	course course
	// carried are the holds from before a seam, until it is known whether they go on.
	carried  map[string]*Hold
	queues   map[string]*queue
	uses     map[string][]TracedUse
	releases map[string][]*Release // by key
	open     map[string]*Hold
	periods  period.Tracker
	active   []*Found
	// early counts the looks until one knew all locks; see heldBefore.
	early int
	// What happened at one moment, and the last of each kind and node.
	past    []*moment
	moments map[string]*moment
	// restarted has the nodes that events told to be, until a finding says so too.
	restarted map[string]bool
	muted     func(key string) bool
	// hasMaskedReleases says that an audit log has masked some keys.
	hasMaskedReleases bool
}

func (m *summing) mute(l *inspect.Lock) *inspect.Lock {
	if m.muted != nil && m.muted(l.ID.Key) {
		return l.Mute()
	}
	return l
}

func newSumming() *summing {
	return &summing{
		out: &Summary{}, locks: make(map[string]*lockSum), open: make(map[string]*Hold),
		moments: make(map[string]*moment), restarted: make(map[string]bool), uses: make(map[string][]TracedUse),
		carried: make(map[string]*Hold), queues: make(map[string]*queue), releases: make(map[string][]*Release),
	}
}

// Summarise goes through the recording from a moment on, from its beginning if that is the zero time. It takes in
// the releases that are known from elsewhere, as from an audit file, and mutes the locks whose key muted selects.
func (r *Recording) Summarise(from time.Time, told []Release, muted func(key string) bool) (*Summary, error) {
	first := 0
	if !from.IsZero() {
		first = r.Index(from)
	}
	m := newSumming()
	m.course.starts, m.muted = r.starts(), muted
	for _, one := range told {
		m.releases[one.Key] = append(m.releases[one.Key], &one)
		m.hasMaskedReleases = m.hasMaskedReleases || dialect.IsMaskedName(one.Key)
	}
	n := first
	err := r.Scan(first, func(f *Frame) error {
		m.frame(f, n == first, n == first || f.found)
		n++
		return nil
	})
	if err != nil {
		return nil, err
	}
	m.end()
	return m.out, nil
}

func (m *summing) frame(f *Frame, first, fresh bool) {
	s := m.out
	if s.Looks++; first {
		s.From = f.At
	}
	if !first && m.course.stale(f) {
		return
	}
	seam := !first && m.seam(f)
	s.To, s.Missed = timeorder.Later(s.To, f.At), s.Missed+f.Missed
	m.followNodes(f)
	if !first { // what was before the beginning is no part of it
		for i := range f.Events {
			m.event(&f.Events[i])
		}
	}
	m.heldBefore(f)
	if now := f.Target(); !first && !sameDeployment(s.Target, now) && len(s.Before) < targetsMost {
		s.Before = append(s.Before, s.Target)
	}
	s.Target = f.Target()
	s.Target.Nodes = slices.Clone(s.Target.Nodes)
	s.groups = f.state.groups
	m.stuckHolds(f)
	m.waits(f)
	m.findings(f, fresh || seam, seam)
	m.course.pass(f)
}

// targetsMost is how many deployments before the last are kept.
const targetsMost = 20

// sameDeployment reports whether two looks were at the same nodes.
func sameDeployment(a, b inspect.Target) bool {
	return a.Topology == b.Topology && a.Quorum == b.Quorum && slices.EqualFunc(a.Nodes, b.Nodes, func(x, y inspect.NodeStatus) bool {
		return x.Name == y.Name && x.Addr == y.Addr
	})
}

func (m *summing) event(e *inspect.Event) {
	switch e.Kind {
	case inspect.Taken, inspect.HandedOver:
		m.taken(e)
	case inspect.Released, inspect.Ended, inspect.WentSplit:
		m.resume(e.Key, e.Token, time.Time{})
		m.close(e, e.Kind)
	case inspect.Operator:
		m.acted(*e)
	case inspect.NodeWentUp:
		m.restarted[e.Node] = e.Restarted()
	case inspect.Gap:
		m.out.Gaps = append(m.out.Gaps, *e)
	}
}

func (m *summing) findings(f *Frame, fresh, seam bool) {
	kept := m.active[:0]
	for _, a := range m.active {
		was := *a
		there, other := m.still(f, a)
		if there && (!seam || a.token == was.token) {
			kept = append(kept, a)
			continue
		}
		fresh = fresh || other
		if was.To, was.Over, was.Cut = f.At, true, seam; seam {
			was.To = m.course.last
		}
		m.out.Findings = append(m.out.Findings, was)
	}
	m.active = kept
	lasting := make([]*inspect.NodeFinding, 0, 16)
	for n := range f.Findings() {
		if one := &f.Findings()[n]; !m.once(one) {
			lasting = append(lasting, one)
		}
	}
	if !fresh {
		return
	}
	known := make(map[string]bool, len(m.active))
	id := func(a *Found) string { return a.ID + "\x00" + a.Key + "\x00" + strings.Join(a.Nodes, "\x00") }
	for _, a := range m.active {
		known[id(a)] = true
	}
	add := func(a Found) {
		if a.From = f.At; !known[id(&a)] {
			m.active = append(m.active, &a)
		}
	}
	for _, n := range lasting {
		add(Found{Finding: n.Finding, Nodes: n.Nodes})
	}
	f.Locks(func(l *inspect.Lock) {
		for n := range l.Owners { // also without a quorum, as in a split
			m.saw(l.ID.Key, l.Owners[n].Token)
		}
		l = m.mute(l)
		for _, one := range l.Findings {
			add(Found{Finding: one, Key: l.ID.Key, Most: l.Waiters.Value, Grew: f.At, token: holderToken(l)})
			w := m.of(l.ID.Key)
			if w.Worst.ID == "" || worstFirst(&one, &w.Worst) < 0 {
				w.Worst = one
			}
			if now := l.Status(); w.Status.Name == "" || now.Rank() < w.Status.Rank() {
				w.Status = now
			}
		}
	})
}

// worstFirst orders findings by severity. Within one severity "unknown" is last: every
// outage begins with it, and it would hide what was found afterwards.
func worstFirst(a, b *inspect.Finding) int {
	unknown := func(f *inspect.Finding) int {
		if f.ID == evidence.FindingUnknown {
			return 1
		}
		return 0
	}
	return cmp.Or(a.Severity.Rank()-b.Severity.Rank(), unknown(a)-unknown(b))
}

// still reports whether a finding is there as before, and if not, whether another
// took its place, which is more or less severe. While a node is silent, what was
// found about it is not over.
func (m *summing) still(f *Frame, a *Found) (there, other bool) {
	if a.Key != "" {
		if l := f.find(a.Key); l != nil {
			for _, one := range m.mute(l).Findings {
				if one.ID == a.ID {
					if a.token = holderToken(l); l.Waiters.Value > a.Most {
						a.Most, a.Grew = l.Waiters.Value, f.At
					}
					return one.Severity == a.Severity, true
				}
			}
		}
		return false, false
	}
	for _, n := range f.Findings() {
		if n.ID == a.ID && slices.Equal(n.Nodes, a.Nodes) {
			return n.Severity == a.Severity, true
		}
	}
	return f.pending() || slices.ContainsFunc(a.Nodes, m.isOut), false
}

func (m *summing) end() {
	s := m.out
	m.dropCarried()
	for key, h := range m.open {
		h.To = m.course.last
		m.add(key, h)
	}
	m.endStuck()
	m.endWaits()
	m.endTracedClients()
	m.endReleases()
	m.addOutages(m.periods.EndOutages(s.To), false)
	for _, a := range m.past {
		s.Findings = append(s.Findings, a.Found)
	}
	for _, a := range m.active {
		a.To = s.To
		s.Findings = append(s.Findings, *a)
	}
	slices.SortFunc(s.Outages, func(a, b Outage) int {
		return cmp.Or(a.From.Compare(b.From), strings.Compare(a.Node, b.Node))
	})
	slices.SortStableFunc(s.Findings, func(a, b Found) int {
		return cmp.Or(worstFirst(&a.Finding, &b.Finding), a.From.Compare(b.From), strings.Compare(a.ID, b.ID), strings.Compare(a.Key, b.Key), slices.Compare(a.Nodes, b.Nodes))
	})
	s.Findings = together(s.Findings)
	for _, l := range m.locks {
		if l.Count > 0 || l.Acted || l.Worst.ID != "" {
			s.Locks = append(s.Locks, l.summary())
		}
	}
	trouble := func(l *LockSummary) int {
		switch {
		case l.Acted || l.Forgotten:
			return 0
		case l.Perhaps():
			return 8
		case l.Status.Problem():
			return 1 + l.Worst.Severity.Rank()
		case l.Worst.ID != "":
			return 4 + l.Worst.Severity.Rank()
		}
		return 7
	}
	slices.SortFunc(s.Locks, func(a, b LockSummary) int {
		longestFirst := cmp.Compare(b.Longest.likelyDuration(), a.Longest.likelyDuration())
		return cmp.Or(trouble(&a)-trouble(&b), longestFirst, strings.Compare(a.Key, b.Key))
	})
}

// together makes one of the findings that several nodes have at the same time; the
// text stays that of the first.
func together(all []Found) []Found {
	out := all[:0]
	for _, f := range all {
		// A lock's finding is never merged, and a search for each would take quadratic time in a large leak.
		if f.Key != "" {
			out = append(out, f)
			continue
		}
		n := slices.IndexFunc(out, func(o Found) bool {
			return o.Key == "" && o.ID == f.ID && o.Severity == f.Severity && o.Over == f.Over && o.Once == f.Once &&
				(o.From.Equal(f.From) && o.To.Equal(f.To) || f.Once && f.From.Sub(o.From) < onceTogether && !slices.ContainsFunc(f.Nodes, func(name string) bool { return slices.Contains(o.Nodes, name) }))
		})
		if n < 0 {
			out = append(out, f)
			continue
		}
		for _, node := range f.Nodes {
			if !slices.Contains(out[n].Nodes, node) {
				out[n].Alike = append(out[n].Alike, node)
				out[n].Nodes = append(slices.Clip(out[n].Nodes), node)
				slices.SortFunc(out[n].Nodes, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
			}
		}
	}
	return out
}
