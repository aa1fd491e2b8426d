package words

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// What MONITOR samples have shown of holders and waiters.

// Certainty is the confidence in a traced client.
func Certainty(c inspect.TracedClient) text.Safe {
	if c.Certain {
		return "confirmed"
	}
	return "likely"
}

// ClientHost is a client's IP address. Clients on the server's own host differ only by their port.
func ClientHost(c inspect.TracedClient) text.Safe {
	return lockdesc.Host(c)
}

// ClientNames is what CLIENT LIST says of a client, "" if nothing.
func ClientNames(c inspect.TracedClient) text.Safe {
	const longest = 40
	return Join(", ", text.CleanMax(c.Library, longest), onlyIf(c.User != "", "user="+text.CleanMax(c.User, longest)),
		onlyIf(c.Name != "", "name="+text.CleanMax(c.Name, longest)))
}

// ClientText is all that is known of a client, after its address.
func ClientText(c inspect.TracedClient, now time.Time) text.Safe {
	return Join("; ", clientSummary(c, now), onlyIf(c.Count > 1, Number(c.Count)+" waiters"), ClientNames(c))
}

func clientSummary(c inspect.TracedClient, now time.Time) text.Safe {
	return Certainty(c) + ", seen " + Coarse(now, c.At) + " ago" + onlyIf(c.Closed, "; connection closed")
}

// holderSummary fits beside an address at 80 columns. Pools and proxies close the connections of running holders.
func holderSummary(c inspect.TracedClient, now time.Time) text.Safe {
	if c.Closed {
		return Certainty(c) + "; disconnected, may still be running"
	}
	return clientSummary(c, now)
}

// TracedFrom is the traced address of a holder. It is empty for a lock that was not sampled.
func TracedFrom(l *inspect.Lock, o inspect.Owner, now time.Time) Fact {
	c, named := l.TracedHolder(o.Token)
	switch {
	case named:
		return Fact{
			Kind:  FactAddress,
			Label: "address",
			Lead:  text.CleanMax(c.Addr, 60),
			Short: "(" + holderSummary(c, now) + ")",
			Text:  "(" + ClientText(c, now) + ")" + onlyIf(c.Closed, "; the holder may still be running"),
		}
	case l.TraceResult == nil || l.State == inspect.Expired:
		return Fact{}
	}
	last := "unknown (last MONITOR sample " + Coarse(now, l.TraceResult.At) + " ago)"
	queued := onlyIf(l.Habits.Enqueued, ": the client that queued the job may not be the one running it")
	return Fact{Kind: FactAddress, Label: "address", Short: last, Text: last + queued}
}

// LikelyWaiters counts the traced waiters, if the lock has no confirmed ones.
func LikelyWaiters(l *inspect.Lock) int { return lockdesc.WaitersOf(l).Likely }

// tracedWaiting is the fact about waiters, if samples show more than the lock does.
func (b Briefing) tracedWaiting(l *inspect.Lock) (f Fact, ok bool) {
	h := l.TraceResult
	fromLibrary := l.Waiters.Known && !l.WaitersAreTraced()
	waiters := lockdesc.WaitersOf(l)
	if h == nil || fromLibrary || waiters.Waiting == lockdesc.WaitersOutdated {
		return f, false
	}
	if len(h.Waiters) == 0 && l.LikelyAwaited() {
		return f, false
	}

	refused := Refused(waiters.Refused)
	switch {
	case len(h.Waiters) > 0:
	case refused != "": // a client that tries once and skips its run wants the lock too
		return Fact{Label: "waiters", Text: refused + " during this hold"}, true
	default:
		none := "none in the last MONITOR sample (" + Coarse(b.Now, h.At) + " ago)"
		return Fact{Label: "waiters", Short: none, Text: none + "; waiters that retry infrequently may be missed"}, true
	}

	const named = 3
	var hosts []text.Safe
	var last time.Time
	for _, w := range h.Waiters {
		if host := ClientHost(w); w.Certain == h.Waiters[0].Certain {
			if !slices.Contains(hosts, host) {
				hosts = append(hosts, host)
			}
			if w.At.After(last) {
				last = w.At
			}
		}
	}

	from := func(n int) text.Safe {
		listed := Join(", ", hosts[:min(n, len(hosts))]...) + onlyIf(len(hosts) > n, ", +"+Number(len(hosts)-n))
		seen := waiters.Amount() + " (" + listed + "), seen " + Coarse(b.Now, last) + " ago"
		return seen + onlyIf(!h.Counted && refused != "", "; "+refused)
	}
	return Fact{Label: "waiters", Text: from(named), Short: from(1)}, true
}

// TracedActivity summarizes the trace of a lock, "" if there are none.
func TracedActivity(l *inspect.Lock, now time.Time) text.Safe {
	h := l.TraceResult
	if h == nil {
		return ""
	}
	return Plural(h.Acquisitions, "acquisition", "acquisitions") + " and " +
		Plural(h.FailedAttempts, "failed attempt", "failed attempts") +
		" in " + text.Steady(h.For) + ", last traced " + Coarse(now, h.At) + " ago"
}

// traceHint names the key that traces, where a trace could show more.
func (b Briefing) traceHint(l *inspect.Lock) text.Safe {
	gone := l.State == inspect.Expired && !l.Hot()
	outage := l.State == inspect.Unknown && l.Votes.Unreachable > 0 // the nodes come first
	canTrace := b.Samples && l.OnRedis() && l.IsCertain()
	if !canTrace || gone || outage {
		return ""
	}

	o, _ := l.Holder()
	_, named := l.TracedHolder(o.Token)
	// Only an acquire or a renewal shows the holder. A lock that is lost or has no TTL gets neither.
	seesHolder := (!l.Expiry.Never || l.Hot()) && findingOf(l, evidence.FindingLost) == nil
	holder := o.Called() == "" && !named && seesHolder
	waiters := !l.Waiters.Known && l.TraceResult == nil
	whom := "the " + onlyIf(l.Retaken(), "current ") + "holder"
	switch {
	case holder && l.TraceResult != nil:
		return onlyIf(!l.Hot(), "Press o to identify the next holder.")
	case holder:
		return "Press o to find " + whom + onlyIf(waiters, " and waiters") + "."
	}
	return onlyIf(waiters, "Press o to check for waiters.")
}
