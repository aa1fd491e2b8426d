package judge

import (
	"strings"
	"time"

	"dlock/inspect/evidence"
)

// Older recordings and JSON documents have the facts of a finding only in its text, so these parsers must stay
// for those files to open whole. No JSON document has Undated, and no recording has the facts of a copy.
// Only this file reads that text.

const (
	keepsGrowing   = ", and their number keeps growing"
	replicaForbids = "; access to the key is denied"
	// oldReplicaForbids is the wording of older recordings.
	oldReplicaForbids = "; it does not tell whether it has the key"
)

// Recovered returns the copy with the facts that its Error gives. It is for readers of recordings.
func (c Copy) Recovered() Copy {
	c.forbids = strings.HasSuffix(c.Error, replicaForbids) || strings.HasSuffix(c.Error, oldReplicaForbids)
	return c
}

// Recovered returns the finding with the facts that its text gives, unless it has facts.
// It is for readers of stored findings; at is when the text was written.
func (f Finding) Recovered(at time.Time) Finding {
	f.RenewalsStopped = f.RenewalsStopped || f.hasOldRenewalAdvice()
	if f.At != 0 { // 0.26.0 stored these two only as that time
		f.Stray = f.Stray || f.ID == evidence.FindingPartial || f.ID == evidence.FindingLeftover
		f.Excused = f.Excused || f.ID == evidence.FindingDegraded
	}
	out := Finding{ID: f.ID, Severity: f.Severity, Text: f.Text, Advice: f.Advice}
	if out != f {
		return f.withUndated()
	}
	switch f.ID {
	case string(Stuck):
		_, limit, _ := strings.Cut(f.Text, "longer than ")
		if n := strings.IndexAny(limit, "; "); n >= 0 {
			limit = limit[:n]
		}
		out.Threshold, _ = time.ParseDuration(strings.TrimSuffix(limit, "."))
	case evidence.FindingWaiters:
		out.Growing = strings.HasSuffix(f.Text, keepsGrowing+".")
	case evidence.FindingRestarted, evidence.FindingClockJump:
		if ago, _, ok := cutAgo(f.Text); ok {
			out.At = happenedAt(at.Add(-ago))
		}
		out.DataLoss = strings.Contains(f.Text, "with data loss")
		out.PossibleLoss = strings.Contains(f.Text, "may have lost")
		out.Restart = f.ID == evidence.FindingRestarted && (!strings.Contains(f.Text, " started") || out.DataLoss)
	}
	return out.withUndated()
}

// hasOldRenewalAdvice is for files from before RenewalsStopped was stored, which may have other facts.
// The sentences are those of these files, and need not follow the present advice.
func (f Finding) hasOldRenewalAdvice() bool {
	if f.ID != evidence.FindingRetaken && f.ID != evidence.FindingOverrun {
		return false
	}
	return strings.HasPrefix(f.Advice, "The holder's renewals stopped") || strings.Contains(f.Advice, "Its renewals stopped")
}

// withUndated completes a finding that was stored without Undated.
func (f Finding) withUndated() Finding {
	if _, rest, ok := cutAgo(f.Text); f.Undated == "" && ok && f.At != 0 {
		f.Undated = rest
	} else if f.Undated == "" && strings.Contains(f.Text, keepsGrowing) {
		f.Undated = strings.Replace(f.Text, keepsGrowing, "", 1)
	}
	return f
}

// cutAgo finds what [humanAgo] has written, and returns the text without it.
func cutAgo(text string) (ago time.Duration, rest string, ok bool) {
	before, after, found := strings.Cut(text, " ago")
	from := strings.LastIndexByte(before, ' ') + 1
	ago, err := time.ParseDuration(strings.TrimPrefix(before[from:], "<"))
	return ago, strings.TrimRight(before[:from], ", ") + after, found && err == nil
}

// happenedAt has the precision of recordings and JSON, so that a finding stays equal to its stored copy.
func happenedAt(at time.Time) evidence.Moment {
	return evidence.MomentOf(at.Truncate(time.Millisecond))
}
