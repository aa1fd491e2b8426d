package trace

import (
	"fmt"
	"time"

	"dlock/inspect/internal/timetext"
)

// A renewal can cut a long TTL short, as when it passes seconds where milliseconds are expected. The lock then expires
// under work that its first TTL would have covered, and a longer TTL is no fix.

// cut is a command that has made a hold expire sooner. It is zero if there was none.
type cut struct {
	// from is the TTL before it, which was set at since and would have lasted until that time.
	from         time.Duration
	since, until instant
}

// noteCut takes a command that sets the TTL of a hold, before the hold has the new one.
func (h *hold) noteCut(o *op) {
	// Symfony acquires for 300 s, and then sets the TTL that the application has chosen.
	setsFirstTTL := o.member && o.at-h.start <= prompt
	isShorter := h.ttl() > 0 && o.until < h.until-prompt
	if isShorter && !setsFirstTTL && h.until > h.cut.until {
		h.cut = cut{from: h.ttl(), since: h.since, until: h.until}
	}
}

func (h *hold) isCut() bool { return h.ttl() > 0 && h.ttl() < h.cut.from }

// wasCutShort reports whether the hold would still have been stored at a time, had its TTL not been shortened.
func (h *hold) wasCutShort(at instant) bool { return h.isCut() && at < h.cut.until }

func (h *hold) cutFact() string {
	return fmt.Sprintf("The holder shortened the TTL from %s to %s.", timetext.Rounded(h.cut.from), timetext.Precise(h.ttl()))
}

func (h *hold) cutFix() string {
	return h.cutFact() + " Correct the TTL that it sets after acquiring, and check its unit."
}

// unreleasedCutFix is for a holder that was not seen to work after the expiry.
func (h *hold) unreleasedCutFix() string {
	return h.cutFact() + " If that is intended, search its log for a skipped release, a crash or a pause. " +
		"Otherwise correct that TTL, and check its unit."
}
