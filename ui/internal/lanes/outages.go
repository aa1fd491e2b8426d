package lanes

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// addOutages adds those of the nodes that vote on a lock, and returns the times in which too few of them replied.
func (c *Chart) addOutages(s *inspect.Snapshot, l *inspect.Lock) (blind []Period) {
	voters := 0
	for _, n := range s.Target.Nodes {
		// In a cluster the other nodes have other keys.
		isOnNode := func(one inspect.Copy) bool { return one.Node == n.Name }
		if len(l.Copies) == 0 || slices.ContainsFunc(l.Copies, isOnNode) {
			voters++
			c.addOutagesOf(n, s.Events)
		}
	}

	votes := inspect.Votes{Need: cmp.Or(l.Votes.Need, s.Target.Quorum), Of: voters}
	blind = whileMoreThan(max(0, votes.Tolerated()), c.Outages, c.Now)
	if voters > 1 {
		c.NoQuorum = blind
	}
	return blind
}

func (c *Chart) addOutagesOf(n inspect.NodeStatus, events []inspect.Event) {
	name := text.Clean(n.Name)
	var fell time.Time
	for i := range events {
		switch e := &events[i]; {
		case e.Node != n.Name:
		case e.Kind == inspect.NodeFell && fell.IsZero():
			fell = e.At
		case e.Kind == inspect.NodeWentUp && (!fell.IsZero() || e.Restarted()):
			c.Outages = append(c.Outages, Outage{Period: Period{cmp.Or(fell, e.At), e.At}, Node: name})
			fell = time.Time{}
		}
	}
	if !n.Up() && n.State != inspect.NodePending {
		since := cmp.Or(fell, n.Since, c.Now)
		outage := Outage{Period: Period{From: since}, Node: name, StartUnseen: n.SampledAt.IsZero()}
		c.Outages = append(c.Outages, outage)
	}
}

// dropMinorityHolds removes the holds within a time without a quorum. A trace of one node takes each
// failed attempt for one.
func (c *Chart) dropMinorityHolds() {
	c.Holds = slices.DeleteFunc(c.Holds, func(h Hold) bool {
		if h.StartUnseen {
			return false
		}
		return slices.ContainsFunc(c.NoQuorum, func(p Period) bool {
			return h.From.After(p.From) && h.end(c.Now).Before(p.end(c.Now))
		})
	})
}

// whileMoreThan returns the periods with more than n outages at once.
func whileMoreThan(n int, outages []Outage, now time.Time) (periods []Period) {
	type change struct {
		at time.Time
		by int
	}
	var changes []change
	for _, o := range outages {
		changes = append(changes, change{o.From, 1}, change{o.end(now), -1})
	}
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Or(a.at.Compare(b.at), b.by-a.by) })

	down := 0
	for _, ch := range changes {
		down += ch.by
		if ch.by > 0 && down == n+1 {
			periods = append(periods, Period{From: ch.at})
		} else if ch.by < 0 && down == n {
			periods[len(periods)-1].To = ch.at
		}
	}
	return periods
}
