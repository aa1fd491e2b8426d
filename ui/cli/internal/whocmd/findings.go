package whocmd

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/text"
)

// deletedByOthers names the locks whose commands fit a job queue as well as a series of foreign
// releases, in which each late holder deletes the next one's lock. Only the user knows which it is.
func (p printer) deletedByOthers() {
	locks := slices.DeleteFunc(slices.Clone(p.result.Locks), func(l who.Lock) bool {
		return l.DeletedByOthers == 0 || slices.ContainsFunc(p.Findings, func(f trace.Finding) bool {
			return f.ID == evidence.FindingForeignRelease && f.DB == l.DB && f.Key == l.Key
		})
	})
	if len(locks) == 0 {
		return
	}
	var keys []text.Safe
	for _, l := range locks[:min(len(locks), maxClients)] {
		keys = append(keys, p.key(l.DB, l.Key)+safef(" (at least %s)", output.Count(l.DeletedByOthers, "time")))
	}
	if more := len(locks) - len(keys); more > 0 {
		keys = append(keys, safef("and %d more, which -o json lists", more))
	}
	p.Paragraph(0, "A host other than the holder's deleted "+text.Join(keys, ", ")+
		". That is normal for a job queue or behind several proxies. Otherwise clients delete each other's lock, and two can run at once.")
	p.Line("")
}

// overwritten names the locks whose holds would otherwise pass for handovers.
func (p printer) overwritten() {
	isOverwritten := func(h trace.Hold) bool { return h.Overwritten }
	locks := slices.DeleteFunc(slices.Clone(p.result.Locks), func(l who.Lock) bool {
		return !slices.ContainsFunc(l.Holds, isOverwritten)
	})
	if len(locks) == 0 {
		return
	}
	p.Paragraph(0, "Another client overwrote a hold of "+p.firstAndCount(locks)+" before its release. "+
		"That is normal for a takeover after a deadline. Otherwise the code acquires it without NX, and two can run at once.")
	p.Line("")
}

func (p printer) firstAndCount(locks []who.Lock) text.Safe {
	names := p.key(locks[0].DB, locks[0].Key)
	if len(locks) > 1 {
		names += safef(" and %d more", len(locks)-1)
	}
	return names
}

// neverReleased names the locks of which only the user knows whether they are meant to expire.
func (p printer) neverReleased() {
	locks := p.NeverReleased()
	if len(locks) == 0 {
		return
	}
	p.Paragraph(0, "No release was seen of "+p.firstAndCount(locks)+", which expired before the next acquisition. "+
		"That is normal for a key that is meant to expire. Otherwise every run outlasts the TTL, or dlock did not see the releases.")
	p.Line("")
}

// key adds the database, of which a capture may have several.
func (p printer) key(db int, key string) text.Safe {
	if p.capture == nil || db == 0 {
		return p.Key(key)
	}
	return p.Key(key) + safef(" (db %d)", db)
}

// endSeen reports whether it is known how some hold of a lock has ended.
func endSeen(l who.Lock) bool {
	return slices.ContainsFunc(l.Holds, func(h trace.Hold) bool {
		return h.Ending != trace.StillHeld && h.Ending != trace.Unknown
	})
}

func (r result) gaps() []who.Gap { return cmp.Or(r.Polling, new(who.Polling)).Gaps }

// coverage says how little the absence of findings shows. globs are those that selected the locks.
func (p printer) coverage(globs []string) text.Safe {
	noBug := text.Safe("No lock bug was seen")
	joint := text.Safe(" on ")
	counting := p.countingKeys()
	hasEndedHold := func(l who.Lock) bool { return endSeen(l) && !slices.Contains(counting, l.Key) }
	for _, glob := range globs {
		key, only := dialect.GlobName(glob)
		wasSeenToEnd := func(l who.Lock) bool { return l.Key == key && hasEndedHold(l) }
		if !only || slices.ContainsFunc(p.result.Locks, wasSeenToEnd) {
			noBug = noBug + joint + p.Key(glob)
			joint = ", "
		}
	}

	polledOthers := p.Polling != nil && p.Polling.Holds > 0 && len(p.named) == 0 // not all polled locks are listed
	switch {
	case p.damaged:
		return "The capture is damaged, so it cannot show that there was no lock bug."
	case len(p.gaps()) > 0:
		return "dlock cannot tell whether there was a lock bug: a lock changed hands while nothing was seen."
	case len(counting) > 0 && !slices.ContainsFunc(p.result.Locks, hasEndedHold):
		return "dlock cannot tell whether there was a lock bug, since a new value need not be a new hold."
	case !polledOthers && !slices.ContainsFunc(p.result.Locks, hasEndedHold):
		return "No hold of the selected locks was seen to be released or to expire, so dlock cannot tell whether they have a bug."
	case p.Polling != nil:
		return noBug + ". That does not rule one out: polling misses short holds, and samples miss the commands between them."
	case p.capture != nil:
		return noBug + " in this capture. That does not rule out bugs that did not occur in it, or that leave no trace in the commands."
	}

	elapsed := max(time.Millisecond, p.At.Sub(p.Began))
	least := time.Duration(0)
	for _, s := range p.Servers {
		if s.Samples > 0 && (least == 0 || s.TracedFor < least) {
			least = s.TracedFor
		}
	}
	percent := min(100, 100*least/elapsed)
	return noBug + safef(" in the %d%% of %s that was sampled. That does not rule one out.", percent, text.Latency(elapsed))
}

// longerRun follows the coverage of a run that was too short for a job to outlast a usual TTL.
func (p printer) longerRun(globs []string) {
	if p.capture != nil {
		return
	}
	if slices.ContainsFunc(p.Servers, func(s who.Server) bool { return s.Throttled }) {
		p.Paragraph(0, "A larger --sample-budget allows longer samples.")
	}
	if max(p.planned, p.At.Sub(p.Began)) >= diagnosis.LongerRun {
		return
	}
	options := slices.Concat(diagnosis.LongerRunOption(), p.repeated)
	p.Line("To watch for longer:")
	p.Line("  %s", p.Paint(output.Bold, cmdutil.ShellCommand("who", globs, options...)))
}
