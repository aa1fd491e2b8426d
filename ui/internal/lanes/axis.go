package lanes

import (
	"slices"
	"time"

	"dlock/inspect/timeorder"
)

// The lengths of a live view's time axis.
var axisSpans = []time.Duration{20 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute}

// Axis chooses the length of a live view's time axis. It is the shortest unless that would hide the
// start of a long hold or an outage. It widens at once, and narrows only when the reason has been gone
// for a while. It is never so long that the holds of a busy lock lose their holders. The zero value is
// ready.
type Axis struct {
	span time.Duration
	// neededAt is when a shorter span last would have hidden something.
	neededAt time.Time
}

// Span returns the length for some charts and those of [OfNodes]. since is when polling began, and interval its period.
func (a *Axis) Span(nodes Chart, charts []Chart, since time.Time, interval time.Duration) time.Duration {
	const leastPolls = 10
	const narrowsAfter = 30 * time.Second

	now := nodes.Now
	start := timeorder.Later(since, earliestToShow(nodes, charts))
	at, _ := slices.BinarySearch(axisSpans, now.Sub(start))
	legible := longestLegible(charts)
	span := min(axisSpans[min(at, len(axisSpans)-1)], legible)
	for span < leastPolls*interval {
		span = max(2*span.Truncate(30*time.Second), axisSpans[1])
	}

	if span >= a.span || a.span > legible || now.Sub(a.neededAt).Abs() > narrowsAfter {
		a.span = span
		a.neededAt = now
	}
	return a.span
}

// longestLegible is the longest span on which the usual hold of each busy lock is still drawn by itself.
func longestLegible(charts []Chart) time.Duration {
	const leastHolds = 3
	const holdsPerSpan = 15
	const tooShort = 500 * time.Millisecond // for any span
	at := len(axisSpans) - 1
	for i := range charts {
		var lengths []time.Duration
		for n := range charts[i].Holds {
			h := &charts[i].Holds[n]
			if h.Ending != StillHeld && charts[i].Now.Sub(h.From) < axisSpans[len(axisSpans)-1] {
				lengths = append(lengths, h.To.Sub(h.From))
			}
		}

		if len(lengths) < leastHolds {
			continue
		}
		slices.Sort(lengths)
		usual := lengths[len(lengths)/2]
		for at > 0 && usual >= tooShort && axisSpans[at] > holdsPerSpan*usual {
			at--
		}
	}
	return axisSpans[at]
}

// earliestToShow is the start of the longest problem that the shortest axis shows. Healthy long holds
// and the outage of a minority count only if no lock changes hands often, whose holds would then be too
// short to draw.
func earliestToShow(nodes Chart, charts []Chart) time.Time {
	now := nodes.Now
	earliest := now
	recent := now.Add(-axisSpans[0])
	include := func(p Period) {
		if p.end(now).After(recent) {
			earliest = timeorder.Earlier(earliest, p.From)
		}
	}

	quiet := !slices.ContainsFunc(charts, func(c Chart) bool { return c.changesHandsOften() })
	for i := range charts {
		for n := range charts[i].Holds {
			h := &charts[i].Holds[n]
			if quiet || h.alarming() {
				include(h.Period)
			}
		}
	}

	for _, p := range nodes.NoQuorum {
		include(p)
	}
	for _, o := range nodes.Outages {
		if quiet {
			include(o.Period)
		}
	}
	return earliest
}

func (c *Chart) changesHandsOften() bool {
	const leastHolds = 3
	n := 0
	for i := range c.Holds {
		if c.Now.Sub(c.Holds[i].From) < axisSpans[1] {
			n++
		}
	}
	return n >= leastHolds
}
