package judge

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// Inquiry has the inputs with which dlock why decides whether a lock is a problem. The zero value, which all other
// commands have, changes nothing.
type Inquiry struct {
	// ExcusesRaces makes a bare quorum no problem if clients that raced for the lock explain it. Nothing is broken
	// then, and no work is stuck. The status stays DEGRADED.
	ExcusesRaces bool
	// SuspectsShards makes a stray copy a problem if the nodes may be shards, or its clients reach no quorum. Both look
	// like a stray in each single lock. The status stays STRAY.
	SuspectsShards bool
	// FewestReached is the smallest number of nodes on which a trace has seen a client try a key. It may be nil.
	FewestReached func(key string) evidence.Maybe[int]

	// The other two say when a run has observed enough to raise an alarm. Until then the lock counts as held.

	// MinAgeWithoutTTL is for how long a lock without a TTL must be known to have been held. Several libraries set
	// none, so on a busy system a run would otherwise often report a healthy hold that has just begun.
	MinAgeWithoutTTL time.Duration
	// MayAlarm is nil unless the run has gone on for other keys. A leader that renews every few minutes looks abandoned
	// in that time, but not in a normal run.
	MayAlarm func(key string, age holds.Age) bool
}

// Inquire adds an inquiry to assess, which is [Snapshot.Assess] except in tests.
func (s *Snapshot) Inquire(in Inquiry, assess func(*Lock) Assessment) func(*Lock) Assessment {
	started := s.RecentStarts()
	excusesRaces := in.ExcusesRaces && s.hasHealthyVoters()
	suspectsShards := in.SuspectsShards && s.Target.Quorum > 1
	mayBeShards := suspectsShards && s.MayBeShards()

	return func(l *Lock) Assessment {
		a := assess(l)
		isStray := a.Hold.Name == StatusStray && l.State == Partial
		if suspectsShards && isStray && (mayBeShards || in.isTriedWithoutQuorum(l)) {
			a.Copies = CopiesPartial
			a.Hold = CopiesPartial.Status()
			a.Conclusion = SeemsFaulty
		}
		if excusesRaces && a.Copies == CopiesDegraded && !l.mayHaveLostVote(a.Age, started) {
			a.Copies = CopiesSufficient
		}
		if l.ReportedProblem() == nil { // the exporter has observed for long enough
			in.awaitAge(l, &a, s.At)
			in.withholdLateAlarm(l, &a)
		}
		return a
	}
}

// isTriedWithoutQuorum reports whether a trace shows clients on too few nodes, or polls show tokens that follow each
// other on a minority and never reach the other nodes.
func (in Inquiry) isTriedWithoutQuorum(l *Lock) bool {
	var reached evidence.Maybe[int]
	if in.FewestReached != nil && !l.Muted {
		reached = in.FewestReached(l.ID.Key)
	}
	wasReplaced := func(c Copy) bool { return c.Change == HandedOver }
	_, nodes := l.lastStoredOn()
	staysOnMinority := slices.ContainsFunc(l.Copies, wasReplaced) && nodes < l.Votes.Need
	return staysOnMinority || reached.Known && reached.Value < l.Votes.Need
}

func (in Inquiry) awaitAge(l *Lock, a *Assessment, now time.Time) {
	due := cmp.Or(a.Age.Since(), now).Add(in.MinAgeWithoutTTL)
	lostItsTTL := l.FullTTL > 0
	isHeldWithoutTTL := a.Hold.Name == StatusNoExpiry && l.State == Held && l.OnRedis()
	if in.MinAgeWithoutTTL > 0 && isHeldWithoutTTL && !lostItsTTL && now.Before(due) {
		a.withholdAlarm(l)
		a.Due = due
	}
}

func (in Inquiry) withholdLateAlarm(l *Lock, a *Assessment) {
	if in.MayAlarm == nil || !a.Hold.Problem() || in.MayAlarm(l.ID.Key, a.Age) {
		return
	}
	wasStuck := a.Conclusion.IsStuck() || a.Hold.Name == StatusLeak
	a.withholdAlarm(l)
	if wasStuck {
		a.Conclusion = SeemsSuspect
	}
}

func (a *Assessment) withholdAlarm(l *Lock) {
	a.Hold = Status{Name: StatusHeld}
	a.Status = a.Hold
	if l.CopyVerdict() == CopiesDegraded {
		a.Status = CopiesDegraded.Status()
	}
	a.Conclusion = SeemsUndecided
}

// hasHealthyVoters reports whether all nodes of a Redlock appear to grant locks.
func (s *Snapshot) hasHealthyVoters() bool {
	isTrouble := func(f NodeFinding) bool { return f.StopsLocking() || f.ID == FindingFailover }
	if s.Target.Topology != evidence.Redlock || slices.ContainsFunc(s.Findings, isTrouble) {
		return false
	}
	return !slices.ContainsFunc(s.Target.Nodes, func(n NodeStatus) bool {
		return n.State != NodeUp || s.lacksEveryLock(n.Name)
	})
}

// lacksEveryLock reports whether at least five locks are held, and this node stores none of them. Clients then probably
// cannot reach the node or do not list it, since races would not cost every holder its vote on the same node.
func (s *Snapshot) lacksEveryLock(node string) bool {
	const many = 5
	lacking := 0
	for _, l := range s.Locks {
		if l.State != Held || !l.IsCertain() {
			continue
		}
		isVote := func(c Copy) bool { return c.Node == node && c.Answer == AnswerHeld }
		if slices.ContainsFunc(l.Copies, isVote) {
			return false
		}
		lacking++
	}
	return lacking >= many
}

// mayHaveLostVote reports whether something other than a race explains a missing vote: a node has lost the lock, or
// stores another token that is stale or never expires.
func (l *Lock) mayHaveLostVote(age holds.Age, started Starts) bool {
	if l.hasStaleCopy() || len(started.MayHaveLost(l, age)) > 0 {
		return true
	}
	isBlocked := func(c Copy) bool { return c.Answer == AnswerOther && c.Expiry.Never }
	holder, _ := l.Holder()
	isLoss := func(e Event) bool { return e.Kind == LostNode && e.Token == holder.Token }
	return slices.ContainsFunc(l.Copies, isBlocked) || slices.ContainsFunc(l.History, isLoss)
}

// MayBeShards reports whether several nodes have locks, no lock is on two of them, and no failure explains that.
func (s *Snapshot) MayBeShards() bool {
	const fewestLocks = 3
	started := s.RecentStarts()
	nodes := make(map[string]bool)
	locks := 0
	for _, l := range s.Locks {
		node, count := l.lastStoredOn()
		if count > 1 || l.Votes.Unreachable > 0 {
			return false
		}
		if count == 0 || l.State != Partial || !l.IsCertain() || l.Hot() {
			continue
		}
		if len(started.MayHaveLost(l, holds.Age{})) > 0 { // dlock knows no age for a lock without a quorum
			return false
		}
		nodes[node] = true
		locks++
	}
	return locks >= fewestLocks && len(nodes) >= 2
}

// lastStoredOn counts the nodes that store the lock now, or on which dlock saw it end. It also names one such node.
func (l *Lock) lastStoredOn() (node string, count int) {
	for i := range l.Copies {
		c := &l.Copies[i]
		isStored := c.Answer == AnswerHeld || c.Answer == AnswerOther
		wasStored := c.Change == Released || c.Change == Ended
		if isStored || wasStored {
			node = c.Node
			count++
		}
	}
	return node, count
}
