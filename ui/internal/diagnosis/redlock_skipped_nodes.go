package diagnosis

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A client may send its attempts to only some nodes of a Redlock, although dlock reaches them all. This file words what
// a trace shows of such skipped nodes. A client that uses a plain lock on one node on purpose looks the same, so the
// lock does not count as a problem. At most it becomes a suspect, and the answer is incomplete.

// Skipped describes a Redlock lock for which some clients send their attempts to only some of the nodes.
type Skipped struct {
	Lock *inspect.Lock
	// Skips groups these clients by the nodes that they skip. The entry with the most skipped nodes comes first.
	Skips []who.Skip
	// spare is the number of nodes beyond a quorum.
	spare int
	// needsFailedNode says that some clients have a quorum only if they reach a node that is down or has just restarted.
	needsFailedNode bool
	// isShortOfQuorum says that some clients were seen on fewer nodes than a quorum. They may still reach further nodes
	// that were not traced.
	isShortOfQuorum bool
}

// LacksQuorum reports whether some clients cannot get a quorum.
func (k *Skipped) LacksQuorum() bool { return k != nil && slices.ContainsFunc(k.Skips, k.Stops) }

// Stops reports whether the clients in skip miss so many nodes that the rest are no quorum.
func (k *Skipped) Stops(skip who.Skip) bool { return len(skip.Missed) > k.spare }

func (k *Skipped) hasDifferentNodes() bool {
	return k != nil && slices.ContainsFunc(k.Skips, func(skip who.Skip) bool { return len(skip.OtherHosts) > 0 })
}

// isSuspect reports whether the skipped nodes make the lock a suspect. They do not if all clients reach the same
// quorum.
func (k *Skipped) isSuspect() bool {
	return k.LacksQuorum() || k.hasDifferentNodes() || k != nil && k.needsFailedNode
}

// ClientsLackQuorum reports whether some clients reach too few nodes for a quorum. The trace of a single node may then
// show these clients acquiring the lock, although each of their attempts has failed as a whole.
func (c Case) ClientsLackQuorum() bool { return c.skipped.LacksQuorum() }

// addSkipped fills s.Skipped with the answer's locks whose clients skip nodes. It also adds such a lock to s.Suspects
// if its clients reach no quorum, or reach different nodes.
func (s *Survey) addSkipped() {
	if len(s.Reach.Skips) == 0 || !s.isRedlockWithQuorum() {
		return
	}
	for _, l := range s.skippedLocks() {
		k := &Skipped{Lock: l, spare: s.Quorum().Tolerated()}
		for _, skip := range s.Reach.Skips {
			available := s.availableTo(skip)
			skip.Missed = s.withoutRestarted(skip)
			if len(skip.Missed) == 0 || !slices.Contains(skip.Keys, l.ID.Key) {
				continue
			}
			k.Skips = append(k.Skips, skip)
			isShort := !s.Quorum().Suffice(len(skip.Reached))
			k.isShortOfQuorum = k.isShortOfQuorum || isShort
			k.needsFailedNode = k.needsFailedNode || isShort && !s.Quorum().Suffice(available)
		}
		if len(k.Skips) > 0 && !l.Muted {
			s.Skipped = append(s.Skipped, k)
			s.markSkipped(k)
		}
	}
	slices.SortStableFunc(s.Skipped, compareSkipped)
}

// availableTo counts the nodes that the clients in skip may be using: those that are up and not in skip.Missed.
func (s *Survey) availableTo(skip who.Skip) (nodes int) {
	for _, n := range s.Target.Nodes {
		if n.Up() && !slices.Contains(skip.Missed, n.Name) {
			nodes++
		}
	}
	return nodes
}

// skippedLocks returns the locks that addSkipped examines. With a named key, they are the locks that the answer is
// about. Otherwise there is one for each group of clients that skip nodes: the lock that this group tried last.
func (s *Survey) skippedLocks() (locks []*inspect.Lock) {
	if s.Asked != nil {
		return s.answeredLocks()
	}
	for _, skip := range s.Reach.Skips {
		i := slices.IndexFunc(s.Locks, hasKey(skip.Keys[0]))
		if i >= 0 && !slices.Contains(locks, s.Locks[i]) {
			locks = append(locks, s.Locks[i])
		}
	}
	return locks
}

// withoutRestarted returns skip.Missed without the nodes that have just restarted, since clients may not have
// reconnected to those yet.
func (s *Survey) withoutRestarted(skip who.Skip) []string {
	const longestBackoff = time.Minute
	started := s.RecentStarts()
	return slices.DeleteFunc(slices.Clone(skip.Missed), func(node string) bool {
		return s.At.Sub(started[node]) < longestBackoff && started.Precedes(skip.Reached[0], node)
	})
}

// markSkipped sets the field skipped to k in every Case of k.Lock, and adds the lock to s.Suspects if k.isSuspect(). It
// leaves the lock's assessment alone, so skipped nodes affect neither the problems nor when the run ends.
func (s *Survey) markSkipped(k *Skipped) {
	isOfLock := func(c *Case) bool { return c != nil && c.Lock == k.Lock }
	if k.isSuspect() && !slices.ContainsFunc(slices.Concat(s.Problems, s.Suspects), isOfLock) {
		s.Suspects = append(s.Suspects, new(newCase(k.Lock, s.assess(k.Lock), s.At)))
		s.guessed = slices.DeleteFunc(s.guessed, isOfLock)
		s.OtherHolds = slices.DeleteFunc(s.OtherHolds, func(l *inspect.Lock) bool { return l == k.Lock })
	}
	for _, c := range slices.Concat(s.Problems, s.Suspects, s.Degraded, []*Case{s.Asked, s.Cause}) {
		if !isOfLock(c) {
			continue
		}
		c.skipped = k
		if k.isSuspect() && c.Class() != Problem {
			c.Suspicion = Unusual
		}
	}
}

// compareSkipped puts first the locks whose clients lack a quorum, and then the other suspects. nil stands for a lock
// whose clients reach all nodes.
func compareSkipped(a, b *Skipped) int {
	switch {
	case a.LacksQuorum() != b.LacksQuorum():
		return firstIf(a.LacksQuorum())
	case a.isSuspect() != b.isSuspect():
		return firstIf(a.isSuspect())
	}
	return 0
}

// Statement is a sentence on which clients reach which nodes. It begins with subject, which is the lock's key or "It".
func (k *Skipped) Statement(subject text.Safe) text.Safe {
	const mostSkips, mostHosts = 3, 3
	var clauses text.Safe
	shown := k.Skips[:min(len(k.Skips), mostSkips)]
	for _, skip := range shown {
		others := slices.DeleteFunc(slices.Clone(skip.OtherHosts), func(host string) bool {
			hasClause := func(other who.Skip) bool { return slices.Contains(other.Hosts, host) }
			return len(shown) > 1 && slices.ContainsFunc(shown, hasClause)
		})
		clause := text.Some(skip.Hosts, mostHosts, text.Clean) + words.Verb(len(skip.Hosts), " reaches ", " reach ") +
			words.Listed(skip.Reached) + ", but not " + words.Listed(skip.Missed)
		if len(others) > 0 {
			clause += ", unlike other clients (" + text.Some(others, mostHosts, text.Clean) + ")"
		}
		clauses = words.Join("; ", clauses, clause)
	}
	switch {
	case k.LacksQuorum():
		return subject + " is tried on too few nodes for a quorum: " + clauses + "."
	case k.hasDifferentNodes():
		return subject + " has clients that use different nodes: " + clauses + "."
	}
	return subject + " is not tried on all nodes: " + clauses + "."
}

// Advice says what the skipped nodes mean for the lock, such as a risk of two holders, and what the user should check.
func (k *Skipped) Advice() text.Safe {
	const check = "Check its network, its login and its list of nodes."
	const stopsAtQuorum = "A healthy client that stops at a quorum looks the same."
	first := k.Skips[0]
	atOnce := onlyIf(k.hasDifferentNodes(), "If their lists of nodes differ, two clients may hold it at once.")
	if k.LacksQuorum() {
		var plain text.Safe = "A Redlock with a shorter list of nodes looks the same."
		if len(first.Reached) == 1 {
			plain = "A plain lock on " + words.Listed(first.Reached) + " looks the same, and works."
		}
		if k.hasDifferentNodes() {
			plain = "If it uses " + words.Listed(first.Reached) + " alone, as for a plain lock, two clients may hold it at once."
		}
		return "On a Redlock, such a client has acquired nothing. " + check + " " + plain
	}
	var margin text.Safe = "Such a client tolerates fewer failures."
	switch {
	case k.needsFailedNode:
		margin = "That is no quorum, so it has acquired nothing unless it also reaches a node that is down or has just restarted."
	case k.isShortOfQuorum:
		margin = "That is no quorum, so it has acquired nothing unless it also reaches a node that was not checked."
	case len(first.Missed) == k.spare:
		margin = "One more failure stops such a client."
	}
	return words.Join(" ", atOnce, margin, check, onlyIf(first.MayStopAtQuorum, stopsAtQuorum))
}

// doubtfulQuorum returns a gap if some clients seem to reach too few nodes for a quorum, or if two clients seem to use
// different nodes. dlock cannot tell whether that is intended; only the clients' code shows it.
func (s *Survey) doubtfulQuorum() []Gap {
	switch {
	case len(s.Skipped) == 0 || !s.Skipped[0].isSuspect():
		return nil
	case s.Skipped[0].LacksQuorum() || s.Skipped[0].needsFailedNode:
		return []Gap{{What: "whether those clients need a quorum", Cause: "clients seem to reach no quorum"}}
	}
	return []Gap{{What: "whether those clients list the same nodes", Cause: "clients seem to use different nodes"}}
}

// skippedNodes is the paragraph about the first lock whose clients skip nodes, for an answer about several locks, or is
// "".
func (s *Survey) skippedNodes(v words.Voice) text.Safe {
	isAboutOneLock := s.Asked != nil && s.Cause == s.Asked && !s.IsAmbiguous()
	if len(s.Skipped) == 0 || isAboutOneLock {
		return ""
	}
	first := s.Skipped[0]
	more := len(s.Skipped) - 1
	others := "Clients of " + words.Plural(more, "other lock", "other locks") + " skip nodes too."
	return words.Join(" ", first.Statement(v.Key(first.Lock.ID.Key)), first.Advice(), onlyIf(more > 0, others))
}

// withSkippedNodes adds a sentence and a step about the nodes that a lock's clients skip. If the verdict calls the lock
// healthy or free, and the skipped nodes cast doubt on that, these two replace the verdict and its steps.
func (c explainedLock) withSkippedNodes(a Answer) Answer {
	k := c.skipped
	if k == nil || !c.Named && !c.StandsAlone { // an answer about all locks names the skipped nodes at its top
		return a
	}
	step := Step{Kind: StepFix, Advice: k.Advice()}
	seemsFine := c.Class() == Other && (c.Conclusion == inspect.SeemsHealthy || c.Lock.State == inspect.Expired)
	if !seemsFine || !k.isSuspect() && !c.missing {
		a.Sentence += " " + k.Statement("It")
		a.Steps = append(a.Steps, step)
		return a
	}
	a.Sentence = k.Statement(c.key)
	a.Steps = []Step{step}
	if k.isShortOfQuorum { // the evidence would count the attempts as acquisitions
		a.Evidence = nil
	}
	return a
}
