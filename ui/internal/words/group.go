package words

import (
	"cmp"
	"strconv"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
)

// Rate writes how often something happens, in the shortest unit with at least one: 12/s, 1.5/min.
func Rate(perSecond float64) text.Safe {
	n := perSecond
	unit := text.Safe("/s")
	for _, longer := range []struct {
		unit  text.Safe
		times float64
	}{{"/min", 60}, {"/h", 60}, {"/d", 24}} {
		if n < 1 {
			n *= longer.times
			unit = longer.unit
		}
	}
	if n >= 9.95 {
		return text.Count(int64(n+0.5)) + unit
	}
	return text.Clean(strconv.FormatFloat(n, 'f', 1, 64)) + unit
}

// MedianBound is an upper bound of the median duration of a group's holds, or zero if that is unknown.
// Polling times a hold in whole refreshes, so the hold may have been up to one interval longer. The
// holds that polling misses are the short ones.
func MedianBound(g *inspect.Group, interval time.Duration) time.Duration {
	if g.P50 <= interval/2 { // which only a trace measures
		return g.P50
	}
	return g.P50 + interval
}

// UsualHold follows the word "usually": "about 2s", or "about 2s; 3 of 20 holds expired". It is "" if no hold was
// timed or has expired. interval is that of the refreshes.
func UsualHold(g *inspect.Group, interval time.Duration) text.Safe {
	var usual text.Safe
	switch {
	case g.P50 == 0:
	case g.P50 <= interval/2 && g.P50 < time.Second: // which only a trace measures
		usual = "about " + text.Latency(g.P50)
	case g.P50 > interval/2 && g.P50 < interval*5/4: // a hold that one poll has seen may have been far shorter
		usual = "about " + text.SteadyBound(max(time.Second, interval)) + " or less"
	default:
		usual = "about " + text.Steady(max(time.Second, g.P50.Round(time.Second)))
	}
	if g.Expired == 0 {
		return usual
	}
	expired := text.Count(g.Expired) + " of " + text.Count(g.Holds()) + " holds expired"
	return cmp.Or(usual, "unknown") + "; " + expired
}

// HasUsualTime reports whether [UsualHold] has a duration. g may be nil.
func HasUsualTime(g *inspect.Group) bool { return g != nil && g.Holds() > 0 && g.P50 > 0 }

// BesideUsualTime returns a finding for a screen that has the usual hold time of the lock's group. The stored text of
// held-long has another figure for that, from the holds of one key.
func BesideUsualTime(f inspect.Finding) inspect.Finding {
	if f.ID == evidence.FindingHeldLong {
		f.Text = "Held over twice as long as the earlier holds of this key."
	}
	return f
}

// WaitTimes is "1.2s avg, 3.0s max", or "" if no wait for the lock was timed. s may be nil.
func WaitTimes(s *inspect.Stats) text.Safe {
	mean, isKnown := s.MeanWait()
	if !isKnown {
		return ""
	}
	return text.Duration(mean) + " avg, " + text.Duration(s.LongestWait) + " max"
}

// GroupTTL is the TTL that a group's clients set. It is zero until a hold was seen from its start to its end:
// of other holds only the remaining TTL is known.
func GroupTTL(g *inspect.Group) time.Duration {
	if g.Max == 0 {
		return 0
	}
	return g.TTL
}
