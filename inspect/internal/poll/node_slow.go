package poll

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

const (
	// timeoutGrace is how much longer than a server's timeout a Watch waits for the server. A request that times out is
	// thus reported in the poll that sent it, and not in the next poll.
	timeoutGrace = 50 * time.Millisecond
	// minLateAfter is the least time that a poll waits for a slow member once enough others have replied. It exceeds
	// the harmless delays from a TCP retransmission or from a server that forks to save its data.
	minLateAfter = 500 * time.Millisecond
)

// awaitReplies receives replies until no member is busy or ctx ends.
//
// A Watch waits for at most the longest timeout of the members. It stops earlier if enough members have replied and the
// rest are far slower than usual. The members that are still busy are then marked as late. Their jobs go on, and they
// count as down only if a job times out.
//
// A timeout applies to one round trip, and a job has several round trips. So a Watch waits beyond the timeout for the
// members that a quorum needs, as long as each of their round trips ends in time.
//
// A Get waits only briefly for the members that are known to be unreachable.
func (in *inspection) awaitReplies(ctx context.Context) {
	began := in.inspector.now()
	var deadline, late <-chan time.Time
	if in.purpose == forWatch {
		deadline = time.After(max(in.inspector.currentInterval()/4, in.longestTimeout()) + timeoutGrace)
	}
	for slices.ContainsFunc(in.members, in.awaits) {
		if late == nil && in.canProceed() {
			late = time.After(in.lateAfter(in.inspector.now().Sub(began)))
		}
		select {
		case r := <-in.replies:
			in.applyReply(ctx, r)
		case <-late:
			in.markLate()
		case <-deadline:
			if more := in.timeLeftForQuorum(); more > 0 {
				deadline = time.After(more + timeoutGrace)
				continue
			}
			if in.replied() > 0 { // if no member has replied, dlock's own link may be the slow part
				in.markLate()
			}
			return
		case <-ctx.Done():
			return
		}
	}
}

// timeLeftForQuorum returns how much longer the busy members can still complete a quorum before their round trips
// time out. It is zero if too few of them can, or if a quorum has already replied.
func (in *inspection) timeLeftForQuorum() time.Duration {
	needed := in.inspector.quorum - in.replied()
	if in.inspector.quorum < 2 || needed <= 0 {
		return 0
	}
	now := in.inspector.now()
	var left []time.Duration
	for _, m := range in.members {
		if in.awaits(m) && m.timeLeft(now) > 0 {
			left = append(left, m.timeLeft(now))
		}
	}
	if len(left) < needed {
		return 0
	}
	slices.Sort(left)
	return left[len(left)-needed]
}

// timeLeft returns the time until the member's current round trip times out, counted from its last reply.
func (m *member) timeLeft(now time.Time) time.Duration {
	d := m.server.Describe()
	return d.RepliedAt.Add(d.Timeout).Sub(now)
}

// awaits reports whether a poll waits for a member. A Watch does not wait for one that is down or late, since that
// would slow every poll.
func (in *inspection) awaits(m *member) bool {
	if in.purpose != forWatch {
		return m.busy && !m.late
	}
	return m.busy && m.failures == 0 && !m.late
}

func (in *inspection) longestTimeout() (longest time.Duration) {
	for _, m := range in.members {
		if in.awaits(m) {
			longest = max(longest, m.server.Describe().Timeout)
		}
	}
	return longest
}

// canProceed reports whether enough members have replied to classify locks without the busy ones: a quorum, or any
// one shard of a cluster.
func (in *inspection) canProceed() bool {
	isExpected := func(m *member) bool { return m.busy && !m.knownUnreachable }
	if in.purpose != forWatch && slices.ContainsFunc(in.members, isExpected) {
		return false
	}
	return in.replied() >= max(1, in.inspector.quorum)
}

func (in *inspection) replied() int {
	replied := 0
	for _, m := range in.members {
		if !m.busy && m.answers() {
			replied++
		}
	}
	return replied
}

// lateAfter returns how much longer to wait once enough members have replied. The wait is longer if the link is slow
// for all members, if a member is always slow, or if the user has raised the timeout. A member that has never replied
// gets only the wait that follows from its timeout: going on without it is harmless, since it has no old samples that
// could mislead.
func (in *inspection) lateAfter(othersTook time.Duration) time.Duration {
	wait := briefWait(in.longestTimeout())
	for _, m := range in.members {
		if in.awaits(m) && m.status.State != judge.NodePending {
			wait = max(wait, othersTook, m.expectedJobTime()-othersTook)
		}
	}
	return wait
}

func (in *inspection) markLate() {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, m := range in.members {
		if !in.awaits(m) {
			continue
		}
		m.late = true
		if m.knownUnreachable {
			in.failed(m, errStillNoReply, in.inspector.now())
		} else if m.status.State == judge.NodePending {
			m.status.Error = "has not replied yet"
		}
	}
}

func (m *member) expectedJobTime() time.Duration { return m.jobTime * 3 / 2 }

// isStalled reports whether a late member has been silent for longer than its timeout. Its job may fail, and so mark
// the member as down, only much later, because the store first retries the request or logs in to a tunnel again.
func (m *member) isStalled(now time.Time) bool {
	if !m.late || m.timeLeft(now) > 0 {
		return false
	}
	return now.Sub(m.launched) > max(m.server.Describe().Timeout, m.expectedJobTime())
}

// isReplying reports whether a member is likely to deliver new samples that count as votes. It must be serving reads or
// on its first request, must not be another member's replica, and must not have been silent for longer than its
// timeout.
func (m *member) isReplying(now time.Time) bool {
	isConnecting := m.status.State == judge.NodePending && m.busy
	return (m.answers() || isConnecting) && m.master == "" && !m.isStalled(now)
}

// stallHidesLocks reports whether locks may be missing from the list, given that some member has stopped replying. That
// is always so in a cluster, where no other shard has its keys, and otherwise if fewer than a quorum still reply.
func (in *inspection) stallHidesLocks(now time.Time) bool {
	replying := 0
	for _, m := range in.members {
		if m.answers() && !m.isStalled(now) {
			replying++
		}
	}
	return in.layout.Sharded() || replying < in.inspector.quorum
}

func (m *member) recordJobEnd(now time.Time, err error) {
	m.late = false
	if err == nil {
		m.jobTime = max(now.Sub(m.launched), m.jobTime-m.jobTime/16)
	}
}

// discountLate takes the vote from each late voter, whose sample is from an earlier poll, unless a current sample from
// another voter has the same value. Otherwise each lock that has changed hands since that poll would seem to have its
// old token left on the late voter. last is the key's lock in the last snapshot, or nil.
func discountLate(voters []*member, ballots judge.Ballots, last *judge.Lock) {
	if len(voters) == 1 {
		return
	}
	for n, m := range voters {
		if m.late && !isConfirmed(ballots[n], voters, ballots) && !stillLacksHold(ballots[n], ballots, last) {
			ballots[n].Answers = false
		}
	}
}

// stillLacksHold reports whether a lock that was degraded (held, but missing on some nodes) still has the same holder,
// and old, the last ballot of a late voter, lacks that holder's token. The old ballot then keeps counting, so that the
// lock stays degraded until the voter replies or is down. Being slow does not give the voter the token.
func stillLacksHold(old *judge.Ballot, ballots judge.Ballots, last *judge.Lock) bool {
	if last == nil || last.CopyVerdict() != judge.CopiesDegraded {
		return false
	}
	holder, _ := last.Holder()
	storesHold := func(b *judge.Ballot) bool {
		_, isStored := b.Sample.Reading.Holder(holder.Token)
		return isStored
	}
	votes := 0
	for _, b := range ballots {
		if b.Answers && storesHold(b) {
			votes++
		}
	}
	return old.Sampled && !storesHold(old) && last.Votes.Suffice(votes)
}

func isConfirmed(old *judge.Ballot, voters []*member, ballots judge.Ballots) bool {
	if !old.Sampled {
		return false
	}
	for n, b := range ballots {
		isCurrent := !voters[n].late && b.Answers && b.Sampled
		if isCurrent && evidence.SameValue(old.Sample, b.Sample) {
			return true
		}
	}
	return false
}
