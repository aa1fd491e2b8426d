package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/output"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/words"
)

// overview writes "Summary", the worst first: proven bugs, stuck locks, other bugs, and what kept
// clients from all locks or lost some. Waits follow, since a healthy lock has them too.
func (r report) overview(s *record.Summary) {
	r.heading("Summary")
	if len(s.Locks) == 0 {
		r.line("* **No lock was recorded**. Locks with other names than those that were watched may still have been held")
	}

	stuck := stuckKeys(s)
	stuckWithoutHold := withoutStuckHold(s, stuck)
	proven := provenBugs(s)
	isProven := func(f *record.Found) bool { return proven[topic{groupOf(s, f.Key), f.ID}] }

	r.shortFindings(s, "lock bug", func(f *record.Found) bool { return isLockBug(f.Finding) && isProven(f) })
	r.shortStuck(s)
	r.shortFindings(s, "stuck lock", func(f *record.Found) bool {
		return stuckWithoutHold[f.Key] && saysStuck(f.Finding)
	})
	r.shortFindings(s, "lock bug", func(f *record.Found) bool { return isLockBug(f.Finding) && !isProven(f) })
	r.shortLostQuorums(s)
	r.shortShortages(s)
	r.shortLosses(s)
	r.shortSerious(s, stuck, stuckWithoutHold)
	r.shortOutages(s)
	r.shortWaits(s)
	r.shortTracedClients(s, stuck)
	r.shortLongHeld(s)
	r.shortReleases(s)
	r.shortGaps(s)
	r.totals(s)
}

// withoutStuckHold is the set of the stuck locks whose problem was not that of one hold, as in a split or a convoy.
func withoutStuckHold(s *record.Summary, stuck map[string]bool) map[string]bool {
	keys := make(map[string]bool)
	for _, l := range s.Locks {
		if isStuck(l.Status.Name) && !stuck[l.Key] {
			keys[l.Key] = true
		}
	}
	return keys
}

func (r report) shortLongHeld(s *record.Summary) {
	locks := slices.DeleteFunc(slices.Clone(s.Locks), func(l record.LockSummary) bool {
		return l.Status.Name != inspect.StatusLongHeld || l.Count == 0
	})
	slices.SortStableFunc(locks, func(a, b record.LockSummary) int {
		return cmp.Compare(b.Longest.For(), a.Longest.For())
	})
	groups := partition(locks, func(l record.LockSummary) shared.Text { return groupOf(s, l.Key) })
	for _, same := range firstFew(groups) {
		l := same[0]
		h := l.Longest
		r.line("* **%s was %s**. Its longest hold lasted %s, from %s, by %s. %s",
			keyInMarkdown(l.Key), own(words.StatusWord(l.Status)), r.holdFor(h),
			r.holdStart(s, h), r.client(l.Key, h.Owner, h.Token), r.holdEnd(h))
		r.moreInGroup(s, l.Key, len(same)-1, "more such lock")
	}
	r.seeBelow(len(groups), "long-held lock")
}

// moreInGroup says how many things in a key's group are like the one in the line above.
func (r report) moreInGroup(s *record.Summary, key string, more int, thing string) {
	if more > 0 {
		r.line("  * %s in %s", output.Count(more, thing), asCode(groupOf(s, key)))
	}
}

// shortSerious lists the serious findings that no other line of the summary has.
func (r report) shortSerious(s *record.Summary, stuck, stuckWithoutHold map[string]bool) {
	r.shortFindings(s, "serious finding", func(f *record.Found) bool {
		repeatsShortage := f.ID == evidence.FindingNoQuorum && len(s.Shortages) > 0
		return f.Severity == inspect.High && f.Key == "" && !repeatsShortage
	})
	r.shortFindings(s, "serious finding", func(f *record.Found) bool {
		repeatsHold := stuck[f.Key] && f.ID != evidence.FindingSplit
		isListed := repeatsHold || stuckWithoutHold[f.Key]
		repeatsStatus := f.ID == inspect.WordBlocking || isListed && saysStuck(f.Finding)
		reported := isLockBug(f.Finding) || repeatsStatus || duringShortage(s, f)
		return f.Severity == inspect.High && f.Key != "" && !reported
	})
}

func (r report) shortWaits(s *record.Summary) {
	for _, w := range firstFew(s.Waits) {
		r.shortWait(s, &w)
	}
	more := s.WaitCount - len(firstFew(s.Waits))
	isCertainWaiter := func(u record.TracedUse) bool { return !u.Holder && u.Certain }
	switch {
	case more > 0:
		r.line("* Not listed here: %s", output.Count(more, "shorter wait"))
	case len(s.Stuck) > 0: // each has a line about its waiters
	case s.WaitCount > 0 || slices.ContainsFunc(s.Heard, isCertainWaiter):
	case slices.ContainsFunc(s.Findings, func(f record.Found) bool { return f.ID == evidence.FindingLikelyWaiters }):
		r.line("* Clients were likely waiting, but their names and number were not recorded; see the finding likely-waiters below")
	default:
		r.line("* No waiters were recorded. Most libraries do not record waiters, so clients may still have waited")
	}
}

func (r report) holdStart(s *record.Summary, h record.Hold) string {
	if !h.Estimated.IsZero() {
		return "about " + r.clock(h.Estimated) + " (from its TTL) or earlier"
	}
	since := r.clock(h.From)
	if h.Before {
		since += " or earlier"
	}
	return since + unseenStart(s, h)
}

func firstFew[T any](all []T) []T { return all[:min(maxInOverview, len(all))] }

// seeBelow says that only the first few of a number of things were listed.
func (r report) seeBelow(all int, thing string) {
	if all > maxInOverview {
		r.line("* %s, see below", output.Count(all-maxInOverview, "more "+thing))
	}
}

// morePeriods counts those after the first few. No other section lists them.
func (r report) morePeriods(all int) {
	if all > maxInOverview {
		r.line("* %s", output.Count(all-maxInOverview, "more such period"))
	}
}

func (r report) shortWait(s *record.Summary, w *record.Wait) {
	who := words.Plural(w.Most, "client", "clients")
	if w.Processes {
		who = words.Plural(w.Most, "process", "processes")
	}
	if w.Most > 1 {
		who = "Up to " + who
	}
	r.line("* **%s waited for %s** %s", who, keyInMarkdown(w.Key), r.while(w.From, w.To, w.Over, w.Cut))
	byStart := func(a, b record.Hold) int { return a.From.Compare(b.From) }
	for _, h := range slices.SortedStableFunc(slices.Values(w.Holders), byStart) {
		lead := r.client(w.Key, h.Owner, h.Token)
		if r.masks.lock(w.Key).Holder(h.Token, h.Owner).Name.String() == "" {
			lead = capital(lead)
		}
		if h == w.Holders[0] {
			lead = "**" + lead + "**"
		}
		r.line("  * %s held the lock for %s, from %s. %s",
			lead, r.holdFor(h), r.holdStart(s, h), r.holdEnd(h)+r.heldAfterGap(s, w.Key, h))
	}
	if more := w.Holds - len(w.Holders); more > 0 {
		r.line("  * Also blocked by: %s", output.Count(more, "shorter acquisition"))
	} else if w.Holds == 0 {
		r.line("  * No holder was seen during this time")
	}

	var names []string
	for _, one := range firstFew(w.Waiters) {
		names = append(names, fmt.Sprintf("%s (%s)",
			r.who(w.Key, one.Owner, one.Token), words.Lasted(one.For(), one.Longer(), one.Late)))
	}
	if more := max(w.Named, w.Most) - len(names); len(names) == 0 {
		names = []string{"names unknown"}
	} else if more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	r.line("  * Waiters: %s", strings.Join(names, ", "))
	if w.Cut {
		r.line("  * This queue was not seen again after the gap")
	}
}

// ending is the event that ended a hold, as far as the hold keeps it.
func ending(h record.Hold) *inspect.Event {
	return &inspect.Event{Kind: h.Ended, Text: h.Text, Reason: h.Reason}
}

// evicted reports whether one of the listed holds of a lock was possibly evicted.
func evicted(l record.LockSummary) bool {
	return slices.ContainsFunc(l.Holds, func(h record.Hold) bool { return ending(h).PossiblyEvicted() })
}

func flushed(l record.LockSummary) bool {
	return slices.ContainsFunc(l.Holds, func(h record.Hold) bool { return ending(h).Why().Has(inspect.CauseFlushed) })
}

func certainlyEvicted(l record.LockSummary) bool {
	return slices.ContainsFunc(l.Holds, func(h record.Hold) bool { return ending(h).CertainlyEvicted() })
}

func (r report) holdEnd(h record.Hold) string {
	at := "at " + r.clock(h.To)
	if h.Late {
		at += " or earlier"
	}
	if e := ending(h); e.Forgotten() || e.PossiblyEvicted() {
		return "The lock was " + r.prose("", e.Why().Loss()) + " " + at
	}
	switch h.Ended {
	case "":
		return "The lock was still held when the recording ended"
	case inspect.Gap:
		return "The holder was last seen " + at + ", before a gap"
	case inspect.Operator:
		return "The lock was force-released " + at
	case inspect.Ended:
		return "The lock expired " + at
	case inspect.WentSplit:
		return "The lock was split " + at
	}
	return "It stopped holding the lock " + at
}

// heldAfterGap names the next holder that was seen after a hold which ended in a gap.
func (r report) heldAfterGap(s *record.Summary, key string, h record.Hold) string {
	inGap := h.Ended == inspect.Gap || slices.ContainsFunc(s.Breaks, func(b record.Break) bool {
		return h.To.After(b.From) && h.To.Before(b.To)
	})
	at := slices.IndexFunc(s.Locks, func(l record.LockSummary) bool { return l.Key == key })
	if !inGap || at < 0 {
		return ""
	}
	holds := s.Locks[at].Holds
	i := slices.IndexFunc(holds, func(o record.Hold) bool { return o.Token == h.Token && o.From.Equal(h.From) })
	if i < 0 || i+1 == len(holds) {
		return ""
	}
	return ". The next holder seen was " + r.client(key, holds[i+1].Owner, holds[i+1].Token)
}

func (r report) shortLostQuorums(s *record.Summary) {
	for _, o := range firstFew(s.LostQuorums) {
		when := r.while(o.From, o.To, o.Over, o.Cut)
		switch {
		case o.Worst.Nodes == 1:
			r.line("* **The server could not grant locks** %s", when)
		case s.Target.Topology == inspect.Cluster:
			r.line("* **Some shards could not grant locks** %s: %d of %d could", when, o.Worst.Granting, o.Worst.Nodes)
		default:
			r.line("* **The quorum was lost** %s: %d of %d nodes could grant locks, and %s",
				when, o.Worst.Granting, o.Worst.Nodes, output.NodesNeeded(o.Worst.Needed))
		}
	}
	r.morePeriods(len(s.LostQuorums))
}

func (r report) shortShortages(s *record.Summary) {
	which := "no lock"
	if s.Target.Topology == inspect.Cluster {
		which = "not every lock"
	}
	for _, o := range firstFew(s.Shortages) {
		if o.Unreadable {
			r.line("* **Too few nodes were readable** %s: %d of %d, and %s. It is unknown whether clients could acquire locks",
				r.while(o.From, o.To, o.Over, o.Cut), o.Up, o.Of, output.NodesNeeded(o.Needed))
			continue
		}
		unless := ""
		if o.Up == 0 {
			unless = ", unless only dlock lost connectivity"
		}
		if o.Of == 1 {
			r.line("* **The server was unreachable** %s, so %s could be acquired or renewed%s",
				r.while(o.From, o.To, o.Over, o.Cut), which, unless)
			continue
		}
		r.line("* **Too few nodes were reachable** %s: %d of %d, and %s, so %s could be acquired or renewed%s",
			r.while(o.From, o.To, o.Over, o.Cut), o.Up, o.Of, output.NodesNeeded(o.Needed), which, unless)
	}
	r.morePeriods(len(s.Shortages))
}

func (r report) shortOutages(s *record.Summary) {
	for _, o := range firstFew(s.Outages) {
		if !o.Unreadable && slices.ContainsFunc(firstFew(s.Shortages), func(short record.Shortage) bool {
			isOnlyServerDown := short.Of == 1 && !short.Unreadable
			return isOnlyServerDown && short.To.Equal(o.To) && short.From.Sub(o.From) < time.Second
		}) {
			continue // the line about the server has said it
		}
		when := r.while(o.From, o.To, o.Over, o.Cut)
		if o.Removed {
			when += ", and was then no longer among the nodes"
		}
		r.line("* %s %s", outageText(o, r.prose("", o.Node)), when)
	}
	r.seeBelow(len(s.Outages), "outage")
}

func (r report) shortLosses(s *record.Summary) {
	r.dataLosses(s, "node restart", func(l record.LockSummary) bool {
		return l.Forgotten && !l.FailedOver && !flushed(l)
	})
	r.dataLosses(s, "flush", flushed)
	r.dataLosses(s, "failover", func(l record.LockSummary) bool { return l.FailedOver })
	unlisted := slices.ContainsFunc(s.Locks, func(l record.LockSummary) bool {
		return l.Count > len(l.Holds) && !evicted(l)
	})
	r.losses(s, "evicted", s.Missed > 0 || unlisted, certainlyEvicted)
	r.losses(s, "possibly evicted", s.Missed > 0 || unlisted, func(l record.LockSummary) bool {
		return evicted(l) && !certainlyEvicted(l)
	})
}

// dataLosses lists the locks that were missing after one kind of event, those that may have been released apart.
func (r report) dataLosses(s *record.Summary, event string, missing func(record.LockSummary) bool) {
	r.losses(s, "lost in a "+event, s.Missed > 0, func(l record.LockSummary) bool {
		return missing(l) && !l.LossUnconfirmed
	})
	r.losses(s, "possibly lost in a "+event, s.Missed > 0, func(l record.LockSummary) bool {
		return missing(l) && l.LossUnconfirmed
	})
}

func (r report) shortFindings(s *record.Summary, thing string, wanted func(*record.Found) bool) {
	serious := slices.DeleteFunc(slices.Clone(s.Findings), func(f record.Found) bool { return !wanted(&f) })
	distinct := sameFindings(s, serious)
	for _, same := range firstFew(distinct) {
		f := same[0]
		when := r.while(f.From, f.To, f.Over, f.Cut)
		if f.Once {
			when = "at " + r.clock(f.From)
		}
		what := findingName(f.Finding)
		switch {
		case onlyStarted(&f):
			what = "started"
		case f.ID == evidence.FindingUnknown:
			what = "state unknown"
		}
		r.line("* %s: %s %s%s", r.about(&f), what, when, r.recurrence(s, same))
	}
	r.seeBelow(len(distinct), thing)
}

func (r report) shortReleases(s *record.Summary) {
	var done []record.Release
	var failed, unseen int
	for _, e := range s.Releases {
		switch {
		case !e.Done:
			failed++
		case !e.Seen:
			unseen++
		default:
			done = append(done, e)
		}
	}

	actions := partition(done, releaseTopic(s))
	for _, same := range firstFew(actions) {
		e := same[0]
		who := r.prose(e.Key, e.Operator)
		did := "force-released " + keyInMarkdown(e.Key)
		more := ""
		if e.Undo {
			did = "undid the release of " + keyInMarkdown(e.Key)
		}
		if who == "" {
			who = "An operator"
			more = ". The operator's name is unknown"
		}
		if e.Reason != "" {
			more += `. Reason: "` + r.prose(e.Key, e.Reason) + `"`
		}
		r.line("* **%s %s** at %s. The holder was %s%s", who, did, r.clock(e.At), r.releasedHolder(s, e), more)
		r.moreInGroup(s, e.Key, len(same)-1, "more such action")
	}
	r.seeBelow(len(actions), "release")

	if failed > 0 {
		r.line("* %s by an operator may not have succeeded, see below", output.Count(failed, "attempt"))
	}
	if unseen > 0 {
		r.line("* The audit log has %s whose holder is not in the recording, possibly from another deployment; see below",
			output.Count(unseen, "release"))
	}
	if !r.audited && slices.ContainsFunc(s.Locks, mayBeEndedByForce) {
		r.line("* No audit log was read, so force-releases may be missing; see \"Missing data\"")
	}
}

// releaseTopic is the same for the releases of one cleanup.
func releaseTopic(s *record.Summary) func(record.Release) topic {
	return func(e record.Release) topic {
		return topic{groupOf(s, e.Key), fmt.Sprintf("%q %q %t %t", e.Operator, e.Reason, e.Undo, e.Done)}
	}
}

// endedBy reports whether a release of a hold's lock has ended that hold. Other holds may have the same token.
func endedBy(h record.Hold, e record.Release) bool {
	const maxDelay = 10 * time.Second
	if !e.Done || e.Undo {
		return false
	}
	return h.Ended == inspect.Operator && h.Token == e.Token && h.To.Sub(e.At).Abs() < maxDelay
}

// releasedHolder names the holder that a release was for, and its start. A short recording may not show it to be stuck.
func (r report) releasedHolder(s *record.Summary, e record.Release) string {
	holder := r.client(e.Key, e.Owner, e.Token)
	at := slices.IndexFunc(s.Locks, func(l record.LockSummary) bool { return l.Key == e.Key })
	if at < 0 {
		return holder
	}
	for _, h := range append(slices.Clip(s.Locks[at].Holds), s.Locks[at].Longest) {
		if endedBy(h, e) {
			return holder + ", since " + r.holdStart(s, h)
		}
	}
	return holder
}

// mayBeEndedByForce reports whether a hold has ended that another process may have ended by force.
func mayBeEndedByForce(l record.LockSummary) bool {
	return l.Count > len(l.Holds) || slices.ContainsFunc(l.Holds, func(h record.Hold) bool {
		looksReleased := h.Ended == inspect.Released || h.Ended == inspect.HandedOver || h.Ended == inspect.Gap
		return !ending(h).Forgotten() && looksReleased
	})
}

func (r report) shortGaps(s *record.Summary) {
	for _, b := range firstFew(s.Breaks) {
		r.line("* **Gap**: no data %s", r.breakText(b))
	}
	r.seeBelow(len(s.Breaks), "gap")
	for _, e := range firstFew(s.Gaps) {
		r.line("* **Gap** until %s: %s", r.clock(e.At), r.prose(e.Key, e.Text))
	}
	r.seeBelow(len(s.Gaps), "gap")
}

func (r report) totals(s *record.Summary) {
	var locks, holds, handOvers, possible int
	for _, l := range s.Locks {
		if l.Perhaps() {
			possible++
		} else {
			locks++
			holds += l.Count
			handOvers += l.HandOvers
		}
	}

	r.line("* Total observed: %s, %s, %s",
		output.Count(locks, "lock"), output.Count(holds, "acquisition"), output.Count(handOvers, "handover"))
	if possible > 0 {
		r.line("* Also listed: %s", words.PossibleLocks(possible))
	}
}

// losses lists the locks that were lost in one way. incomplete says that there may be more.
func (r report) losses(s *record.Summary, how string, incomplete bool, lost func(record.LockSummary) bool) {
	n := 0
	keys := []string{}
	for _, l := range s.Locks {
		if lost(l) {
			n++
			if n <= maxInOverview {
				keys = append(keys, keyInMarkdown(l.Key))
			}
		}
	}
	if n > maxInOverview {
		keys = append(keys, "…")
	}
	least := ""
	if incomplete {
		least = "At least "
	}
	if n > 0 {
		r.line("* **%s%s %s**; the holders may have kept running: %s",
			least, output.Count(n, "lock"), how, strings.Join(keys, ", "))
	}
}
