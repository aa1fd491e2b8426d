package ensemble

import (
	"cmp"
	"fmt"
	"strings"

	"dlock/inspect/evidence"
	"dlock/lockcore/consensus"
)

// FactsOf makes the facts of a store that serves from what its members tell.
func FactsOf(members []consensus.Member) (facts evidence.Facts) {
	var down []string
	for _, m := range members {
		facts.Version = cmp.Or(facts.Version, m.Version)
		if consensus.KindOf(m.Err).Transient() {
			down = append(down, m.Addr+" ("+m.Err.Error()+")")
		}
	}
	if len(down) > 0 && len(down) < len(members) {
		Remark(&facts, evidence.Remark{ID: "member-down", Severity: evidence.Medium,
			Text:   fmt.Sprintf("Only %d of the URL's %d members are responding; no response from %s.", len(members)-len(down), len(members), strings.Join(down, ", ")),
			Advice: "The locks are safe. Restore the members: without a majority, no lock can be acquired or released."})
	}
	return facts
}

// Remark adds a finding to facts that were not handed on yet.
func Remark(facts *evidence.Facts, r evidence.Remark) {
	if facts.Remarks == nil {
		facts.Remarks = new([]evidence.Remark)
	}
	*facts.Remarks = append(*facts.Remarks, r)
}
