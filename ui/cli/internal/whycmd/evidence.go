package whycmd

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/who"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/words"
)

// fact is one labelled piece of evidence. It is left out if its text is "".
type fact struct {
	label string
	text  text.Safe
}

// evidence lists the facts behind the verdict, the most important first.
func (c subject) evidence() []fact {
	l, cause := c.lock, fact{label: "cause"}
	if f := c.cause(); f != nil && c.isProblem(l) {
		cause.text = words.Prose(f.Text)
	}
	held, usually := fact{"held", words.Join("; ", words.Held(l, c.At), c.renewal())}, fact{"usually", c.usually()}
	waiting, holder, expires := fact{"waiting", c.waiting()}, fact{"holder", c.holder()}, fact{"expires", c.expires()}
	switch {
	case !c.exists(l):
		return nil
	case c.status.Name == inspect.StatusSplit:
		return append(c.claims(), waiting, expires)
	case c.status.Name == inspect.StatusConvoy:
		return []fact{cause, {"from", c.waitingHosts()}}
	case c.status.Name == inspect.StatusLeak:
		return []fact{cause, {"oldest", c.key + ", held " + words.Held(l, c.At)}, expires}
	case l.State == inspect.Expired:
		return []fact{cause, {"used", c.use()}, usually}
	case !l.Sure():
		return []fact{waiting, expires}
	case !l.OnRedis():
		return []fact{cause, holder, waiting, {"held", words.Held(l, c.At)}}
	case c.isStuck():
		return []fact{held, usually, waiting, holder, expires}
	case cause.text != "":
		return []fact{cause, holder, held, expires}
	}
	return []fact{{"used", c.use()}, held, usually, waiting, holder, expires}
}

func (c subject) renewal() text.Safe {
	switch l := c.lock; {
	case !l.OnRedis() || l.Expiry.Never:
		return ""
	case c.isRenewed() && l.RenewalPeriod > 0:
		return "renewed every " + duration(l.RenewalPeriod)
	case c.isRenewed():
		return "renewed " + words.Coarse(c.At, l.LastRenewal) + " ago"
	case !l.LastRenewal.IsZero():
		return "last renewed " + words.Coarse(c.At, l.LastRenewal) + " ago"
	case !l.EstimatedSince.IsZero():
		return "not renewed"
	}
	return "no renewal seen"
}

func (c subject) usually() text.Safe {
	g := c.group
	longest, known := inspect.UsualHold(g, c.At)
	switch {
	case known && longest == 0:
		return "shorter than a poll (" + words.Plural(g.Released, "release", "releases") + ")"
	case known:
		return duration(cmp.Or(g.P50, longest)) + " (longest of " + text.Count(g.Released) + ": " + duration(longest) + ")"
	case g != nil && g.Released+g.Expired > 0:
		return text.Count(g.Released) + " released and " + text.Count(g.Expired) + " expired so far in its group"
	}
	return "unknown: no hold of its group was seen to end"
}

// use says how often the lock changed hands, or is "".
func (c subject) use() text.Safe {
	ended := endings(c.traced.Holds, trace.Released) + endings(c.traced.Holds, trace.Expired)
	if n := c.traced.Acquisitions; n > 1 || n > 0 && ended > 0 {
		return words.Join("; ", words.Plural(n, "acquisition", "acquisitions")+" in "+duration(c.traced.Heard),
			when(c.traced.Wait.N > 0, "p50 wait "+duration(c.traced.Wait.P50.Duration)))
	}
	return when(ended > 0, "at least "+words.Plural(ended, "hold", "holds")+" ended in "+duration(c.elapsed()))
}

func (c subject) waiting() text.Safe {
	l := c.lock
	n, all := c.refused()
	refused := when(n > 0, words.Refused(n)+cmp.Or(when(all, " in "+duration(max(time.Second, c.traced.Heard))), " during this hold"))
	switch hosts := c.waitingHosts(); {
	case hosts != "" || refused != "":
		return words.Join("; ", hosts, refused)
	case l.Waiters.Value > 0:
		since := l.WaitingSince()
		return words.ClientsWait(l.Waiters.Value, when(!since.IsZero(), words.Coarse(c.At, since)))
	case l.LikelyAwaited():
		return words.UnrecordedWaiters(l)
	case l.Waiters.Known && l.Heard == nil:
		return "none"
	case c.report.Sampled():
		return "none seen in " + duration(c.sampled())
	}
	return "unknown: only clients that poll every second show without MONITOR"
}

// refused counts the failed attempts during the present hold as the chart does, and reports whether the chart has no
// others. Lock.Refused is as old as the last poll, and has only the last piece of a hold that the trace has lost track of.
func (c subject) refused() (n int, all bool) {
	chart := c.chartOf(c.lock)
	n, all = chart.RefusedInHold()
	if n == 0 {
		return c.lock.Refused, true
	}
	return n, all
}

func (c subject) waitingHosts() text.Safe {
	var hosts []string
	for _, w := range c.traced.Waiters {
		if !slices.Contains(hosts, w.Host()) {
			hosts = append(hosts, w.Host())
		}
	}
	slices.Sort(hosts)
	const most = 3
	if len(hosts) > most {
		return wording.Some(hosts, most-1, text.Clean)
	}
	return words.Listed(hosts)
}

func (c subject) holder() text.Safe {
	l := c.lock
	o, named := l.Holder()
	name := when(named && o.Name != "", c.voice.Owner(o))
	if len(l.Holders()) > 1 || !l.OnRedis() {
		return words.Voice{ASCII: c.voice.ASCII}.HeldBy(l)
	}
	if len(c.traced.Holders) > 0 {
		h := c.traced.Holders[0]
		connection := map[who.Connection]text.Safe{who.Open: "its connection is open", who.Closed: "its connection has closed"}[h.Connection]
		return words.Join("; ", words.Join(" at ", name, when(h.Certainty == who.Likely, "likely ")+text.Clean(h.Addr)), connection)
	}
	if c.status.Name == inspect.StatusDeadlock {
		return c.deadlocked()
	}
	return words.Join("; ", cmp.Or(name, "unknown"), c.laterWaiters())
}

// laterWaiters says that all waiters connected after the acquisition, or is "". That is evidence of a restart
// and no proof. Connections that are younger than the survey do not count: some clients open one for each attempt.
func (c subject) laterWaiters() text.Safe {
	const clockError = 3 * time.Second
	began, waiters := c.began(), c.traced.Waiters
	if began.IsZero() || len(waiters) == 0 {
		return ""
	}
	first := c.At
	for _, w := range waiters {
		if w.Connected.Before(began.Add(clockError)) || w.Connected.After(c.report.Began) {
			return ""
		}
		first = slices.MinFunc([]time.Time{first, w.Connected}, time.Time.Compare)
	}
	return words.Verb(len(waiters), "the waiter", "all waiters") + " connected later (" + minute(first) + "), as after a deploy"
}

// claims has a fact for each holder of a split lock.
func (c subject) claims() (all []fact) {
	const most = 4
	for _, f := range words.Describe(words.Briefing{Voice: c.voice, Snapshot: &c.Snapshot, Now: c.At}, c.lock).All(words.FactHolder) {
		if len(all) < most {
			all = append(all, fact{"holder", words.Join(" ", f.Lead, f.Text)})
		}
	}
	return all
}

func (c subject) expires() text.Safe {
	end := c.lock.Ends()
	switch left, known := end.Remaining(c.At); {
	case end.Never:
		return "never"
	case !known:
		return ""
	default:
		return "in " + duration(left) + when(c.isRenewed(), " unless it is renewed")
	}
}

// sampled is the time that the trace covers on all servers.
func (s *survey) sampled() (least time.Duration) {
	for _, srv := range s.report.Servers {
		if srv.Samples > 0 && (least == 0 || srv.Heard < least) {
			least = srv.Heard
		}
	}
	return min(least, s.elapsed())
}

// duration has as many digits as a sentence needs.
func duration(d time.Duration) text.Safe {
	if d < time.Second {
		return text.Latency(d)
	}
	if d < 10*time.Second {
		return text.Duration(d)
	}
	return wording.Steady(d.Round(time.Second))
}

func minute(at time.Time) text.Safe { return text.Clean(at.Format("15:04")) }
