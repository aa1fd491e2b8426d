package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/timeorder"
	"dlock/inspect/trace"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// evidence lists the facts behind the verdict, the most important first. Some may have no text.
func (c explainedLock) evidence() []Fact {
	l := c.Lock
	cause := Fact{Topic: AboutCause}
	f := c.Cause()
	if f != nil {
		cause.Text = words.Prose(f.Text)
	}
	held := Fact{AboutHeld, words.Join("; ", words.Held(l, c.now), c.renewal())}
	usually := Fact{AboutUsually, c.usually()}
	waiting := Fact{AboutWaiting, c.waiting()}
	holder := Fact{AboutHolder, c.holder()}
	if c.client().Role == lockdesc.Attempt {
		holder.Topic = AboutAttempt
		held = Fact{}
	}
	expires := Fact{AboutExpires, c.expires()}
	lost, isLost := l.LostHolder()

	switch {
	case c.isDenied():
		return nil
	case c.Hold.Name == inspect.StatusSplit:
		return append(c.tokenFacts(), waiting, expires)
	case c.Hold.Name == inspect.StatusConvoy:
		return []Fact{cause, {AboutFrom, c.waitingHosts()}}
	case c.Hold.Name == inspect.StatusLeak && c.leak != nil:
		return c.leakEvidence()
	case c.Hold.Name == inspect.StatusLeak:
		return []Fact{cause, {AboutOldest, c.key + ", held " + words.Held(l, c.now)}, expires}
	case c.lacksQuorum() && len(l.Owners) == 0:
		return []Fact{cause, waiting}
	case c.lacksQuorum() && l.MayBeAttempt(&l.Owners[0]):
		return []Fact{cause, waiting, c.attempt()}
	case c.lacksQuorum():
		return []Fact{cause, waiting, holder, held, expires}
	case c.lacksFreeQuorum():
		return append(c.tokenFacts(), waiting, expires)
	case l.State == inspect.Expired:
		return []Fact{cause, {AboutUsed, c.use()}, usually, {AboutVotes, c.leftover()}}
	case !l.IsCertain() && !c.Suspect():
		held.Text = onlyIf(words.ShowsSign(l, c.now), held.Text)
		return []Fact{held, waiting, expires}
	case isLost:
		return []Fact{cause, {AboutHolder, lockdesc.ClientOf(l, &lost).Cell(c.format())}, c.attempt(), expires}
	case c.isTransaction():
		return append([]Fact{holder, {AboutHeld, words.Held(l, c.now)}}, c.sessionFacts()...)
	case !l.OnRedis():
		return append([]Fact{cause, holder, waiting, {AboutHeld, words.Held(l, c.now)}}, c.sessionFacts()...)
	case c.isStuck():
		return []Fact{held, usually, waiting, holder, expires}
	case cause.Text != "":
		return []Fact{cause, holder, held, expires}
	}
	return []Fact{{AboutUsed, c.use()}, held, usually, waiting, holder, expires}
}

// attempt is the fact that names the nodes which store a token without a quorum, as after an incomplete attempt to
// acquire the lock. The fact has no text if no node stores the token.
func (c explainedLock) attempt() Fact {
	o, _ := c.Lock.Holder()
	return Fact{AboutAttempt, onlyIf(len(o.Votes) > 0, c.client().Label(c.format())+" "+words.Where(c.Lock, o))}
}

func (c explainedLock) renewal() text.Safe {
	switch h := c.Holder; {
	case !c.Lock.OnRedis() || h.Renewal == inspect.RenewalNotNeeded:
		return ""
	case len(c.Lock.Owners) == 0 && c.Lock.State == inspect.Unknown: // renewals are seen only for a known holder
		return ""
	case h.RenewedByWaiters:
		return "renewed by its waiters"
	case h.Renewal == inspect.RenewalOnTime && c.Lock.RenewalPeriod > 0:
		return "renewed every " + text.Brief(c.Lock.RenewalPeriod)
	case h.Renewal == inspect.RenewalOnTime && h.Inferred:
		return "renewed, judging by its TTL"
	case h.Renewal == inspect.RenewalOnTime:
		return "renewed " + words.Coarse(c.now, c.now.Add(-h.Quiet)) + " ago"
	case h.Renewal == inspect.RenewalStopped:
		return "last renewed " + onlyIf(h.Inferred, "about ") + words.Coarse(c.now, c.now.Add(-h.Quiet)) + " ago"
	case h.Renewal == inspect.RenewalAbsent || c.Age.IsEstimate() || c.Standing == inspect.Lapsed:
		return "not renewed"
	}
	return "no renewal seen"
}

func (c explainedLock) usually() text.Safe {
	switch u := c.Usual; {
	case c.mayLoseHoldsToEviction():
		return "unknown: an eviction ends a hold early"
	case u.Known && u.Longest == 0:
		return "shorter than a poll (" + words.Plural(int(u.Released), "release", "releases") + ")"
	case u.Known && u.LongestIsBound && u.P50 > 0:
		return c.typicalHold(u, "about ") + " (" + words.Plural(int(u.Released), "release", "releases") + " in its group)"
	case u.Known && !u.LongestIsBound:
		return c.typicalHold(u, "about ") +
			" (longest of " + text.Count(u.Released) + " in its group: " + text.Brief(u.Longest) + ")"
	case u.Released+u.Expired > 0:
		return text.Count(u.Released) + " released and " + text.Count(u.Expired) + " expired so far in its group"
	case c.OutlastsSimilar:
		return "unknown, but locks with similar names were released within seconds"
	}
	return "unknown: no similar hold was seen to end"
}

// typicalHold formats how long the locks of a group are usually held. A hold that only one poll has seen is recorded as
// lasting one poll interval, although it may have been far shorter. A time close to that interval is therefore printed
// as in "about 1s or less". The parameter about is the prefix of that text, such as "about " or "~".
func (w Writer) typicalHold(u inspect.Usual, about text.Safe) text.Safe {
	typical := cmp.Or(u.P50, u.Longest)
	if (typical - w.Snapshot.Interval).Abs() < w.Snapshot.Interval/4 {
		return about + text.Brief(typical) + " or less"
	}
	return text.Brief(typical)
}

// use is the text of the fact about how often the lock was acquired, such as "12 acquisitions in 5s". It is "" if the
// trace has seen neither repeated acquisitions nor a hold that was released or expired.
func (c explainedLock) use() text.Safe {
	l := c.Lock
	ended := 0
	for _, h := range cmp.Or(l.Traced, new(inspect.Traced)).Holds {
		if h.Ending == trace.Released || h.Ending == trace.Expired {
			ended++
		}
	}

	traced := cmp.Or(l.TraceResult, new(inspect.TraceResult))
	waits := c.Run.Samples[l.ID.Key].Wait
	if traced.Acquisitions > 1 || traced.Acquisitions > 0 && ended > 0 {
		acquisitions := words.Plural(traced.Acquisitions, "acquisition", "acquisitions") + " in " + text.Brief(traced.For)
		return words.Join("; ", acquisitions,
			onlyIf(waits.N > 0, "p50 wait "+text.Brief(waits.P50.Duration))) + c.traceAge()
	}
	return onlyIf(ended > 0, "at least "+words.Plural(ended, "hold", "holds")+" ended")
}

// traceAge is a suffix such as " (traced 2m ago)". It is "" if the trace is running or has just ended.
func (c explainedLock) traceAge() text.Safe {
	const recent = 10 * time.Second
	at := cmp.Or(c.Lock.TraceResult, new(inspect.TraceResult)).At
	// Take the later of two times: when the trace last counted commands on the lock, and when it last saw a waiter. A
	// lock can still list its waiters after its TraceResult has been dropped.
	for _, w := range cmp.Or(c.Lock.Traced, new(inspect.Traced)).Waits {
		if w.Last.After(at) {
			at = w.Last
		}
	}
	if at.IsZero() || c.now.Sub(at) < recent {
		return ""
	}
	return " (traced " + words.Coarse(c.now, at) + " ago)"
}

func (c explainedLock) waiting() text.Safe {
	l := c.Lock
	d := c.Demand
	var period text.Safe = " during this hold"
	starved := c.refusedWhileStarving()
	d.Refused = max(d.Refused, starved)
	if starved > 0 || l.TraceResult != nil && l.TraceResult.Acquisitions == 0 {
		period = " in " + text.Brief(max(time.Second, l.TraceResult.For))
	}
	refused := onlyIf(d.Refused > 0, words.Refused(d.Refused)+period)
	switch hosts := c.waitingHosts(); {
	case hosts != "" || refused != "":
		return words.Join("; ", hosts, refused) + c.traceAge()
	case d.Waiters > 0:
		return words.ClientsWait(d.Waiters, onlyIf(!d.Since.IsZero(), words.Coarse(c.now, d.Since)))
	case d.Recent, d.Any() && dialect.ListedWhileAwaited(l.Kind):
		return "none at present, but a client has waited and may retry"
	case c.hasPollingHosts(c.Case) && !d.Any():
		return c.possibleWaiters()
	case c.seemsOnlyRead(c.Case):
		return "none seen; a trace misses clients that only check with GET"
	case c.mayBeOnlyObserved():
		return "possibly (the key is being polled)"
	case d.Any():
		return "likely (the key is being polled)"
	case c.refusedInRun() > 0:
		return "none at present; " + words.Refused(c.refusedInRun()) + " earlier"
	case c.Run.Traced == 0 && l.TraceResult != nil && l.TraceResult.FailedAttempts > 0:
		// This is the live view. Its trace has seen failed attempts, but only during earlier holds.
		if c.traceAge() != "" {
			return "none at the end of the trace" + c.traceAge()
		}
		return "none at present"
	case c.Run.isOutsideTrace(l):
		return "unknown: the traced node does not store this lock"
	case l.TraceResult != nil || c.Run.Traced > 0:
		traced := text.Brief(cmp.Or(c.Run.Traced, cmp.Or(l.TraceResult, new(inspect.TraceResult)).For)) + c.traceAge()
		if c.missesPollingHosts() {
			return "no attempt seen in " + traced + "; give the whole key to see clients that only poll it"
		}
		return "none seen in " + traced
	case !l.OnRedis() && d.Sight != inspect.SightAll:
		return "unknown"
	case d.Sight == inspect.SightAll:
		return "none" + onlyIf(hiddenSessions(c.Snapshot) != nil, " blocked")
	case d.Sight == inspect.SightIdleTime:
		return "unknown: without a trace, dlock sees only clients that retry every second"
	}
	return "unknown: only a trace can show waiters"
}

// hostsOfWaiters returns the sorted hosts of the waiters that a trace has seen.
func (c Case) hostsOfWaiters() (hosts []string) {
	for _, w := range cmp.Or(c.Lock.Traced, new(inspect.Traced)).Waits {
		hosts = append(hosts, hostOf(w.Addr))
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

func (c explainedLock) waitingHosts() text.Safe {
	hosts, hasHolder := c.withoutRetryingHolder(c.hostsOfWaiters())
	const most = 3
	listed := words.Listed(hosts)
	if len(hosts) > most {
		listed = text.Some(hosts, most-1, text.Clean)
	}
	return words.Join(", and ", listed, onlyIf(hasHolder, "the holder itself"))
}

func (c explainedLock) holder() text.Safe {
	l := c.Lock
	if len(l.Holders()) > 1 || !l.OnRedis() {
		isActive := c.Holder.Active && len(l.Holders()) == 1
		names := lockdesc.HoldersOf(l).Label(lockdesc.Format{ASCII: c.Voice.ASCII})
		return words.Join("; ", names, onlyIf(isActive, "its session is running statements"))
	}

	client := c.client()
	switch {
	case client.Traced.Addr != "":
		name := onlyIf(client.Identity == lockdesc.ByName, client.Who(c.format()))
		connection := onlyIf(c.Holder.Connected, "its connection is open") +
			onlyIf(c.Holder.Disconnected, "disconnected, but may still be running")
		address := onlyIf(!client.Traced.Certain, "likely ") + text.Clean(client.Traced.Addr)
		return words.Join("; ", words.Join(" at ", name, address), connection)
	case c.Hold.Name == inspect.StatusDeadlock && !client.IsKnown():
		return c.deadlocked()
	}
	name := client.Who(c.format())
	_, isShown := c.Run.Stored.shownValue(l.ID.Key, client.Token)
	if client.Masked && !client.IsKnown() && !isShown {
		name = client.ID(c.format()) + " (masked, since it may be a secret)"
	}
	return words.Join("; ", name, c.laterWaiters())
}

// laterWaiters is a clause which says that all waiters connected after the lock was acquired. Such late connections
// suggest that the application has restarted, and left the lock behind. The result is "" unless all waiters connected
// later. It is also "" if a waiter connected during the run, since some clients open a new connection for each attempt.
func (c explainedLock) laterWaiters() text.Safe {
	const clockError = 3 * time.Second
	began := c.began()
	waiters := c.Run.Samples[c.Lock.ID.Key].Waiters
	if began.IsZero() || len(waiters) == 0 {
		return ""
	}
	first := c.now
	for _, w := range waiters {
		if w.Connected.Before(began.Add(clockError)) || w.Connected.After(c.Run.Began) {
			return ""
		}
		first = timeorder.Earlier(first, w.Connected)
	}
	return words.Verb(len(waiters), "the waiter", "all waiters") +
		" connected later (" + c.minute(first) + "), as after a deploy"
}

// began is the exact start of the hold, or else an estimate from its TTL. It is zero if there is only a lower bound of
// the age.
func (c explainedLock) began() time.Time {
	switch {
	case c.Age.Exact():
		return c.Age.Latest
	case c.Age.IsEstimate():
		return c.Age.Estimated
	}
	return time.Time{}
}

// tokenFacts has a fact for each token of a split lock.
func (c explainedLock) tokenFacts() (all []Fact) {
	const most = 4
	holders := *c.Lock
	holders.Owners = slices.DeleteFunc(slices.Clone(holders.Owners), func(o inspect.Owner) bool {
		return c.Lock.IsWaiterToken(o.Token)
	})
	for i := range holders.Owners {
		o := &holders.Owners[i]
		value, isShown := c.Run.Stored.shownValue(c.Lock.ID.Key, o.Token)
		if isShown && !lockdesc.ClientOf(c.Lock, o).IsKnown() {
			o.Token = value
		}
	}
	briefing := words.Briefing{Voice: c.Voice, Snapshot: c.Snapshot, Now: c.now}
	for _, f := range words.Describe(briefing, &holders).All(words.FactHolder) {
		if len(all) < most {
			all = append(all, Fact{AboutHolder, words.Join(" ", f.Lead, f.Text)})
		}
	}

	var nodes []string
	for _, o := range c.Lock.Owners {
		if c.Lock.IsWaiterToken(o.Token) {
			nodes = append(nodes, o.Votes...)
		}
	}
	return append(all, Fact{AboutAttempt, onlyIf(len(nodes) > 0, "a waiter has left its token on "+words.Listed(nodes))})
}

func (c explainedLock) expires() text.Safe {
	end := c.Lock.Ends()
	left, known := end.Remaining(c.now)
	if end.Never {
		return "never"
	}
	if !known {
		return ""
	}
	return "in " + text.Brief(left) + onlyIf(c.Holder.Renewal == inspect.RenewalOnTime, " unless it is renewed")
}

// holderName is the most specific description of the holder that is known: its name, its address, the time at which it
// acquired the lock, or else "its holder".
func (c explainedLock) holderName() text.Safe {
	client := c.client()
	switch {
	case c.OmitsHolder:
	case client.Identity == lockdesc.ByName && lockdesc.HoldersOf(c.Lock).NameAProcess():
		return client.Who(c.format())
	case client.Traced.Addr != "":
		return "the client at " + onlyIf(c.mayBeBehindProxy(), "or behind ") + text.Clean(client.Traced.Addr)
	case c.Age.Exact():
		return "the job from " + c.minute(c.began())
	case !c.began().IsZero():
		// The start is only estimated from the remaining TTL. If this hold was given a shorter TTL than usual, it
		// really began later, hence "probably".
		return "its holder (probably the job from " + c.minute(c.began()) + ")"
	}
	return "its holder"
}

// deadlocked names the holder of a lock in a deadlock. If the trace has missed the acquisition, and exactly one client
// waits for the next lock in the cycle, that client is taken to be the holder.
func (c explainedLock) deadlocked() text.Safe {
	own := c.Run.Samples[c.Lock.ID.Key]
	next := c.Run.Samples[c.Holder.WaitsFor]
	if len(own.Holders) == 0 && len(next.Waiters) == 1 {
		return "the client at " + text.Clean(next.Waiters[0].Addr)
	}
	return c.holderName()
}
