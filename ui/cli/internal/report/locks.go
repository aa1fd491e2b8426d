package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

func (r report) locks(s *record.Summary) {
	if len(s.Locks) == 0 {
		return
	}
	r.heading("Locks")
	r.line("Problem locks come first, then the locks with the longest hold times: up to %d of a group for each status. "+
		"HELD includes locks that came close to expiry.\n", maxExamples)
	r.table("Lock", "Acquisitions", "Total held", "Longest hold",
		"Longest holder", "Handovers", "Worst status", "Worst finding")

	shown := exampleLocks(s)
	shown = shown[:min(maxLocks, len(shown))]
	for _, l := range shown {
		held := "-"
		all := "-"
		longest := "-"
		by := "-"
		if l.Count > 0 {
			held = fmt.Sprint(l.Count)
			all = string(words.Lasted(l.Total, l.Longer, l.Shorter))
			longest = r.holdFor(l.Longest)
			by = r.who(l.Key, l.Longest.Owner, l.Longest.Token)
		}
		key := keyInMarkdown(l.Key)
		worst := own(text.Clean(l.Worst.ID))
		if l.Perhaps() {
			key += " (possible lock)"
			worst = ""
		} else if l.Worst.Unconfirmed {
			worst += " (unconfirmed)"
		}
		r.row(key, held, all, longest, by, fmt.Sprint(l.HandOvers),
			cmp.Or(own(words.StatusWord(worstStatus(l))), "-"), cmp.Or(worst, "-"))
	}
	r.more(len(shown), len(s.Locks))
}

// worstStatus goes by a lock's holds if it had no finding, since the summary then has no status.
func worstStatus(l record.LockSummary) inspect.Status {
	switch {
	case l.Status.Name != "":
	case l.Forgotten && !l.LossUnconfirmed, certainlyEvicted(l):
		return inspect.StatusNamed(inspect.StatusLost)
	case l.Forgotten || evicted(l):
		return inspect.StatusNamed(inspect.StatusLost + "?")
	case l.Count > 0:
		return inspect.StatusNamed(inspect.StatusHeld)
	}
	return l.Status
}

// holdFor is how long a hold lasted, as far as was seen.
func (r report) holdFor(h record.Hold) string {
	if !h.Estimated.IsZero() {
		// The TTL shows only when it was last set, which may have been a renewal.
		return "about " + string(text.Duration(h.To.Sub(h.Estimated))) + " or longer"
	}
	return string(words.Lasted(h.For(), h.Longer(), h.Late))
}

// needsHolders reports whether the succession of a lock's holders may explain something. That of a stuck lock does
// not, unless they queued or had another problem.
func needsHolders(l record.LockSummary, hasStuckHold bool) bool {
	wasLost := l.Forgotten || evicted(l)
	if wasLost || l.Awaited || isLockBug(l.Worst) {
		return true
	}
	hasFinding := l.Worst.ID != "" && l.Worst.Severity != inspect.Low && !l.Perhaps()
	return !hasStuckHold && (l.Acted || hasFinding)
}

// holds lists the successive holders of one lock for each group and problem.
func (r report) holds(s *record.Summary) {
	stuck := stuckKeys(s)
	locks := slices.DeleteFunc(slices.Clone(s.Locks), func(l record.LockSummary) bool {
		return len(l.Holds) == 0 || !needsHolders(l, stuck[l.Key])
	})
	problems := partition(locks, func(l record.LockSummary) topic { return topic{groupOf(s, l.Key), l.Worst.ID} })
	if len(problems) > 0 {
		r.heading("Holders of problem locks")
	}
	for _, same := range problems[:min(maxDetails, len(problems))] {
		l := same[0]
		r.line("### %s\n", keyInMarkdown(l.Key))
		if l.Count > len(l.Holds) {
			r.line("The last %d of %s.\n", len(l.Holds), output.Count(l.Count, "acquisition"))
		}
		r.table("Start", "Duration", "Holder", "Outcome")
		for n, h := range l.Holds {
			if n > 0 {
				r.breaksBetween(s, l.Holds[n-1], h)
			}
			start := r.clock(h.From) + unseenStart(s, h)
			if !h.Estimated.IsZero() {
				start = r.holdStart(s, h)
			}
			r.row(start, r.holdFor(h), r.who(l.Key, h.Owner, h.Token), holdOutcome(l.Key, h))
		}
		r.line("")
	}
}

// breaksBetween adds a row for each gap in which others may have held a lock. Less than
// a second is the hand-over itself.
func (r report) breaksBetween(s *record.Summary, before, after record.Hold) {
	for _, b := range s.Breaks {
		from, to := b.From, b.To
		if before.To.After(from) {
			from = before.To
		}
		if after.From.Before(to) {
			to = after.From
		}
		if to.Sub(from) >= time.Second {
			r.row(r.clock(from), string(text.Duration(to.Sub(from))), "*unknown*", "*gap: not recorded*")
		}
	}
}

func (r report) breakText(b record.Break) string {
	return fmt.Sprintf("from %s to %s (%s)", r.clock(b.From), r.clock(b.To), text.Duration(b.To.Sub(b.From)))
}
