package eventview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// routineSection follows the notable events in at most h lines. Its title shows why the times begin again.
func routineSection(sc *screen.Context, w, h int, listed []text.Safe) []string {
	lines := routineLines(sc, w, h-1, notableTargetAt, listed)
	if len(lines) == 0 {
		return nil
	}
	return append([]string{sc.Rule(w, "Routine", "")}, lines...)
}

// routineLines are the latest acquisitions and releases, dimmed, for the lines that notable events leave free.
func routineLines(sc *screen.Context, w, h, targetAt int, listed []text.Safe) []string {
	kinds := []inspect.EventKind{inspect.Taken, inspect.HandedOver, inspect.Released, inspect.Ended}
	restated := lockinfo.Restated(sc.Snap.Events)
	var events []*inspect.Event
	for i := len(sc.Snap.Events) - 1; i >= 0 && len(events) < h; i-- {
		e := &sc.Snap.Events[i]
		isRoutine := slices.Contains(kinds, e.Kind) && !lockinfo.Notable(e) && !restated[e]
		if isRoutine && !e.Perhaps && !e.Hot() {
			events = append(events, e)
		}
	}
	targets := fn.Map(events, eventTarget)
	short := sc.Shorten(slices.Concat(listed, targets), w-targetAt)
	holderAt := targetAt + draw.Widest(targets, 0, w, func(s text.Safe) text.Safe { return s }) + 1
	return fn.Map(events, func(e *inspect.Event) string {
		ln := draw.NewLine(w).Add(sc.Dim, words.Clock(e.At, false)+" "+screen.Live.Event(e)+" ").To(targetAt)
		ln.Add(sc.Dim, sc.TruncateMiddle(short.Of(eventTarget(e)), ln.Room())).To(holderAt)
		return ln.Add(sc.Dim, screen.Fitting(ln.Room(), holderNames(sc, e)...)).String()
	})
}

// holderNames returns the names of the client that has an event's token, the longest first, or nil.
func holderNames(sc *screen.Context, e *inspect.Event) []text.Safe {
	if e.Owner != "" {
		return []text.Safe{text.Name(e.Owner)}
	}
	if sc.TracedAt.IsZero() && sc.Replay == nil { // saves a pass over all locks
		return nil
	}
	l := lockinfo.ByID(sc.Snap, inspect.ID{DB: sc.Snap.Target.DB, Key: e.Key})
	if l == nil {
		return nil
	}
	addr := addressOf(l, e.Token, e.At, sc.Snap.Interval)
	if addr == "" {
		return nil
	}
	name := screen.ClientName(addr)
	return []text.Safe{name, sc.Holders.Label(name)}
}
