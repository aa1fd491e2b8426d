// Package timelineview shows which holder had which lock over time. Other views draw the same
// lanes from a [LockHistory].
package timelineview

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// View is who held what over the last minutes: a lane per lock, or for
// one lock a lane per owner, so that a hand-over is a step from one lane to
// another.
type View struct {
	draw.List[inspect.ID]
	screen.Filtered
	// only, when set, is the lock that is shown alone.
	only      inspect.ID
	Single    bool
	span      int  // index into spans
	zoomed    bool // a person has chosen the span
	histories []LockHistory
	nodes     []inspect.Event // nodes that came and went, and gaps, oldest first
	scroll    draw.Scroller
}

// Spans are how far back a timeline goes.
var Spans = []time.Duration{30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 15 * time.Minute, time.Hour, 6 * time.Hour}

// usualSpan is the longest one that is chosen by itself.
const usualSpan = 2

// FittingSpan is the shortest span that shows all that was watched, and the
// usual one when watching has gone on for longer.
func FittingSpan(watched time.Duration) int {
	for i := range usualSpan {
		if watched <= Spans[i] {
			return i
		}
	}
	return usualSpan
}

// Zoom shows more time (d > 0) or less, and reports whether it could.
func (v *View) Zoom(d int) bool {
	next := max(0, min(len(Spans)-1, v.span+d))
	moved := next != v.span
	v.span, v.zoomed = next, true
	return moved
}

// ShowLock shows one lock alone, all every one. Both take effect when rows are
// loaded next.
func (v *View) ShowLock(id inspect.ID) { v.turn(id, true) }
func (v *View) ShowAll()               { v.turn(inspect.ID{}, false) }

func (v *View) turn(only inspect.ID, single bool) {
	if v.only != only || v.Single != single {
		v.histories = nil
	}
	v.only, v.Single, v.scroll.Offset = only, single, 0
}

func (v *View) Load(s *inspect.Snapshot, now time.Time) screen.LoadFunc {
	only, single := v.only, v.Single
	f := fn.If(single, filter.Filter{}, v.Filter.ForSnapshot(s))
	v.Unfiltered = max(len(s.Locks), len(s.Events))
	return func() func() {
		var nodes []inspect.Event
		for i := range s.Events {
			if e := &s.Events[i]; e.Key == "" {
				nodes = append(nodes, *e)
			}
		}
		histories := LoadHistories(matchingLocks(f, s), only, single, now.Add(-Spans[len(Spans)-1]))
		ids := fn.Map(histories, func(row LockHistory) inspect.ID { return row.id })
		return func() {
			if v.only != only || v.Single != single {
				return // it has been turned to something else
			}
			v.nodes, v.histories = nodes, histories
			v.Set(ids)
		}
	}
}

func (v *View) Resize(l screen.Layout) {
	h := max(1, l.Body()-l.Chrome()-2-3)
	v.SetHeight(h)
	v.scroll.Height = h
}

func (v *View) Navigate(m draw.Move) {
	if v.Single {
		v.scroll.Navigate(m)
	} else {
		v.List.Navigate(m)
	}
}

func (v *View) Length() int { return max(len(v.histories), v.scroll.Total) }

// selectedID is the lock under the cursor, or the one that is shown alone.
func (v *View) selectedID() (inspect.ID, bool) {
	if v.Single {
		return v.only, true
	}
	return v.Selected()
}

func (v *View) Render(sc *screen.Context) []string {
	w, h := sc.Layout.Inner(), sc.Layout.Body()-sc.Layout.Chrome()
	labelW := min(44, max(16, w*3/10))
	if v.Single {
		labelW = min(34, labelW)
	}
	if !v.zoomed {
		v.span = FittingSpan(sc.Now.Sub(sc.Since))
	}
	length := Spans[v.span]
	win := draw.Window{From: sc.Now.Add(-length), To: sc.Now, Cells: max(0, w-2-labelW-2)}
	head := draw.NewLine(w).Add(sc.Dim, "  "+text.Fit(v.heading(), labelW)+" ")
	win.Ruler(head, sc.Dim)
	content := []string{head.String()}
	letters := NewLetters()
	foot := 2
	rows := h - 1 - foot
	if v.Single {
		content = append(content, v.oneLock(sc, win, labelW, rows)...)
	} else {
		nodes := nodeLanes(sc, v.nodes, win)
		from, to := v.Window()
		to = min(to, from+rows)
		for i := from; i < to && i < len(v.histories); i++ {
			l := v.histories[i].Lane(sc, letters, win)
			if i == v.Cursor {
				letters.lead = l.Newest(weighBegin)
			}
			content = append(content, DrawLane(sc, &l, win, labelW, i == v.Cursor))
		}
		for i := range nodes {
			if len(content) < 1+rows {
				content = append(content, DrawLane(sc, &nodes[i], win, labelW, false))
			}
		}
	}
	if len(v.histories) == 0 {
		content = append(content, sc.Paragraph(w, v.nothing(sc))...)
	}
	drawn := content[1:]
	content = draw.Fill(content, w, h-foot)
	content = append(content, draw.NewLine(w).Add(sc.Dim, " "+sc.Truncate(letters.Legend(w-2), max(0, w-2))).String())
	content = append(content, laneLegend(sc, w, drawn))
	title := text.Safe("Timeline of ")
	remark := "last " + draw.SpanText(length) + ", < > zoom"
	if v.Single {
		title += screen.Live.Key(v.only.Key)
	} else {
		if len(v.histories) >= maxHistories {
			title += "the first "
		}
		var rows wording.Rows
		for i := range v.histories {
			rows.Add(cmp.Or(v.histories[i].lock, &inspect.Lock{State: inspect.Expired}), 1)
		}
		title += fn.If(rows.Len() == 0, sc.CountText(0)+" locks", screen.FirstWithin(max(len("9999 locks"), w-55), rows.Text(), words.Plural(rows.Len(), "key", "keys"))) + v.Filter.Title()
		remark = v.Position(remark)
	}
	return sc.Framed(title, remark, content)
}

func (v *View) heading() text.Safe {
	if v.Single {
		return "HOLDER"
	}
	return "LOCK"
}

func (v *View) nothing(sc *screen.Context) text.Safe {
	switch s := sc.WhyIncomplete("Locks"); {
	case !v.Single && v.NoMatchText(sc, "lock") != "":
		return v.NoMatchText(sc, "lock")
	case s != "":
		return s
	case v.Single:
		return "No data for this lock."
	default:
		return "No locks observed since monitoring started."
	}
}

// DrawLane is a lane as a row.
func DrawLane(sc *screen.Context, l *draw.Lane, win draw.Window, labelW int, selected bool) string {
	ln := draw.NewLine(win.Cells + labelW + 4)
	if selected {
		ln.Add(sc.Cursor, sc.Glyph.Cursor+" "+sc.FitMiddle(l.Label, labelW))
	} else {
		ln.Add(sc.Plain, "  "+sc.FitMiddle(l.Label, labelW))
	}
	ln.Add(sc.Plain, " ")
	l.Draw(ln, win)
	return ln.String()
}

// oneLock has a lane for each owner that the lock had in the window.
func (v *View) oneLock(sc *screen.Context, win draw.Window, labelW, rows int) []string {
	var lanes []draw.Lane
	for i := range v.histories {
		lanes = append(lanes, v.histories[i].OwnerLanes(sc, win)...)
	}
	lanes = append(lanes, nodeLanes(sc, v.nodes, win)...)
	v.scroll.Set(len(lanes), rows)
	return fn.Map(lanes[v.scroll.Offset:len(lanes)-v.scroll.Below()], func(l draw.Lane) string { return DrawLane(sc, &l, win, labelW, false) })
}

func (v *View) ListFilter() *filter.Filter { return fn.If(v.Single, nil, &v.Filter) }

// matchingLocks is a snapshot with the locks that pass, and all events of these. A lock
// passes by its former owners too, who are on its lane.
func matchingLocks(f filter.Filter, s *inspect.Snapshot) *inspect.Snapshot {
	if f.Empty() {
		return s
	}
	past := make(map[string]*inspect.Lock)
	for i := range s.Events {
		e := &s.Events[i]
		if past[e.Key] == nil {
			past[e.Key] = &inspect.Lock{ID: inspect.ID{Key: e.Key}, State: inspect.Expired}
		}
		if l := past[e.Key]; e.Owner != "" && (l.Owners == nil || l.Owners[len(l.Owners)-1].Name != e.Owner) {
			l.Owners = append(l.Owners, inspect.Owner{Name: e.Owner, Token: e.Token})
		}
	}
	passed := make(map[string]bool, len(past))
	for key, l := range past {
		passed[key] = f.MatchLock(l)
	}
	out := *s
	out.Locks = nil
	for _, l := range s.Locks {
		before := past[l.ID.Key]
		ok := f.Match(func(t *filter.Term) bool {
			return t.MatchLock(l, &f) || before != nil && (t.Field == "" || t.Field == "owner") && t.MatchLock(before, &f)
		})
		if ok {
			out.Locks = append(out.Locks, l)
		}
		if before != nil {
			passed[l.ID.Key] = ok
		}
	}
	out.Events = slices.DeleteFunc(slices.Clone(s.Events), func(e inspect.Event) bool { return e.Key != "" && !passed[e.Key] })
	return &out
}

func (v *View) Link() (screen.Link, bool) {
	id, ok := v.selectedID()
	return screen.Link{Lock: id}, ok && id.Key != ""
}
