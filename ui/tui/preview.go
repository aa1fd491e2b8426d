package tui

import (
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// newestEvents lists what happened last, newest first, in two lines each
// where one does not do.
func (sc *scene) newestEvents(w, h int) []string {
	var out []string
	events := sc.snap.Events
	for i, alike := range eventRows(events) {
		if len(out) >= h {
			break
		}
		e := &events[i]
		subject, detail := eventSubject(e), sc.voice().EventDetail(e)
		if alike > 1 {
			subject, detail = text.Count(alike)+" locks", text.CleanMax(e.Node, 40)+": such as "+live.Key(e.Key)
		}
		ln := draw.NewLine(w).Add(sc.Dim, words.Clock(e.At, false)+" ").Add(sc.eventStyle(e), sc.Fit(live.Event(e), 11)).Add(sc.Plain, " ")
		ln.Add(sc.Plain, sc.TruncateMiddle(subject, ln.Room()))
		out = append(out, ln.String())
		if e.Key == "" && e.Node == "" {
			continue // its text is all there is to say
		}
		if detail != "" && len(out) < h && h >= 8 && notable(e.Kind) {
			out = append(out, draw.NewLine(w).To(9).Add(sc.Dim, sc.Truncate(detail, w-9)).String())
		}
	}
	if len(out) == 0 {
		out = append(out, draw.NewLine(w).Add(sc.Dim, "nothing has happened since dlock began to watch").String())
	}
	return out
}
