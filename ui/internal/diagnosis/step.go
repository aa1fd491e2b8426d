package diagnosis

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/mute"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// StepKind says what a step asks for, so that the live view can suggest a keystroke instead of a shell command.
type StepKind uint8

// The kinds of steps.
const (
	StepDetails     StepKind = iota // read more about the lock
	StepCheck                       // check the holder's process, and stop it; no release is offered
	StepRelease                     // check that the holder is not running, and then release the lock
	StepWait                        // wait for an expiry, or observe for longer
	StepTrace                       // follow the lock's clients
	StepFix                         // change the code, the servers or the permissions
	StepReleaseLeak                 // release the overdue locks of a group
	StepSearch                      // look for the lock of a key that seems to be data
)

// Step is something that the user can do next: advice, and the commands that carry it out. A [Writer] words the steps
// of an [Answer]. Commands and views may shorten their own copy, or add steps. A step is only text: it runs nothing.
type Step struct {
	Kind StepKind
	// Advice is whole sentences, or "". Lead follows it and introduces the commands, if there are any.
	Advice, Lead text.Safe
	Commands     []text.Safe
	// Short and Background divide Advice for the live view, whose panel has two lines for it. Short is what to do,
	// as one clause without a full stop, and Background is the rest. Both are "" if Advice needs no shorter form.
	Short, Background text.Safe
	// IsLongerRun says that the command already observes for longer, so that the answer need not add
	// [Survey.WatchLonger].
	IsLongerRun bool
}

// Text is the advice with the lead.
func (s Step) Text() text.Safe { return words.Join(" ", s.Advice, s.Lead) }

func (w Writer) command(name string, keys []string, options ...string) []text.Safe {
	if name == "why" {
		options = slices.Concat(options, w.Access.VerdictOptions)
	}
	return []text.Safe{cmdline.Command(name, keys, slices.Concat(options, w.Access.Options)...)}
}

// Why returns the command that asks about one key.
func (w Writer) Why(key string, options ...string) []text.Safe {
	if IsGlob(key) {
		key = asGlob(key)
	}
	return w.command("why", []string{key}, options...)
}

// IsGlob reports whether dlock why treats an argument as a glob, which needs a * or a ?. An argument with only brackets
// or backslashes is a literal key, such as job:sync[eu] or a PHP class name.
func IsGlob(argument string) bool { return strings.ContainsAny(argument, "*?") }

// asGlob returns the glob that matches only this key.
func asGlob(key string) string { return strings.TrimSuffix(dialect.PrefixGlob(key), "*") }

// longestAdvisedRun is the longest --for that a step suggests, since a person would not wait longer for an answer.
const longestAdvisedRun = 2 * time.Minute

// runUntil returns a value for the option --for: the time from the start of this run to until, plus a margin. It counts
// from the start of this run and not from now, since a new run must gather all evidence again.
func (w Writer) runUntil(until time.Time) time.Duration {
	const margin, step = 5 * time.Second, 30 * time.Second
	began := w.Run.Began
	if began.IsZero() {
		began = w.Snapshot.At
	}
	return text.RoundUp(max(until.Sub(began), w.Snapshot.At.Sub(began))+margin, step)
}

// canWaitUntil reports whether a step may advise a run that observes for as long as from this run's start to until. It
// is false if until is zero, or if that run would exceed longestAdvisedRun.
func (w Writer) canWaitUntil(until time.Time) bool {
	return !until.IsZero() && w.runUntil(until) <= longestAdvisedRun
}

func (w Writer) forOption(until time.Time) []string { return lengthOption(w.runUntil(until)) }

func lengthOption(length time.Duration) []string {
	if length%time.Minute == 0 {
		return []string{"--for", strconv.Itoa(int(length.Minutes())) + "m"}
	}
	return []string{"--for", strconv.Itoa(int(length.Seconds())) + "s"}
}

// withNextVerdict sets the step's command to dlock why KEY. c.Due is when the lock will count as a problem if nothing
// changes. If that is soon, the command gets a --for that is long enough to see it happen.
func (w Writer) withNextVerdict(c Case, step Step) Step {
	step.Commands = w.Why(c.Lock.ID.Key)
	if w.canWaitUntil(c.Due) {
		step.Commands = w.Why(c.Lock.ID.Key, w.forOption(c.Due)...)
		step.IsLongerRun = true
	}
	return step
}

// steps returns what the user can do about the lock. If the answer lists several locks, the only step may be to run
// dlock why with this lock's key.
func (c explainedLock) steps() []Step {
	switch {
	case c.isUnreported(): // the verdict already quotes the server's reason
		return nil
	case c.isDenied():
		return []Step{{Kind: StepFix, Advice: "Repeat this as a user that may read the key."}}
	case c.isReadRecord(c.Case):
		return []Step{c.classifyRecord()}
	case c.Hold.Name == inspect.StatusLeak:
		return c.endLeak()
	case c.holderRetries():
		return c.withBugFix([]Step{c.afterOwnRetries()})
	case c.needsOnlyFix():
		return []Step{c.fixCause()}
	case c.lacksFreeQuorum() && (!c.Named || c.tokensComeAndGo()):
		return []Step{c.restoreNodes()}
	case c.refersToOwnAnswer():
		advice := words.Join(" ", onlyIf(c.isStuck(), c.proxyCaveat()), c.summaryAdvice())
		return []Step{c.withNextVerdict(c.Case, Step{Advice: advice, Lead: "For the evidence and the next step:"})}
	case c.awaitsRenewal():
		advice := "Within a minute it frees itself, or a renewal shows that " + c.holderName() + " is running."
		return []Step{c.waitAMinute(advice)}
	case c.isStuck():
		return c.withTraceFirst(c.withBugFix(c.endHold()))
	case c.mayAlsoBeAbandoned():
		return append(c.endHold(), Step{Kind: StepFix, Advice: c.causeAdvice()})
	case c.isLostWithoutTTL():
		step := c.endPartial()
		const stay = "Its remaining copies never expire."
		step.Advice = stay + " " + step.Advice
		step.Background = words.Join(" ", stay, step.Background)
		return []Step{step}
	case c.Class() == Problem:
		return c.fixFault()
	}
	return c.withoutAlarm()
}

// refersToOwnAnswer reports whether the only step for this lock is to run dlock why KEY. That is the case for most
// locks in an answer about all locks.
func (c explainedLock) refersToOwnAnswer() bool {
	if c.Named {
		return false
	}
	lacksContent := c.mustShowContent() && !c.removesStored()
	return lacksContent || !c.getsStepsUnnamed()
}

// getsStepsUnnamed reports whether an answer about all locks may give this lock's own steps, although the user has not
// named it.
func (c explainedLock) getsStepsUnnamed() bool {
	return c.Lock == c.singledOut || c.needsOnlyHolderCheck()
}

// needsOnlyHolderCheck reports whether dlock why KEY would add no evidence, so that the user only has to check the
// holder and release the lock. This is so if the lock is clearly abandoned, breaks a stated limit, or blocks clients
// and has no TTL.
func (c explainedLock) needsOnlyHolderCheck() bool {
	if c.Several || len(c.Lock.Holders()) != 1 {
		return false
	}
	blocksForEver := c.Lock.OnRedis() && c.Lock.Expiry.Never && c.mayHaveWaiters(c.Case)
	isCertain := c.Conclusion == inspect.SeemsAbandoned || c.isStuck() && c.breaksStatement()
	return isCertain || c.Conclusion == inspect.SeemsStuck && blocksForEver
}

// isLostWithoutTTL reports whether the holder may have lost its quorum, while some nodes still store its token without
// a TTL.
func (c explainedLock) isLostWithoutTTL() bool {
	isPossiblyLost := c.Hold.Name == inspect.StatusLost && c.Hold.Unconfirmed
	return isPossiblyLost && c.Lock.State == inspect.Partial && c.Lock.Expiry.Never
}

// needsOnlyFix reports whether a change to the code is the whole answer. No further run is suggested then, since it
// might not see the bug again.
func (c explainedLock) needsOnlyFix() bool {
	isProven := c.hasConfirmedBug() || c.Hold.Name == inspect.StatusConvoy && !c.Named
	mayNeedRelease := c.mayAlsoBeAbandoned() || c.Holder.RenewedByWaiters
	if !isProven || mayNeedRelease {
		return false
	}
	return c.Lock.OnRedis() && c.causeAdvice() != ""
}

// summaryAdvice is the brief advice on a problem in an answer about all locks. It is followed by the command dlock why
// KEY.
func (c explainedLock) summaryAdvice() text.Safe {
	switch {
	case c.hasLongStatement():
		return statementRunsOn
	case c.Conclusion == inspect.SeemsHung && c.seemsNeverReleased():
		return askForRelease().Advice
	case c.Conclusion == inspect.SeemsHung:
		return c.checkProgress()
	case c.Several && c.Conclusion == inspect.SeemsAbandoned:
		return "Several locks of its group look like this, so check each before a release."
	case c.isStuck():
		return onlyIf(c.Lock.OnRedis(), c.doubtAboutHolder())
	case c.Hold.Name == inspect.StatusSplit: // the finding advises a release, but does not name the key
		return c.splitSummary()
	}
	return c.causeAdvice()
}

// causeAdvice is the advice of the finding behind the lock's problem, or "".
func (c explainedLock) causeAdvice() text.Safe {
	f := c.Cause()
	if f == nil {
		return ""
	}
	return words.Prose(f.Advice)
}

// withBugFix appends a step that advises fixing the application's code, if a finding shows a harmful bug in how the
// clients use the lock.
func (c explainedLock) withBugFix(steps []Step) []Step {
	bug := c.harmfulBug()
	if bug == nil {
		return steps
	}
	return append(steps, Step{Kind: StepFix, Advice: words.Prose(bug.Advice)})
}

func (c explainedLock) follow(advice, lead text.Safe, length string) Step {
	return Step{
		Kind:     StepTrace,
		Advice:   advice,
		Lead:     lead,
		Commands: c.whoCommand([]string{asGlob(c.Lock.ID.Key)}, length),
	}
}

// followGroup is the step that runs dlock who on the lock's whole group, to catch the next occurrence of a fault that
// has already ended. Tracing only this key would miss it if each job has its own key, as in lock:order:ID.
func (c explainedLock) followGroup(advice, lead text.Safe, length string) Step {
	step := c.follow(advice, lead, length)
	step.IsLongerRun = true
	group := groupOf(c.Snapshot, c.Lock)
	if group != c.Lock.ID.Key && strings.Contains(group, "*") {
		step.Commands = c.whoCommand([]string{mute.GlobOf(group)}, length)
	}
	return step
}

func (c explainedLock) waitAMinute(advice text.Safe) Step {
	commands := c.Why(c.Lock.ID.Key, "--for", "1m")
	return Step{Kind: StepWait, Advice: advice, Lead: "To see which:", Commands: commands, IsLongerRun: true}
}

// withoutAlarm returns the steps for a lock that the user has chosen, and that raises no alarm.
func (c explainedLock) withoutAlarm() []Step {
	l := c.Lock
	isData := c.looksLikeData()
	orphan := c.findingWithID(evidence.FindingOrphan)
	isOver := l.State == inspect.Expired && !c.Suspect()
	isOfIdleOrOldSession := c.Holder.Idle || c.isTransaction() || c.hasLongStatement()
	needsAttention := c.Demand.Any() || c.Suspect() || isOfIdleOrOldSession
	switch {
	case orphan != nil:
		return []Step{{Kind: StepFix, Advice: words.Prose(orphan.Advice)}}
	case c.Conclusion == inspect.SeemsHealthy && c.WasDeletedByOther():
		return []Step{c.afterDeletedHold()}
	case c.followsExpiry():
		return []Step{c.afterExpiredHold()}
	case c.mayLoseHoldsToEviction():
		return []Step{{Kind: StepCheck, Advice: checkForEviction}}
	case c.onlySeemsHandedOver():
		return []Step{{Kind: StepCheck, Advice: checkForNX}}
	case l.Muted || c.Conclusion == inspect.SeemsHealthy || isOver:
		return nil
	case c.Conclusion == inspect.SeemsMeantToExpire:
		const advice = "It may instead belong to a job that always outlasts its TTL. Such a job sends a late release."
		return []Step{c.followGroup(advice, "To look for one:", "10m")}
	case isData && c.Suspect():
		const namedLikeData = "It is named like data, so do not delete it."
		const advice = namedLikeData +
			" If clients wait for it, change the code that sets it to delete it or to use a shorter TTL."
		const short = "If clients wait for it, change the code to delete it or to use a shorter TTL"
		return []Step{{Kind: StepFix, Advice: advice, Short: short, Background: namedLikeData}}
	case isData: // no step here; [explainedLock.withStored] may add one that removes the data
		return nil
	case c.mayOverlap():
		return c.overlapSteps()
	case c.Holder.WaitsFor != "":
		advice := "If work cannot wait until " + c.holderName() + " gets the other lock, stop it."
		return []Step{{
			Kind:     StepCheck,
			Advice:   advice,
			Lead:     "For the lock that it waits for:",
			Commands: c.Why(c.Holder.WaitsFor),
		}}
	case c.queuesBehindExpiries():
		return []Step{askForRelease(), c.follow("", "To follow its clients:", "1m")}
	case c.SoleWinner != "":
		fix := insteadOfRelease("Make that client pause after each release, or use a lock with a queue")
		return []Step{fix, c.follow("", "To follow its clients:", "1m")}
	case c.losesHolds() && c.TakenOver:
		return []Step{c.afterTakeover()}
	case c.blockedEarlier, c.losesHolds() && !c.wasJustUnblocked():
		return []Step{c.afterExpiredHold()}
	case c.changesHands() || l.Hot():
		return c.whileChangingHands()
	case !l.OnRedis() && !needsAttention:
		return nil
	}
	return c.withReleaseQuestion(c.whileHeld())
}

// whileHeld returns the steps for a lock that stays held but raises no alarm: when to wait, and how to end the hold.
func (c explainedLock) whileHeld() (steps []Step) {
	if c.hasNormalAge() {
		steps = append(steps, Step{Kind: StepWait, Advice: letItFinish})
	}
	wait, isTooEarly := c.waitForEvidence()
	if isTooEarly {
		return append(steps, wait)
	}
	settles, canWait := c.whatSettles(c.Case, "it")
	if canWait {
		steps = append(steps, settles)
	}
	return append(steps, c.endHold()...)
}

// insteadOfRelease is the step that advises a change to the code, for a lock whose holders are all running.
func insteadOfRelease(fix text.Safe) Step {
	const noRelease = "A release does not help."
	return Step{Kind: StepFix, Advice: noRelease + " " + fix + ".", Short: fix, Background: noRelease}
}

// changesHands reports whether the lock is free, or was acquired so recently that its holder counts as running.
func (c Case) changesHands() bool {
	if c.Lock.State != inspect.Held {
		return true
	}
	return c.Age.Under(inspect.LongWait, c.at) && c.Holder.Renewal != inspect.RenewalStopped
}

// wasJustUnblocked reports whether an alarm about a hold that blocked clients has ended on this lock within the last
// minute. The lock's present waiters may then just be the backlog from that hold.
func (c Case) wasJustUnblocked() bool {
	const drainTime = time.Minute
	return slices.ContainsFunc(c.Lock.History, func(e inspect.Event) bool {
		return e.Kind == inspect.AlarmEnded && e.Why().Has(inspect.CauseBlocking) && c.at.Sub(e.At) < drainTime
	})
}

func (c explainedLock) whileChangingHands() (steps []Step) {
	if c.Suspect() && c.wasJustUnblocked() {
		steps = []Step{{Kind: StepWait, Advice: "The hold that blocked it has ended. Wait for the queue to drain."}}
	} else if c.Suspect() {
		steps = []Step{insteadOfRelease("If clients are slow, shorten the work under the lock, or split the lock by key")}
	}
	switch {
	case !c.Lock.OnRedis():
	case c.Suspect():
		steps = append(steps, c.follow("", "To follow its clients:", "1m"))
	case c.Demand.Any():
		const advice = "If clients are slow, compare their waits with the time for which they hold it."
		steps = append(steps, c.follow(advice, "To follow its clients:", "1m"))
	}
	return steps
}
