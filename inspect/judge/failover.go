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
	keys                                           []string // the first few that may have been lost
}

// noteFailover takes the event of a node that is up again, which may have another primary.
func (t *History) noteFailover(e *Event) {
	f := e.Why().Failover
	if f == nil {
		return
	}
	left := t.lastOutage[e.Node]
	t.failoverReports[e.Node] = &failoverReport{Failover: *f, at: e.At, left: left}
	if !t.logsFailovers() {
		return
	}
	down := t.downSince[e.Node]
	oldStayedUp := down.IsZero() && f.From != f.To // behind one address, the old primary is demoted first
	t.Holds.NoteFailover(cmp.Or(down, left, e.At), e.At, oldStayedUp)
}

// logsFailovers is false for a Redlock, whose clients still reach its other nodes, and for an extract, which has not
// seen how the outage began.
func (t *History) logsFailovers() bool { return t.Quorum == 1 && !t.extract }

// notePromotion takes the facts of a node. Those of its first reply may show a failover from before the run.
func (t *History) notePromotion(node string, f *evidence.Facts) {
	isFirstReply := t.contacts[node].replied.IsZero()
	if f.Promoted && isFirstReply && t.logsFailovers() {
		t.Holds.NotePromotion(f.At)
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
	if len(c.failoverReports) == 0 || !tr.holder.held || tr.identity.Is != dialect.Lock {
		return
	}
	for n, b := range c.ballots {
		in := c.failoverReports[b.Node.Name]
		last := tr.nodes[n].ballot(b.Node)
		if in == nil || !b.voteKnown() {
			continue
		}
		if !tr.nodes[n].answered() || !last.has(tr.holder) {
			continue
		}
		if last.Sample.Sent().After(in.left) || !b.Sample.Sent().After(in.left) {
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
		if len(in.keys) < 3 {
			in.keys = append(in.keys, clip(c.id.Key))
		}
	}
}

func (in *failoverReport) holds() string {
	mayBeLost := in.vanished + in.changed + in.unclear
	total := in.survived + in.released + mayBeLost
	if total == 0 {
		return "no running hold was seen on the old primary"
	}
	text := fmt.Sprintf("of %d %s seen before, %d survived", total, plural(total, "hold", "holds"), in.survived)
	if in.released > 0 {
		text += fmt.Sprintf(", %d %s probably released", in.released, plural(in.released, "was", "were"))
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
