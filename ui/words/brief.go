package words

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
)

// Brief is what the panel of the live view says: one word with what is wrong, some
// facts, and what to do.
type Brief struct {
	Head  Fact   // its label is the word
	Facts []Fact // the most important first
	Do    Fact
}

// Fact is a sentence behind a label.
type Fact struct {
	Label text.Safe
	// Lead is how the sentence begins, if that is to stand out. Text is the rest, and
	// Short, if there is one, stands in for Text where room is short.
	Lead, Text, Short text.Safe
}

// Briefing is what a brief depends on besides its subject.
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
}

// OfLock is the brief of a lock.
func (b Briefing) OfLock(l *inspect.Lock) Brief {
	r := Brief{Head: Fact{Label: Headline(b.Snapshot, l), Text: b.Why(b.Snapshot, l, b.Now)}}
	told := b.diagnose(&r, l)
	r.Do.Label = "action"
	b.offerSample(&r, l)
	activity := Fact{Label: "activity", Text: HeardActivity(l, b.Now)}
	if r.Head.Label == Hot {
		// Holder, age and TTL are those of a hold that is long over.
		r.Facts = []Fact{{Label: "hold time", Text: "shorter than the refresh interval" + when(l.Votes.Of > 1, "; votes may be incomplete")}, b.waiting(l)}
		if l.Heard != nil {
			r.Facts = []Fact{activity, r.Facts[1], r.Facts[0]}
		}
		return r
	}
	r.Facts = append(b.bareQuorum(l), b.owners(l)...)
	if o, ok := l.Holder(); ok && l.Heard != nil && !l.Disputed() && len(l.Holders()) < 2 && l.State != inspect.Expired {
		r.Facts = append(r.Facts, HeardFrom(l, o, b.Now))
	}
	waiting := len(r.Facts) // a small panel keeps what a sample was taken for
	if l.State == inspect.Held && l.Sure() && !l.Habits.Session {
		r.Facts = append(r.Facts, Fact{Label: "liveness", Text: SignText(l, b.Snapshot.At)})
	}
	if l.Heard == nil {
		waiting = len(r.Facts)
	}
	if l.State != inspect.Expired && l.Sure() || l.Waiters.Value > 0 {
		r.Facts = slices.Insert(r.Facts, waiting, b.waiting(l))
	}
	if l.Heard != nil && l.Heard.Acquisitions > 1 {
		r.Facts = append(r.Facts, activity)
	}
	if l.State != inspect.Expired {
		r.Facts = append(r.Facts, b.lease(l))
	}
	r.Facts = append(r.Facts, Details(l)...)
	for _, f := range l.Findings {
		if f.ID != told && !slices.Contains(restated, f.ID) {
			r.Facts = append(r.Facts, Fact{Label: "note", Text: Join(" ", Prose(f.Text), Prose(f.Advice)), Short: Prose(f.Text)})
		}
	}
	return r
}

// restated are the findings that the facts of every brief tell in other words.
var restated = []string{"split", "stuck", "blocking", "waiting", "waiters", "no-expiry", "renewal-stopped", "renewed-forever", "likely-waiters"}

// owners says who holds the lock and since when, or else who claims it where.
func (b Briefing) owners(l *inspect.Lock) (facts []Fact) {
	if len(l.Owners) == 0 {
		return nil
	}
	if !l.Disputed() {
		f := Fact{Label: "holder", Lead: b.HeldBy(l)}
		if n := len(l.Holders()); n > 2 {
			f.Lead = b.Owner(l.Owners[0]) + " and " + when(l.MoreOwners(), "at least ") + Number(n-1) + " more holders"
		}
		unnamed := f.Lead == "?"
		if unnamed {
			f.Lead = "unknown"
		}
		switch {
		case !l.Sure() && unnamed:
			f.Label, f.Lead = "value", b.Token(l.Owners[0].Token)
		case !l.Sure():
			f.Label, f.Lead = "value", b.Owners(l)
		case l.State == inspect.Held:
			f.Text = "(" + HeldPhrase(l, b.Now) + ")"
		case unverifiable(l):
			f.Text = when(!unnamed, Where(l, l.Owners[0]))
			if b.Live && len(l.Owners[0].Votes) == 0 && strings.HasPrefix(string(f.Lead), "last: ") { // "(last known)" says that already
				f.Lead = f.Lead[len("last: "):]
			}
		case l.State == inspect.Expired:
			f.Text = Where(l, l.Owners[0])
		default:
			f.Text = Join(", ", Where(l, l.Owners[0]), when(!l.HeldSince.IsZero(), Held(l, b.Now)))
		}
		return []Fact{f}
	}
	const most = 3
	for i, o := range l.Owners {
		if i == most-1 && len(l.Owners) > most {
			return append(facts, Fact{Text: "and " + Number(len(l.Owners)-i) + " more holders"})
		}
		facts = append(facts, Fact{
			Label: "holder " + b.OwnerLetter(l, i), Lead: cmp.Or(Name(o.Called()), wording.TokenLabel(o.Token, b.ShortToken(l, o.Token))),
			Text: OnNodes(o) + when(!o.Since.IsZero(), ", since "+b.clock(o.Since)), Short: OnNodes(o),
		})
		slices.SortFunc(facts, func(x, y Fact) int { return cmp.Compare(x.Label, y.Label) }) // lines stay in place too
	}
	return facts
}

// waiting names who is next in line.
func (b Briefing) waiting(l *inspect.Lock) Fact {
	if f, ok := b.heardWaiting(l); ok {
		return f
	}
	f, n := Fact{Label: "waiters"}, l.Waiters.Value
	who := func(i int) text.Safe { return b.Who(l.WaiterList[i].Owner, l.WaiterList[i].Token) }
	switch {
	case UnrecordedWaiters(l) != "":
		f.Text = UnrecordedWaiters(l)
	case n == 0:
		f.Text = "none"
	case len(l.WaiterList) == 0:
		f.Text = b.queue(l) + "; names are not recorded"
	default:
		since := l.WaiterList[0].Since
		first := who(0) + when(!since.IsZero(), " for "+Coarse(b.Now, since))
		f.Text = first + when(n > 1, ", and "+text.Count(n-1)+" more")
		if len(l.WaiterList) > 1 {
			f.Short, f.Text = f.Text, first+", then "+who(1)+when(n > 2, " and "+text.Count(n-2)+" more")
		}
	}
	return f
}

// queue is "6 clients wait, the first for 12m04s".
func (b Briefing) queue(l *inspect.Lock) text.Safe {
	if l.WaitersAreProcesses {
		return Waiters(l)
	}
	since := l.WaitingSince()
	return when(l.WaitersHeard(), "at least ") + ClientsWait(l.Waiters.Value, when(!since.IsZero(), Coarse(b.Now, since)))
}

// ClientsWait counts who waits, with the longest wait unless that is "".
func ClientsWait(n int, longest text.Safe) text.Safe {
	return Plural(n, "client waiting", "clients waiting") + when(longest != "", Verb(n, " for ", ", longest ")+longest)
}

func (b Briefing) lease(l *inspect.Lock) Fact {
	f := Fact{Label: "expires", Text: Ends(l, b.Now)}
	switch left, _ := l.Ends().Remaining(b.Now); {
	case left == 0:
	case l.State == inspect.Unknown && l.Votes.Need > 1:
		f.Label, f.Short = "TTL", Lease(l, inspect.SignNoHolder, b.Now)
		f.Text = f.Short + "; expires on all nodes within " + steadyBound(left)
	case l.State != inspect.Held:
		f.Text = "at " + b.clock(l.Ends().At) + ", " + steadyIn(left)
	case l.Sign(b.Snapshot.At) == inspect.SignRenewed:
		f.Label, f.Text = "TTL", Steady(left)+" left, reset by each renewal"
	default:
		f.Text = steadyIn(left) + " unless renewed"
	}
	return f
}

// clock is a time of day in the zone of the screen, with the day if that is far off.
func (b Briefing) clock(t time.Time) text.Safe {
	t = t.In(b.Now.Location())
	return when(b.Now.Sub(t).Abs() > 12*time.Hour, text.Clean(t.Format("Jan 2 "))) + Clock(t, false)
}

// when is s where the condition holds, else "".
func when(condition bool, s text.Safe) text.Safe {
	if condition {
		return s
	}
	return ""
}
