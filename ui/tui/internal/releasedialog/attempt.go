package releasedialog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/inspect/release/policy"
	"dlock/inspect/timeorder"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// attempt is one lock in the release dialog: whose token is meant, whether the newest read still
// allows the release, and the release's outcome.
type attempt struct {
	stage stage
	id    inspect.ID
	// token is the token that stood on the screen when the key was pressed, or was
	// chosen in the dialog. No other token is ever sent.
	token  string
	chosen bool // the token is one of several that claim the lock
	// lock is the newest fresh read; history is the lock as the live
	// watching knows it, which has renewals a single read cannot show.
	lock, history inspect.Lock
	why           text.Safe // why the lock is left alone, "" if it is not
	release.Hold
	// In a release by age, firstRead is what that age was first checked on.
	firstRead *inspect.Lock
	evidence  release.Evidence
	leftOut   release.Reason
	// confirmed is the plan that the user has confirmed, until it is sent.
	confirmed *inspect.Plan

	pending  int // id of the execution that is awaited
	result   inspect.Result
	auditErr text.Safe
}

// stage is how far an attempt has come. Reads count only before stageRefused.
type stage int

const (
	stageUnread    stage = iota // the first read is in flight
	stageUndecided              // several tokens may be meant
	stageReady                  // the plan may be sent
	stageDoubtful               // the newest read was not good enough; the next may be
	stageRefused                // there never was a plan
	stageOvertaken              // the hold that the plan is about has ended
	stageSent                   // the plan was sent
	stageDone                   // the result is there
)

// wasFree is in the past tense because it stays on the screen while a waiter may acquire the lock.
const wasFree text.Safe = "the lock was free when checked"

// onRead takes a fresh read of the lock, nil if the read does not list the lock.
// doubt is why the read as a whole is not good enough to act on.
func (t *attempt) onRead(l *inspect.Lock, doubt text.Safe) {
	switch {
	case t.stage >= stageRefused:
	case doubt != "":
		t.stop(stageDoubtful, doubt)
	case whyNoHolder(l) != "":
		t.stop(stageOvertaken, whyNoHolder(l))
	case t.stage == stageUndecided, t.stage == stageUnread && t.needsChoice(l):
		t.stage = stageUndecided
		t.lock = *l
	default:
		if t.stage == stageUnread && t.token == "" {
			// The screen showed no owner, or several; the fresh read shows one,
			// and the dialog shows that owner before anything can be pressed.
			t.token = lockinfo.SoleToken(l)
		}
		t.prepare(l)
	}
}

// needsChoice reports whether the user has to say which of the lock's tokens is meant.
func (t *attempt) needsChoice(l *inspect.Lock) bool {
	return l.Disputed() || t.token == "" && len(l.Holders()) > 1
}

// prepare plans the release, unless the lock has a new holder.
func (t *attempt) prepare(l *inspect.Lock) {
	if why := t.whyChanged(l); why != "" {
		t.stop(stageOvertaken, why)
		return
	}
	t.lock = *l
	if err := t.Read(l, t.token); err != nil {
		t.stop(stageOvertaken, reason(err))
		return
	}
	t.stage = stageReady
	t.why = ""
}

// onWatched takes the lock as the live view knows it, which may show a new hold between two reads.
func (t *attempt) onWatched(l *inspect.Lock, mayAsk bool) {
	// The snapshot may be older than the read, so only another token shows a new hold.
	o, _ := l.Holder()
	lacksToken := t.token != "" && lockinfo.OwnerIndex(l.Owners, t.token) < 0
	if t.why == wasFree && l.State == inspect.Held && lacksToken {
		t.why = reacquired(o)
	}
	if t.stage != stageReady && t.stage != stageDoubtful {
		return
	}
	if err := t.Polled(l, mayAsk); err != nil {
		t.stop(stageOvertaken, reason(err))
	}
}

// choices counts the rows to choose from: the owners, and for a split lock or an unknown hash one
// more for all of them.
func (t *attempt) choices() int {
	if t.lock.Disputed() && !t.mayBeData() || t.lock.IsUnknownHash() {
		return len(t.lock.Owners) + 1
	}
	return len(t.lock.Owners)
}

// mayBeData asks both: watching knows how long the key has lived, and the fresh read what it holds now.
func (t *attempt) mayBeData() bool { return t.lock.MayBeData() || t.history.MayBeData() }

// fitsList reports whether the key may be released together with others, for which its use alone is not enough.
func (t *attempt) fitsList() bool {
	return policy.Allows(&t.lock, policy.InList) && policy.Allows(&t.history, policy.InList)
}

// caution is what has happened to the hold since it was shown, if the user has to decide about it.
func (t *attempt) caution() text.Safe {
	if t.Changed() && t.stage == stageReady {
		return words.WhatChanged(t.Shown, t.Change)
	}
	unguarded := t.stage == stageReady && t.Unguarded()
	return fn.OnlyIf(unguarded, "Its key cannot be watched, so it may have a new holder with the same value.")
}

func (t *attempt) asHold() *release.Hold { return &t.Hold }

func (t *attempt) bothOrAll() text.Safe {
	if len(t.lock.Owners) == 2 {
		return "both"
	}
	return "all"
}

// of is the attempt for an owner that was chosen.
func (t *attempt) of(o inspect.Owner) attempt {
	one := *t
	one.token = o.Token
	one.chosen = true
	one.prepare(&t.lock)
	return one
}

// stop leaves the lock alone. An attempt that has no plan yet gets no second try.
func (t *attempt) stop(s stage, why text.Safe) {
	if t.stage < stageReady {
		s = stageRefused
	}
	t.stage = s
	t.why = why
}

// whyUnreliable is why a read is not good enough to act on, "" if the read is.
func whyUnreliable(s inspect.Snapshot, err error) text.Safe {
	t := s.Target
	switch {
	case len(t.Nodes) == 1 && !s.Quorum().CanReadSome():
		return "cannot read from the server to verify the holder"
	case len(t.Nodes) > 0 && !s.Quorum().CanReadSome():
		replied := words.Number(t.Up()) + " of " + words.Number(len(t.Nodes))
		return "no quorum (" + replied + " nodes replied, " + words.Number(t.Quorum) + " required)"
	case errors.Is(err, context.DeadlineExceeded):
		return "timed out rechecking the lock; try again"
	case err != nil:
		return "could not recheck the lock: " + reason(err)
	}
	return ""
}

// whyNoHolder is why a lock has no token that could be released, "" if it has.
func whyNoHolder(l *inspect.Lock) text.Safe {
	if l == nil || l.State == inspect.Expired {
		return wasFree
	}
	if _, ok := l.Holder(); ok {
		return ""
	}
	if l.State == inspect.Unknown && !lockinfo.HasCopies(l) {
		return "not found on any reachable node, but some nodes are unreachable"
	}
	_, err := inspect.PlanRelease(*l, "")
	if err == nil {
		err = inspect.ErrCannotRelease{Reason: "no node reports its holder"}
	}
	return reason(err)
}

// whyChanged is why the token is no longer the one to release, "" if it still is.
func (t *attempt) whyChanged(l *inspect.Lock) text.Safe {
	switch holder, _ := l.Holder(); {
	case t.chosen:
		return fn.OnlyIf(lockinfo.OwnerIndex(l.Owners, t.token) < 0, "the selected token is no longer on any node")
	case holder.Token != t.token && lockinfo.OwnerIndex(l.Holders(), t.token) < 0:
		return reacquired(holder)
	}
	return fn.OnlyIf(l.Disputed(), "a second client now claims the lock, so its holder is unclear")
}

func reacquired(by inspect.Owner) text.Safe {
	c := lockdesc.ClientNamed(by.Name, by.Token)
	return "the holder changed" + fn.OnlyIf(c.IsKnown(), " (reacquired by "+c.Who(lockdesc.Format{Live: true})+")")
}

// reason is an error's text as part of a sentence of ours.
func reason(err error) text.Safe { return words.Prose(strings.TrimSuffix(err.Error(), ".")) }

// settled reports whether the token no longer holds the lock, by this release or otherwise.
func (t *attempt) settled() bool {
	final := []inspect.Outcome{inspect.OutReleased, inspect.OutAlreadyGone, inspect.OutChanged}
	return t.stage == stageDone && slices.Contains(final, t.result.Outcome) && !t.result.NeedsReconfirmation()
}

// leftForChange reports whether the lock was not released because its hold has or may have changed.
// Another dialog would know nothing of that, and would present the new hold as the one that was meant.
func (t *attempt) leftForChange() bool {
	if t.stage == stageDone {
		return release.StoppedInUse(&t.result)
	}
	return t.stage == stageOvertaken || t.MayBeInUse()
}

// owner is the owner whose token is to be deleted.
func (t *attempt) owner() inspect.Owner {
	if i := lockinfo.OwnerIndex(t.lock.Owners, t.token); i >= 0 {
		return t.lock.Owners[i]
	}
	return inspect.Owner{Token: t.token, Name: t.Plan.Owner}
}

// recipients are the nodes that the plan has something for.
func (t *attempt) recipients() (nodes []string) {
	for _, s := range t.Plan.Steps {
		if s.Send && !slices.Contains(nodes, s.Node) {
			nodes = append(nodes, s.Node)
		}
	}
	return nodes
}

// release is the result with the lock before it, and as watching knows the lock by now.
func (t *attempt) release() *words.Release {
	return &words.Release{Result: t.result, Before: t.lock, After: t.history}
}

// facts is the fresh read with the history that only watching knows, as long
// as both are about the same owner.
func (t *attempt) facts() inspect.Lock {
	l := t.withHistory()
	if t.Plan.NeedsGuard() { // polling does not see such a lock change hands
		l.HeldSince = time.Time{}
		l.Idle = inspect.Maybe[time.Duration]{}
	}
	return l
}

func (t *attempt) withHistory() inspect.Lock {
	l := t.lock
	o, ok := t.history.Holder()
	if !ok || o.Token != t.token {
		return l
	}
	if t.history.Renewals > l.Renewals {
		l.Renewals = t.history.Renewals
		l.LastRenewal = t.history.LastRenewal
	}
	if l.HeldSince.IsZero() || !t.history.HeldSince.IsZero() && t.history.HeldSince.Before(l.HeldSince) {
		l.TakeAge(&t.history)
	}
	l.RenewalPeriod = cmp.Or(t.history.RenewalPeriod, l.RenewalPeriod)
	if t.history.Has(inspect.Stuck) && !l.Has(inspect.Stuck) {
		l.Flags = append(slices.Clone(l.Flags), inspect.Stuck)
	}
	l.FullTTL = max(l.FullTTL, t.history.FullTTL)
	l.History = t.history.History
	if !l.Idle.Known {
		l.Idle = t.history.Idle
	}
	return l
}

// describe words the hold that is to be released, as of the newest read: a renewal after that
// cannot have been seen yet.
func (t *attempt) describe(sc *screen.Context, readAt time.Time) (words.Briefing, words.Description) {
	l := t.facts()
	o := t.owner()
	if l.Disputed() {
		// Only this token's copies are released.
		l.State = inspect.Partial
		l.Owners = []inspect.Owner{o}
		l.Expiry = o.Expiry
	}
	b := words.Briefing{Voice: sc.Voice(), Snapshot: &inspect.Snapshot{At: timeorder.Later(readAt, sc.Snap.At)}, Now: sc.Wall}
	return b, words.Describe(b, new(l.WithoutEstimates(b.Snapshot.At)))
}

// age is the one that the list and the details show. It says so if that is not proven.
func (t *attempt) age(b words.Briefing) text.Safe {
	shown := t.withHistory()
	switch {
	case t.Change == inspect.ChangeWritten && t.Shown.Weak:
		return "may be a new hold"
	case shown.State != inspect.Held && shown.HeldSince.IsZero():
		return ""
	}
	proven := t.facts().WithoutEstimates(b.Snapshot.At)
	if lockinfo.SoleToken(&t.history) == t.token {
		shown.EstimatedSince = t.history.EstimatedSince
	}
	shown = shown.WithoutEarlierHolders(b.Snapshot.At)
	return lockdesc.AgeOf(&shown, b.Now).ProvenOrEstimated(lockdesc.AgeOf(&proven, b.Now))
}

// alive says whether the holder is alive, in the words of the lock list. active reports a renewal
// or an acquisition within the last TTL: no proof that it is alive, but a reason to warn. An acquisition
// is none if the hold has since stayed unchanged for the age that the user chose.
func (t *attempt) alive(sc *screen.Context, readAt time.Time) (message text.Safe, active bool) {
	b, d := t.describe(sc, readAt)
	l := t.facts()
	at := b.Snapshot.At
	last := l.LastRenewal
	if last.IsZero() && !l.HeldIsMinimum && t.evidence.Lock == nil {
		last = l.HeldSince
	}
	recent := !last.IsZero() && !l.Expiry.Never && at.Sub(last) <= cmp.Or(l.FullTTL, 10*time.Second)
	return d.Of(words.FactLiveness).Short, l.Sign(at).Alive() || !l.Sign(at).Silent() && recent
}

func (t *attempt) hold() holder.Hold {
	h := screen.HoldOf(&t.lock, t.owner())
	h.ID = t.id
	return h
}

// endingFacts is what the user should read before a session or a lease is ended.
func (t *attempt) endingFacts(sc *screen.Context, p *draw.Page) {
	if len(t.Plan.Also) > 0 {
		p.Labelled(sc.Weak, sc.Strong, "ALSO", "releases "+screen.Live.Also(&t.Plan, len(t.Plan.Also)))
	}
	for i, s := range t.Plan.Warnings {
		p.Labelled(sc.Weak, sc.Plain, fn.OnlyIf(i == 0, "WARNING"), words.Prose(s))
	}
}
