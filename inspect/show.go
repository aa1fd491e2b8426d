package inspect

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
)

// fill puts together what is known of one lock.
func (c *Case) fill() {
	v := &c.verdict
	l := c.room.locks.one()
	c.lock = l
	l.ID, l.Resource = c.id, strings.TrimPrefix(c.id.Key, c.Prefix)
	l.State, l.Expiry = v.State, v.Expiry
	l.Votes = Votes{Need: c.Quorum, Agree: v.Agree, Of: len(c.ballots)}
	if l.Resource == "" {
		l.Resource = c.id.Key
	}
	l.Copies = c.room.copies.take(len(c.ballots))
	for n, b := range c.ballots {
		l.Copies[n] = c.copyOf(b, &c.track.nodes[n])
		if one := &l.Copies[n]; one.Answer == AnswerUnreachable || one.Answer == AnswerDenied || one.Repeats() {
			l.Votes.Unreachable++
		}
	}
	c.fillOwners()
	c.fillCompanions()
	c.fillHistory()
	l.Flags = c.flags()
	c.gather()
	l.Findings = c.findings()
	if v.State == Expired {
		l.GoneAt = c.track.goneAt.time()
		l.Expiry = Expiry{}
	}
}

func (c *Case) copyOf(b *Ballot, nt *nodeTrack) Copy {
	v := &c.verdict
	s := &b.sample
	first := ""
	if len(v.Tallies) > 0 {
		first = v.Tallies[0].Token
	}
	if b.master != "" {
		one := Copy{Node: b.node.Name, Answer: AnswerReplica, Error: "is a replica of " + b.master + ", and has no vote of its own"}
		if b.sampled && s.presence == present {
			one.Expiry = s.expiry()
		}
		return one
	}
	one := Copy{Node: b.node.Name, Error: s.err(), parts: b.parts}
	if nt.last != nil {
		one.Change, one.ChangedAt = nt.last.kind, nt.last.at
	}
	if b.sampled {
		one.SampledAt, one.RTT = s.sent(), s.received().Sub(s.sent())
	}
	if s.presence == present {
		one.Type, one.Expiry = s.got.kind(), s.expiry()
		if s.content() == known {
			one.read = s.got
		}
		if only := b.only(); only != "" {
			one.Token, one.HasToken = only, true
		} else {
			one.tell(b, first)
		}
	}
	single := c.Quorum == 1
	switch o := b.observe(); {
	case !b.answers && b.node.State == NodeDenied:
		one.Answer, one.Error = AnswerDenied, b.node.Error
	case !b.answers && b.node.Up():
		one.Answer, one.Error = AnswerPending, "not asked about this key since it is back"
	case !b.answers:
		one.Answer, one.Error = AnswerUnreachable, b.node.Error
	case !b.sampled:
		one.Answer, one.Error = AnswerPending, "not asked about this key yet"
	case o.Reply == Silent:
		one.Answer = AnswerDenied
	case o.Reply == Free:
		one.Answer = AnswerFree
	case o.Reply == Torn:
		one.Answer = AnswerOther
	case len(v.Tallies) > 0 && b.stores(first):
		one.Answer = AnswerHeld
	case o.Reply == Stores:
		one.Answer = AnswerOther
	case single:
		// Whoever it is, on one server he is the holder.
		one.Answer = AnswerHeld
	case o.Reply == Blind:
		one.Answer = AnswerDenied
	default:
		one.Answer = AnswerOther
	}
	return one
}

// tell fills in the tokens that a node has told, the first owner's before others.
func (c *Copy) tell(b *Ballot, first string) {
	for h := range b.holders() {
		switch {
		case !c.HasToken:
			c.Token, c.HasToken = h.Token, true
			continue
		case c.Tokens == nil:
			c.Tokens = []string{c.Token}
		}
		c.Tokens = append(c.Tokens, h.Token)
		if h.Token == first {
			c.Token = first
		}
	}
}

// fillOwners lists who the nodes name, and says what kind of lock it is. When
// no node names anybody, the owner that was seen last stands there without
// votes.
func (c *Case) fillOwners() {
	l, tr, v := c.lock, c.track, &c.verdict
	if len(v.Tallies) > 0 {
		l.Owners = c.room.owners.take(len(v.Tallies))[:0]
	}
	for n, tally := range v.Tallies {
		var o Owner
		for _, b := range c.ballots {
			if h, _, ok := b.find(tally.Token); ok && b.answers {
				o = ownerOf(h)
				if n == 0 && l.Library == "" {
					l.describe(b.sample.got)
				}
				break
			}
		}
		o.Token, o.Expiry, o.Loss, o.Holds = tally.Token, tally.Expiry, tally.Loss, n < v.Holders
		o.Votes = c.votes(tally)
		l.Owners = append(l.Owners, o)
	}
	if len(v.Tallies) > 0 {
		if l.Library == "" {
			l.describe(c.ballots.anyReading())
		}
		return
	}
	token, from := tr.lastOwner, tr.lastRead
	if h := tr.holder; v.State == Unknown && h.held && !h.blind {
		// The one that was seen last may have been an attempt on the nodes that
		// were left, while those that are silent have the holder.
		if read := c.ballots.readingOf(h); read != nil {
			token, from = h.token, read
		}
	}
	if h, ok := from.holder(token); ok && (v.State == Unknown || v.State == Expired) && !c.ballots.anyHolds() {
		o := ownerOf(h)
		for _, b := range c.ballots {
			if end, ok := b.ends(o.Token); ok {
				o.Expiry = later(o.Expiry, end)
			}
		}
		l.Owners = []Owner{o}
		l.describe(from)
		l.Expiry = o.Expiry
		if tr.holder == (holder{held: true, token: o.Token}) {
			l.Expiry = tr.expiry
		}
		return
	}
	l.describe(c.ballots.anyReading())
}

// votes are the names of the nodes that store a token. Most locks are on the same
// nodes, and their names then the same list.
func (c *Case) votes(tally Tally) []string {
	if len(tally.Nodes) == 0 {
		return nil
	}
	same := len(tally.Nodes) == len(c.voted)
	for n, i := range tally.Nodes {
		same = same && c.voted[n] == c.ballots[i].node.Name
	}
	if same {
		return c.voted
	}
	c.voted = make([]string, len(tally.Nodes))
	for n, i := range tally.Nodes {
		c.voted[n] = c.ballots[i].node.Name
	}
	return c.voted
}

// anyHolds reports whether some node that answers has something under the key
// that is not known to have lapsed.
func (ballots Ballots) anyHolds() bool {
	return slices.ContainsFunc(ballots, func(b *Ballot) bool {
		reply := b.observe().Reply
		return reply != Silent && reply != Free
	})
}

// anyReading picks the reading that says what kind of lock it is where nobody
// holds it: that of a node that answers, if there is one.
func (ballots Ballots) anyReading() *reading {
	var best *reading
	for _, b := range ballots {
		if !b.sampled || b.sample.presence != present || b.sample.got.kind() == "" {
			continue
		}
		if b.answers {
			return b.sample.got
		}
		best = b.sample.got
	}
	return best
}

// describe says what kind of lock a reading shows.
func (l *Lock) describe(r *reading) {
	if r == nil {
		l.Library = dialect.Unknown
		return
	}
	d := r.recognised()
	l.Library, l.Kind, l.Type = d.Library, d.Kind, r.kind()
	if l.Library == "" {
		l.Library = dialect.Unknown
	}
	l.Candidates, l.Confidence, l.Habits = d.Candidates, d.Confidence, d.Habits
	l.Shared, l.Anonymous = r.shared(), d.Anonymous && r.content == known
}

func ownerOf(h dialect.Holder) Owner {
	return Owner{
		Token: h.Token, Name: h.Owner, Host: h.Host, PID: h.PID, Thread: h.Thread, Mode: h.Mode,
		Since: h.Since, Until: h.Until, Count: max(1, h.Count),
	}
}

// fillCompanions fills in what companions tell on the nodes that answer.
func (c *Case) fillCompanions() {
	l := c.lock
	for _, b := range c.ballots {
		s := &b.sample
		if !b.answers || !b.sampled || s.presence != present || s.told == nil {
			continue
		}
		x := s.told.unpack()
		if x.WaitingKnown && x.Waiting >= 0 && (!l.Waiters.Known || x.Waiting > l.Waiters.Value || len(x.Waiters) > len(l.WaiterList)) {
			l.Waiters = Known(max(l.Waiters.Value, x.Waiting))
			l.WaiterList, l.WaitersAreProcesses = x.Waiters, x.WaitingProcesses
		}
		mine := len(c.verdict.Tallies) == 0 || b.stores(c.verdict.Tallies[0].Token)
		if mine && x.FenceKnown && (!l.Fence.Known || x.Fence > l.Fence.Value) {
			l.Fence = Known(x.Fence)
		}
	}
}

// fillHistory fills in what earlier samples and idle times tell.
func (c *Case) fillHistory() {
	l, tr, v := c.lock, c.track, &c.verdict
	if tr.subject != (holder{}) && l.State != Expired && (len(l.Owners) == 0 || l.Owners[0].Token == tr.subject.token) {
		l.FullTTL = tr.fullLife
		l.Renewals, l.LastRenewal = int(tr.renewals), tr.lastRenewal.time()
		l.RenewalPeriod = tr.rhythm.period()
	}
	// While nobody who answers has it, it may have ended long ago.
	if l.State == Held || l.State == Unknown && v.Agree > 0 && tr.holder.held && tr.holder == tr.subject {
		l.HeldSince, l.HeldIsMinimum = tr.heldSince(c.now, c.interval)
	}
	for _, b := range c.ballots {
		s := &b.sample
		if !b.answers || !b.sampled || s.presence != present || !s.idleAsked {
			continue
		}
		if len(v.Tallies) > 0 && !b.stores(v.Tallies[0].Token) {
			continue
		}
		if idle := max(0, c.now.Sub(s.touchedAt())); !l.Idle.Known || idle < l.Idle.Value {
			l.Idle = Known(idle)
		}
	}
	if story := c.past.of(l.ID.Key); story != nil {
		l.History = story.ring.view()
		if stats := story.stats; stats != (Stats{}) {
			l.Stats = &stats
		}
	}
}

// heldSince is when the subject got the lock, by the best evidence there is.
func (tr *track) heldSince(now time.Time, interval time.Duration) (since time.Time, minimum bool) {
	if tr.subject.blind {
		// Without the token it may have changed hands at any time.
		return time.Time{}, false
	}
	if tr.granted != 0 {
		return tr.granted.time(), false
	}
	if tr.absentAt != 0 && time.Duration(tr.firstSeen-tr.absentAt) <= 3*interval {
		return tr.firstSeen.time(), false
	}
	first := tr.firstSeen
	if tr.atLeast != 0 {
		first = min(first, tr.atLeast)
	}
	if first >= momentOf(now) {
		return time.Time{}, false
	}
	return first.time(), true
}

const (
	// expiringMost is how little safe time may be left of any lock before
	// it is flagged, expiringLeast what is used for a lock that was seen
	// only once.
	expiringMost  = 2 * time.Second
	expiringLeast = time.Second
)

// expiringBelow is the safe time below which a lock is flagged. A tenth of the
// full life leaves locks alone whose watchdog renews at a third or at half of
// it, which would otherwise blink with each renewal. After one sample the full
// life is not known, and only an end that is truly near is worth a remark.
func expiringBelow(full time.Duration, samples int32) time.Duration {
	if samples < 2 {
		return expiringLeast
	}
	return min(expiringMost, full/10)
}

func (c *Case) flags() []Flag {
	l := c.lock
	var flags []Flag
	if l.State == Expired {
		return nil
	}
	if l.Expiry.Never {
		flags = append(flags, NoExpiry)
	}
	if l.State != Held {
		return flags
	}
	if !l.HeldSince.IsZero() && c.now.Sub(l.HeldSince) >= c.StuckAfter {
		flags = append(flags, Stuck)
	}
	// Whether it was renewed since the nodes were asked is not known, so what
	// counts is what was left then.
	if left, ok := l.Valid(c.lastAsked()); ok && left < expiringBelow(l.FullTTL, c.track.samples) {
		flags = append(flags, Expiring)
	}
	if l.Votes.Of > 1 && l.Votes.Agree == l.Votes.Need && l.Votes.Agree < l.Votes.Of {
		flags = append(flags, Degraded)
	}
	if len(leftovers(l)) > 0 {
		flags = append(flags, Leftover)
	}
	return flags
}

// lastAsked is when a node that answers was last asked about the lock, and not
// later than now.
func (c *Case) lastAsked() time.Time {
	var last time.Time
	for _, b := range c.ballots {
		if at := b.sample.received(); b.answers && b.sampled && at.After(last) {
			last = at
		}
	}
	if last.IsZero() || last.After(c.now) {
		return c.now
	}
	return last
}

// quorumLife is the remaining life that the subject's quorum had when it was
// sampled.
func (c *Case) quorumLife(h holder) time.Duration {
	var few [fewNodes]time.Duration
	lives := few[:0]
	for _, b := range c.ballots {
		if !b.answers || !b.has(h) {
			continue
		}
		end := b.sample.expiry()
		if !h.blind {
			end, _ = b.ends(h.token)
		}
		if !end.Never {
			lives = append(lives, max(0, end.At.Sub(b.sample.sent())))
		}
	}
	k := 1
	if c.verdict.State == Held {
		k = c.Quorum
	}
	if len(lives) < k {
		return 0
	}
	slices.Sort(lives)
	return lives[len(lives)-k]
}

// SortLocks sorts things that have a lock as the locks of a Snapshot are sorted: by
// trouble, then by key.
func SortLocks[T any](things []T, lock func(T) *Lock) {
	type ranked struct {
		rank  int
		key   string
		thing T
	}
	order := make([]ranked, len(things))
	for n, t := range things {
		l := lock(t)
		order[n] = ranked{l.Trouble(), l.ID.Key, t}
	}
	slices.SortFunc(order, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), strings.Compare(a.key, b.key))
	})
	for n := range order {
		things[n] = order[n].thing
	}
}

func sortLocks(locks []*Lock) { SortLocks(locks, func(l *Lock) *Lock { return l }) }

// compareLocks compares by trouble, then key.
func compareLocks(a, b *Lock) int {
	return cmp.Or(cmp.Compare(a.Trouble(), b.Trouble()), strings.Compare(a.ID.Key, b.ID.Key))
}
