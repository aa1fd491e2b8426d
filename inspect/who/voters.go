package who

import (
	"context"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

// voters has the state of tracing a Redlock. One node is replayed for all locks: a client that sends to
// all nodes then counts once and keeps its port. Reads of all nodes decide which commands succeeded.
type voters struct {
	// sampled is the index of that node, and failed says that its last round has failed.
	sampled int
	failed  bool
	// tokens has the result of the last read that reached a quorum, by key, and noQuorum says that the
	// very last did not.
	tokens   map[string]blockingToken
	noQuorum bool
	// granted has the last token of each key that was read on a quorum.
	granted map[string]string
	// down has the nodes that did not reply to the session's last read.
	down     nodeSet
	informed *server // whose replay has these tokens
	// lastCommand is the time of the sampled node's last command on a lock, by its clock. missed is when a write
	// was then found on other nodes only, by the same clock, and reached is one of those nodes.
	lastCommand, missed time.Time
	reached             int
}

// blockingToken is a token on so many nodes that no other can get a quorum.
type blockingToken struct {
	token  string
	expiry time.Time
	// absences counts for each node the reads in a row that did not find it there.
	absences []int
}

func countAnswers(l *inspect.Lock, answers ...inspect.Answer) (n int) {
	for _, c := range l.Copies {
		if slices.Contains(answers, c.Answer) {
			n++
		}
	}
	return n
}

// possibleVotes counts the nodes that may grant a lock, as far as its read shows.
func possibleVotes(l *inspect.Lock) int {
	return len(l.Copies) - countAnswers(l, inspect.AnswerUnreachable, inspect.AnswerPending, inspect.AnswerReplica)
}

// hasBlockingToken reports whether a lock's first owner has a [blockingToken]. With nodes down that
// takes less than a quorum.
func hasBlockingToken(l *inspect.Lock) bool {
	possible := possibleVotes(l)
	stored := countAnswers(l, inspect.AnswerHeld)
	blocksQuorum := l.Votes.Suffice(possible) && !l.Votes.Suffice(possible-stored)
	return len(l.Owners) > 0 && !l.Shared && blocksQuorum
}

// isHeldElsewhere reports whether a lock has a [blockingToken] that a node lacks.
func isHeldElsewhere(l *inspect.Lock, voter int) bool {
	if voter >= len(l.Copies) || !hasBlockingToken(l) {
		return false
	}
	answer := l.Copies[voter].Answer
	return answer == inspect.AnswerFree || answer == inspect.AnswerOther
}

// recordRead takes the states of all followed locks. It returns one that was acquired or renewed without
// the sampled node, or nil.
func (v *voters) recordRead(states map[string]*inspect.Lock) (writtenElsewhere *inspect.Lock) {
	v.noQuorum = false
	tokens := make(map[string]blockingToken)
	for key, l := range states {
		if !l.Votes.Suffice(possibleVotes(l)) {
			v.noQuorum = true
			return nil
		}
		if !hasBlockingToken(l) {
			continue
		}

		before := v.tokens[key]
		now := blockingToken{l.Owners[0].Token, l.Expiry.At, make([]int, len(l.Copies))}
		if before.token == now.token {
			copy(now.absences, before.absences)
		}
		for i, c := range l.Copies {
			if isHeldElsewhere(l, i) {
				now.absences[i]++
			} else if c.Answer == inspect.AnswerHeld {
				now.absences[i] = 0
			}
		}
		tokens[key] = now
		wasWritten := before.token != now.token || now.expiry.Sub(before.expiry) > evidence.OtherClockSlack
		if wasWritten && isHeldElsewhere(l, v.sampled) {
			writtenElsewhere = l
		}
	}
	v.tokens = tokens
	return writtenElsewhere
}

// recordGrants takes the same states, and returns the tokens on a node that no read has found on a quorum, by key.
func (v *voters) recordGrants(states map[string]*inspect.Lock, voter int) (belowQuorum map[string]string) {
	before := v.granted
	v.granted = make(map[string]string)
	belowQuorum = make(map[string]string)
	for key, l := range states {
		v.granted[key] = before[key]
		if len(l.Holders()) > 0 {
			v.granted[key] = l.Holders()[0].Token
		}
		if voter >= len(l.Copies) || l.Shared || countAnswers(l, inspect.AnswerDenied) > 0 {
			continue
		}
		own := l.Copies[voter]
		// A library that writes a different token to each node has no owners, and no read can find its quorum.
		isOwner := slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool { return o.Token == own.Token })
		neverGranted := own.Token != v.granted[key] && own.Token != before[key]
		if own.HasToken && isOwner && neverGranted {
			belowQuorum[key] = own.Token
		}
	}
	return belowQuorum
}

// absentFrom returns the tokens that a node lacks, by key.
func (v *voters) absentFrom(voter int) map[string]trace.Elsewhere {
	absent := make(map[string]trace.Elsewhere)
	for key, t := range v.tokens {
		if voter < len(t.absences) && t.absences[voter] > 0 {
			absent[key] = trace.Elsewhere{Token: t.token, Confirmed: t.absences[voter] > 1}
		}
	}
	return absent
}

func (v *voters) moveTo(voter int) {
	v.sampled = voter
	v.failed = false
	v.lastCommand = time.Time{}
	v.missed = time.Time{}
}

// followClients leaves a node that clients no longer reach: it got no command on any lock before or
// after a write to other nodes.
func (v *voters) followClients(srv *server, writtenElsewhere *inspect.Lock) {
	last := srv.tracedSince // a gap may hide commands
	for _, l := range srv.replayed {
		if l.Last.After(last) {
			last = l.Last
		}
	}
	if last.After(v.lastCommand) {
		v.lastCommand = last
		v.missed = time.Time{}
	}

	switch {
	case !v.missed.IsZero() && srv.sampled.Sub(v.missed) > recentTime:
		v.moveTo(v.reached)
	case v.missed.IsZero() && writtenElsewhere != nil && srv.sampled.Sub(v.lastCommand) > recentTime:
		v.missed = srv.sampled
		v.reached = slices.IndexFunc(writtenElsewhere.Copies, func(c inspect.Copy) bool {
			return c.Answer == inspect.AnswerHeld
		})
	}
}

// chooseVoter picks the node that stores most of the requested locks, and of those the nearest, unless that would lose
// what was sampled so far. A holder that acquires its lock before the first sample may never be named, so the last
// poll is used where it will do.
func (s *Session) chooseVoter(ctx context.Context, r Request) {
	if len(s.nodes) == 1 || len(s.locks) > 0 {
		return
	}
	snapshot := s.Polled.current()
	snapshot.Locks = slices.DeleteFunc(slices.Clone(snapshot.Locks), func(l *inspect.Lock) bool {
		return !slices.Contains(r.Keys, l.ID.Key)
	})
	// A read would wait for a node that does not reply.
	hasHungNode := snapshot.Target.Up() > 0 && slices.ContainsFunc(snapshot.Target.Nodes, hasNoReply)
	if len(snapshot.Locks) < len(r.Keys) && !hasHungNode {
		snapshot, _ = s.reader.Get(ctx, r.Keys...)
	}
	s.voters.recordRead(locksByKey(snapshot))
	s.updateNodes(snapshot)

	nodes := snapshot.Target.Nodes
	if len(nodes) != len(s.nodes) {
		return
	}
	held := make([]int, len(nodes))
	for _, l := range snapshot.Locks {
		for i, c := range l.Copies[:min(len(l.Copies), len(held))] {
			if c.Answer == inspect.AnswerHeld {
				held[i]++
			}
		}
	}
	for i, n := range nodes {
		best := s.voters.sampled
		const jitter = 20 * time.Millisecond
		isNearer := n.RTT.Value+jitter < nodes[best].RTT.Value*3/4
		isBetter := !nodes[best].Up() || held[i] > held[best] || held[i] == held[best] && isNearer
		if n.Up() && isBetter {
			s.voters.moveTo(i)
		}
	}
}

// updateNodes takes a read of the session.
func (s *Session) updateNodes(read inspect.Snapshot) {
	s.voters.down = nodesWithoutReply(read.Target)
	s.tokens.addStored(read.Locks, read.At)
}

func nodesWithoutReply(t inspect.Target) (nodes nodeSet) {
	for i, n := range t.Nodes {
		if hasNoReply(n) {
			nodes |= only(i)
		}
	}
	return nodes
}

// downNodes prefers a Watch, since the session reads only while it follows a lock.
func (s *Session) downNodes() nodeSet {
	polled := s.Polled.current().Target
	if len(polled.Nodes) > 0 {
		return nodesWithoutReply(polled)
	}
	return s.voters.down
}

// lacksQuorum prefers the verdict of a Watch, since one read may only have been slow.
func (s *Session) lacksQuorum() bool {
	lacks, polled := s.Polled.lacksQuorum()
	return lacks || !polled && s.voters.noQuorum
}

// prepareReplay tells a server's replay what applies to its next sample.
func (s *Session) prepareReplay(srv *server) {
	if len(s.nodes) == 1 {
		return
	}
	srv.replay.SetQuorumLost(s.lacksQuorum())
	if s.voters.informed != srv {
		s.voters.informed = srv
		srv.replay.SetHeldElsewhere(srv.db, s.voters.absentFrom(srv.voter))
	}
}

// applyVotes corrects a server's replay by the read that followed its sample.
func (s *Session) applyVotes(srv *server, states map[string]*inspect.Lock) {
	if len(s.nodes) == 1 {
		return
	}
	writtenElsewhere := s.voters.recordRead(states)
	lost := s.lacksQuorum()
	if s.voters.noQuorum && !lost { // the next read decides
		return
	}

	srv.replay.SetQuorumLost(lost)
	srv.replay.SetBelowQuorum(srv.db, s.voters.recordGrants(states, srv.voter))
	srv.replay.SetHeldElsewhere(srv.db, s.voters.absentFrom(srv.voter))
	srv.index()
	s.voters.followClients(srv, writtenElsewhere)
}
