package detailview

import (
	"math"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/timelineview"
	"dlock/ui/words"
)

// ttlHistory is how long a lock had to live, as the snapshots told since it was
// opened.
type ttlHistory struct {
	samples []ttlSample // oldest first
}

// ttlSample is when a lock would have ended, as it was known at a moment.
type ttlSample struct {
	at     time.Time
	expiry inspect.Expiry
	there  bool
}

// maxTTLSamples is how many are kept, enough for the usual span at the shortest
// interval there is.
const maxTTLSamples = 1200

func (v *ttlHistory) add(l *inspect.Lock, now time.Time) {
	if n := len(v.samples); n > 0 && !now.After(v.samples[n-1].at) {
		return
	}
	if len(v.samples) >= maxTTLSamples {
		v.samples = append([]ttlSample(nil), v.samples[maxTTLSamples/2:]...)
	}
	v.samples = append(v.samples, ttlSample{now, l.Expiry, l.State != inspect.Expired})
}

// series is the remaining life at the middle of each of a window's cells, NaN
// where it is not known: before the first sample, and where the next one came
// late.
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

// history is two lines on one scale of time: who had the lock, and how long it
// had to live.
func (v *View) history(sc *screen.Context, l *inspect.Lock, w int) []string {
	win := draw.Window{From: sc.Now.Add(-timelineview.Spans[timelineview.FittingSpan(sc.Now.Sub(sc.Since))]), To: sc.Now, Cells: w - draw.LabelWidth - 1}
	if win.Cells < 20 {
		return nil
	}
	p := sc.NewPage(w)
	letters := timelineview.NewLetters()
	s := timelineview.WholeHistory(sc.Snap, l)
	lanes := []draw.Lane{s.Lane(sc, letters, win)}
	if l.Shared || len(l.Holders()) > 1 {
		// Holds that overlap cannot be told in one lane.
		letters = timelineview.NewLetters()
		lanes = s.OwnerLanes(sc, win)
	}
	const mostLanes = 12
	lanes = lanes[:min(len(lanes), mostLanes)]
	for i := range lanes {
		if lanes[i].Empty() {
			continue
		}
		if len(p.Lines) == 0 {
			head := draw.NewLine(w).Add(sc.Dim, "HISTORY").To(draw.LabelWidth)
			win.Ruler(head, sc.Dim)
			p.Add(head.String())
		}
		ln := draw.NewLine(w)
		if len(lanes) > 1 {
			ln.Add(sc.Plain, sc.TruncateMiddle(lanes[i].Label, draw.LabelWidth-1))
		}
		lanes[i].Draw(ln.To(draw.LabelWidth), win)
		p.Add(ln.String())
	}
	values := v.ttls.series(win, screen.StaleAfter(sc.Snap.Interval))
	known := 0
	for _, x := range values {
		if !math.IsNaN(x) {
			known++
		}
	}
	if known > 1 && l.FullTTL > 0 {
		p.Add(draw.NewLine(w).Add(sc.Dim, sc.Fit("TTL", draw.LabelWidth)).Add(sc.Gauge, sc.Spark(values, l.FullTTL.Seconds(), win.Cells)).String())
	}
	if len(p.Lines) == 0 {
		return nil
	}
	who, ttl := letters.Legend(max(0, w-draw.LabelWidth)), text.Safe("")
	if known > 1 && l.FullTTL > 0 {
		ttl = "max TTL " + text.Duration(l.FullTTL)
	}
	if both := words.Join("   ", who, ttl); text.Width(both) <= w-draw.LabelWidth {
		who, ttl = both, ""
	}
	for _, s := range []text.Safe{who, ttl} {
		if s != "" {
			p.Styled(sc.Dim, "", s)
		}
	}
	return p.Lines
}
