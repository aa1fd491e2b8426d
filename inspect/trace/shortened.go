package trace

import (
	"cmp"
	"fmt"
	"time"

	"dlock/inspect/internal/holds"
	"dlock/inspect/internal/timetext"
)

// A renewal can cut a long TTL short, as when it passes seconds where milliseconds are expected. The lock then expires
// under work that its first TTL would have covered, and a longer TTL is no fix.

// cut is a command that has made a hold expire sooner. It is zero if there was none.
type cut struct {
	// from is the TTL before it, which was set at since and would have lasted until that time. If it was only read,
	// since is 0 and from is a lower bound.
	from         time.Duration
	since, until instant
}

// checkCut takes a command that sets the TTL of a hold, before the hold has the new one.
func (l *lock) checkCut(h *hold, o *op) {
	// Symfony acquires for 300 s, and then sets the TTL that the application has chosen.
	setsFirstTTL := o.member && o.at-h.start <= prompt
	slack := prompt
	if h.since == 0 { // an expiry that was read is less exact
		slack = holds.PollDelay
	}
	isShorter := h.until != never && o.until < h.until-slack
	if isShorter && !setsFirstTTL && h.until > h.cut.until {
		h.cut = cut{from: cmp.Or(h.ttl(), h.until-o.at), since: h.since, until: h.until}
		l.group.cut = h.cut.to(o.until - o.at)
	}
}

func (c cut) to(ttl time.Duration) holds.Cut {
	return holds.Cut{From: c.from, To: ttl, AtLeast: c.since == 0}
}

func (h *hold) isCut() bool { return h.ttl() > 0 && h.ttl() < h.cut.from }

// shortening is [holds.Hold.Cut].
func (h *hold) shortening() holds.Cut {
	if !h.isCut() {
		return holds.Cut{}
	}
	return h.cut.to(h.ttl())
}

// wasCutShort reports whether the hold would still have been stored at a time, had its TTL not been shortened.
func (h *hold) wasCutShort(at instant) bool { return h.isCut() && at < h.cut.until }

// cutFix is the advice for a holder that has shortened its TTL. neededLonger says that it was seen to work until the
// expiry, or nearly so.
func cutFix(c holds.Cut, neededLonger bool) string {
	from := timetext.Rounded(c.From)
	if c.AtLeast {
		from = "at least " + from
	}
	fact := fmt.Sprintf("The holder shortened the TTL from %s to %s.", from, timetext.Precise(c.To))
	if neededLonger {
		return fact + " Correct the TTL that it sets after acquiring, and check its unit."
	}
	return fact + " If that is intended, search its log for a skipped release, a crash or a pause. " +
		"Otherwise correct that TTL, and check its unit."
}
