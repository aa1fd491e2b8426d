package lockview

import (
	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// The shortcuts that the panel offers. They are in its border, where even the smallest panel has room for them.

const keyGap = "   "

func lockKeys(sc *screen.Context, l *inspect.Lock) text.Safe {
	traces := sc.Briefing().Samples && traceWouldSettle(l)
	mutes := screen.CanBeMuted(l)
	clearKey := text.Safe("c: clear")
	if sc.KeyIsTaken("c") {
		clearKey = ":dismiss"
	}
	return words.Join(keyGap,
		fn.OnlyIf(traces, "o: trace"), fn.OnlyIf(mutes, "I: mute"), fn.OnlyIf(needsClearing(l), clearKey), "enter: details")
}

// needsClearing reports whether a lock is free but still has a problem. Its row stays until the problem ends or the
// user clears it.
func needsClearing(l *inspect.Lock) bool { return hasEnded(l) && l.Status().Problem() }

// clearingStep says how to clear the row of a lock that [needsClearing], and is "" for any other lock.
func clearingStep(sc *screen.Context, l *inspect.Lock) text.Safe {
	switch {
	case !needsClearing(l):
		return ""
	case sc.KeyIsTaken("c"):
		return "Type :dismiss to clear this row."
	}
	return "Press c to clear this row."
}

// groupKeys returns the keyboard shortcuts for the border of a group's panel. If tracing is available, "o: trace" is
// offered for every group, since polling misses short holds.
func groupKeys(sc *screen.Context, g *GroupRow) text.Safe {
	mutes := g.first != nil && screen.CanBeMuted(g.first)
	return words.Join(keyGap, fn.OnlyIf(sc.Briefing().Samples, "o: trace"), fn.OnlyIf(mutes, "I: mute"), "enter: open")
}

// traceWouldSettle reports whether the panel should offer a trace: the lock has not been traced, and it either has a
// problem that polling cannot confirm, or may have waiters that polling cannot see.
func traceWouldSettle(l *inspect.Lock) bool {
	if l.TraceResult != nil || !l.OnRedis() {
		return false
	}
	s := l.Status()
	suspected := s.Unconfirmed && s.Name != inspect.StatusLost // the server may have dropped the key, as by eviction, which a trace cannot confirm
	stuck := l.Overdue() || l.HoldStatus().Name == inspect.StatusLongHeld || s.Name == inspect.StatusNoExpiry
	mayHaveWaiters := l.LikelyAwaited() || stuck && !l.Waiters.Known
	return suspected || mayHaveWaiters
}
