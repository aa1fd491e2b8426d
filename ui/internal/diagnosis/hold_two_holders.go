package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file has the signs of two holders at once, which is called an overlap. An overlap is visible only while it
// happens, so a run that sees none does not prove that an overlap found by an earlier run has been fixed.

// showsOverlap reports whether this run has seen two holders, or a fault that would have allowed a second one.
func (c Case) showsOverlap() bool {
	return c.ReleasedLate || c.Hold.Name == inspect.StatusTwoHolders || c.harmfulBug() != nil
}

// Overlaps returns the keys of the locks that had, or could have had, two holders at once during this run. dlock why
// saves these keys, so that a later run about one of them can still warn of the overlap; see [Run.EarlierOverlap].
func (s *Survey) Overlaps() (keys []string) {
	for _, c := range slices.Concat(s.Problems, s.Suspects) {
		own := *c
		if c.Lock.ReportedProblem() != nil { // this run has not seen that, and would save it with the present time
			own = Of(&s.Snapshot, c.Lock.WithoutReportedProblem())
		}
		if own.showsOverlap() {
			keys = append(keys, c.Lock.ID.Key)
		}
	}
	return keys
}

// recallOverlap makes the named lock a suspect if an earlier run has seen it at risk of two holders. It does not make
// the lock a problem, since the second holder may have been stopped after that run.
func (s *Survey) recallOverlap() {
	c := s.Asked
	if s.EarlierOverlap.IsZero() || c.Class() == Problem || c.Lock.Muted {
		return
	}
	c.earlierOverlap = s.EarlierOverlap
	c.Conclusion = inspect.SeemsSuspect
	c.Suspicion = Unusual
	// The verdict on a missing key would replace the warning about the overlap, so treat the key as present. The
	// exception is a missing key that hosts keep renewing, for which the answer should report those renewals.
	c.missing = c.missing && s.renewingHosts() > 0
}

// mayOverlap reports whether the lock is a suspect because it may have had two holders.
func (c Case) mayOverlap() bool {
	return c.Conclusion == inspect.SeemsSuspect && (c.ReleasedLate || !c.earlierOverlap.IsZero())
}

// overlapVerdict is the verdict on a lock that may have had two holders. In the sentence it follows the lock's key.
func (c explainedLock) overlapVerdict() text.Safe {
	if c.ReleasedLate {
		return "may have had two holders at once: a client released it after another had deleted it"
	}
	ago := words.Coarse(c.now, c.earlierOverlap)
	return "was at risk of two holders: dlock saw that " + ago + " ago, although this run did not"
}

func (c explainedLock) overlapSteps() []Step {
	const check = "Check whether two clients have done the same work"
	doubt := onlyIf(c.ReleasedLate, "Hosts that run each other's queued jobs can cause a false warning.")
	step := c.followGroup(words.Join(" ", check+".", doubt), "To find the cause:", "2m")
	step.Short = check
	step.Background = doubt
	steps := []Step{step}
	if c.changesHands() || c.Lock.Hot() || c.Holder.Alive() {
		return steps
	}
	return append(steps, c.endHold()...)
}

// losesHolds reports whether the lock is a suspect because an earlier hold has expired or was taken over, and not
// because of its present hold.
func (c Case) losesHolds() bool {
	return c.hadUnreleasedHold() && c.Conclusion == inspect.SeemsSuspect && (c.changesHands() || c.blockedEarlier)
}

func (c Case) hadUnreleasedHold() bool { return c.ExpiredWanted || c.TakenOver }

func (c explainedLock) afterTakeover() Step {
	const check = "Check whether its holder crashed, skipped the release or outlasted its deadline"
	const cause = "A GETSET or a SET without NX replaces the value while it is held, so a holder may no longer find its own. " +
		"Acquire with SET key token NX PX ttl instead."
	step := c.followGroup(check+". "+cause, "To see how its holds end:", "2m")
	step.Short = check
	step.Background = cause
	return step
}

func (c explainedLock) afterExpiredHold() Step {
	var check text.Safe = "Check whether its holder crashed, skipped the release or outlasted the TTL"
	var risk text.Safe = "In the last case, two clients work at once."
	if c.onlyExpiries() > 1 {
		check = checkForRelease
		risk = neverReleased + " If the code has a release, its holders crash or outlast the TTL. " + risk
	}
	step := c.followGroup(check+". "+risk, "To see how its holds end:", "2m")
	step.Short = check
	step.Background = risk
	return step
}

// WasDeletedByOther reports whether a trace shows that a client has deleted another client's hold. That raises no
// alarm, but is not healthy either.
func (c Case) WasDeletedByOther() bool {
	return c.Lock.Traced != nil && slices.ContainsFunc(c.Lock.Traced.Holds, inspect.TracedHold.DeletedByClient)
}

// afterForcedRelease is the sentence to append to the verdict on a healthy lock, if the trace has seen an operator
// force-release one of its holds. It is "" otherwise.
func (c Case) afterForcedRelease() text.Safe {
	isForced := func(h inspect.TracedHold) bool { return h.Forced }
	wasForced := c.Lock.Traced != nil && slices.ContainsFunc(c.Lock.Traced.Holds, isForced)
	return onlyIf(wasForced, ". An earlier hold was force-released")
}

func (c explainedLock) afterDeletedHold() Step {
	const advice = "A job queue or an operator does that on purpose. Otherwise two clients may have worked at once."
	return c.followGroup(advice, "To see who deletes it:", "2m")
}
