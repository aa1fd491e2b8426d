package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/output"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/words"
)

// This file writes what a postmortem needs of a stuck hold: whose it was, since when, who waited and how it ended.

// stuckKeys is the set of the locks that had a stuck hold.
func stuckKeys(s *record.Summary) map[string]bool {
	keys := make(map[string]bool)
	for _, h := range s.Stuck {
		keys[h.Key] = true
	}
	return keys
}

func stuckTopic(s *record.Summary) func(record.StuckHold) topic {
	return func(h record.StuckHold) topic { return topic{groupOf(s, h.Key), string(h.Status.Name)} }
}

// shortStuck describes the longest stuck hold of each group and status.
func (r report) shortStuck(s *record.Summary) {
	problems := partition(s.Stuck, stuckTopic(s))
	for _, same := range firstFew(problems) {
		h := &same[0]
		group := asCode(groupOf(s, h.Key))
		lead := fmt.Sprintf("**%s was %s**. It", keyInMarkdown(h.Key), own(words.StatusWord(h.Status)))
		switch h.Status.Name {
		case inspect.StatusHeld:
			lead = "**" + keyInMarkdown(h.Key) + " was force-released**. It"
		case inspect.StatusLeak:
			lead = fmt.Sprintf("**%s had a LEAK of %s**. %s",
				group, output.Count(len(same), "lock"), keyInMarkdown(h.Key))
		}
		r.line("* %s was held for %s by %s", lead, r.holdFor(h.Hold), r.stuckHolder(h))
		r.line("  * Since: %s; %s", r.holdStart(s, h.Hold), r.lastRenewal(h))
		r.line("  * Waiters: %s", r.stuckWaiters(h))
		r.line("  * End: %s", r.stuckEnd(s, h))
		if len(same) > 1 {
			r.line("  * %s in %s: %s", output.Count(len(same)-1, "more such hold"), group, countOutcomes(same[1:]))
		}
	}
	r.seeBelow(len(problems), "stuck lock")
}

func (r report) stuckHolder(h *record.StuckHold) string {
	holder := r.client(h.Key, h.Owner, h.Token)
	if h.Client.Addr != "" {
		holder += ", at " + own(words.ClientHost(h.Client))
		names := inMarkdown(shared.ClientNames(h.Client))
		if names != "" {
			holder += ", " + names
		}
	}
	return holder
}

func (r report) lastRenewal(h *record.StuckHold) string {
	if h.LastRenewal.IsZero() {
		return "no renewal was seen"
	}
	return "last renewed at " + r.clock(h.LastRenewal)
}

func (r report) stuckWaiters(h *record.StuckHold) string {
	var names []string
	for _, w := range h.Queued {
		names = append(names, r.who(h.Key, w.Owner, w.Token))
	}
	if len(names) == 0 { // otherwise these are the same clients
		for _, w := range h.Traced {
			names = append(names, own(words.ClientHost(w)))
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) > maxInOverview {
		names = append(firstFew(names), "and others")
	}

	switch {
	case len(names) > 0, h.MostWaiters > 0, h.Refused > 0:
	case h.LikelyAwaited:
		return "likely, since the key was accessed often; names unknown"
	default:
		return "none were recorded, but clients may still have waited"
	}
	facts := []string{cmp.Or(strings.Join(names, ", "), "names unknown")}
	if h.MostWaiters > 0 {
		facts = append(facts, fmt.Sprintf("%d seen at once", h.MostWaiters))
	}
	if h.Refused > 0 {
		facts = append(facts, "at least "+output.Count(h.Refused, "attempt")+" refused")
	}
	return strings.Join(facts, "; ")
}

// stuckOutcome is [words.HoldOutcome], but does not credit the holder with what may have been an operator's DEL.
func stuckOutcome(h record.StuckHold) string {
	e := ending(h.Hold)
	isGone := h.Ended == inspect.Released || h.Ended == inspect.HandedOver
	hasCause := e.Forgotten() || e.PossiblyEvicted() || e.Why().Has(inspect.CauseAfterExpiry|inspect.CauseMaybeRenewed)
	if isGone && !hasCause && !h.Late {
		return "released or deleted"
	}
	return holdOutcome(h.Key, h.Hold)
}

func (r report) stuckEnd(s *record.Summary, h *record.StuckHold) string {
	end := stuckOutcome(*h)
	switch h.Ended {
	case "":
		return "still held when the recording ended"
	case inspect.Gap:
		end += ", last seen at " + r.clock(h.To)
	default:
		end += " at " + r.clock(h.To)
	}

	i := slices.IndexFunc(s.Releases, func(e record.Release) bool { return e.Key == h.Key && endedBy(h.Hold, e) })
	if i >= 0 && s.Releases[i].Operator != "" {
		end += " by " + r.prose(h.Key, s.Releases[i].Operator)
	}
	if h.Next != nil {
		end += ". The next hold seen began at " + r.clock(h.Next.From)
	}
	return end
}

// countOutcomes says how many of the holds ended in each way.
func countOutcomes(holds []record.StuckHold) string {
	var counts []string
	for _, same := range partition(holds, stuckOutcome) {
		counts = append(counts, fmt.Sprintf("%d %s", len(same), stuckOutcome(same[0])))
	}
	return strings.Join(counts, "; ")
}

// stuckHolds lists the stuck holds, unless the summary has the only one.
func (r report) stuckHolds(s *record.Summary) {
	if len(s.Stuck) < 2 {
		return
	}
	shown := examples(s.Stuck, stuckTopic(s))
	shown = shown[:min(maxLocks, len(shown))]
	r.heading("Stuck holds")
	r.table("Lock", "Status", "Holder", "Start", "Duration", "End")
	for _, h := range shown {
		status := own(words.StatusWord(h.Status))
		r.row(keyInMarkdown(h.Key), status, r.who(h.Key, h.Owner, h.Token),
			r.holdStart(s, h.Hold), r.holdFor(h.Hold), r.stuckEnd(s, &h))
	}
	r.more(len(shown), len(s.Stuck))
}
