package who

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/inspect/timeorder"
	"dlock/inspect/trace"
)

// maxPolled bounds the keys that are remembered as data or for a gap, and maxIncidents those with a finding.
const maxPolled, maxIncidents = 4 * maxLocks, 200

// Polled keeps the alarms of a Watch, and what it has covered. The log of holds has the rest. It is safe
// for concurrent use.
type Polled struct {
	log    *inspect.HoldLog
	tokens *tokenLog // the session's, or nil

	mu          sync.Mutex
	polling     Polling
	incidents   map[string]map[string]*incident // by key and finding
	stuck       map[string]*stuckLock
	incidentLog incidentLog
	serials     int            // of incidents and stuck locks
	gaps        map[string]Gap // in which a key's last hold ended
	targets     []sampleTarget
	visible     []string
	dropped     bool      // there were more keys with findings
	blindAt     time.Time // when Polling.Blind last grew
}

// Polling is what a Watch has covered.
type Polling struct {
	Began time.Time
	Last  inspect.Snapshot
	// Holds counts those that were seen to end. Blind is the time without a quorum of nodes, or without polls.
	Holds int
	Blind time.Duration
	// Outages has the first maxOutages periods of Blind.
	Outages []Outage
	// Denied is the time outside Blind in which the ACL hid the state of some lock. Other locks may
	// have been read then.
	Denied time.Duration
	Gaps   []Gap // of the first maxIncidents locks that had one
	// Failovers has the first maxOutages changes of primary. A snapshot has only the recent ones.
	Failovers []inspect.NodeFinding
}

// Outage is a period without a quorum of nodes, or without polls.
type Outage struct{ From, To time.Time }

const maxOutages = 10

// addBlind extends the last outage, or begins another. It copies Outages, which reports share.
func (p *Polling) addBlind(from, to time.Time) {
	p.Blind += to.Sub(from)
	p.Outages = slices.Clone(p.Outages)
	if n := len(p.Outages); n > 0 && p.Outages[n-1].To.Equal(from) {
		p.Outages[n-1].To = to
	} else if n < maxOutages {
		p.Outages = append(p.Outages, Outage{from, to})
	}
}

// keepFailovers takes those of the last snapshot, whose counts grow as locks are read again. It copies Failovers,
// which reports share.
func (p *Polling) keepFailovers() {
	for _, f := range p.Last.Findings {
		if f.ID != evidence.FindingFailover {
			continue
		}
		p.Failovers = slices.Clone(p.Failovers)
		i := slices.IndexFunc(p.Failovers, func(known inspect.NodeFinding) bool {
			return known.At == f.At && slices.Equal(known.Nodes, f.Nodes)
		})
		if i >= 0 {
			p.Failovers[i] = f
		} else if len(p.Failovers) < maxOutages {
			p.Failovers = append(p.Failovers, f)
		}
	}
}

// Gap is a time without polls, or without access to the key, in which a lock's TTL ran out unless it was renewed,
// and after which another client held the lock. Its holder may have lost it, or have renewed and released it.
type Gap struct {
	Key      string
	From, To time.Time
}

// incident is the latest alarm of one kind on a key.
type incident struct {
	serial     int
	hold, next trace.Hold // next is zero until a client has acquired the lock
	reason     inspect.Reason
	settings   dialect.Settings // of the lock's library
	renews     bool             // other holds of the lock were renewed
	ofJob      bool             // the trace shows that workers release what producers acquire
	confidence trace.Confidence
	at         time.Time
	count      int
	earlier    *incident // applies again if samples disprove this one
}

// Observe takes the next snapshot of a Watch.
func (p *Polled) Observe(s inspect.Snapshot) {
	if p.tokens != nil {
		p.tokens.addStored(s.Locks, s.At)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	last := p.polling.Last
	usualGap := min(longestPollGap(&last), longestPollGap(&s)) // a stall lengthens the round trip of one poll
	if p.incidents == nil {
		p.incidents = make(map[string]map[string]*incident)
		p.stuck = make(map[string]*stuckLock)
		p.gaps = make(map[string]Gap)
		p.polling.Began = s.At
	} else if pause := s.At.Sub(last.At); !s.Quorum().CanRead() || pause > usualGap {
		p.polling.addBlind(last.At, s.At)
		p.blindAt = s.At
	} else if since, stalled := stalledSince(&s); stalled {
		if since.Before(p.blindAt) {
			since = p.blindAt
		}
		p.polling.addBlind(since, s.At)
		p.blindAt = s.At
	} else if deniesKeys(&s) && slices.ContainsFunc(s.Locks, IsDenied) {
		p.polling.Denied += pause
	}

	for _, n := range s.Endings {
		p.polling.Holds += int(n.Holds())
	}
	p.polling.Last = s
	p.polling.keepFailovers()

	events, _ := s.NewEvents(last.EventCount())
	for _, e := range events {
		p.recordGap(&e, &last)
		status, alarm := e.Status()
		aboutEarlierHold := status.Name == inspect.StatusTwoHolders || status.Name == inspect.StatusLost
		if alarm && aboutEarlierHold && !e.Perhaps {
			p.recordAlarm(&e, status)
		}
	}
	p.updateStuck(s)
	p.targetLongHolds(s)
}

// End takes the time at which the Watch was stopped, after its last snapshot. A pause that lasts until then, such as
// a sleep of this machine, has no snapshot to end it.
func (p *Polled) End(at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := &p.polling.Last
	if !last.At.IsZero() && at.Sub(last.At) > longestPollGap(last) {
		p.polling.addBlind(last.At, at)
	}
}

// longestPollGap is the longest time between two snapshots of servers that keep replying. A poll takes many round
// trips if it has to reread keys on which the nodes disagree.
func longestPollGap(s *inspect.Snapshot) time.Duration {
	const mostRoundTrips, longestPoll = 20, 10 * time.Second
	gap := 3*s.Interval + time.Second
	var roundTrips []time.Duration
	for _, n := range s.Target.Nodes {
		if n.RTT.Known {
			roundTrips = append(roundTrips, n.RTT.Value)
		}
	}
	quorum := s.Target.Quorum
	if quorum < 2 || len(roundTrips) < quorum {
		return gap
	}
	slices.Sort(roundTrips)
	return gap + min(longestPoll, mostRoundTrips*roundTrips[quorum-1])
}

// stalledSince returns the last reply of a needed node that polls have gone on without, although it is not down yet.
func stalledSince(s *inspect.Snapshot) (since time.Time, stalled bool) {
	for _, n := range s.Target.Nodes {
		isOutdated := !n.SampledAt.IsZero() && s.At.Sub(n.SampledAt) > longestPollGap(s)
		if n.Up() && n.Partial != "" && isOutdated && s.Blind() {
			return n.SampledAt, true
		}
	}
	return time.Time{}, false
}

// IsDenied reports whether the ACL hides the lock's state.
func IsDenied(l *inspect.Lock) bool {
	return l.State == inspect.Unknown && slices.ContainsFunc(l.Copies, func(c inspect.Copy) bool {
		return c.Answer == inspect.AnswerDenied
	})
}

// deniesKeys reports whether a reachable node denies access to a selected key, which makes ls and watch incomplete.
func deniesKeys(s *inspect.Snapshot) bool {
	return slices.ContainsFunc(s.Findings, func(f inspect.NodeFinding) bool {
		return f.ID == evidence.FindingForbiddenKeys
	})
}

// recordGap records a hold whose expiry fell into a time in which its key was not read, once the next holder appears.
// last is the snapshot before the event's.
func (p *Polled) recordGap(e *inspect.Event, last *inspect.Snapshot) {
	wasDenied := func() bool {
		return deniesKeys(last) && slices.ContainsFunc(last.Locks, func(l *inspect.Lock) bool {
			return l.ID.Key == e.Key && IsDenied(l)
		})
	}
	wasUnread := func() bool { return p.blindAt.After(e.Earliest()) || wasDenied() }
	switch {
	case e.Perhaps:
	case e.Kind == inspect.Ended && e.Late() && wasUnread():
		if len(p.gaps) >= maxPolled {
			clear(p.gaps)
		}
		p.gaps[e.Key] = Gap{e.Key, e.Earliest(), e.At}
	case e.Kind == inspect.Taken:
		gap := p.gaps[e.Key]
		listed := slices.ContainsFunc(p.polling.Gaps, func(g Gap) bool { return g.Key == e.Key })
		if e.At.Sub(gap.To) < time.Minute && !listed && len(p.polling.Gaps) < maxIncidents {
			p.polling.Gaps = append(p.polling.Gaps, gap)
		}
	}
}

// lacksQuorum reports whether the last snapshot had too few reachable nodes, and whether there is one.
func (p *Polled) lacksQuorum() (lacks, polled bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	q := p.polling.Last.Quorum()
	return q.Nodes > 0 && !q.CanRead(), q.Nodes > 0
}

// current returns the last snapshot, unless it is old: the live view passes on none between two traces.
func (p *Polled) current() inspect.Snapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	if store.Now().Sub(p.polling.Last.At) > longestPollGap(&p.polling.Last) {
		return inspect.Snapshot{}
	}
	return p.polling.Last
}

// unreachable returns why the Watch gets no reply from a server while it does from others, or nil.
func (p *Polled) unreachable(addr string) error {
	t := p.current().Target
	if t.Up() == 0 {
		return nil
	}
	for _, n := range t.Nodes {
		if n.Addr == addr && hasNoReply(n) {
			return errors.New(n.Error)
		}
	}
	return nil
}

// isDownVoter reports whether the Watch has found a node of a Redlock to be down, and another that can be traced.
func (p *Polled) isDownVoter(addr string) bool {
	t := p.current().Target
	isDown := func(n inspect.NodeStatus) bool { return n.Addr == addr && n.State == inspect.NodeDown }
	return t.Topology == inspect.Redlock && t.Up() > 0 && slices.ContainsFunc(t.Nodes, isDown)
}

func hasNoReply(n inspect.NodeStatus) bool {
	return n.State == inspect.NodeDown || n.State == inspect.NodePending
}

// locks returns those of the last snapshot that have these keys.
func (p *Polled) locks(keys []string) map[string]*inspect.Lock {
	p.mu.Lock()
	defer p.mu.Unlock()
	return locksWithKeys(p.polling.Last, keys)
}

// locksWithKeys maps each key to its lock, or to nil if the snapshot has none. A report has a few hundred locks, and is
// made several times a second, so it must not index all locks of a snapshot.
func locksWithKeys(s inspect.Snapshot, keys []string) map[string]*inspect.Lock {
	byKey := make(map[string]*inspect.Lock, len(keys))
	for _, key := range keys {
		byKey[key] = nil
	}
	missing := len(byKey)
	for _, l := range s.Locks {
		if missing == 0 {
			break
		}
		found, isWanted := byKey[l.ID.Key]
		if isWanted && found == nil {
			byKey[l.ID.Key] = l
			missing--
		}
	}
	return byKey
}

func locksByKey(s inspect.Snapshot) map[string]*inspect.Lock {
	byKey := make(map[string]*inspect.Lock, len(s.Locks))
	for _, l := range s.Locks {
		byKey[l.ID.Key] = l
	}
	return byKey
}

// recordAlarm takes an alarm about an earlier hold of the event's key.
func (p *Polled) recordAlarm(e *inspect.Event, status inspect.Status) {
	reason := e.Why()
	id := trace.IDLost
	endings := []trace.Ending{trace.Lost, trace.Unknown}
	if reason.Has(inspect.CauseAfterExpiry) {
		id = trace.IDOverrun
		endings = []trace.Ending{trace.Expired}
	}

	history := p.log.History(e.Key)
	i := len(history) - 1
	for i >= 0 && (!slices.Contains(endings, history[i].Ending) || history[i].Start.After(e.At)) {
		i--
	}
	if i < 0 { // a trace has seen its release
		return
	}

	if p.incidents[e.Key] == nil {
		if len(p.incidents) >= maxIncidents {
			p.dropOldestKey()
		}
		p.incidents[e.Key] = make(map[string]*incident)
	}
	hold := history[i]
	last := p.incidents[e.Key][id]
	in := cmp.Or(last, new(incident))
	if last == nil || inspect.SameHold(history, in.hold) != i { // a loss and the next acquisition are one incident
		in.earlier = nil
		p.serials++
		in = &incident{
			serial:   p.serials,
			hold:     hold,
			reason:   reason,
			settings: p.settingsOf(e.Key),
			count:    in.count + 1,
			earlier:  last,
		}
		p.incidents[e.Key][id] = in
	}

	in.renews = in.renews || p.log.WasRenewed(e.Key)
	in.at = e.At
	in.confidence = max(in.confidence, confidenceOf(status))
	switch {
	case e.Kind == inspect.Taken || e.Kind == inspect.HandedOver:
		in.next = trace.Hold{Start: e.At, StartSeen: true, TokenHash: trace.TokenHash(e.Token)}
		p.targetLateCommand(e.Key, e.At, hold)
	case e.Kind == inspect.AlarmRaised && i+1 < len(history):
		in.next = history[i+1]
	}
	p.incidentLog.update(byPolling, in.observation(id, p.lockID(e.Key)))
}

// settingsOf returns the library's names for its settings. They are zero unless the library is at least likely.
func (p *Polled) settingsOf(key string) dialect.Settings {
	for _, l := range p.polling.Last.Locks {
		if l.ID.Key == key && l.Confidence >= dialect.Likely {
			return dialect.SettingsOf(l.Library, key)
		}
	}
	return dialect.Settings{}
}

// dropOldestKey makes room for the findings of another key. The incident log keeps the incidents.
func (p *Polled) dropOldestKey() {
	latest := func(key string) (at time.Time) {
		for _, in := range p.incidents[key] {
			at = timeorder.Later(at, in.at)
		}
		return at
	}
	byLatest := func(a, b string) int { return latest(a).Compare(latest(b)) }
	oldest := slices.MinFunc(slices.Collect(maps.Keys(p.incidents)), byLatest)
	delete(p.incidents, oldest)
	p.dropped = true
}

// updateTraced takes the incidents that a server's trace has found or changed.
func (p *Polled) updateTraced(addr string, incidents []trace.Incident) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, in := range incidents {
		p.incidentLog.update(addr, in)
	}
}
