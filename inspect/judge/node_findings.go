package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

const (
	// jumpShown is how long a clock jump is reported.
	jumpShown = 10 * time.Minute
	// RestartShown is the minimum time for which a restart is reported.
	RestartShown = time.Hour
	// lossShown is how long a restart with data loss has high severity, so that an occasional check sees
	// it.
	lossShown = 10 * time.Minute
)

// ServerFacts is what is known of one node when findings are made.
type ServerFacts struct {
	Name, Addr string
	Answers    bool
	Down       bool
	Refusal    string // the error of a server that is reachable but not serving
	Facts      evidence.Facts
	Slots      int // that it serves, in a cluster
	Barred     int // keys that the ACL denies
	// longest is the longest TTL of the locks that it may have had before it started. Lost is the longest
	// remaining TTL of its locks at the restart, unknown unless a Watch saw that.
	longest time.Duration
	Lost    evidence.Maybe[time.Duration]
	Earlier *EarlierLocks
	// Forgot means that the server was seen to come back from its last restart without its locks.
	Forgot bool
}

// whereToSet follows advice that names a server setting.
func (s ServerFacts) whereToSet() string {
	if s.Facts.NoConfig {
		return " The server has no CONFIG: change settings in the provider's console or parameter group."
	}
	return ""
}

// DeploymentFacts is what is known of all nodes when findings are made.
type DeploymentFacts struct {
	Store     dialect.Store
	Topology  evidence.Topology
	Quorum    int
	Servers   []ServerFacts
	Uncovered int // slots of a cluster that no server serves
	// Lost has the nodes whose last lookup failed, and Why the errors.
	Lost, Why []string
}

// EarlierLocks caches [DeploymentFacts.longestBefore] until the server's facts are read again, because
// it goes through all locks.
type EarlierLocks struct {
	factsAt time.Time
	longest time.Duration
}

// Findings returns the findings about the nodes, worst first.
func (d DeploymentFacts) Findings(locks []*Lock, now time.Time) []NodeFinding {
	if d.Store != dialect.Redis {
		return d.listedFindings()
	}
	var longest time.Duration
	for _, l := range locks {
		longest = max(longest, l.LongestWork())
	}

	for n := range d.Servers {
		s := &d.Servers[n]
		if !s.Facts.Uptime.Known || s.Facts.Uptime.Value >= longest {
			continue
		}
		if !s.Earlier.factsAt.Equal(s.Facts.At) {
			*s.Earlier = EarlierLocks{s.Facts.At, d.longestBefore(locks, s)}
		}
		s.longest = s.Earlier.longest
	}

	if f, found := bareQuorum(locks); found {
		return worstFirst(append(nodeFindings(d, now), f))
	}
	return nodeFindings(d, now)
}

// longestBefore is the longest TTL of the locks that a server may have had before it started. Later
// locks show nothing about a loss. A lock of unknown age counts if this server lacks it, and another
// one may have had it by then.
func (d DeploymentFacts) longestBefore(locks []*Lock, server *ServerFacts) time.Duration {
	started := server.Facts.Started()
	var older []string
	for _, s := range d.Servers {
		if !s.Facts.Forgets() || !s.Facts.Uptime.Known || s.Facts.Started().Before(started.Add(-2*time.Second)) {
			older = append(older, s.Name)
		}
	}

	var longest time.Duration
	for _, l := range locks {
		if l.LongestWork() <= longest || l.State == Expired {
			continue
		}
		at := slices.IndexFunc(l.Copies, func(c Copy) bool { return c.Node == server.Name })
		if at < 0 {
			continue // another shard's
		}
		known := !l.HeldSince.IsZero()
		before := known && l.HeldSince.Before(started)
		mayBeOlder := !known || l.HeldIsMinimum
		if !before && l.Copies[at].Answer == AnswerFree && mayBeOlder {
			before = slices.ContainsFunc(l.Copies, func(c Copy) bool {
				return c.Answer != AnswerFree && slices.Contains(older, c.Node)
			})
		}
		if before {
			longest = l.FullTTL
		}
	}
	return longest
}

func nodeFindings(d DeploymentFacts, now time.Time) []NodeFinding {
	var out []NodeFinding
	add := func(id string, severity Severity, nodes []string, text, advice string) *Finding {
		out = append(out, NodeFinding{Finding{ID: id, Severity: severity, Text: text, Advice: advice}, nodes})
		return &out[len(out)-1].Finding
	}

	d.independence(add)
	d.clockOffsets(add)
	d.clockJumps(add, now)
	d.lookups(add)
	d.quarantine(add, now)
	d.noQuorum(add)
	d.openSlots(add)

	for _, s := range d.Servers {
		one := func(id string, severity Severity, text, advice string) *Finding {
			return add(id, severity, []string{s.Name}, s.Name+" "+text, advice)
		}
		switch {
		case s.Refusal != "":
			one(evidence.FindingNotServing, High, "is reachable but not serving requests: "+clip(s.Refusal)+".",
				refusalAdvice(s.Refusal))
		case s.Down && d.Topology == evidence.Cluster:
			one(evidence.FindingShardDown, High,
				fmt.Sprintf("(%s) is unreachable: locks in its slots (%d of 16384) cannot be read or acquired.",
					s.Addr, s.Slots),
				"Restore it or fail over to a replica; until then, don't assume any lock there is free.")
		}
		if !s.Answers {
			continue
		}
		if s.Barred > 0 {
			one(evidence.FindingForbiddenKeys, Medium,
				fmt.Sprintf("denies this user access to %d %s that %s the pattern: contents unknown.",
					s.Barred, plural(s.Barred, "key", "keys"), plural(s.Barred, "matches", "match")),
				"Grant the user access to these keys, or use a pattern that excludes them.")
		}
		d.writes(s, one)
		d.memory(s, one)
		d.persistence(s, one)
		d.restart(s, one, now)
		d.failover(s, one)
		d.identity(s, one)
	}
	return worstFirst(out)
}

func worstFirst(out []NodeFinding) []NodeFinding {
	slices.SortStableFunc(out, func(a, b NodeFinding) int {
		return cmp.Or(a.Severity.Rank()-b.Severity.Rank(), strings.Compare(a.ID, b.ID))
	})
	return out
}

// Both return the new finding, so that the caller can set more fields. It is valid until the next
// call.
type addFinding = func(id string, severity Severity, nodes []string, text, advice string) *Finding
type addOne = func(id string, severity Severity, text, advice string) *Finding

// serverRelations compares the servers with one another. Both slices have an element for each server: same says
// that it was listed before under another name, and follows is the index of its primary among them, or -1.
func (d DeploymentFacts) serverRelations() (same []bool, follows []int, independent int) {
	// group has the index of the first server that each one duplicates or replicates.
	group := make([]int, len(d.Servers))
	same = make([]bool, len(d.Servers))
	follows = make([]int, len(d.Servers))
	for i := range d.Servers {
		group[i] = i
		follows[i] = -1
	}

	unite := func(i, j int) {
		from, to := group[i], group[j]
		for k := range group {
			if group[k] == from {
				group[k] = to
			}
		}
	}

	for i, s := range d.Servers {
		if !s.Answers {
			continue
		}
		for j, other := range d.Servers {
			if j == i {
				continue
			}
			one := other.Answers && s.Facts.RunID != "" && s.Facts.RunID == other.Facts.RunID
			copies := s.Facts.Copies(other.Facts, other.Addr)
			followsOther := copies && !one && other.Facts.Role != "replica"
			if followsOther && follows[i] < 0 {
				follows[i] = j
			}
			if one && j < i {
				same[i] = true
			}
			if one || copies {
				unite(max(i, j), min(i, j))
			}
		}
	}

	for i := range group {
		if group[i] == i {
			independent++
		}
	}
	return same, follows, independent
}

// independence finds nodes that are one server, or copies of one another.
func (d DeploymentFacts) independence(add addFinding) {
	if d.Topology == evidence.Cluster {
		return
	}
	same, follows, independent := d.serverRelations()
	n := len(d.Servers)
	votes := ""
	if n > independent {
		votes = fmt.Sprintf(" Of %d votes, only %d %s independent, so the quorum of %d is misleading.",
			n, independent, plural(independent, "is", "are"), d.Quorum)
	}
	d.duplicates(add, same, votes)
	d.replicaVoters(add, follows, votes)
}

// duplicates reports the servers that are listed under several names. votes is the sentence about the quorum.
func (d DeploymentFacts) duplicates(add addFinding, same []bool, votes string) {
	for i, s := range d.Servers {
		if same[i] || !s.Answers {
			continue
		}
		names := []string{s.Name}
		for j := i + 1; j < len(d.Servers); j++ {
			if same[j] && d.Servers[j].Facts.RunID == s.Facts.RunID {
				names = append(names, d.Servers[j].Name)
			}
		}
		if len(names) > 1 {
			times := "twice"
			if len(names) > 2 {
				times = fmt.Sprintf("%d times", len(names))
			}
			add(evidence.FindingSameServer, High, names,
				fmt.Sprintf("%s are the same server, so its vote counts %s.", list(names), times)+votes,
				"Use an independent primary for each node; until then a lock shown as held may lack a real quorum.")
		}
	}
}

// replicaVoters reports the nodes that are replicas. votes is the sentence about the quorum.
func (d DeploymentFacts) replicaVoters(add addFinding, follows []int, votes string) {
	for i, s := range d.Servers {
		if !s.Answers || s.Facts.Role != "replica" {
			continue
		}
		of := ""
		switch {
		case follows[i] >= 0:
			of = " of " + d.Servers[follows[i]].Name
		case s.Facts.Master != "":
			of = " of " + clip(s.Facts.Master)
		}
		if len(d.Servers) == 1 {
			add(evidence.FindingReplicaVoter, High, []string{s.Name},
				fmt.Sprintf("%s is a replica%s: it may be behind, and locks must be acquired and released on its primary.",
					s.Name, of),
				"Use the primary instead.")
			continue
		}
		add(evidence.FindingReplicaVoter, High, []string{s.Name},
			fmt.Sprintf("%s is a replica%s: it only mirrors its primary's vote.", s.Name, of)+votes,
			"Replace it with a server that is not a replica.")
	}
}

// clockOffsets compares the nodes' clocks with one another.
func (d DeploymentFacts) clockOffsets(add addFinding) {
	var least, most *ServerFacts
	for i := range d.Servers {
		s := &d.Servers[i]
		if !s.Answers || !s.Facts.Clock.Known {
			continue
		}
		if least == nil || s.Facts.Clock.Offset() < least.Facts.Clock.Offset() {
			least = s
		}
		if most == nil || s.Facts.Clock.Offset() > most.Facts.Clock.Offset() {
			most = s
		}
	}
	allowance := drift(dialect.DlockTTL)
	if d.Topology == evidence.Redlock && least != nil && least != most {
		apart := most.Facts.Clock.Offset() - least.Facts.Clock.Offset()
		slack := most.Facts.Clock.Slack + least.Facts.Clock.Slack
		if apart-slack > allowance {
			add(evidence.FindingClockOffset, Medium, d.inOrder(least.Name, most.Name),
				fmt.Sprintf("The clock on %s is %s (± %s) ahead of %s; a TTL of %s allows for %s of drift.", most.Name,
					timetext.Precise(apart), timetext.Precise(slack), least.Name,
					timetext.Rounded(dialect.DlockTTL), timetext.Precise(allowance)),
				"A constant offset does not expire locks early, but a sudden correction does, so keep the clocks in sync.")
		}
	}
}

// clockJumps reports the clocks that have recently jumped.
func (d DeploymentFacts) clockJumps(add addFinding, now time.Time) {
	for _, s := range d.Servers {
		f := s.Facts
		if !s.Answers || f.Jumped.IsZero() || now.Sub(f.Jumped) > jumpShown {
			continue
		}
		where := "forward"
		effect := "every lock on it expires that much earlier"
		severity := High
		if f.Jump < 0 {
			where = "back"
			effect = "every lock on it expires that much later"
			severity = Medium
		}
		what := fmt.Sprintf("The clock on %s jumped %s by %s", s.Name, where, timetext.Precise(f.Jump.Abs()))
		jump := add(evidence.FindingClockJump, severity, []string{s.Name},
			what+", "+humanAgo(now.Sub(f.Jumped))+": "+effect+".",
			"Slew its clock instead of stepping it, and do not rely on locks acquired before the jump.")
		jump.At = happenedAt(f.Jumped)
		jump.Undated = what + ": " + effect + "."
	}
}

// lookups reports failed lookups of a slot map or a primary, and unassigned slots.
func (d DeploymentFacts) lookups(add addFinding) {
	for i, name := range d.Lost {
		if d.Topology == evidence.Cluster {
			add(evidence.FindingLookupFailed, Medium, nil, "No server currently reports the slot map: "+clip(d.Why[i])+".",
				"Showing the last known slot map; restore the servers, or grant the user CLUSTER SLOTS.")
			continue
		}
		add(evidence.FindingLookupFailed, Medium, []string{name},
			"No sentinel reports the primary of "+name+" now: "+clip(d.Why[i])+".",
			"A failover would not be noticed; restore the sentinels.")
	}
	if d.Uncovered > 0 {
		add(evidence.FindingSlotsUncovered, High, nil,
			fmt.Sprintf("%d of 16384 slots are not served, or the cluster does not report their server's address, so nothing in them can be locked.",
				d.Uncovered), "Assign the slots. "+clusterFixWarning+
				" If CLUSTER SLOTS shows ? for a server, set its cluster-announce-hostname.")
	}
}

// inOrder sorts names as the servers are listed.
func (d DeploymentFacts) inOrder(names ...string) []string {
	var out []string
	for _, s := range d.Servers {
		if slices.Contains(names, s.Name) {
			out = append(out, s.Name)
		}
	}
	return out
}

// noQuorum reports that too many nodes are down for a quorum. Fewer need no finding: every list of
// nodes shows them as down.
func (d DeploymentFacts) noQuorum(add addFinding) {
	if d.Topology != evidence.Redlock {
		return
	}
	var down []string
	for _, s := range d.Servers {
		if s.Down && s.Refusal == "" {
			down = append(down, s.Name)
		}
	}
	missing := d.Quorum - (len(d.Servers) - len(down))
	if missing <= 0 {
		return
	}
	impact := "no lock can be acquired or renewed, and held locks expire when their TTL elapses"
	if len(down) == len(d.Servers) {
		impact = "clients may be unable to acquire or renew locks"
	}
	add(evidence.FindingNoQuorum, High, down,
		fmt.Sprintf("%s %s unreachable, and the quorum is %d of %d nodes: %s.",
			list(down), plural(len(down), "is", "are"), d.Quorum, len(d.Servers), impact),
		fmt.Sprintf("Restore at least %d of these nodes.", missing))
}

// distantEviction says when a policy would evict keys if that is far off, else "". Such a policy
// is the default of many services, and harmless while there is plenty of room.
func distantEviction(f evidence.Facts) (when string) {
	roomy := f.UsedMemory.Known && f.UsedMemory.Value < f.MaxMemory.Value/5*4
	switch {
	case f.MaxMemory.Known && f.MaxMemory.Value == 0:
		return "if maxmemory is set (currently unset)"
	case roomy && (f.EvictedAt.IsZero() || f.At.Sub(f.EvictedAt) > lossShown):
		return "when memory is full (under 80% is in use)"
	}
	return ""
}

// Samples reports whether a MONITOR sample may work on some node, as far as is known.
func (t Target) Samples() bool {
	ruledOut := func(n NodeStatus) bool { return n.NoMonitor || n.State == NodeReplica || olderThan(n.Version, 6, 2) }
	return len(t.Nodes) == 0 || slices.ContainsFunc(t.Nodes, func(n NodeStatus) bool { return !ruledOut(n) })
}
