package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// tracker remembers what earlier samples showed, and turns differences into
// events. It does no I/O and reads no clock.
type tracker struct {
	Rules
	journal journal
	past    *past
	steps   int
	// now and interval are those of the step under way.
	now      time.Time
	interval time.Duration
	last     time.Time // of the last step, zero before the first
	voted    []string  // see votes
	pending  []Event   // of the step under way
	room     lockRoom
	bench    bench
	current  Case // the lock that is worked on
	// absent is when each node last fell silent or was found to be another run than
	// before: it may have forgotten what it told until then.
	absent map[string]time.Time
}

// track is the history of one lock. There may be a million of them, so what few
// locks have stands apart, and small fields stand side by side.
type track struct {
	there   bool // some node has had it at some time
	gone    bool
	settled bool // the holder was ever known
	split   bool // it was split when that was last known for sure
	noTTL   bool
	far     bool  // its copies ended far apart, as last seen
	doubt   bool  // that the holder may not hold it any more was told
	apart   uint8 // samples in a row with ends far apart, up to apartLeast
	// samples and renewals are of the token that has most votes.
	samples, renewals int32

	goneAt    moment
	nodes     []nodeTrack
	lack      *lack       // of the holder's votes; nil for none, and once it was told
	contended *contention // nil for none; see [track.contention]

	holder    holder   // who held it when that was last known for sure
	expiry    Expiry   // of that holder's quorum, as last seen
	lastOwner string   // the token that was first last time, to show when nobody answers
	lastRead  *reading // where it was found; nil when there was none

	// What follows is about the token that has most votes.
	subject     holder
	firstSeen   moment
	atLeast     moment // it was there at this moment, from idle times
	granted     moment // when the quorum was granted, from fence companions
	absentAt    moment // it did not have its quorum yet at this moment
	fullLife    time.Duration
	lastRenewal moment
	round       moment // when the renewal under way began, or the last one
	rhythm      rhythm
}

// contention is what is remembered of a lock that several hold, that nodes disagree
// about or that somebody waits for.
type contention struct {
	also      []Hold // those who hold it beside the holder, as last seen
	dispute   string // the disagreement of nodes that was last believed
	waiting   int    // the last count of waiters
	gathering int    // how often the waiters grew in number without ever falling
	// forgot has the nodes that came back without the holder's token, while it is open
	// whether it holds the lock.
	forgot []string
	// certain is when the holder last held it for sure, if that is open.
	certain moment
}

// contention returns what is remembered of it, zero for nothing.
func (tr *track) contention() contention {
	if tr.contended == nil {
		return contention{}
	}
	return *tr.contended
}

// contend records it.
func (tr *track) contend(c contention) {
	if c.also == nil && c.dispute == "" && c.waiting == 0 && c.gathering == 0 && c.forgot == nil && c.certain == 0 {
		tr.contended = nil
		return
	}
	kept := c // and not c itself, which would need memory each time
	tr.contended = &kept
}

// holder is who holds a lock: nobody, somebody whose token is not known or who has
// none, or a token.
type holder struct {
	held    bool
	blind   bool
	strange bool // with blind: what is there is no token
	token   string
}

// nodeTrack is what one node last told about one lock, as far as the next answer
// is compared with it. Its zero value is a node that never answered.
type nodeTrack struct {
	presence    presence
	never, torn bool
	life        time.Duration
	asked       *trip
	got         *reading
	last        *nodeChange
}

func (n nodeTrack) answered() bool { return n.asked != nil }

// ballot is that answer, as far as it is kept.
func (n nodeTrack) ballot() Ballot { return Ballot{sampled: true, sample: n.sample()} }

func (n nodeTrack) sample() sample {
	return sample{presence: n.presence, never: n.never, life: n.life, asked: n.asked, got: n.got}
}

// nodeChange is what last happened on one node.
type nodeChange struct {
	kind EventKind
	at   time.Time
}

// newTracker makes a history in which nothing has happened yet.
func newTracker(r Rules) *tracker {
	return &tracker{Rules: r, journal: journal{size: r.EventRing}, past: newPast(historyMost)}
}

// extract copies what happened to some locks into a tracker of its own.
func (t *tracker) extract(keys []string) *tracker {
	out := newTracker(t.Rules)
	out.steps, out.last = t.steps, time.Time{}
	for _, key := range keys {
		if one := t.past.of(key); one != nil {
			copied := out.past.open(key)
			copied.stats = one.stats
			copied.ring.events = one.ring.view()
		}
	}
	return out
}

// clone copies the history of a lock, nil for none.
func (tr *track) clone() *track {
	if tr == nil {
		return nil
	}
	c := *tr
	c.nodes = slices.Clone(tr.nodes)
	return &c
}

// begin opens a step over all locks and notices if the one before was long
// ago. It goes by the wall clock: the monotonic one may stand still while the
// machine sleeps.
func (t *tracker) begin(now time.Time, interval time.Duration) {
	t.now, t.interval = now, interval
	if t.last.IsZero() {
		return
	}
	if pause := now.Round(0).Sub(t.last.Round(0)); pause > longPause(interval) {
		t.add(Event{At: now, Kind: Gap, Text: "no samples for " + human(pause) + "; what happened meanwhile was not seen"})
	}
}

// longPause is for how long nothing may have been seen of what is told as if it had
// happened just now.
func longPause(interval time.Duration) time.Duration { return 3*interval + time.Second }

// certainly is the last moment at which so many nodes as make a quorum had the holder's
// token, by what they told before this step; zero if they never told that.
func (tr *track) certainly(h holder, quorum int) moment {
	if c := tr.contention().certain; c != 0 {
		return c
	}
	var few [fewNodes]moment
	had := few[:0]
	for _, n := range tr.nodes {
		if last := n.ballot(); n.answered() && last.has(h) {
			had = append(had, momentOf(n.asked.begin()))
		}
	}
	if len(had) < quorum {
		return 0
	}
	slices.Sort(had)
	return had[len(had)-quorum]
}

// end closes the step. It returns the keys that something happened to.
func (t *tracker) end() (changed []string) {
	t.steps++
	t.last = t.now
	slices.SortStableFunc(t.pending, func(a, b Event) int {
		return cmp.Or(a.At.Compare(b.At), strings.Compare(a.Key, b.Key))
	})
	for _, e := range t.pending {
		t.journal.add(e)
		if e.Key != "" {
			t.past.add(e)
			changed = append(changed, e.Key)
		}
	}
	t.pending = nil
	return changed
}

// add enters an event into the step under way, or the next.
func (t *tracker) add(e Event) {
	if e.Kind == NodeFell {
		t.away(e.Node, e.At)
	}
	t.pending = append(t.pending, e)
}

// away takes in that a node was away at a moment, and may have forgotten what it had.
func (t *tracker) away(node string, at time.Time) {
	if t.absent == nil {
		t.absent = make(map[string]time.Time)
	}
	t.absent[node] = at
}

// dispute puts what the nodes say into one string, "" if they all agree.
func (ballots Ballots) dispute() string {
	if ballots.agreed() {
		return ""
	}
	var b strings.Builder
	for n, r := range ballots {
		if o := r.observe(); o.Reply != Silent {
			fmt.Fprintf(&b, "%d %d", n, o.Reply)
			o.holds(func(h Hold) { fmt.Fprintf(&b, " %q", h.Token) })
			b.WriteByte(';')
		}
	}
	return b.String()
}

// agreed reports whether all nodes that answer say the same.
func (ballots Ballots) agreed() bool {
	var first Observation
	seen := false
	for _, b := range ballots {
		o := b.observe()
		switch {
		case o.Reply == Silent, b.master != "":
		case !seen:
			first, seen = o, true
		case !o.same(first):
			return false
		}
	}
	return true
}

// holder tells who holds the lock by a verdict. settled is false when the
// verdict leaves that open.
func (v *Verdict) holder() (h holder, settled bool) {
	if v.Strange {
		return holder{held: true, blind: true, strange: true}, true
	}
	switch v.State {
	case Held:
		if v.Holders == 0 {
			return holder{held: true, blind: true}, true
		}
		return holder{held: true, token: v.Tallies[0].Token}, true
	case Partial, Expired:
		return holder{}, true
	default:
		return holder{}, false
	}
}

// subject is the token that history is kept about: the first one, whether or
// not it has a quorum.
func (v *Verdict) subject() (holder, bool) {
	if len(v.Tallies) > 0 {
		return holder{held: true, token: v.Tallies[0].Token}, true
	}
	if h, settled := v.holder(); settled && h.held {
		return h, true
	}
	return holder{}, false
}

// remember moves the history of a lock on.
func (c *Case) remember() {
	tr, v := c.track, &c.verdict
	if v.State == Expired {
		if !tr.gone {
			tr.gone, tr.goneAt = true, momentOf(c.now)
		}
	} else if v.State != Unknown || c.ballots.anyPresent() {
		if tr.gone {
			tr.subject = holder{}
		}
		tr.gone, tr.goneAt = false, 0
	}
	if s, ok := v.subject(); ok {
		if s != tr.subject {
			tr.subject = s
			tr.firstSeen, tr.samples, tr.renewals, tr.fullLife = momentOf(c.now), 0, 0, 0
			tr.atLeast, tr.granted, tr.absentAt = 0, 0, 0
			tr.lastRenewal, tr.round, tr.rhythm = 0, momentOf(c.now), rhythm{}
			tr.apart = 0
			tr.absentAt = momentOf(c.notBefore(s))
		}
		if tr.samples == 0 || c.news {
			tr.samples++
		}
		tr.lastOwner, tr.lastRead = s.token, c.ballots.readingOf(s)
		c.rememberAge()
		if tr.samples == 1 && c.Earlier != nil && !s.blind && tr.absentAt == 0 {
			at, word := c.Earlier(c.id, s.token, v.Expiry, tr.atLeast.time())
			if !at.Equal(word) && tr.lastRead.repeats(s.token) {
				at = word
			}
			if !at.IsZero() {
				tr.atLeast = momentOf(at)
			}
		}
		tr.fullLife = max(tr.fullLife, c.quorumLife(s))
	}
	if h, settled := v.holder(); settled {
		tr.holder, tr.settled, tr.expiry = h, true, v.Expiry
		tr.noTTL = h.held && v.Expiry.Never
		cont := tr.contention()
		cont.also = nil
		for n := 1; n < v.Holders; n++ {
			cont.also = append(cont.also, Hold{Token: v.Tallies[n].Token, Expiry: v.Tallies[n].Loss})
		}
		tr.contend(cont)
	}
	tr.split = v.State == Split || tr.split && v.State == Unknown
	for n, b := range c.ballots {
		if b.answers && b.sampled && b.sample.presence != forbidden {
			s := &b.sample
			tr.nodes[n] = nodeTrack{
				presence: s.presence, never: s.never, torn: b.parts != nil && b.parts.torn,
				life: s.life, asked: s.asked, got: s.got, last: tr.nodes[n].last,
			}
		}
	}
}

// readingOf returns a reading that shows the token, nil when there is none.
func (ballots Ballots) readingOf(h holder) *reading {
	if h.blind {
		return nil
	}
	for _, b := range ballots {
		if _, ok := b.ends(h.token); ok {
			return b.sample.got
		}
	}
	return nil
}

// rememberAge takes in what idle times and fence companions tell about how
// long the subject has been there.
func (c *Case) rememberAge() {
	tr := c.track
	if tr.subject.blind {
		return
	}
	var few [fewNodes]time.Time
	touched := kthTime(c.ballots.collect(few[:0], tr.subject, func(b *Ballot) time.Time {
		if b.sample.touched == nil {
			return time.Time{}
		}
		// Nobody wrote since then, so it was there then. An idle time
		// may be a second too long.
		return b.sample.touchedAt().Add(time.Second)
	}), c.Quorum)
	anew := tr.renewals > 0 && tr.firstSeen == tr.lastRenewal // see changeHeld
	if !anew && !touched.IsZero() && touched.Before(c.now) && (tr.atLeast == 0 || momentOf(touched) < tr.atLeast) {
		tr.atLeast = momentOf(touched)
	}
	if tr.granted != 0 {
		return
	}
	granted := kthTime(c.ballots.collect(few[:0], tr.subject, func(b *Ballot) time.Time {
		at, _ := b.ours(b.sample.told.grantedAt())
		return at
	}), c.Quorum)
	// A time that lies ahead is a clock that was set or a lie; a few
	// milliseconds are the inaccuracy of the offset.
	if !granted.IsZero() && !granted.After(c.now.Add(time.Second)) {
		tr.granted = momentOf(granted)
		if granted.After(c.now) {
			tr.granted = momentOf(c.now)
		}
	}
}

// collect appends one time from each answering copy of the subject. Copies that
// do not tell give the zero time.
func (ballots Ballots) collect(out []time.Time, h holder, of func(*Ballot) time.Time) []time.Time {
	for _, b := range ballots {
		if b.answers && b.has(h) {
			out = append(out, of(b))
		}
	}
	return out
}

// notBefore returns the last moment at which the subject is known not to have
// had a quorum yet, zero when there is none. A copy that may have been there
// all the time counts as one that was.
func (c *Case) notBefore(h holder) time.Time {
	var few [fewNodes]time.Time
	times := c.ballots.collect(few[:0], h, func(b *Ballot) time.Time { return b.sample.absentAt() })
	if c.Quorum < 1 || len(times) < c.Quorum {
		return time.Time{}
	}
	slices.SortFunc(times, time.Time.Compare)
	return times[c.Quorum-1]
}

// kthTime returns the k-th earliest of the times that are known: a moment at
// which k copies were there. It is zero when fewer are known. It changes the
// order of the times.
func kthTime(times []time.Time, k int) time.Time {
	if k < 1 || len(times) < k {
		return time.Time{}
	}
	known := slices.DeleteFunc(times, time.Time.IsZero)
	if len(known) < k {
		return time.Time{}
	}
	slices.SortFunc(known, time.Time.Compare)
	return known[k-1]
}

// ranOn takes in that a node which was away has forgotten nothing.
func (t *tracker) ranOn(node string) { delete(t.absent, node) }

// showEvents puts the events into a snapshot.
func (t *tracker) showEvents(s *Snapshot) { t.journal.show(s) }

// dispute returns the disagreement of the nodes that was last believed, see [Ballots.Dispute].
func (tr *track) dispute() string {
	if tr == nil {
		return ""
	}
	return tr.contention().dispute
}

// renewalPeriod is how often the holder of a token was seen to renew it, 0 when that is
// not known.
func (tr *track) renewalPeriod(token string) time.Duration {
	if tr == nil || tr.subject != (holder{held: true, token: token}) || tr.renewals == 0 {
		return 0
	}
	// One renewal tells no period; it is not longer than the life.
	return cmp.Or(tr.rhythm.period(), tr.fullLife)
}

// shownApart is how far what is shown of an expiry may be from what a node
// tells: how far a question's way there and clocks that drift move it.
const shownApart = renewalStep / 2

// stands reports whether a lock that was judged need not be judged anew for a voter's
// next answer. Such an answer is taken in by [Track.Repeat].
func (tr *track) stands(l *Lock, voter int, before, one sample) bool {
	if !sameAnswer(before, one) || !tr.nodes[voter].answered() || tr.unsettled() || tr.runsLow(l, one.received()) {
		return false
	}
	return one.presence != present || one.never || one.expiry().At.Sub(l.Copies[voter].Expiry.At).Abs() <= shownApart
}

// repeat takes in the remaining life from an answer that told nothing new.
func (tr *track) repeat(voter int, life time.Duration, asked *trip) {
	tr.nodes[voter].life, tr.nodes[voter].asked = life, asked
}

// orphanAfter is how long a queue may stand without its lock: a hand-over
// from one holder to the next is far shorter.
const orphanAfter = 5 * time.Second

// fittingAge is how long it is believed that a name that looked like a
// companion's is one.
const fittingAge = 5 * time.Minute

// orphansMost bounds how many keys are watched for standing without
// their lock, companionsMost how many names of companions are kept.
const orphansMost, companionsMost = 1000, 100_000
