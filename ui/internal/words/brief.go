package words

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// Brief is what the panel of the live view says: one word with what is wrong, some
// facts, and what to do.
type Brief struct {
	Head  Fact   // its label is the word
	Facts []Fact // the most important first
	Do    Fact
	Level Level // of a deployment
	// LacksOnlyWaiters says that the head of a deployment's brief is that some waiters cannot be seen.
	LacksOnlyWaiters bool
	// SaysNoAlarm says that its head is [NoAlarm]: no problem is known, but none is ruled out.
	SaysNoAlarm bool
	// IsHealthy says that a deployment has no warning, and no gap but unknown waiters. Its brief then has no action.
	IsHealthy bool
}

// Briefing is what a brief depends on besides its lock or deployment.
type Briefing struct {
	Voice
	Snapshot *inspect.Snapshot
	Now      time.Time
	// Releases says that the key X may be advised.
	Releases bool
	// SwitchesDatabase says that the key b may be advised.
	SwitchesDatabase bool
	// Samples says that the key o may be advised.
	Samples bool
	// FindingsKey opens the view of findings. It is 4 if empty.
	FindingsKey text.Safe
}

func (b Briefing) findingsKey() text.Safe { return cmp.Or(b.FindingsKey, "4") }

// OfLock is the brief of a lock. Its only advice is that of a finding: the next step is part of the
// answer of dlock why.
func (b Briefing) OfLock(l *inspect.Lock) Brief {
	status := l.Status()
	d := Describe(b, l)
	r := Brief{Head: Fact{Label: text.Capitals(lockdesc.Live.Name(status, l)), Text: b.Why(b.Snapshot, l, b.Now)}}
	explained := explain(&r, l, status)
	r.Do.Label = "action"
	r.Do.Kind = FactAction

	// What is unknown gets no line of its own. One hint says how to find it out.
	hint := Fact{Label: "hint", Kind: FactAction, Text: b.traceHint(l)}
	activity := Fact{Label: "activity", Text: TracedActivity(l, b.Now)}
	if status.Name == inspect.StatusHot {
		// Holder, age and TTL are those of a hold that is long over.
		holdTime := Fact{Label: "hold time", Text: "shorter than the refresh interval"}
		if l.Votes.Of > 1 {
			holdTime.Text += "; votes may be incomplete"
		}
		waiters := b.knownWaiters(l)
		r.Facts = []Fact{holdTime, waiters, hint}
		if l.TraceResult != nil {
			r.Facts = []Fact{activity, waiters, holdTime, hint}
		}
		return r
	}

	holders := d.All(FactHolder)
	if age := d.Of(FactAge).Short; len(holders) == 1 && age != "" && l.IsCertain() {
		holders[0].Text = Join(" ", holders[0].Text, "("+age+")")
	}
	risk := findingOf(l, evidence.FindingDegraded)
	ofAllLocks := nodeFinding(b.Snapshot, evidence.FindingBareQuorum)
	if ofAllLocks != nil {
		risk = &ofAllLocks.Finding
	}
	if risk != nil && status.Name == inspect.StatusDegraded {
		r.Facts = []Fact{{Kind: FactNodes, Label: "nodes", Text: Prose(risk.Text)}}
	}
	r.Facts = slices.Concat(r.Facts, holders, d.All(FactAddress))

	waiting := len(r.Facts) // a small panel keeps what a sample was taken for
	if ShowsSign(l, b.Snapshot.At) {
		r.Facts = append(r.Facts, shortened(d.All(FactLiveness))...)
	}
	if l.TraceResult == nil {
		waiting = len(r.Facts)
	}
	if l.State != inspect.Expired && l.IsCertain() || l.Waiters.Value > 0 {
		r.Facts = slices.Insert(r.Facts, waiting, b.knownWaiters(l))
	}
	if l.TraceResult != nil && l.TraceResult.Acquisitions > 1 {
		r.Facts = append(r.Facts, activity)
	}

	r.Facts = slices.Concat(r.Facts, shortened(d.All(FactExpiry)), []Fact{hint}, Details(l))
	g := b.Snapshot.Groups.Of(l.ID.Key)
	isInFinding := findingComparesWithGroup(l) || explained == evidence.FindingHeldLong
	if g != nil && g.Holds() > 0 && !isInFinding {
		r.Facts = append(r.Facts, Fact{Label: "usually", Text: UsualHold(g, b.Snapshot.Interval)})
	}
	for _, f := range l.Findings {
		if HasUsualTime(g) {
			f = BesideUsualTime(f)
		}
		if f.ID != explained && !evidence.KindOf(f.ID).Is(evidence.Restated) {
			r.Facts = append(r.Facts, Fact{Kind: FactNote, Label: "note", Text: Prose(f.Text)})
		}
	}
	return r
}

func findingComparesWithGroup(l *inspect.Lock) bool {
	return l.Retaken() || l.UsuallyExpires() || l.Overdue()
}

// shortened gives facts their short form for good: the long one would change at each redraw.
func shortened(facts []Fact) []Fact {
	for i := range facts {
		facts[i].Text = cmp.Or(facts[i].Short, facts[i].Text)
	}
	return facts
}

// knownWaiters is the zero Fact if nothing is known of them.
func (b Briefing) knownWaiters(l *inspect.Lock) Fact {
	d := l.Demand()
	if d.Sight != inspect.SightAll && !d.Any() {
		return Fact{}
	}
	f := b.waiting(l)
	f.Kind = FactWaiters
	return f
}

// waiting names who is next in line.
func (b Briefing) waiting(l *inspect.Lock) Fact {
	if f, ok := b.tracedWaiting(l); ok {
		return f
	}
	f := Fact{Label: "waiters"}
	waiters := lockdesc.WaitersOf(l)
	n := waiters.Count
	who := func(i int) text.Safe { return b.Who(l.WaiterList[i].Owner, l.WaiterList[i].Token) }
	switch {
	case n == 0:
		f.Text = waiters.Text()
	case len(l.WaiterList) == 0:
		f.Text = waiters.Queue(b.Now) + "; names are not recorded"
	default:
		since := l.WaiterList[0].Since
		first := who(0) + onlyIf(!since.IsZero(), " for "+Coarse(b.Now, since))
		f.Text = first + onlyIf(n > 1, ", and "+text.Count(n-1)+" more")
		if len(l.WaiterList) > 1 {
			f.Short = f.Text
			f.Text = first + ", then " + who(1) + onlyIf(n > 2, " and "+text.Count(n-2)+" more")
		}
	}
	return f
}

// ClientsWait counts who waits, with the longest wait unless that is "".
func ClientsWait(n int, longest text.Safe) text.Safe {
	return lockdesc.ClientsWait(n, longest)
}

// clock is a time of day in the zone of the screen, with the date unless that is today's.
func (b Briefing) clock(t time.Time) text.Safe {
	if t.IsZero() {
		return Clock(t, false)
	}
	return text.TimeOfDay(t, b.Now, time.TimeOnly)
}

// onlyIf is s where the condition holds, else "".
func onlyIf(condition bool, s text.Safe) text.Safe {
	if condition {
		return s
	}
	return ""
}
