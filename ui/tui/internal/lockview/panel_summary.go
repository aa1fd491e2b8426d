package lockview

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

var waitersUnknown = words.Fact{Label: words.NoAlarm, Text: "no problem seen; waiters unknown"}

// longHoldAge is the age from which the summary names a quiet suspect. Until then it is most likely a running job.
const longHoldAge = 45 * time.Second

// summaryPanel is about the whole deployment.
func (v *View) summaryPanel(sc *screen.Context) infoPanel {
	p := panelOf(sc, nil)
	if p.brief.Level == words.LevelClear && v.hasUncountedUse(sc) {
		p.brief.Head.Text = "locks are in use"
	}
	if p.brief.Level == words.LevelClear && hidesWaiters(sc, v.busiest(sc)) {
		p.brief.Head = waitersUnknown
		p.brief.SaysNoAlarm = true
	}
	// A hot lock is acquired again and again, and may have waiters even if this refresh happened to find it free.
	if p.brief.LacksOnlyWaiters && p.brief.SaysNoAlarm && slices.ContainsFunc(v.visibleLocks(), (*inspect.Lock).Hot) {
		p.brief.Head = waitersUnknown
	}
	if isCalm(p.brief) {
		p.brief = withoutRoutineFacts(sc, p.brief)
		p.addUnreadKeys(sc.Snap.Scan)
	}
	p.addBusiest(sc, v.busiest(sc))
	p.brief = afterTrace(sc, v.withSuspects(sc, p.brief))
	return p
}

// hasUncountedUse reports whether a visible row has short holds, which a refresh may miss. The summary must then not
// give a number of held locks, which could contradict that row.
func (v *View) hasUncountedUse(sc *screen.Context) bool {
	return slices.ContainsFunc(v.rowsBetween(v.Window()), func(r row) bool {
		if r.group != nil {
			return perMinute(r.group.activity.acquisitions()) > 0
		}
		return sc.ChangesHands(r.lock)
	})
}

// withoutRoutineFacts drops two facts from a summary that has no warning. The fact on renewals goes because many
// clients never renew. The fact on nodes goes if there is only one server, because the screen's header shows its state.
func withoutRoutineFacts(sc *screen.Context, b words.Brief) words.Brief {
	b.Facts = slices.DeleteFunc(b.Facts, func(f words.Fact) bool {
		return f.Kind == words.FactLiveness || f.Kind == words.FactNodes && len(sc.Target().Nodes) == 1
	})
	return b
}

// addUnreadKeys adds a line about the keys that were not read, so that a calm summary does not seem to cover them.
func (p *infoPanel) addUnreadKeys(scan inspect.Progress) {
	if words.AllKeys(scan) || scan.Outside+scan.MorePossible == 0 {
		return
	}
	const how = " (a: search all)"
	f := words.Fact{Label: "not read", Text: "keys with other names" + how}
	// Some possible locks are not listed. The table's title does not count them, so give their number here.
	if scan.MorePossible > 0 {
		more := "about " + text.Count(scan.MorePossible) + " more " + words.PossibleLock + words.Verb(scan.MorePossible, "", "s")
		f.Text = more + fn.OnlyIf(scan.Outside > 0, ", and other names") + how
		f.Short = more + how
	}
	p.brief.Facts = append(p.brief.Facts, f)
}

// hidesWaiters reports whether l, which may be nil, keeps changing hands and may have waiters that dlock cannot see. It
// judges by the last refresh that found the lock held, since a free lock says nothing about waiters.
func hidesWaiters(sc *screen.Context, l *inspect.Lock) bool {
	if l == nil || sc.Tracing || !sc.ChangesHands(l) {
		return false
	}
	held := sc.Handovers.LastHeld(l.ID)
	return held != nil && !lockdesc.WaitersOf(held).AreKnown()
}

func isCalm(b words.Brief) bool { return b.Level == words.LevelClear || b.Level == words.LevelUnknown }

// withSuspects adds the first suspect of dlock why to the summary. It advises no release, since a suspect may be a
// leader or a long job, and only the user knows whether work is stuck.
func (v *View) withSuspects(sc *screen.Context, b words.Brief) words.Brief {
	var first *rankedCase
	hasSuspect := false
	others := -1
	for _, c := range v.cases {
		if c.Class() == diagnosis.Problem || !c.current && c.rank.section != ofSuspects {
			continue
		}
		hasSuspect = true
		if c.isQuiet() && sc.Now.Sub(c.Age.Since()) < longHoldAge {
			continue
		}
		others++
		if first == nil || v.compareSuspects(c, first) < 0 {
			first = c
		}
	}

	if b.Level == words.LevelClear && (hasSuspect || sc.Counts.Awaited != nil) {
		b.Head = words.Fact{Label: words.NoAlarm, Text: "no problem seen"}
		b.SaysNoAlarm = true
	}
	if first == nil || b.Level == words.LevelAlarm {
		return b
	}

	const longest = 40
	name := sc.TruncateMiddle(screen.Live.Key(first.Lock.ID.Key), longest) + " (" + first.Note() + ")"
	more := text.Count(others) + " more"
	if v.unassessed > 0 {
		more = "at least " + more
	}
	f := words.Fact{Label: "suspect", Text: name + fn.OnlyIf(others > 0, " and "+more), Short: name}
	if first.isQuiet() { // avoid the word "suspect", since most quiet suspects are healthy
		f.Label = "long hold"
	}
	if !isCalm(b) {
		b.Facts = append(b.Facts, f)
		return b
	}
	b.Facts = slices.Insert(b.Facts, 0, f)
	if b.IsHealthy && first.isQuiet() {
		return b
	}
	offersTrace := sc.Briefing().Samples && b.LacksOnlyWaiters && !b.IsHealthy
	if b.SaysNoAlarm && !offersTrace {
		b.Do.Text = "If work is stuck, select its lock for the next step."
		b.Do.Short = ""
	}
	return b
}

// compareSuspects puts the keys of quiet groups last, as the table does.
func (v *View) compareSuspects(a, b *rankedCase) int {
	standsOut := func(c *rankedCase) bool { return c.isSuspect() || !v.InQuietGroup(c.Lock) }
	return cmp.Or(fn.TrueFirst(standsOut(a), standsOut(b)), compareCases(a, b))
}

// afterTrace rewrites the summary's headline once all locks have been traced: the trace's result replaces "waiters
// unknown". If the headline had a different caveat, that caveat moves to a note below, so that the headline does not
// change whenever such a caveat appears or ends.
func afterTrace(sc *screen.Context, b words.Brief) words.Brief {
	recallsProblem := b.Level == words.LevelClear && sc.TracedProblem != nil
	if sc.TracedAt.IsZero() || !b.SaysNoAlarm && !recallsProblem {
		return b
	}
	if b.Level != words.LevelClear && !b.LacksOnlyWaiters {
		b.Facts = append(b.Facts, words.Fact{Label: "note", Text: cmp.Or(b.Head.Short, b.Head.Text)})
	}

	b.Head = words.Fact{Label: words.NoAlarm}
	b.SaysNoAlarm = true
	switch p := sc.TracedProblem; {
	case p != nil:
		const longest = 30
		key := sc.TruncateMiddle(screen.Live.Key(p.Key), longest)
		seen := p.Name + " on " + key + ", " + words.Coarse(sc.Now, p.At) + " ago"
		b.Facts = slices.Insert(b.Facts, 0, words.Fact{Label: "earlier", Text: "a trace showed " + seen, Short: seen})
		b.Head.Text = "no problem seen now" + fn.OnlyIf(sc.Sampling == "", "; waiters are unknown")
	case sc.Sampling == "":
		age := words.Coarse(sc.Now, sc.TracedAt)
		b.Head.Text = "the last trace showed no problem, " + age + " ago; waiters since then are unknown"
	case sc.TraceHasGaps:
		b.Head.Text = "no problem seen, but the trace has gaps"
		b.Facts = append(b.Facts, words.Fact{Label: "note", Text: "--match 'PREFIX*' finds locks without a trace"})
	default:
		b.Head.Text = "the trace has shown no problem so far"
	}
	return b
}
