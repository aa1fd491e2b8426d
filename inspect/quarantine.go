package inspect

import (
	"fmt"
	"slices"
	"time"
)

// resting is until when a server grants no lock of dlock's own, by our clock, since it
// may have forgotten some; the zero time if it votes, or if that is not known.
func (s *serverFacts) resting(now time.Time) time.Time {
	f, m := s.facts, s.facts.marker
	if !s.answers || !m.There {
		return time.Time{}
	}
	var until time.Time
	switch {
	case m.Run != "" && f.runID != "" && m.Run != f.runID && f.uptime.Known:
		// Its clients find out when they next ask it.
		until = f.at.Add(time.Second - f.uptime.Value + m.Longest + m.Longest/100)
	case f.clock.known && !m.Until.IsZero():
		until = m.Until.Add(-f.clock.offset())
	}
	if !until.After(now) {
		return time.Time{}
	}
	return until
}

// quarantine finds nodes that are in quarantine, and whether that keeps everybody from
// taking a lock.
func (d deploymentFacts) quarantine(add addFinding, now time.Time) {
	inUse := slices.ContainsFunc(d.servers, func(s serverFacts) bool { return s.answers && s.facts.marker.There })
	if d.topology != Redlock || !inUse {
		return
	}
	var rest, blank []string
	var ends []time.Time
	voting := 0
	for i := range d.servers {
		s := &d.servers[i]
		switch until := s.resting(now); {
		case !s.answers || s.facts.role == "replica":
		case !until.IsZero():
			rest, ends = append(rest, s.name), append(ends, until)
		case s.facts.marker.Missing:
			blank = append(blank, s.name)
		default:
			voting++
		}
	}
	slices.SortFunc(ends, time.Time.Compare)
	missing := d.quorum - voting
	severity, effect := Low, ""
	switch {
	case missing > len(ends):
		severity, effect = High, fmt.Sprintf(" New locks are refused: %d of %d nodes %s, and the quorum is %d.", voting, len(d.servers), plural(voting, "votes", "vote"), d.quorum)
	case missing > 0:
		severity, effect = High, fmt.Sprintf(" New locks may be refused %s: %d of %d nodes %s, and the quorum is %d.", until(ends[missing-1], now), voting, len(d.servers), plural(voting, "votes", "vote"), d.quorum)
	case missing == 0:
		severity, effect = Medium, " The others are just a quorum: if one more fails, new locks are refused."
	}
	if len(rest) > 0 {
		add("quarantine", severity, rest,
			fmt.Sprintf("%s %s in quarantine %s: after a restart or a loss of data %s may have forgotten locks, and %s none until then.%s",
				list(rest), plural(len(rest), "is", "are"), until(ends[len(ends)-1], now), plural(len(rest), "it", "they"), plural(len(rest), "grants", "grant"), effect),
			"Locks that are held stay held. If the wait is long, bring back nodes that are down and allow lock clients SCAN: they end it early once the other nodes tell what was forgotten.")
	}
	if len(blank) > 0 {
		add("forgot", severity, blank,
			fmt.Sprintf("%s %s lost %s data, and with that the locks that %s had granted: %s none until the longest that may have been forgotten is over.%s",
				list(blank), plural(len(blank), "has", "have"), plural(len(blank), "its", "their"), plural(len(blank), "it", "they"), plural(len(blank), "it grants", "they grant"), effect),
			"The wait begins when a client of dlock next asks for a lock; nothing else is to be done.")
	}
}

// silent finds that so many nodes are down that the others are no quorum. That a node
// is down stands beside its name wherever nodes are listed.
func (d deploymentFacts) silent(add addFinding) {
	if d.topology != Redlock {
		return
	}
	var down []string
	for _, s := range d.servers {
		if s.down && s.refusal == "" {
			down = append(down, s.name)
		}
	}
	missing := d.quorum - (len(d.servers) - len(down))
	if missing <= 0 {
		return
	}
	add("no-quorum", High, down,
		fmt.Sprintf("%s %s not answer, and the quorum is %d of %d nodes: no lock can be taken or renewed, and those that are held end with their time to live.",
			list(down), plural(len(down), "does", "do"), d.quorum, len(d.servers)),
		fmt.Sprintf("Bring back at least %d of them.", missing))
}

// until tells the end of a wait as a moment and as the time that is left.
func until(end, now time.Time) string {
	layout := "15:04:05"
	if end.Sub(now) >= 12*time.Hour {
		layout = "Jan 2 15:04"
	}
	return fmt.Sprintf("until %s (%s more)", end.Format(layout), human(end.Sub(now)))
}
