package words

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// What the summary says of nodes that are down or reject dlock.

// NoQuorum is the word for a deployment of which too few nodes can be read.
func NoQuorum(q inspect.Quorum) text.Safe {
	switch {
	case q.OnlyUnreadable():
		return cannotReadWord
	case q.Nodes != 1:
		return "NO QUORUM"
	}
	return "UNREACHABLE"
}

// NoQuorumFor says for how long the quorum has been lost.
func NoQuorumFor(s *inspect.Snapshot, now time.Time) text.Safe {
	return failedFor(outageOf(s), now)
}

// failedFor knows that a node which has never answered may have failed before we came.
func failedFor(n inspect.NodeStatus, now time.Time) text.Safe {
	return "for " + onlyIf(n.SampledAt.IsZero() && now.Sub(n.Since) >= time.Second, "at least ") + Coarse(now, n.Since)
}

func (b Briefing) failedSince(n inspect.NodeStatus) text.Safe {
	return failedFor(n, b.Now) + onlyIf(!n.SampledAt.IsZero(), ", since "+b.clock(n.Since))
}

func namesOf(nodes []inspect.NodeStatus) (names []string) {
	for i := range nodes {
		names = append(names, nodes[i].Name)
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
	return names
}

func (b Briefing) withoutNodes(c Census, down []inspect.NodeStatus) Brief {
	t := b.Snapshot.Target
	n := down[0]
	names := Listed(namesOf(down))
	address := onlyIf(len(down) == 1, " ("+text.CleanMax(n.Addr, 60)+")")
	r := Brief{
		Head: Fact{
			Label: b.Fitter().Truncate(text.Name(n.Name), 10) + " " + NodeState(n.State),
			Text:  Join(": ", b.failedSince(n), Prose(n.Error)),
			Short: b.failedSince(n),
		},
		Facts: []Fact{
			impactOfMinority(c),
			{Label: "nodes", Text: c.Margin(b.Snapshot)},
		},
		Do: Fact{Text: "Restore " + names + address + "; press 2 to view nodes."},
	}
	if len(down) > 1 {
		r.Head = Fact{Label: "NODES DOWN", Text: names + "; the first " + b.failedSince(n)}
	}

	onlyUnread := t.Unreadable() == len(down)
	if onlyUnread {
		r.Head = Fact{
			Label: cannotReadWord,
			Text:  Join(": ", names+" "+b.failedSince(n), cause(&n)),
			Short: names + " " + b.failedSince(n),
		}
	}
	if b.Snapshot.Quorum().SpareReadable() < 0 {
		r.Facts[0].Text = "locks that need " + names + " cannot be read" + onlyIf(!onlyUnread, " or acquired")
		r.Facts[0].Short = ""
	} else if onlyUnread { // clients may reach all nodes
		r.Facts[0].Text = r.Facts[0].Short
	}
	if onlyUnread {
		r.Do = refusalAction(t)
	}
	return r
}

// impactOfMinority does not say that locking works, which depends on the clients.
func impactOfMinority(c Census) Fact {
	known := text.Safe("the listed locks have a quorum")
	if c.Locks == 0 || c.hints.status.Problem() || c.hints.hasStray {
		known = "the other nodes are a quorum"
	}
	return Fact{Label: "impact", Text: known + ", but " + ClientsMayWaitForAll, Short: known}
}

// memberCandidates are the briefs about the members of a store that serves.
func (b Briefing) memberCandidates() []candidate {
	switch count, down, unchecked := Members(b.Snapshot.Target); {
	case len(down) > 0:
		return []candidate{{headline: headNodesDown, Brief: Brief{
			Head: Fact{Label: Verb(len(down), "MEMBER DOWN", "MEMBERS DOWN"), Text: Listed(down)},
			Facts: []Fact{
				{Label: "impact", Text: "a majority is up; locking stops if that is lost"},
				{Label: "nodes", Text: count},
			},
			Do: Fact{Text: "Restore " + Listed(down) + "; press " + b.findingsKey() + " for the error."},
		}}}
	case unchecked > 0:
		head := Fact{Label: NoAlarm, Text: "the state of " + Plural(unchecked, "member", "members") + " is unknown"}
		const advice = "To check all members, list them in the URL and connect directly."
		return []candidate{advising(headUnseen, head, advice, Fact{})}
	}
	return nil
}

func (b Briefing) withoutQuorum(c Census, down []inspect.NodeStatus) Brief {
	t := b.Snapshot.Target
	q := b.Snapshot.Quorum()
	if q.OnlyUnreadable() {
		return Brief{
			Head: Fact{Label: NoQuorum(q), Text: b.failedSince(outageOf(b.Snapshot)) + ": " + cannotRead(t)},
			Facts: []Fact{{
				Label: "impact",
				Text:  "dlock cannot see lock holders, or whether locking works",
				Short: "dlock cannot see lock holders",
			}},
			Do: refusalAction(t),
		}
	}

	names := namesOf(slices.DeleteFunc(down, func(n inspect.NodeStatus) bool { return n.State == inspect.NodeDenied }))
	means := text.Safe("no lock can be acquired or renewed")
	if q.Readable+q.Unreadable == 0 { // only dlock may be cut off
		means = "clients may be unable to acquire or renew locks"
	}
	back := Listed(names)
	missing := -q.SpareReachable()
	if missing == 1 {
		back = Either(names)
	} else if missing < len(names) {
		back = Number(missing) + " of " + back
	}
	cause := Listed(names) + Verb(len(names), " is", " are") + " unreachable"
	if len(t.Nodes) == 1 { // the label says that much
		cause = Prose(t.Nodes[0].Error)
	}
	quorum := onlyIf(len(t.Nodes) > 1, ": quorum is "+Number(t.Quorum)+" of "+Number(len(t.Nodes))+" nodes")

	r := Brief{
		Head:  Fact{Label: NoQuorum(q), Text: Join(": ", b.failedSince(outageOf(b.Snapshot)), cause)},
		Facts: []Fact{{Label: "impact", Text: means + quorum, Short: means}},
		Do:    Fact{Text: "Restore " + back + "; press 2 to view nodes." + onlyIf(b.Releases, " Release needs a quorum.")},
	}
	if !t.OnRedis() {
		r.Facts[0] = Fact{Label: "impact", Text: "dlock cannot see lock holders"}
		return r
	}
	r.Facts = append(r.Facts, b.expiriesInOutage(c))
	return r
}

// expiriesInOutage says when the locks end that cannot be renewed without a quorum.
func (b Briefing) expiriesInOutage(c Census) Fact {
	ends := Fact{Label: "expiry", Text: "holders may keep running after their locks expire"}
	never := onlyIf(c.noTTL > 0, Plural(c.noTTL, "lock never expires", "locks never expire"))
	ends.Text = Join("; ", never, ends.Text)
	if c.first == nil {
		return ends
	}

	first := "in " + text.Steady(c.FirstEnd.Sub(b.Now))
	if c.vague {
		first = "within " + text.SteadyBound(c.FirstEnd.Sub(b.Now))
	}
	lapsed := onlyIf(c.lapsed > 0, Plural(c.lapsed, "lock", "locks")+" may have expired")
	next := Join("; ", never, lapsed, "next expiry "+first)
	ends.Text = next + " (" + b.Fitter().TruncateMiddle(b.Key(c.first.ID.Key), 30) + ")"
	if c.LastEnd.After(c.FirstEnd) {
		last := text.SteadyBound(c.LastEnd.Sub(b.Now))
		ends.Text += "; all " + onlyIf(c.noTTL > 0, "others ") + "expire within " + last
	}
	ends.Text += "; holders may keep running"
	ends.Short = next + onlyIf(c.lapsed+c.noTTL == 0, "; its holder may keep running")
	return ends
}
