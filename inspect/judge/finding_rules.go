package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/evidence"
)

// rule says when a lock has a finding of the table in package evidence, and with which text. A finding
// whose severity depends on the case has several rules, of which the first that matches applies.
type rule struct {
	id           string
	severity     Severity
	when         func(*Case) bool
	text, advice func(*Case) string
}

var declaredDataRule = rule{evidence.FindingDeclaredData, Low, (*Case).declaredData,
	say("This key matches the data setting, so dlock release and the live view do not release it."), say(removeDataGlob)}

// rules has all findings about a lock that still exists. Conditions and sentences of
// more than a line are in finding_state.go and finding_ttl.go, findings about nodes
// in node_findings.go.
var rules = []rule{
	// Whether the key is a lock at all.
	{evidence.FindingPerhaps, Low, (*Case).seemsRecord, (*Case).recordText, say(teach)},
	{evidence.FindingPerhaps, Low, flagged(Perhaps), (*Case).possibleLockText, say(teach)},
	{evidence.FindingData, Low, flagged(Data), withIdentityReason("Not recognized as a lock: "), (*Case).dataAdvice},
	declaredDataRule,

	// Why no client holds the lock, or why that is not known.
	{evidence.FindingSplit, High, (*Case).inDoubt, say(doubtText), say(doubtAdvice)},
	{evidence.FindingSplit, High, stateIs(Split), (*Case).splitText, (*Case).splitAdvice},
	{evidence.FindingUnknown, Medium, (*Case).hasHiddenCopy, (*Case).hiddenCopyText, say(hiddenCopyAdvice)},
	{evidence.FindingUnknown, High, (*Case).contestedWithUnknownVotes,
		(*Case).contestedText, (*Case).unknownVotesAdvice},
	{evidence.FindingUnknown, High, (*Case).hasUnknownVotes, (*Case).unknownText, (*Case).unknownVotesAdvice},
	{evidence.FindingUnknown, Low, (*Case).hasPerNodeTokens, (*Case).perNodeTokensText,
		say("No other client can reach quorum in this state. Connect to each node separately to see its holder and release the lock.")},
	{evidence.FindingUnknown, Medium, stateIs(Unknown), (*Case).incomparableText,
		say("Identify which program this key belongs to before you rely on the lock.")},
	{evidence.FindingPartial, Low, (*Case).isStray, (*Case).strayText, (*Case).strayAdvice},
	{evidence.FindingPartial, Medium, stateIs(Partial), (*Case).partialText, (*Case).partialAdvice},

	// Its flags, and what single nodes have.
	{evidence.FindingNoExpiry, Low, func(c *Case) bool { return c.lock.Has(NoExpiry) && c.youngWithoutTTL() },
		func(c *Case) string { return c.lock.youngWithoutTTLText(c.now) }, say(youngWithoutTTLAdvice)},
	{evidence.FindingNoExpiry, Medium, (*Case).noTTLByDesign, (*Case).noExpiryText, (*Case).noTTLByDesignAdvice},
	{evidence.FindingNoExpiry, High, flagged(NoExpiry), (*Case).noExpiryText, (*Case).noExpiryAdvice},
	{evidence.FindingNoExpiryCopy, Low, func(c *Case) bool { return len(c.copiesWithoutTTL()) > 0 },
		(*Case).copiesWithoutTTLText,
		say("It will remain after the lock expires; release it then.")},
	{evidence.FindingBlocking, High, (*Case).blocks, (*Case).waitingText, say(seeProgress)},
	{evidence.FindingOverdue, Medium, func(c *Case) bool { return c.stuck.Overdue },
		ofStuck((*stuckCase).overdueText), ofStuck((*stuckCase).overdueAdvice)},
	{evidence.FindingUnrenewed, Medium, (*Case).blocksUnrenewed, ofStuck((*stuckCase).unrenewedText), say(unrenewedAdvice)},
	{evidence.FindingConvoy, Medium, func(c *Case) bool { return c.stuck.convoy() },
		ofStuck((*stuckCase).convoyText), ofStuck((*stuckCase).convoyAdvice)},
	{evidence.FindingLikelyWaiters, Medium, (*Case).stuckWithLikelyWaiters,
		say(polledText), say(seeProgress)},
	{evidence.FindingLikelyWaiters, Low, (*Case).polled, say(polledText), say(seeProgress)},
	{evidence.FindingRenewing, Low, (*Case).renewsLikeALeader, say("It is renewed on time, as the lock of a leader is."),
		say("That is normal for a leader. Otherwise check that the holder is making progress.")},
	{evidence.FindingUsuallyExpires, Low, (*Case).usuallyExpires, (*Case).usuallyExpiresText,
		say("That is harmless: the key's age does not mean that work is running.")},
	{evidence.FindingStuck, Low, (*Case).renewsLikeALeader, (*Case).stuckText, (*Case).stuckAdvice},
	{evidence.FindingStuck, Medium, (*Case).isStuckByDefault, (*Case).stuckText, (*Case).stuckAdvice},
	{evidence.FindingDegraded, Medium, (*Case).isHeldBesideStaleCopy, (*Case).staleVotesText, say(staleVotesAdvice)},
	{evidence.FindingDegraded, Medium, flagged(Degraded), (*Case).degradedText, (*Case).degradedAdvice},
	{evidence.FindingLeftover, Medium, (*Case).isHeldBesideStaleCopy, (*Case).staleCopyText, (*Case).leftoverAdvice},
	{evidence.FindingLeftover, Low, flagged(Leftover), (*Case).leftoverText, (*Case).leftoverAdvice},
	{evidence.FindingUnreadable, Low, func(c *Case) bool { return len(c.ballots.replying(Blind)) > 0 },
		(*Case).unreadableText,
		say("Grant the user GETRANGE or GET on the lock keys to see holders and compare votes.")},
	{evidence.FindingWrongType, Medium, func(c *Case) bool { return !c.held() && c.onlyWrongType() },
		(*Case).wrongTypeText, say(notOurs)},
	{evidence.FindingWrongType, Low, (*Case).anyWrongType, (*Case).wrongTypeText, say(notOurs)},
	{evidence.FindingAnonymous, Low, (*Case).heldAnonymously,
		say("Its library does not record holders, so the holder is unknown."), say("Check the programs that use it.")},
	{evidence.FindingCut, Low, func(c *Case) bool { return c.lock.MoreOwners() },
		(*Case).truncatedText, say("Use the program that created the key to see all of them.")},

	// A lock of several keys.
	{evidence.FindingParts, High, partsAre(func(p partCount) bool { return p.lost && p.tokens > 1 }), (*Case).partsText,
		say("Competing clients will retry; the keys expire unless renewed.")},
	{evidence.FindingParts, Medium, partsAre(func(p partCount) bool { return p.lost }), (*Case).partsText,
		say("Its holder has lost it or is acquiring it right now; the remaining keys will expire.")},
	{evidence.FindingParts, Low, partsAre(func(p partCount) bool { return p.tokens > 1 || p.keys < partsUsual }),
		(*Case).partsText, (*Case).partsAdvice},

	// Its age, TTL, renewals and waiters.
	{evidence.FindingLost, High, lostHoldIs(func(h *lostHold) bool { return !h.retaken && !h.possible }),
		(*Case).lostText, say(lostAdvice)},
	{evidence.FindingLost, Medium, lostHoldIs(func(h *lostHold) bool { return !h.retaken }),
		(*Case).lostText, say(lostAdvice)},
	{evidence.FindingRetaken, High, lostHoldIs(func(h *lostHold) bool { return h.retaken && !h.possible }),
		(*Case).lostText, say(overlapAdvice)},
	{evidence.FindingRetaken, Medium, lostHoldIs(func(h *lostHold) bool { return h.retaken }),
		(*Case).lostText, say(overlapAdvice)},
	{evidence.FindingRetaken, Medium, func(c *Case) bool { return c.retaken() != nil },
		(*Case).retakenText, (*Case).retakenAdvice},
	{evidence.FindingRetaken, Medium, (*Case).lostAndRetaken, (*Case).pastOverlapText, say(pastOverlapAdvice)},
	{evidence.FindingHot, Low, func(c *Case) bool { return c.hot }, say(hotText), say(hotAdvice)},
	{evidence.FindingHeldLong, Low, (*Case).heldLong, (*Case).heldLongText,
		say("Check what its holder is doing: this is unusual for this lock.")},
	{evidence.FindingRenewedForever, Low, (*Case).renewedForever, (*Case).renewedForeverText,
		say("Unless this lock is held intentionally, check whether its holder is still working.")},
	{evidence.FindingRenewalStopped, High, func(c *Case) bool { return c.stuck.Stalled },
		(*Case).renewalStoppedText, say(unrenewedAdvice)},
	{evidence.FindingRenewalStopped, Medium, func(c *Case) bool { return c.renewedRegularly() && c.renewalStopped() },
		(*Case).renewalStoppedText, (*Case).expiresAtAdvice},
	{evidence.FindingRenewalStopped, Low, (*Case).renewalStopped, (*Case).renewalStoppedText, (*Case).expiresAtAdvice},
	{evidence.FindingDefaultLife, Low, (*Case).mayHaveDefaultTTL, (*Case).defaultTTLText,
		say("Check if the task is still running: later runs are skipped while the key exists.")},
	{evidence.FindingTTLApart, Low, (*Case).ttlsKeepDiffering, (*Case).ttlsDifferText,
		say("Rely only on the quorum's TTL; look for nodes that respond slowly or miss renewals.")},
	{evidence.FindingWrongUnit, Medium, (*Case).wrongUnit, (*Case).wrongUnitText,
		say("Check the TTL in the program that acquires it; until that is fixed, the lock must be released manually if its holder dies.")},
	{evidence.FindingWaiters, Medium, (*Case).hasManyWaiters, (*Case).waitersText,
		say("Check that its holder is making progress; if it always takes this long, the critical section is too long.")},
	{evidence.FindingWaiting, Low, func(c *Case) bool { return c.lock.LongAwaited(c.now) && !c.blocks() },
		(*Case).waitingText,
		say("If this wait is longer than usual, check that the holder is making progress.")},

	// Peculiarities of its library.
	{evidence.FindingLingers, Low, (*Case).isRunMarker, (*Case).runMarkerText,
		say("That is harmless: the next run uses a different key.")},
	{evidence.FindingLingers, Low, func(c *Case) bool { return c.lock.Habits.Lingers && c.held() },
		ofLibrary("%s keeps the key after the work is done, by design."),
		say("The key's presence does not mean that work is running.")},
	{evidence.FindingEnqueued, Low, func(c *Case) bool { return c.lock.Habits.Enqueued && c.invitesRelease() },
		ofLibrary("%s acquires the lock when a job is queued, so its holder may not be running."),
		say("Look for the job in its queue before you release the lock.")},
	{evidence.FindingRecreates, Low, func(c *Case) bool { return c.lock.Habits.Recreates && c.invitesRelease() },
		ofLibrary("%s recreates a deleted key on the next renewal."),
		say("Stop the holder; a release alone does not free the lock while the holder is running.")},
	{evidence.FindingCareless, Low, func(c *Case) bool { return c.lock.Habits.Careless && c.invitesRelease() },
		ofLibrary("%s releases without checking the holder."),
		say("After a forced release, the previous holder can still release the next holder's lock.")},
}

const (
	teach       = "Identify the client that writes this key. To classify it, add a glob to \"locks\" or \"data\" in the config file."
	seeProgress = "Check that its holder is making progress. If not, stop the holder, " +
		"then release the lock or let it expire; a release alone does not stop the holder."
	notOurs = "It belongs to a library that dlock does not recognize, or is not a lock; dlock why KEY shows how to release it."
)

// findings returns the lock's findings, the most severe first.
func (c *Case) findings() (out []Finding) {
	if c.hot && !c.held() {
		// The state is that of one instant between two holds, and needs no explanation.
		hot := Finding{ID: evidence.FindingHot, Severity: Low, Text: hotText, Advice: hotAdvice}
		return c.withConvoy(c.withStaleCopy(append(c.overlapFindings(), hot)))
	}
	if c.lock.State == Expired {
		return c.withConvoy(c.withStaleCopy(c.withLeftover(c.goneFindings())))
	}
	rules := rules
	if !c.lock.OnRedis() {
		rules = listedRules
	}

	for i := range rules {
		r := &rules[i]
		isNewID := out == nil || out[len(out)-1].ID != r.id
		if isNewID && r.when(c) {
			out = append(out, c.finding(r))
		}
	}

	out = c.withRemarks(c.withStaleCopy(out))
	for n := range out {
		if !c.lock.IsCertain() {
			out[n].Severity = Low // a key that may be data raises no alarm
		}
	}
	slices.SortStableFunc(out, bySeverity)
	return out
}

// withConvoy adds that finding for a lock that was read between two holds.
func (c *Case) withConvoy(found []Finding) []Finding {
	if !c.stuck.convoy() || !c.lock.IsCertain() {
		return found
	}
	found = append(found, c.stuck.convoyFinding())
	slices.SortStableFunc(found, bySeverity)
	return found
}

func bySeverity(a, b Finding) int { return a.Severity.Rank() - b.Severity.Rank() }

func (c *Case) finding(r *rule) Finding {
	f := Finding{ID: r.id, Severity: r.severity, Text: r.text(c), Advice: r.advice(c)}
	if r.id == evidence.FindingWaiters && c.growing() {
		f.Growing = true
		f.Undated = f.Text
		f.Text = strings.TrimSuffix(f.Text, ".") + keepsGrowing + "."
	}
	switch r.id {
	case evidence.FindingStuck:
		f.Threshold = c.StuckAfter.Truncate(time.Millisecond)
	case evidence.FindingRenewalStopped:
		f.Unconfirmed = r.severity == High // the holder may only be paused
	case evidence.FindingRetaken:
		f.RenewalsStopped = c.retakenDespiteRenewals()
	case evidence.FindingDegraded:
		f.At = c.lackingNodesQuarantinedAt()
		f.Excused = f.At != 0
	case evidence.FindingPartial:
		f = c.withStrayMark(f)
	case evidence.FindingConvoy:
		f.At = c.stuck.convoyLastSeen()
	}
	return f
}

func say(sentence string) func(*Case) string { return func(*Case) string { return sentence } }

func ofStuck(text func(*stuckCase) string) func(*Case) string {
	return func(c *Case) string { return text(&c.stuck) }
}

// ofLibrary is a sentence with the name of the lock's library in it.
func ofLibrary(format string) func(*Case) string {
	return func(c *Case) string { return fmt.Sprintf(format, c.lock.libraryPhrase()) }
}

func flagged(f Flag) func(*Case) bool { return func(c *Case) bool { return c.lock.Has(f) } }

// stateIs leaves out a lock whose state is explained by the type of its key.
func stateIs(s State) func(*Case) bool {
	return func(c *Case) bool { return c.lock.State == s && !c.onlyWrongType() }
}

func (c *Case) held() bool { return c.lock.State == Held }

func (c *Case) heldAnonymously() bool {
	namesNoHolder := c.lock.Anonymous && len(c.lock.Owners) == 0
	return c.held() && namesNoHolder && !c.anyWrongType()
}

func (c *Case) contestedWithUnknownVotes() bool { return c.hasUnknownVotes() && c.lock.Contested() }

func (c *Case) stuckWithLikelyWaiters() bool {
	return c.lock.Has(Stuck) && c.polled() && !c.renewsLikeALeader()
}

func (c *Case) lostAndRetaken() bool {
	h := c.lost()
	return h != nil && h.retaken
}

func (c *Case) ttlsKeepDiffering() bool {
	return c.held() && c.track.ttlDifferSamples >= minTTLDifferSamples
}

// invitesRelease reports whether a person may be about to release the lock.
func (c *Case) invitesRelease() bool {
	if !c.held() {
		return false
	}
	return c.lock.Has(Stuck) || c.lock.Has(NoExpiry) && !c.youngWithoutTTL()
}
