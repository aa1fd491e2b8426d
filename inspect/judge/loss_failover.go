package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// failoverReport is a node's latest failover, with what happened to its holds.
type failoverReport struct {
	Failover
	// at is when the new primary first replied. Samples from before left are the old primary's.
	at, left time.Time
	// Counts of the unexpired holds on the old primary. A non-unique value with a new TTL is unclear.
	survived, released, vanished, changed, unclear int
	// expired counts those that reached the new primary, and were neither renewed nor released there. Their holders may
	// have kept using the old one.
	expired int
	keys    []string // the first few that may have been lost
}

// recordFailover takes the event of a node that is up again, which may have another primary.
func (t *History) recordFailover(e *Event) {
	f := e.Why().Failover
	if f == nil {
		return
	}
	past := t.nodes.of(e.Node)
	past.replacedData = e.At
	left := past.lastOutage
	past.report = &failoverReport{Failover: *f, at: e.At, left: left}
	if !t.logsFailovers() {
		return
	}
	down := past.downSince
	oldStayedUp := down.IsZero() && f.From != f.To // behind one address, the old primary is demoted first
	t.Holds.AddFailover(cmp.Or(down, left, e.At), e.At, oldStayedUp)
}

// addFailoverCounts completes the event of a failover, once the step has counted what happened to the holds.
func (t *History) addFailoverCounts(e *Event) {
	report := t.nodes.of(e.Node).report
	if report == nil {
		return
	}
	r := e.Why()
	r.Note = clauses(r.Note, report.holds())
	e.withReason(r)
}

// logsFailovers is false for a Redlock, whose clients still reach its other nodes, and for an extract, which has not
// seen how the outage began.
func (t *History) logsFailovers() bool { return t.Quorum == 1 && !t.extract }

// recordPromotion takes the facts of a node. Those of its first reply may show a failover from before the run.
func (t *History) recordPromotion(node string, f *evidence.Facts) {
	isFirstReply := t.nodes.of(node).replied.IsZero()
	if f.Promoted && isFirstReply && t.logsFailovers() {
		t.Holds.RecordPromotion(f.At)
	}
}

// failoverOfHold needs the verdict on the present hold.
func (c *Case) failoverOfHold() holds.FailoverEffect {
	if !c.held() || !c.lock.hasOneHolder() {
		return holds.NoFailover
	}
	s := &c.stuck
	return c.Holds.FailoverOfRunning(s.group, &s.Running, &s.Verdict, c.now)
}

// failoverOfRetaken is the effect on the expired hold of [Lock.Retaken].
func (c *Case) failoverOfRetaken() holds.FailoverEffect {
	expired := c.retaken()
	if expired == nil {
		return holds.NoFailover
	}
	return c.Holds.FailoverOfExpiry(c.id.Key, expired.record)
}

// failoverOfExpiry decides [Assessment.ExpiryFailover].
func (l *Lock) failoverOfExpiry() holds.FailoverEffect {
	if l.Retaken() || l.Traced == nil {
		return l.retakenFailover
	}
	for _, h := range slices.Backward(l.Traced.Holds) {
		if h.Ending == holds.Expired {
			return h.failover
		}
	}
	return holds.NoFailover
}

// trackFailover compares the old primary's last copy of the lock with the new primary's first.
func (c *Case) trackFailover() {
	tr := c.track
	if !tr.holder.held || tr.identity.Is != dialect.Lock {
		return
	}
	for n, b := range c.ballots {
		in := c.past(b).report
		if in == nil || !b.voteKnown() {
			continue
		}
		last := tr.nodes[n].ballot(b.Node)
		if !tr.nodes[n].answered() || !last.has(tr.holder) {
			continue
		}
		if last.Sample.Sent().After(in.left) {
			c.reviewSurvivor(in, n)
			continue
		}
		if !b.Sample.Sent().After(in.left) {
			continue
		}
		switch {
		case b.has(tr.holder) && !c.mayBeReacquired(tr.holder):
			in.survived++
			continue
		case endKind(last.Sample.Expiry(), b.Sample.Asked) == Ended:
			continue
		case slices.Contains(c.releasedOn, n):
			in.released++
			continue
		case b.has(tr.holder):
			in.unclear++
		case b.Sample.Presence == evidence.Present:
			in.changed++
		default:
			in.vanished++
		}
		in.name(c.id.Key)
	}
}

// reviewSurvivor corrects the counts if a hold that reached the new primary has expired there, with the TTL that the old
// one had given it. n is the node, whose last reply had the hold.
func (c *Case) reviewSurvivor(in *failoverReport, n int) {
	tr := c.track
	b := c.ballots[n]
	wasCounted := in.survived > 0 && tr.holder == tr.tracked && tr.firstSeen().Time().Before(in.at)
	if !wasCounted || b.has(tr.holder) {
		return
	}
	last := tr.nodes[n].sample()
	expiry := last.Expiry()
	hasExpired := endKind(expiry, b.Sample.Asked) == Ended && !c.notExpiredOn(n)
	wasRenewedSince := expiry.At.Add(-tr.fullTTL).After(in.at.Add(evidence.RenewalStep))
	if hasExpired && !wasRenewedSince {
		in.survived--
		in.expired++
		in.name(c.id.Key)
	}
}

func (in *failoverReport) name(key string) {
	const most = 3
	if len(in.keys) < most {
		in.keys = append(in.keys, clip(key))
	}
}

func (in *failoverReport) holds() string {
	mayBeLost := in.expired + in.vanished + in.changed + in.unclear
	total := in.survived + in.released + mayBeLost
	if total == 0 {
		return "no running hold was seen on the old primary"
	}
	text := fmt.Sprintf("of %d %s seen before, %d survived", total, plural(total, "hold", "holds"), in.survived)
	if in.released > 0 {
		text += fmt.Sprintf(", %d %s probably released", in.released, plural(in.released, "was", "were"))
	}
	if in.expired > 0 {
		text += fmt.Sprintf(", %d expired on the new primary without a renewal", in.expired)
	}
	text += fmt.Sprintf(", %d vanished and %d changed token", in.vanished, in.changed)
	if in.unclear > 0 {
		text += fmt.Sprintf("; %d may have been reacquired", in.unclear)
	}
	if more := mayBeLost - len(in.keys); more > 0 {
		text += fmt.Sprintf(" (%s)", list(append(slices.Clone(in.keys), fmt.Sprintf("%d more", more))))
	} else if len(in.keys) > 0 {
		text += " (" + list(in.keys) + ")"
	}
	return text
}
