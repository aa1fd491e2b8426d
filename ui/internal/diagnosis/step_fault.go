package diagnosis

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/release/policy"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/mute"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// fixFault returns the steps for any problem other than a stuck hold.
func (c explainedLock) fixFault() []Step {
	step := c.fixCause()
	switch c.Hold.Name {
	case inspect.StatusDeadlock:
		return []Step{c.endDeadlock()}
	case inspect.StatusSplit:
		return []Step{c.endSplit()}
	case inspect.StatusPartial, inspect.StatusNoExpiry:
		return []Step{c.endPartial()}
	case inspect.StatusUnknown:
		return c.endUnknown(step)
	case inspect.StatusLost, inspect.StatusTwoHolders:
		const check = "Check if the holder is still running, and stop it: other clients can now acquire the lock."
		step.Kind = StepCheck
		step.Advice = cmp.Or(step.Advice, check) // a recording by an older dlock may lack the finding with the advice
	}
	if !c.Lock.OnRedis() {
		return []Step{step}
	}
	if c.Hold.Name == inspect.StatusConvoy { // the queue still exists, so trace this key and not its whole group
		return []Step{step, c.follow("", "To follow its clients:", "1m")}
	}
	return []Step{step, c.followGroup("", "To follow its clients:", "1m")}
}

// endDeadlock is the step for a deadlock. It advises a fixed order of acquisitions, unless the holder waits for its own
// lock.
func (c explainedLock) endDeadlock() Step {
	const fixOrder = ", and fix the order in which the code acquires these locks"
	const fixReentry = ", and do not acquire the lock again while holding it"
	step := Step{
		Kind:     StepCheck,
		Advice:   "Stop one holder, such as " + c.deadlocked() + fixOrder + ".",
		Lead:     "Once it has stopped, check the lock that it leaves behind:",
		Commands: c.Why(c.Lock.ID.Key),
		Short:    "Stop one holder" + fixOrder,
	}
	if c.Holder.WaitsFor == c.Lock.ID.Key {
		step.Advice = "Stop " + c.deadlocked() + fixReentry + "."
		step.Short = "Stop its holder" + fixReentry
	}
	return step
}

// endUnknown returns the steps for a lock whose state is unknown: the given fix, and a release if the nodes store
// different tokens.
func (c explainedLock) endUnknown(fix Step) []Step {
	fix.Advice = cmp.Or(fix.Advice, "Restore the nodes that lack its token.")
	if c.Lock.OnRedis() && c.Lock.Disputed() && !c.FreesItself {
		return []Step{fix, c.endSplit()}
	}
	return []Step{fix}
}

// fixCause is the step that advises how to remove the cause of the lock's problem. Its text normally comes from the
// finding that explains the problem.
func (c explainedLock) fixCause() Step {
	if c.queuesBehindExpiries() {
		return askForRelease()
	}
	step := Step{Kind: StepFix, Advice: c.causeAdvice(), Short: c.shortAdvice()}
	step.Background = onlyIf(step.Short != "", step.Advice)
	return step
}

// OverdueAge is the age at which a hold of the lock's group is overdue, in whole minutes, as the value for
// --if-held-for.
func (c Case) OverdueAge() string { return strconv.Itoa(int(c.overdueAge().Minutes())) + "m" }

func (c Case) overdueAge() time.Duration {
	stated, _ := c.Lock.Stated.Limit()
	return text.RoundUp(max(time.Minute, cmp.Or(stated, c.Usual.Limit)), time.Minute)
}

// endLeak returns the steps for a leak, usually one dlock release for all overdue locks of the group. That command gets
// --watch, so that it measures how long each lock stays held. It could not prove the ages otherwise: most are only
// estimates, and this run's reads have reset the keys' idle times in Redis.
func (c explainedLock) endLeak() []Step {
	group := groupOf(c.Snapshot, c.Lock)
	glob := mute.GlobOf(group)
	conditions := []string{"--if-held-for", c.OverdueAge(), "--watch"}
	if !policy.Allows(c.Lock, policy.InList) {
		return c.endLeakOfPossibleData(glob)
	}
	left, expires := c.Lock.Expiry.Remaining(c.now)
	if c.Named && expires && left < c.overdueAge() { // the named lock would expire before --watch ends
		return append(c.endHold(), c.fixCause())
	}
	if c.matchesOtherLimits(glob) {
		return c.endLeakWithOtherLimits(glob)
	}
	if c.Lock.Stated == nil && c.matchesOtherGroups(glob, group) { // the other groups' holds may normally be longer
		conditions = append(conditions, "--if-overdue")
	}

	releases := cmdline.ReleaseList(c.Lock, glob, conditions, c.Snapshot.Target, c.Access)
	advice := words.Join(" ", c.causeAdvice(), releases.Note)
	if releases.NeedsPrimary {
		const short = "Check that their holders are gone, and release them on the primary"
		return []Step{{Kind: StepFix, Advice: advice, Short: short, Background: advice}}
	}
	lead := "This watches them for " + text.Clean(c.OverdueAge()) + ", lists those that stay, and asks:"
	short := text.Safe("Check that their holders are gone")
	if c.Lock.MayBeStated { // the release leaves such locks out
		short = "State the real glob, check their holders"
	}
	return []Step{{
		Kind:       StepReleaseLeak,
		Advice:     advice,
		Commands:   releases.Commands,
		Lead:       lead,
		Short:      short,
		Background: advice,
	}}
}

// endLeakOfPossibleData returns the steps for a leak of keys that may be data, such as the keys with which a job queue
// detects duplicates. A release by glob skips such keys, so the steps release a single key, and say how to declare the
// rest as locks.
func (c explainedLock) endLeakOfPossibleData(glob string) []Step {
	const check = "Make sure in the code that these keys are locks, not data, and that their holders are gone."
	var which text.Safe = "one of them"
	switch {
	case c.Named: // release only the named lock, since the user will check only that lock's holder
		if c.asked != nil && c.asked.Hold.Name == inspect.StatusLeaked {
			c.Case = *c.asked
		}
		which = "only " + c.Voice.Key(c.Lock.ID.Key)
	case c.leak != nil && c.leak.mostWanted.Demand.Any():
		c.Case = c.leak.mostWanted
		which = "the one that clients want most"
	}

	releases := c.releases()
	one := c.withoutRelease(check, releases)
	if len(releases.Commands) > 0 {
		one = Step{
			Kind:       StepRelease,
			Advice:     words.Join(" ", check, releases.Note),
			Short:      "Check that the key is a lock, and that its holder is gone",
			Background: releases.Note,
			Lead:       "This releases " + which + ":",
			Commands:   releases.Commands,
		}
	}

	declare := "To release the rest together, declare them as locks: put locks = [" + text.Clean(strconv.Quote(glob)) +
		"] under [profile.NAME] in the config file (see dlock config), and repeat this with --profile NAME."
	return []Step{one, {Kind: StepFix, Advice: declare}}
}

// matchesOtherGroups reports whether the glob of a group covers others too, as lock:job:* does lock:job:export:7.
func (w Writer) matchesOtherGroups(glob, group string) bool {
	isOtherLock := func(l *inspect.Lock) bool { return groupOf(w.Snapshot, l) != group }
	isOtherGroup := func(g *inspect.Group) bool { return g.Pattern != group && dialect.GlobMatches(glob, g.Pattern) }
	return w.globMatchesLock(glob, isOtherLock) || slices.ContainsFunc(w.Snapshot.Groups, isOtherGroup)
}

// endPartial is the step for a token without a quorum, which stays until it expires or is released.
func (c explainedLock) endPartial() Step {
	const check = "Check that the holder is not running."
	releases := c.releases()
	switch {
	case !c.Lock.Expiry.Never:
		advice := cmp.Or(c.causeAdvice(), words.Join(" ", check, c.untilExpiry()))
		short := text.Safe("Check its client, and let the copies expire")
		shards := ShardsHint(c.Snapshot)
		if shards != "" {
			short = "Check its client. If the nodes are shards, inspect one at a time"
		}
		return Step{Kind: StepWait, Advice: advice, Short: short, Background: words.Join(" ", shards, advice)}
	case len(releases.Commands) == 0:
		return c.withoutRelease(check, releases)
	}
	return Step{
		Kind:       StepRelease,
		Advice:     words.Join(" ", c.dataWarning(), check, releases.Note),
		Lead:       "Then:",
		Commands:   releases.Commands,
		Short:      "Check that the holder is not running",
		Background: releases.Note,
	}
}

const checkSplitHolders = "Check that none of its holders is running."

// splitSummary is the advice on a lock whose nodes store different tokens, for a list of problems. Such a list does not
// print the release command, so the advice omits the notes that [explainedLock.endSplit] has about that command.
func (c explainedLock) splitSummary() text.Safe {
	step := c.endSplit()
	if step.Kind == StepRelease {
		return words.Join(" ", c.dataWarning(), checkSplitHolders)
	}
	return step.Advice
}

// endSplit is the step for a lock whose nodes store different tokens. It offers their release, unless a holder is seen
// to be alive, or one more minute of watching would show either a renewal or an expiry.
func (c explainedLock) endSplit() Step {
	switch {
	case c.Holder.Alive():
		sign := text.Safe("its connection is open")
		if c.Holder.Renews() {
			sign = "a token was renewed " + words.Coarse(c.now, c.now.Add(-c.Holder.Quiet)) + " ago"
		}
		running := "At least one of its holders appears to be running: " + sign + ". " + releaseDoesNotStop
		return Step{
			Kind:       StepCheck,
			Advice:     running + " Stop its holders.",
			Background: running,
			Lead:       "Then check again:",
			Commands:   c.Why(c.Lock.ID.Key),
			Short:      "Stop its holders: at least one appears to be running",
		}
	case c.splitMayBeRenewed() && c.FreesItself:
		return c.waitAMinute("Within a minute a token expires, or a renewal shows that its holder is running.")
	}
	releases := c.releases()
	if len(releases.Commands) == 0 {
		return c.withoutRelease(checkSplitHolders, releases)
	}
	return Step{
		Kind:       StepRelease,
		Advice:     words.Join(" ", c.dataWarning(), checkSplitHolders, releases.Note),
		Lead:       "Then:",
		Commands:   releases.Commands,
		Short:      "Check that none of its holders is running",
		Background: releases.Note,
	}
}

// withoutRelease is the step for a Redis lock for which dlock can offer no release command. It says why not, and how
// else the lock ends, such as by its TTL. check is the advice to check the holder, with which the step begins.
func (c explainedLock) withoutRelease(check text.Safe, releases cmdline.Releases) Step {
	kind := StepWait
	end := c.untilExpiry()
	short := text.Safe("Wait for it to expire")
	switch {
	case releases.NeedsPrimary && !c.mayBeLeftToExpire():
		kind = StepFix
		short = "Inspect it on the primary, since this server is a replica"
		if c.Class() == Problem {
			short = "Check its holder, and release it on the primary"
		}
	case end == "":
		kind = StepFix
		short = "Check its holder, and remove it with the program that created it"
		end = "It does not expire, so remove it with the program that created it."
	}
	advice := words.Join(" ", check, releases.Note, releases.Refusal, end)
	return Step{Kind: kind, Advice: advice, Short: short, Background: advice}
}

// untilExpiry is a sentence on how soon the lock expires unless it is renewed, or "" if it is not known to expire.
func (c explainedLock) untilExpiry() text.Safe {
	left, expires := c.Lock.Ends().Remaining(c.now)
	return onlyIf(expires, "Unless it is renewed, it expires in "+text.Brief(left)+".")
}
