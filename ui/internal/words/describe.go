package words

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// Fact is one labelled line about a lock, such as its holder or its age. Functions such as [Describe] word it, so that
// all commands and views agree. Those select facts by Kind, and may shorten their own copy. Its texts are sanitised,
// and have no styles: the caller adds those.
type Fact struct {
	Label text.Safe
	// Lead is how the sentence begins, if that is to stand out. Text is the rest, and
	// Short, if there is one, stands in for Text where room is short.
	Lead, Text, Short text.Safe
	Kind              FactKind
}

// FactKind says what a [Fact] is about. It is "" for a fact that no caller selects.
type FactKind string

// The kinds of facts.
const (
	FactHolder   FactKind = "holder" // of a disputed lock, one for each claimant
	FactAddress  FactKind = "address"
	FactAge      FactKind = "age"
	FactLiveness FactKind = "liveness"
	FactExpiry   FactKind = "expiry"
	FactAction   FactKind = "action"
	FactWaiters  FactKind = "waiters"
	FactNodes    FactKind = "nodes"
	FactNote     FactKind = "note" // a finding
	FactAttempts FactKind = "attempts"
	FactStats    FactKind = "stats"
	FactGuess    FactKind = "guess" // at the library
	FactLibrary  FactKind = "library"
	FactAccess   FactKind = "access"
	FactStated   FactKind = "stated"
)

// Description is the facts about one lock that apply to it.
type Description []Fact

// Of returns the first fact of a kind, or the zero Fact.
func (d Description) Of(kind FactKind) Fact {
	if i := slices.IndexFunc(d, func(f Fact) bool { return f.Kind == kind }); i >= 0 {
		return d[i]
	}
	return Fact{}
}

// All returns the facts of a kind.
func (d Description) All(kind FactKind) []Fact {
	return slices.DeleteFunc(slices.Clone(d), func(f Fact) bool { return f.Kind != kind })
}

// Describe puts a lock's holder, age, liveness and expiry into labelled lines. Views and commands
// select kinds and lay them out. Liveness is judged as of the snapshot; all times are as of b.Now.
func Describe(b Briefing, l *inspect.Lock) Description {
	d := Description(b.owners(l))
	if l.State == inspect.Expired {
		return d
	}
	o, hasHolder := l.Holder()
	_, isRival := l.LostHolder()
	hasOneHolder := hasHolder && !isRival && !l.Disputed() && len(l.Holders()) < 2
	if hasOneHolder && l.TraceResult != nil {
		d = append(d, TracedFrom(l, o, b.Now))
	}

	// Text follows the label "held", and Short stands alone.
	age := Fact{Kind: FactAge, Label: "held", Text: Held(l, b.Now)}
	split := SplitSince(l)
	if !split.IsZero() {
		age.Short = "split for " + Coarse(b.Now, split)
	}
	if l.State == inspect.Held || !l.HeldSince.IsZero() {
		age.Short = Join(", ", age.Short, HeldPhrase(l, b.Now))
	}

	sign := signText(l, b.Snapshot.At, b.Now)
	liveness := Fact{
		Kind:  FactLiveness,
		Label: "liveness",
		Short: sign,
		Text:  sign + onlyIf(l.Renewals > 1, " ("+text.Count(l.Renewals)+" renewals seen)"),
	}
	return append(d, age, b.expiry(l), liveness)
}

// DescribeOwner words one owner, for a place that shows its token too. Lead is who it is, Text what
// else is known of it, and Short its name with a short token.
func DescribeOwner(b Briefing, l *inspect.Lock, o inspect.Owner) Fact {
	c := lockdesc.ClientOf(l, &o)
	who := c.Who(lockdesc.Format{ASCII: b.ASCII, Live: true}) // the token beside it is quoted for commands
	valueIsName := c.Identity == lockdesc.ByName && c.Name == c.Token
	return Fact{
		Kind:  FactHolder,
		Label: c.Role.Word(),
		Lead:  who,
		Text:  Join(", ", OwnerFacts(l, &o, b.Now)...),
		Short: Join("   ", onlyIf(c.IsKnown(), who), onlyIf(!valueIsName, c.Value(b.format()))),
	}
}

// owners says who holds the lock, or else who claims it where.
func (b Briefing) owners(l *inspect.Lock) (facts []Fact) {
	lost, isLost := l.LostHolder()
	if isLost {
		alone := *l
		alone.Owners = []inspect.Owner{lost}
		return []Fact{b.holder(&alone)}
	}
	if len(l.Owners) == 0 {
		return nil
	}
	if !l.Disputed() {
		return []Fact{b.holder(l)}
	}
	const most = 3
	for i, o := range l.Owners {
		if i == most-1 && len(l.Owners) > most {
			return append(facts, Fact{Kind: FactHolder, Text: "and " + Number(len(l.Owners)-i) + " more holders"})
		}
		facts = append(facts, Fact{
			Kind:  FactHolder,
			Label: OwnerLabel(l, &o, b.OwnerLetter(l, i)),
			Lead:  lockdesc.ClientOf(l, &o).Label(b.format()),
			Text:  OnNodes(o) + onlyIf(!o.Since.IsZero(), ", since "+b.clock(o.Since)),
			Short: OnNodes(o),
		})
		slices.SortFunc(facts, func(x, y Fact) int { return cmp.Compare(x.Label, y.Label) }) // lines stay in place too
	}
	return facts
}

func (b Briefing) holder(l *inspect.Lock) Fact {
	holders := lockdesc.HoldersOf(l)
	c := holders.First()
	n := holders.Len()
	f := Fact{
		Kind:  FactHolder,
		Label: Verb(n, c.Role.Word(), "holders"),
		Lead:  c.ID(b.format()),
		Text:  onlyIf(l.State != inspect.Held, Where(l, l.Owners[0])),
	}
	switch {
	case n > 2:
		f.Lead += " and " + onlyIf(l.MoreOwners(), "at least ") + Number(n-1) + " more"
	case n == 2:
		f.Lead = holders.Label(b.format())
	case c.Role != lockdesc.Holder: // the label has the role
	case !l.IsCertain() && c.Identity != lockdesc.ByAddress:
		f.Label = "value"
		f.Lead = b.Who(c.Name, c.Token)
		f.Text = ""
	case b.Live && c.Identity == lockdesc.ByConstant:
		f.Label = "value"
	case c.Identity < lockdesc.ByToken:
		f.Lead = c.Who(b.format())
		f.Text = onlyIf(!lockdesc.IsUnverifiable(l), f.Text)
	case lockdesc.IsUnverifiable(l) && c.Last: // "(last known)" follows, so the name needs no "last:"
	default:
		f.Lead = holders.Label(b.format())
	}
	return f
}

// expiry is exact in Text. Short has whole seconds, as the TTL column.
func (b Briefing) expiry(l *inspect.Lock) Fact {
	f := Fact{Kind: FactExpiry, Label: "expires", Text: Ends(l, b.Now)}
	switch left, _ := l.Ends().Remaining(b.Now); {
	case left == 0 || l.Habits.Session:
	case l.State == inspect.Unknown && l.Votes.Need > 1:
		f.Label = "TTL"
		f.Text = b.Countdown(l, b.Now) + "; expires on all nodes within " + text.SteadyBound(left)
	case l.State != inspect.Held:
		f.Short = "at " + b.clock(l.Ends().At) + ", in " + text.Seconds(left)
	default:
		f.Short = "in " + text.Seconds(left) + " unless renewed"
	}
	return f
}

// Facts returns the facts about a lock that `dlock get` and the detail view print alike, after
// their own. A label has at most 9 lower-case letters.
func Facts(l *inspect.Lock, now time.Time) []Fact {
	behaviour := l.Habits
	kind := Fact{Kind: FactLibrary, Label: "library", Text: Join(", ", Kind(l)...)}
	behaviour.Endless = behaviour.Endless && l.Expiry.Never // such libraries also accept a TTL
	if l.Has(inspect.Data) {
		kind = Fact{Label: "type", Text: Prose(l.Type)}
	}

	// The idle time is read less often than a trace shows accesses.
	idle := l.Idle.Known && (l.TraceResult == nil || l.TraceResult.FailedAttempts == 0)
	wasHot := l.Hot() || slices.ContainsFunc(l.History, func(e inspect.Event) bool { return e.Hot() })
	refused := l.RefusedAttempts()
	attempts := onlyIf(refused > 0 && l.Waiters.Value > 0, text.Count(refused)+" refused during this hold")
	stats := Stats(l.Stats)
	if wasHot && stats != "" {
		stats += "; excludes holds shorter than a refresh"
	}

	return slices.DeleteFunc([]Fact{
		{Kind: FactStated, Label: "stated", Text: Stated(l, now)},
		{Label: "fence", Text: onlyIf(l.Fence.Known, Number(l.Fence.Value))},
		{Kind: FactAttempts, Label: "activity", Text: TracedActivity(l, now)},
		{Kind: FactAttempts, Label: "attempts", Text: attempts},
		{Kind: FactAccess, Label: "accessed", Text: onlyIf(idle, text.Seconds(l.Idle.Value)+" ago (possibly by dlock)")},
		kind,
		{Kind: FactGuess, Text: onlyIf(!l.Has(inspect.Data), Doubt(l))},
		{Label: "behavior", Text: onlyIf(l.State != inspect.Expired, Habits(behaviour))},
		{Kind: FactStats, Label: "stats", Text: stats},
	}, func(f Fact) bool { return f.Text == "" })
}

// UnusualType says how a lock is stored, "" for a Redis string.
func UnusualType(l *inspect.Lock) text.Safe {
	if !l.OnRedis() {
		return Join(" ", Store(l), Prose(l.Kind), "lock") + onlyIf(l.Shared, ", may be shared")
	}
	return onlyIf(l.Type != "string", Prose(l.Type))
}
