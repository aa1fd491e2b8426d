package diagnosis

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

const releaseDoesNotStop = "A release would not stop it."

// endHold returns the steps that end a hold: how to check its holder, and then the release command. It omits the
// release if the holder is seen to be working.
func (c explainedLock) endHold() []Step {
	isWorking := c.Holder.Alive() && !c.Holder.Idle
	switch {
	case stores.Of(c.Lock.Habits.Store).ManualRelease && c.Lock.Told != nil && c.Lock.Told.Refusal != "":
		refusal := c.Lock.Told.Refusal // it begins in lower case
		advice := words.Prose(strings.ToUpper(refusal[:1]) + refusal[1:])
		advice = words.Join(" ", onlyIf(c.hasLongStatement(), statementRunsOn), advice)
		return []Step{{Kind: StepCheck, Advice: advice, Short: c.progressClause(), Background: advice}}
	case c.hasLongStatement():
		return []Step{c.cancelStatement()}
	case !c.Lock.OnRedis() && (isWorking || c.findingWithID(evidence.FindingPoolerLeak) != nil):
		return c.stopSession()
	case isWorking && c.seemsNeverReleased():
		return []Step{askForRelease()} // stopping its holder would not free it
	case isWorking && c.Class() == Problem:
		return c.withRenewalTrace(Step{
			Kind:       StepCheck,
			Advice:     words.Join(" ", c.proxyCaveat(), c.checkProgress(), releaseDoesNotStop),
			Lead:       "Then check again:",
			Commands:   c.Why(c.Lock.ID.Key),
			Short:      c.progressClause(),
			Background: words.Join(" ", c.proxyCaveat(), releaseDoesNotStop),
		})
	case isWorking:
		return c.withRenewalTrace(c.stopIfStuck())
	case !c.Lock.OnRedis():
		return []Step{c.endSession()}
	}
	return c.release()
}

// isKeptByWaiters reports whether waiters keep resetting the lock's TTL, and the trace has seen no recent acquisition
// or release. The hold's age cannot show this: if all holders store the same value, polling takes each new TTL for a
// new hold.
func (c explainedLock) isKeptByWaiters() bool {
	l := c.Lock
	tracedAt := c.now
	if l.TraceResult != nil {
		tracedAt = l.TraceResult.At
	}
	recently := tracedAt.Add(-inspect.LongWait)
	changedHands := func(h inspect.TracedHold) bool {
		wasRemoved := h.Ending == trace.Released || h.Ending == trace.Deleted
		wasAcquired := h.Addr != "" && h.StartSeen
		if wasRemoved && h.End.After(recently) {
			return true
		}
		return wasAcquired && h.Start.After(recently)
	}
	return c.Holder.RenewedByWaiters && (l.Traced == nil || !slices.ContainsFunc(l.Traced.Holds, changedHands))
}

func (c explainedLock) checkProgress() text.Safe { return c.progressClause() + "." }

func (c explainedLock) progressClause() text.Safe {
	return "Check that " + c.holderName() + " is making progress, and stop it if not"
}

func (c explainedLock) stopIfStuck() Step {
	const mayHang = "A hung process can keep its lock too."
	return Step{
		Kind:       StepCheck,
		Advice:     mayHang + " If work is stuck, check that " + c.holderName() + " is making progress, and stop it if not.",
		Short:      "If work is stuck, check " + c.holderName() + ", and stop it if it hangs",
		Background: mayHang,
	}
}

// stopSession returns the steps for a lock outside Redis whose session is working, waits for another lock, or is shared
// by a pooler. It offers no release.
func (c explainedLock) stopSession() []Step {
	// Do not advise terminating a session that a pooler such as PgBouncer shares. That would disconnect whichever
	// client the session is serving at the moment.
	const endLeak = "To end such a leak, have the pooler reconnect (RECONNECT in PgBouncer), " +
		"and change the code to use pg_advisory_xact_lock."
	leak := c.findingWithID(evidence.FindingPoolerLeak)
	advice := c.causeAdvice()
	switch {
	case leak != nil:
		fix := words.Prose(leak.Advice)
		return []Step{{Kind: StepFix, Advice: fix, Short: "Have the pooler reconnect, and fix the code", Background: fix}}
	case c.Holder.Active && c.isAdvisory():
		const mayBeLeaked = "Behind a pool, an earlier client may have leaked the lock."
		check := cmp.Or(advice, c.checkProgress()+" "+mayBeLeaked)
		return []Step{
			{Kind: StepCheck, Advice: check, Short: c.progressClause(), Background: cmp.Or(advice, mayBeLeaked)},
			{Kind: StepFix, Advice: endLeak},
		}
	case c.findingWithID(evidence.FindingHolderWaits) != nil && advice != "":
		return []Step{{
			Kind:       StepCheck,
			Advice:     advice + " Stop that client if it is not making progress.",
			Short:      "Check the client that its holder waits for, and stop it if it hangs",
			Background: advice,
		}}
	case advice != "" || c.Holder.Active:
		check := cmp.Or(advice, c.checkProgress())
		return []Step{{Kind: StepCheck, Advice: check, Short: c.progressClause(), Background: advice}}
	}
	return []Step{c.stopIfStuck()}
}

// endSession is the step for a lock outside Redis whose holder shows no sign of activity. It advises checking the
// holder, and gives a release command if there is one.
func (c explainedLock) endSession() Step {
	l := c.Lock
	advice := c.causeAdvice()
	if len(l.Holders()) != 1 { // prefer the finding's advice, which may say which holder to check
		return Step{
			Kind:   StepCheck,
			Advice: cmp.Or(advice, "Check that its holders are making progress, and stop those that are not."),
		}
	}
	if c.Holder.Idle {
		advice = ""
	}

	released, note := c.lockToRelease()
	releases := cmdline.Release(released, c.Snapshot.Target, c.Access)
	if len(releases.Commands) == 0 {
		const endsWithSession = "Its lock ends with its session."
		return Step{
			Kind:       StepCheck,
			Advice:     words.Join(" ", cmp.Or(advice, c.checkProgress()+" "+endsWithSession), releases.Refusal),
			Short:      c.progressClause(),
			Background: words.Join(" ", cmp.Or(advice, endsWithSession), releases.Refusal),
		}
	}
	check := "Check that " + c.holderName() + " has no work in progress"
	return Step{
		Kind:       StepRelease,
		Advice:     words.Join(" ", cmp.Or(advice, check+"."), releases.Note, note),
		Lead:       "A release " + words.Prose(l.Told.Does) + ":",
		Commands:   releases.Commands,
		Short:      check,
		Background: words.Join(" ", advice, releases.Note, note, "A release "+words.Prose(l.Told.Does)+"."),
	}
}

// release returns the steps that release a Redis lock whose holders are not seen to be alive.
func (c explainedLock) release() []Step {
	what := "that " + c.holderName() + " is not running"
	lead := text.Safe("Then:")
	if len(c.Lock.Holders()) > 1 {
		what = "which of its holders are not running"
		lead = "Then, for each of those:"
	}

	check := words.Join(" ", c.proxyCaveat(), "Check "+what+".")
	short := "Check " + what
	if c.mayBeLeftToExpire() {
		short = "Let it expire, or check " + what
	}

	doubt, ownDoubt := c.doubt()
	if c.removesStored() {
		return c.removeStored(words.Join(" ", doubt, check))
	}
	releases := c.releases()
	if len(releases.Commands) == 0 {
		return []Step{c.withoutRelease(words.Join(" ", onlyIf(!c.FreesItself, doubt), check), releases)}
	}
	return []Step{{
		Kind:       StepRelease,
		Advice:     words.Join(" ", doubt, check, releases.Note),
		Lead:       lead,
		Commands:   releases.Commands,
		Short:      short,
		Background: words.Join(" ", ownDoubt, c.proxyCaveat(), releases.Note),
	}}
}

// withRenewalTrace normally returns just its argument, a step that asks the user to check the holder. If the holder is
// unidentified and this run was too short to trace a renewal, it puts a step for a longer run first, since a traced
// renewal reveals the holder's address.
func (c explainedLock) withRenewalTrace(check Step) []Step {
	const margin = 5 * time.Second
	client := c.client()
	isNamed := client.Traced.Addr != "" || client.Identity == lockdesc.ByName
	canTrace := c.Run.Traced > 0 && c.Run.NoTrace == ""
	period := cmp.Or(c.Lock.RenewalPeriod, c.Holder.Period)
	isSlow := c.Holder.Renewal == inspect.RenewalOnTime && period > c.now.Sub(c.Run.Began)
	if isNamed || !canTrace || !isSlow || c.Holder.RenewedByWaiters {
		return []Step{check}
	}

	length := text.RoundUp(period.Round(time.Second)+margin, margin)
	check.Lead = ""
	check.Commands = nil
	trace := Step{
		Kind:     StepTrace,
		Advice:   "Its holder renews it less often than dlock has watched.",
		Lead:     "To get its address:",
		Commands: c.Why(c.Lock.ID.Key, lengthOption(length)...),

		IsLongerRun: true,
	}
	return []Step{trace, check}
}
