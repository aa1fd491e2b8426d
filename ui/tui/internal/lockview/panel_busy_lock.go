package lockview

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/timeorder"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// busiest returns the busiest visible lock. It is nil if none has waiters or changes hands often.
func (v *View) busiest(sc *screen.Context) *inspect.Lock {
	return fn.Find(v.visibleLocks(), func(l *inspect.Lock) bool { return l.ID == sc.Handovers.Busiest() })
}

// addBusiest adds lines about one lock to the summary. That is the lock with the longest wait or, if there is none, the
// argument busiest, which may be nil. It adds nothing if the summary reports a problem with a lock.
func (p *infoPanel) addBusiest(sc *screen.Context, busiest *inspect.Lock) {
	// Prefer a lock with waiters. Otherwise the panel could say that no client waits while the screen's header counts
	// some.
	l := cmp.Or(sc.Counts.LongestAwaited, busiest)
	warnsOfNodes := p.brief.Level == words.LevelWarning && len(words.Failed(sc.Target())) > 0
	onlyNodesFail := warnsOfNodes && sc.Counts.Awaited == nil
	if l == nil || !isCalm(p.brief) && !onlyNodesFail {
		return
	}
	isOnlyPolled := l.TraceResult == nil && sc.Counts.LongestAwaited == nil && hidesWaiters(sc, l)
	if isCalm(p.brief) && isOnlyPolled && !diagnosis.OnlyCountsUp(l) { // the lines would only repeat the lock's row
		return
	}
	const longest = 36
	key := sc.TruncateMiddle(screen.Live.Key(l.ID.Key), longest)
	waiting := p.waitingFact(sc, l)
	// Always show the line on waiters during a trace. Otherwise it would vanish after each handover until the trace
	// catches up, and shift the lines below it.
	if sc.Tracing {
		waiting.Text = cmp.Or(waiting.Text, "unknown")
	}
	label := text.Safe("max wait")
	if busiest != nil && l.ID == busiest.ID && sc.Handovers.Rate(l.ID).Often() {
		label = "busiest"
	}
	facts := []words.Fact{
		{Label: label, Lead: key, Text: p.heldBy(sc, l)},
		waiting,
		{Label: "activity", Text: activityOf(sc, l)},
	}
	if isCalm(p.brief) {
		p.brief.Facts = slices.Concat(facts, p.brief.Facts)
	} else {
		p.brief.Facts = slices.Concat(p.brief.Facts, facts)
	}
}

// heldBy returns the words that follow the lock's key, such as "is held by web-1".
func (p *infoPanel) heldBy(sc *screen.Context, l *inspect.Lock) text.Safe {
	holders := lockdesc.HoldersOf(l)
	twiceEachRefresh := time.Duration(sc.Handovers.Rate(l.ID).PerMinute)*sc.Snap.Interval >= 2*time.Minute
	staysUnnamed := l.TraceResult == nil && !holders.AreNamed()
	switch {
	case diagnosis.OnlyCountsUp(l):
		return diagnosis.KeepsChanging
	case staysUnnamed && sc.ChangesHands(l), l.Hot() && twiceEachRefresh:
		return "keeps changing hands"
	case l.State == inspect.Expired && words.CurrentWaiters(l) > 0:
		return "has no new holder yet"
	case l.State == inspect.Expired && sc.ChangesHands(l):
		return "is between two holds"
	case l.State == inspect.Expired:
		return "is free"
	case l.State != inspect.Held:
		return "is changing hands"
	case !holders.AreNamed():
		return "is held by an unknown client"
	}
	p.clients = append(p.clients, holders.First().Series())
	return "is held by " + holders.Label(sc.Format())
}

// waitingFact describes a lock's waiters. Its text is "" if nothing is known of them.
func (p *infoPanel) waitingFact(sc *screen.Context, l *inspect.Lock) words.Fact {
	const named = 2
	f := words.Fact{Label: "waiters"}
	waiters := tracedWaiters(sc, l)
	others := l.Waiters.Value
	for _, w := range waiters[:min(named, len(waiters))] {
		p.clients = append(p.clients, w.name)
		others -= w.count
		f.Text = words.Join(", ", f.Text, w.name+w.times(sc))
	}
	switch {
	case len(waiters) > 0:
		f.Text += fn.OnlyIf(others > 0, " and "+text.Count(others)+" more") + longestWait(sc, waiters)
	case l.TracedWithoutWaiters() && l.Refused == 0:
		f.Text = "none for this lock"
	default:
		brief := words.Description(sc.Briefing().OfLock(l).Facts).Of(words.FactWaiters)
		f.Text = cmp.Or(brief.Short, brief.Text)
	}
	return f
}

// longestWait returns a text such as " for up to 9s", which follows the waiters' names. It is "" if no wait has a known
// start.
func longestWait(sc *screen.Context, waiters []tracedWaiter) text.Safe {
	var since time.Time
	for _, w := range waiters {
		since = timeorder.EarlierKnown(since, w.since)
	}
	if since.IsZero() {
		return ""
	}
	wait := sc.Now.Sub(since)
	return " for " + fn.OnlyIf(len(waiters) > 1 && wait >= time.Second, "up to ") + text.Steady(wait)
}

// activityOf says how often a lock changes hands. It is "" before the first handover.
func activityOf(sc *screen.Context, l *inspect.Lock) text.Safe {
	rate := sc.Handovers.Rate(l.ID)
	if rate.PerMinute == 0 {
		return ""
	}
	if diagnosis.OnlyCountsUp(l) {
		return "at least " + words.Plural(rate.PerMinute, "change", "changes") + " a minute; not seen to be free"
	}
	count := words.Plural(rate.PerMinute, "handover", "handovers")
	handovers := fn.OnlyIf(rate.AtLeast, "at least ") + count + " a minute"
	switch {
	case l.TraceResult != nil && l.TraceResult.Wait > 0:
		hasGaps := !l.TraceResult.Continuous // a wait may begin unseen in a gap of the trace
		wait := max(time.Millisecond, l.TraceResult.Wait.Round(time.Millisecond))
		return handovers + ", usual wait " + fn.OnlyIf(hasGaps, "at least ") + text.Brief(wait)
	case l.Stats != nil && l.Stats.Waits > 0:
		return handovers + ", mean wait " + text.Brief(l.Stats.WaitTotal/time.Duration(l.Stats.Waits))
	}
	return handovers
}

// busyFacts describes a lock that keeps changing hands. It returns the same set of short lines whether the lock is held
// or free at the moment, so that the panel's layout does not change with each hold.
func busyFacts(sc *screen.Context, l *inspect.Lock) []words.Fact {
	d := words.Describe(sc.Briefing(), l)
	waiting := new(infoPanel).waitingFact(sc, l)
	if waiting.Text == "" && sc.ShowsQueue(l) {
		waiting.Text = "-" // between two holds
	}
	waiting.Text = cmp.Or(waiting.Text, "unknown")
	expiry := words.Fact{Kind: words.FactExpiry, Label: "expires", Text: "-"}
	if l.State == inspect.Held {
		expiry.Text = shortForm(d.Of(words.FactExpiry)).Text
	}
	var usual text.Safe
	g := sc.Snap.Groups.Of(l.ID.Key)
	if g != nil {
		usual = words.UsualHold(g, sc.Snap.Interval)
	}
	return []words.Fact{
		busyHolder(sc, l, d),
		waiting,
		{Label: "activity", Text: activityOf(sc, l)},
		expiry,
		{Label: "usually", Text: usual},
	}
}

func busyHolder(sc *screen.Context, l *inspect.Lock, d words.Description) words.Fact {
	f := words.Fact{Kind: words.FactHolder, Label: "holder"}
	switch l.State {
	case inspect.Held:
		f.Lead = cmp.Or(d.Of(words.FactHolder).Lead, "unknown")
	case inspect.Expired:
		f.Text = "none at the last refresh"
		last := tracedEarlier(sc, l, lockdesc.HoldersOf(l))
		if last != "" {
			f.Text += "; " + lockdesc.LastLabel + last
		}
	default:
		f.Text = "changed during the refresh; votes may be incomplete"
	}
	return f
}
