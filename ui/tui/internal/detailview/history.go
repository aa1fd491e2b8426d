package detailview

import (
	"math"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lanes"
	"dlock/ui/tui/internal/screen"
)

// ttlHistory has a lock's TTL and its waiters in each snapshot since the view was opened, and the hold
// that it had then.
type ttlHistory struct {
	samples []ttlSample // oldest first
	found   lanes.Found
}

// ttlSample is when a lock would have ended, as it was known at a moment.
type ttlSample struct {
	at      time.Time
	expiry  inspect.Expiry
	there   bool
	queue   lanes.Wait
	awaited bool
}

// maxTTLSamples is how many are kept, enough for the usual span at the shortest
// interval there is.
const maxTTLSamples = 1200

func (v *ttlHistory) add(l *inspect.Lock, now time.Time) {
	v.found.Update(l, now)
	if n := len(v.samples); n > 0 && !now.After(v.samples[n-1].at) {
		return
	}
	if len(v.samples) >= maxTTLSamples {
		v.samples = append([]ttlSample(nil), v.samples[maxTTLSamples/2:]...)
	}
	queue, awaited := lanes.QueueOf(l, lanes.Period{From: now})
	v.samples = append(v.samples, ttlSample{now, l.Expiry, l.State != inspect.Expired, queue, awaited})
}

// queue has the waiters of each sample until the next, which no snapshot has of the past.
func (v *ttlHistory) queue(now time.Time, late time.Duration) (all []lanes.Wait) {
	for i, s := range v.samples {
		if !s.awaited || s.at.After(now) { // a replay may have gone back
			continue
		}
		s.queue.To = s.at.Add(late)
		if i+1 < len(v.samples) && v.samples[i+1].at.Before(s.queue.To) {
			s.queue.To = v.samples[i+1].at
		}
		all = append(all, s.queue)
	}
	return all
}

// series is the remaining TTL at the middle of each of a window's cells, NaN where it is not known:
// before the first sample, and where the next one came late.
func (v *ttlHistory) series(win draw.Window, late time.Duration) []float64 {
	out := make([]float64, max(0, win.Cells))
	step := win.To.Sub(win.From) / time.Duration(max(1, win.Cells))
	n := -1
	for i := range out {
		at := win.From.Add(step*time.Duration(i) + step/2)
		if at.After(win.To) {
			at = win.To
		}
		for n+1 < len(v.samples) && !v.samples[n+1].at.After(at) {
			n++
		}
		out[i] = math.NaN()
		if n < 0 || at.Sub(v.samples[n].at) > late {
			continue
		}
		s := v.samples[n]
		if left, ok := s.expiry.Remaining(at); ok {
			out[i] = left.Seconds()
		} else if !s.there {
			out[i] = 0
		}
	}
	return out
}

// history draws the lock's lanes, and on the same time axis its remaining TTL.
func (v *View) history(sc *screen.Context, l *inspect.Lock, w int) []string {
	if !l.IsCertain() || l.Companion != nil { // it has no holds
		return v.ttlOnly(sc, l, w)
	}
	chart := sc.LockChart(l, v.ttls.found)
	if len(chart.Holds)+len(chart.Busy) == 0 {
		return v.ttlOnly(sc, l, w)
	}
	chart.Queue = append(chart.Queue, v.ttls.queue(sc.Now, screen.StaleAfter(sc.Snap.Interval))...)
	chart.Dated = sc.Replay != nil
	picture := chart.Draw(lanes.Options{Width: w, ASCII: sc.ASCII, MaxLanes: max(3, sc.Layout.Height/6)})
	lines := sc.Lanes(w, picture.Lines())
	if ttl, ok := v.ttlRow(sc, l, w, picture.LabelWidth, picture.Span); ok {
		lines = slices.Insert(lines, 1+len(picture.Rows), ttl)
	}
	return lines
}

// ttlOnly draws the remaining TTL over the last two minutes.
func (v *View) ttlOnly(sc *screen.Context, l *inspect.Lock, w int) []string {
	const span, x = 2 * time.Minute, 13
	ttl, ok := v.ttlRow(sc, l, w, x, span)
	if !ok {
		return nil
	}
	head := draw.NewLine(w).To(x)
	draw.Window{From: sc.Now.Add(-span), To: sc.Now, Cells: w - x}.Ruler(head, sc.Dim)
	return []string{head.String(), ttl}
}

// ttlRow draws the remaining TTL from column x on, once it has changed by enough to be seen.
func (v *View) ttlRow(sc *screen.Context, l *inspect.Lock, w, x int, span time.Duration) (row string, ok bool) {
	const minKnown, levels = 6, 8
	win := draw.Window{From: sc.Now.Add(-span), To: sc.Now, Cells: w - x}
	values := v.ttls.series(win, screen.StaleAfter(sc.Snap.Interval))
	known := slices.DeleteFunc(slices.Clone(values), math.IsNaN)
	if win.Cells < 20 || len(known) < minKnown || l.FullTTL <= 0 {
		return "", false
	}
	if flat := slices.Max(known)-slices.Min(known) < l.FullTTL.Seconds()/levels; flat {
		return "", false
	}
	label := sc.Fit("TTL left", x)
	spark := sc.Spark(values, l.FullTTL.Seconds(), win.Cells)
	return draw.NewLine(w).Add(sc.Dim, label).Add(sc.Dim, spark).String(), true
}

// eventsOf is a lock's history with the older events that the snapshot still has, oldest first.
// Lock.History is soon full of renewals.
func eventsOf(s *inspect.Snapshot, l *inspect.Lock) (older []inspect.Event) {
	for i := range s.Events {
		e := &s.Events[i]
		if e.Key != l.ID.Key || len(l.History) > 0 && !e.At.Before(l.History[0].At) {
			continue
		}
		// An operator's event has the time of sending, and can be listed after its effect.
		if e.Kind != inspect.Operator || !slices.Contains(l.History, *e) {
			older = append(older, *e)
		}
	}
	return append(older, l.History...)
}
