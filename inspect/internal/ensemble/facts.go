package ensemble

import (
	"cmp"
	"fmt"
	"strings"

	"dlock/inspect/evidence"
	"dlock/lockcore/consensus"
)

// FactsOf derives the facts of a serving store from its members' status.
func FactsOf(members []consensus.Member) (facts evidence.Facts) {
	var down []string
	facts.Peers = new([]evidence.Peer)
	for _, m := range members {
		facts.Version = cmp.Or(facts.Version, m.Version)
		peer := evidence.Peer{Addr: m.Addr}
		if consensus.KindOf(m.Err).Transient() {
			down = append(down, m.Addr+" ("+m.Err.Error()+")")
			peer.Up = evidence.Known(false)
		} else if m.Version != "" { // one that rejects the query may be cut off from the others
			peer.Up = evidence.Known(true)
		}
		*facts.Peers = append(*facts.Peers, peer)
	}
	if len(down) > 0 && len(down) < len(members) {
		Remark(&facts, evidence.Remark{
			ID:       evidence.FindingMemberDown,
			Severity: evidence.Medium,
			Text: fmt.Sprintf("Only %d of the URL's %d members are responding; no response from %s.",
				len(members)-len(down), len(members), strings.Join(down, ", ")),
			Advice: "The locks are safe. Restore the members: without a majority, no lock can be acquired or released.",
		})
	}
	return facts
}

// WithSize adds unchecked members to the result of [FactsOf], up to the store's own count. The
// addresses that a store advertises are never queried: the login is meant for those of the URL.
func WithSize(facts evidence.Facts, size int) evidence.Facts {
	*facts.Peers = append(*facts.Peers, make([]evidence.Peer, max(0, size-len(*facts.Peers)))...)
	return facts
}

// Remark adds a finding to facts that are not shared yet.
func Remark(facts *evidence.Facts, r evidence.Remark) {
	if facts.Remarks == nil {
		facts.Remarks = new([]evidence.Remark)
	}
	*facts.Remarks = append(*facts.Remarks, r)
}
