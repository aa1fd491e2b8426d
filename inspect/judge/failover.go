package judge

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// failoverReport is a node's latest failover, with what happened to its holds.
type failoverReport struct {
	Failover
	// at is when the new primary first replied. Samples from before left are the old primary's.
	at, left time.Time
	// Counts of the unexpired holds on the old primary. A non-unique value with a new TTL is unclear.
	survived, vanished, changed, unclear int
	keys                                 []string // the first few that did not survive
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
	total := in.survived + in.vanished + in.changed + in.unclear
	if total == 0 {
		return "no running hold was seen on the old primary"
	}
	text := fmt.Sprintf("of %d %s seen before, %d survived, %d vanished and %d changed token",
		total, plural(total, "hold", "holds"), in.survived, in.vanished, in.changed)
	if in.unclear > 0 {
		text += fmt.Sprintf("; %d may have been reacquired", in.unclear)
	}
	if more := total - in.survived - len(in.keys); more > 0 {
		text += fmt.Sprintf(" (%s)", list(append(slices.Clone(in.keys), fmt.Sprintf("%d more", more))))
	} else if len(in.keys) > 0 {
		text += " (" + list(in.keys) + ")"
	}
	return text
}
