package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// This file has the rules that differ for stores other than Redis, which report each lock as a listing.

// Told has the store-specific details of a [Lock]. Its strings are raw bytes.
type Told struct {
	Details []evidence.Detail
	// Does is a clause that describes the effect of releasing the store's first holder, which Details begin
	// with. If there is no release, Refusal says why.
	Does, Refusal string

	data []string // [Rules.Data]
}

// Equal compares two values, either of which may be nil.
func (t *Told) Equal(o *Told) bool {
	if t == nil || o == nil {
		return t == o
	}
	return t.Does == o.Does && t.Refusal == o.Refusal && slices.Equal(t.Details, o.Details)
}

func (l *Lock) OnRedis() bool { return l.Habits.Store == dialect.Redis }

func (t Target) OnRedis() bool { return t.Store == dialect.Redis }

// hasStoreFault reports whether a lock in a store other than Redis has a finding of high severity.
func (l *Lock) hasStoreFault() bool {
	return !l.OnRedis() && len(l.Findings) > 0 && l.Findings[0].Severity == High
}

// isElection reports whether the lock is a leader election, whose waiters stand by for as long as the leader lives.
func (l *Lock) isElection() bool { return l.Kind == dialect.Election }

// lastsWithSession reports whether the holder's open connection keeps the lock, as renewals keep a leader's on Redis.
func (l *Lock) lastsWithSession() bool {
	return l.Habits.Session && !l.hasFinding(evidence.FindingPoolerLeak)
}

// listing is the report that the lock was built from. It is nil on Redis, and in a recording.
func (l *Lock) listing() *evidence.Listing {
	if l.OnRedis() || len(l.Copies) != 1 {
		return nil
	}
	return l.Copies[0].read.Recognised().Listing
}

// EndStatement is the SQL that ends the holder's long-running statement. It is "" if there is none, and in a recording.
func (l *Lock) EndStatement() string {
	listing := l.listing()
	if listing == nil || l.State != Held {
		return ""
	}
	return listing.EndStatement
}

// HolderSession is the SQL session of the lock's only holder. It is zero for other locks, and in a recording.
func (l *Lock) HolderSession() evidence.SQLSession {
	listing := l.listing()
	if listing == nil || l.State != Held {
		return evidence.SQLSession{}
	}
	return listing.OnlyHolder
}

// AdvisoryName is the name from which the number in the lock's key was derived. It is "" if unknown,
// and in a recording.
func (l *Lock) AdvisoryName() string {
	listing := l.listing()
	if listing == nil {
		return ""
	}
	return listing.Name
}

// listing is the store's current report of the lock. It is nil if there is none, and on Redis.
func (c *Case) listing() *evidence.Listing {
	if c.Store == dialect.Redis || !c.ballots[0].Answers {
		return nil
	}
	return c.ballots[0].Sample.Reading.Recognised().Listing
}

// bySession reports whether the hold needs no TTL, since it ends with a connection.
func (c *Case) bySession() bool {
	listing := c.listing()
	return listing != nil && listing.Session
}

// isRowLock reports whether the lock is of a kind that is visible only while it has waiters, such as a row lock.
func (c *Case) isRowLock() bool {
	if listing := c.listing(); listing != nil {
		return dialect.ListedWhileAwaited(listing.Kind)
	}
	return c.Store != dialect.Redis && dialect.ListedWhileAwaited(c.track.lastRead.Recognised().Kind)
}

func (c *Case) fillStoreDetails() {
	l := c.lock
	listing := c.listing()
	l.Habits.Store = c.Store
	l.Resource = l.ID.Key
	if listing == nil {
		return
	}
	if listing.Anonymous {
		l.describe(c.ballots[0].Sample.Reading)
	}
	l.Told = &Told{Details: listing.Details, Refusal: listing.Refusal, data: c.Data}
	if len(listing.Holders) > 0 {
		end, refusal := l.ending(listing, listing.Holders[0])
		if refusal != "" {
			l.Told.Refusal = refusal
		} else {
			l.Told.Does = end.Does
		}
	}
}

// ending returns how to release a holder, or why that is refused. A release ends the holder's whole session
// or lease, so no key of that may be declared data.
func (l *Lock) ending(listing *evidence.Listing, h dialect.Holder) (end evidence.Ending, refusal string) {
	refusal = l.dataRefusal() // first, since the store's own refusal may say how to delete the key by hand
	if refusal != "" {
		return end, refusal
	}
	end, err := listing.End(h)
	switch {
	case err != nil:
		return end, err.Error()
	case l.Told == nil || len(l.Told.data) == 0:
		return end, ""
	}
	for _, key := range end.Also {
		name := key
		if listing.Store == dialect.Etcd {
			name = key[:max(0, strings.LastIndexByte(key, '/'))] // the lock NAME has the key NAME/LEASE
		}
		if dialect.MatchesData(l.Told.data, key) || dialect.MatchesData(l.Told.data, name) {
			return evidence.Ending{}, fmt.Sprintf("the release would also remove %s, which the data setting in the config marks as data.",
				dialect.Quote(key))
		}
	}
	return end, ""
}

// dataRefusal says that the lock's own keys are declared data, or is "".
func (l *Lock) dataRefusal() string {
	switch {
	case l.Told == nil:
	case dialect.MatchesData(l.Told.data, l.ID.Key):
		return whyDeclaredData
	case l.Habits.Store == dialect.Etcd && dialect.MatchesData(l.Told.data, l.ID.Key+"/"): // as NAME/* does
		return "the data setting in the config marks the keys of this lock as data."
	}
	return ""
}

// listedSince is when the tracked holder already had the lock according to its store, or zero if unknown.
func (c *Case) listedSince() time.Time {
	listing := c.listing()
	if listing == nil {
		return time.Time{}
	}
	at := listing.HeldBy[c.track.tracked.token]
	if offset := c.ballots[0].Node.ClockOffset; offset.Known && !at.IsZero() {
		return at.Add(-offset.Value.Round(time.Second)) // rounding keeps the age from jittering
	}
	return at
}

// rememberListed keeps the earliest such time, since PostgreSQL's advances with each query of the holder.
func (c *Case) rememberListed() {
	recorded := c.listedSince()
	if recorded.IsZero() || recorded.After(c.now) {
		return
	}
	tr := c.track
	at := evidence.MomentOf(recorded)
	// A row lock is held before it is visible. Any other hold began after the lock was last seen without it.
	if at >= tr.start[pollWithout] || c.isRowLock() {
		tr.start.tighten(earlierSighting, recorded)
	}
}

// AwaitedUntimed reports whether the lock has waiters in a store that does not report wait times.
func (l *Lock) AwaitedUntimed() bool {
	if l.OnRedis() || l.isElection() {
		return false
	}
	return l.Waiters.Value > 0 && l.WaitingSince().IsZero()
}

func (c *Case) untimedText() string {
	text := c.waitingText() + " " + c.Store.Name() + " does not report wait times"
	if c.lock.HeldSince.IsZero() || c.lock.HeldIsMinimum {
		text += " or the lock's age"
	}
	return text + "."
}

// listedRules are the findings about locks in stores other than Redis.
var listedRules = []rule{
	declaredDataRule,
	{evidence.FindingUnknown, High, stateIs(Unknown), func(c *Case) string {
		return fmt.Sprintf("%s does not report whether the lock is held: %s.", c.Store.Name(), clip(c.lock.Copies[0].Error))
	}, say("The lock may still be held; fix the cause and retry.")},
	{evidence.FindingNoExpiry, High, flagged(NoExpiry),
		say("This lock is not tied to a session or lease, so it never expires."),
		say("Identify which program left the lock behind.")},
	{evidence.FindingBlocking, High, func(c *Case) bool { return c.lock.Blocking() }, (*Case).waitingText, say(stopHolder)},
	{evidence.FindingOverdue, Medium, func(c *Case) bool { return c.stuck.Overdue },
		ofStuck((*stuckCase).overdueText), say(stopHolder)},
	{evidence.FindingStuck, Medium, (*Case).isStuckByDefault, (*Case).stuckText,
		say("This is normal for a leader. For any other holder, check what it is doing.")},
	{evidence.FindingHeldLong, Medium, (*Case).heldLong, (*Case).heldLongText, say(stopHolder)},
	{evidence.FindingRenewalStopped, Medium, (*Case).renewalStopped, (*Case).renewalStoppedText, (*Case).expiresAtAdvice},
	{evidence.FindingWaiters, Medium, (*Case).hasManyWaiters, (*Case).waitersText, say(stopHolder)},
	{evidence.FindingWaiting, Low, func(c *Case) bool { return c.lock.LongAwaited(c.now) && !c.lock.Blocking() },
		(*Case).waitingText, say(stopHolder)},
	{evidence.FindingWaiting, Low, func(c *Case) bool { return c.lock.AwaitedUntimed() && !c.lock.Blocking() },
		(*Case).untimedText, say(stopHolder)},
}

const stopHolder = "Check that the holder is making progress. If not, stop its process; the lock is then released automatically."

// blamesHolder reports whether a finding of [listedRules] advises to stop the holder.
func blamesHolder(f Finding) bool {
	switch f.ID {
	case evidence.FindingBlocking, evidence.FindingOverdue, evidence.FindingHeldLong,
		evidence.FindingWaiters, evidence.FindingWaiting:
		return true
	}
	return false
}

// withRemarks puts the store's own findings first, since the store knows the cause.
func (c *Case) withRemarks(found []Finding) []Finding {
	listing := c.listing()
	if listing == nil {
		return found
	}
	var own []Finding
	for _, r := range listing.Remarks {
		if r.ID == evidence.FindingNoExpiry && c.lock.dataRefusal() != "" {
			// The store's advice is to remove the key by hand.
			r.Advice = "The data setting in the config marks the key as data. " + removeDataGlob
		}
		own = append(own, findingOf(r))
		found = slices.DeleteFunc(found, func(f Finding) bool {
			return f.ID == r.ID || f.ID == evidence.FindingWaiting && r.Severity == evidence.High
		})
	}
	if at := slices.IndexFunc(own, func(f Finding) bool { return f.Severity != Low }); at >= 0 {
		for i := range found {
			if blamesHolder(found[i]) { // the holder may be a victim itself
				found[i].Advice = own[at].Advice
			}
		}
	} else if at := slices.IndexFunc(found, blamesHolder); at >= 0 && listing.Trace != "" {
		found[at].Advice += " " + listing.Trace
	}
	return append(own, found...)
}

func findingOf(r evidence.Remark) Finding {
	return Finding{ID: r.ID, Severity: Severity(r.Severity), Text: r.Text, Advice: r.Advice}
}

// listedFindings returns the findings about the servers of such a store, worst first.
func (d DeploymentFacts) listedFindings() (out []NodeFinding) {
	for _, s := range d.Servers {
		if s.Refusal != "" {
			out = append(out, NodeFinding{Finding{
				ID:       evidence.FindingNotServing,
				Severity: High,
				Text:     s.Name + " is reachable but not serving requests: " + clip(s.Refusal) + ".",
				Advice:   refusalAdvice(""),
			}, []string{s.Name}})
		}
		if s.Answers && s.Facts.Remarks != nil {
			for _, r := range *s.Facts.Remarks {
				out = append(out, NodeFinding{findingOf(r), []string{s.Name}})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b NodeFinding) int { return a.Severity.Rank() - b.Severity.Rank() })
	return out
}

// planEnding is [PlanRelease] for a hold that is ended with its session or lease.
func planEnding(l Lock, token string) (Plan, error) {
	if l.State != Held || len(l.Copies) != 1 || l.Copies[0].read.Recognised().Listing == nil {
		return Plan{}, ErrCannotRelease{Reason: l.Habits.Store.Name() + " is not reporting who holds the lock."}
	}
	c := l.Copies[0]
	listing := c.read.Recognised().Listing
	h, ok := c.read.Holder(token)
	if !ok && listing.Refusal == "" {
		return Plan{}, ErrOwnerChanged{Seen: slices.Clone(l.Owners)}
	}
	end, refusal := l.ending(listing, h)
	if refusal != "" {
		return Plan{}, ErrCannotRelease{Reason: refusal}
	}
	action := evidence.Action{Key: l.ID.Key, Token: token, Command: end.Command, Guard: end.Guard}
	p := Plan{
		ID: l.ID, Library: l.Library, Token: token, Owner: h.Owner,
		Store: listing.Store, Does: end.Does, Also: end.Also, Note: end.Note,
		Steps: []Step{{
			Node:    c.Node,
			Key:     l.ID.Key,
			Send:    true,
			Command: end.Command,
			Expiry:  c.Expiry,
			action:  &action,
		}},
		NoUndo: listing.Store.Name() + " cannot restore a released lock",
	}
	if listing.Session {
		p.Steps[0].Expiry = evidence.Expiry{}
	}
	p.ifActive = end.IfActive
	p.ifHeld = cmp.Or(end.IfHeld, end.IfActive)
	p.ifQuiet = end.IfQuiet
	p.warnOfEnding(l, end.Warnings)
	return p, nil
}
