package tui

import (
	"iter"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
)

// eventsView is the list of what happened, newest first. An event's identity
// is its number since the start, which survives the ring dropping old ones.
type eventsView struct {
	list[uint64]
	shown []int // indexes into the snapshot's events, parallel to list.ids
	// alike is how many events share a row, parallel too; shown is then the
	// newest of them. count is how many there are in all rows.
	alike  []int
	count  int
	filter filter
	// only, when set, keeps the events of one lock.
	only   inspect.ID
	follow bool
	// past is that lock's story, drawn above its events.
	past []story
}

func (v *eventsView) setData(s *inspect.Snapshot) {
	v.past = nil
	if v.only.Key != "" {
		v.past = gatherStories(s, v.only, true, time.Time{})
	}
	n := len(s.Events)
	v.shown, v.alike, v.count = make([]int, 0, n), make([]int, 0, n), 0
	ids := make([]uint64, 0, n)
	add := func(i, alike int) bool {
		v.shown, v.alike = append(v.shown, i), append(v.alike, alike)
		v.count += alike
		ids = append(ids, s.EventNumber(i))
		return true
	}
	if v.only.Key == "" && v.filter.empty() {
		eventRows(s.Events)(add)
	} else {
		for i := n - 1; i >= 0; i-- {
			e := &s.Events[i]
			if (v.only.Key == "" || e.Key == v.only.Key) && (v.filter.empty() || v.filter.event(e)) {
				add(i, 1)
			}
		}
	}
	v.list.set(ids)
	if v.follow {
		v.list.move(-len(ids))
	}
}

// eventRows are the events, newest first, with how many share the row. Those are
// what one look tells of one node and many locks: a node that comes back empty
// costs each lock a vote or ends it, and what led to that would be lost among them.
func eventRows(events []inspect.Event) iter.Seq2[int, int] {
	type cause struct {
		kind inspect.EventKind
		node string
	}
	return func(yield func(i, alike int) bool) {
		left := make(map[cause]int) // of the look, -1 for those that have their row
		look := len(events)         // its first event
		for i := len(events) - 1; i >= 0; i-- {
			e := &events[i]
			if i < look {
				clear(left)
				for look = i + 1; look > 0 && events[look-1].At.Equal(e.At); look-- {
					if o := &events[look-1]; sharesRow(o) {
						left[cause{o.Kind, o.Node}]++
					}
				}
			}
			alike := 1
			if one := (cause{e.Kind, e.Node}); sharesRow(e) && left[one] > fewLocks {
				alike, left[one] = left[one], -1
			} else if sharesRow(e) && left[one] < 0 {
				continue
			}
			if !yield(i, alike) {
				return
			}
		}
	}
}

func sharesRow(e *inspect.Event) bool {
	return e.Kind == inspect.LostNode || e.Kind == inspect.GainedNode || e.Kind == inspect.Released && e.Forgotten()
}

// alikeFilter is the filter that lists the events of a row that has several, ""
// for other rows.
func (v *eventsView) alikeFilter(s *inspect.Snapshot) string {
	if v.list.cur >= len(v.shown) || v.alike[v.list.cur] == 1 {
		return ""
	}
	e := &s.Events[v.shown[v.list.cur]]
	f := "kind:" + string(e.Kind)
	if len(strings.Fields(e.Node)) == 1 { // a filter has no blanks
		f += " node:" + e.Node
	}
	return f
}

func (v *eventsView) setSize(l layout) { v.list.setHeight(max(0, l.body()-l.chrome()-1)) }

// navigate moves the selection. Moving off the newest event stops following,
// moving to the first row takes it up again.
func (v *eventsView) navigate(m move) {
	v.list.navigate(m)
	v.follow = v.list.cur == 0
}

// selected is the event under the cursor; of a row that has several it names no
// lock.
func (v *eventsView) selected(s *inspect.Snapshot) (inspect.Event, bool) {
	if v.list.cur >= len(v.shown) {
		return inspect.Event{}, false
	}
	e := s.Events[v.shown[v.list.cur]]
	if v.alike[v.list.cur] > 1 {
		e.Key = ""
	}
	return e, true
}

func (v *eventsView) view(sc *scene) []string {
	h, w := sc.lay.body(), sc.lay.inner()
	wide := w >= 94
	content := v.lanes(sc, w, h-sc.lay.chrome()-1)
	foot := v.foot(sc, w, h-sc.lay.chrome()-len(content))
	v.list.setHeight(h - sc.lay.chrome() - 1 - len(content) - len(foot))
	from, to := v.list.window()
	// What an event is about gets the room it needs, up to a point.
	timeW, keyW, nodeW := text.Width(clock(time.Unix(0, 0), sc.fineEvents())), 8, 4
	for i := from; i < to; i++ {
		e := &sc.snap.Events[v.shown[i]]
		keyW = max(keyW, min(w*45/100, text.Width(v.about(i, e))))
		nodeW = max(nodeW, min(10, text.Width(text.CleanMax(e.Node, 40))))
	}
	if v.only.Key != "" {
		keyW = 0 // it stands in the title
	}
	head := newLine(w).add(sc.dim, "  "+text.Fit("TIME", timeW)+" "+text.Fit("EVENT", 11)+" ")
	if keyW > 0 {
		head.add(sc.dim, text.Fit("LOCK", keyW)+" ")
	}
	head.add(sc.dim, text.Fit("NODE", nodeW)+" OWNER, DETAIL")
	content = append(content, head.String())
	for i := from; i < to; i++ {
		e := &sc.snap.Events[v.shown[i]]
		ln := sc.row(w, i == v.list.cur && !v.follow)
		ln.add(sc.dim, sc.g.fit.Fit(clock(e.At, sc.fineEvents()), timeW)+" ")
		ln.add(sc.eventStyle(e), sc.g.fit.Fit(eventWord(e), 11)).add(sc.plain, " ")
		detail := eventDetail(sc.kit, e)
		if v.alike[i] > 1 {
			detail = "such as " + keyText(e.Key)
		}
		if keyW > 0 {
			ln.add(sc.plain, sc.g.fit.FitMiddle(v.about(i, e), keyW)+" ")
		}
		node := text.Safe("-")
		if e.Node != "" {
			node = text.CleanMax(e.Node, 40)
		}
		ln.add(sc.plain, sc.g.fit.Fit(node, nodeW)+" ")
		ln.add(sc.plain, sc.g.fit.Truncate(detail, w-ln.used))
		content = append(content, ln.String())
	}
	if len(v.shown) == 0 {
		s := text.Safe("Nothing has happened since dlock began to watch.")
		switch why := sc.unseen(); {
		case why != "" && len(sc.snap.Events) == 0:
			s = why
		case v.only.Key != "" && v.filter.empty():
			s = "Nothing has been seen to happen to it since dlock began to watch. esc goes back."
		case !v.filter.empty():
			s = join(": ", "No event passes the filter", v.filter.unknown(target(sc).Nodes)) + ". esc clears it."
		}
		content = append(content, sc.paragraph(w, s)...)
	}
	if len(foot) > 0 {
		content = append(fill(content, w, h-sc.lay.chrome()-len(foot)), foot...)
	}
	title := "Events " + text.Count(v.count)
	total := len(sc.snap.Events)
	if v.count != total {
		title += " of " + text.Count(total)
	}
	if v.only.Key != "" {
		title += "   of " + sc.g.fit.TruncateMiddle(keyText(v.only.Key), max(12, w/3))
	}
	if !v.filter.empty() {
		title += "   filter: " + cleanText(v.filter.source)
	}
	remark := text.Safe("newest first")
	if v.follow {
		remark = "following, newest first"
	}
	if sc.snap.EventsDropped > 0 && wide {
		remark += ", " + text.Count(sc.snap.EventsDropped) + " older lock events dropped"
	}
	return sc.framed(title, remark, content)
}

// foot is the event under the cursor with what its row has no room for, once
// somebody looks through the list.
func (v *eventsView) foot(sc *scene, w, h int) []string {
	const lines, least = 2, 12
	if v.follow || v.list.cur >= len(v.shown) || h < least {
		return nil
	}
	e := &sc.snap.Events[v.shown[v.list.cur]]
	about := eventSubject(e)
	if n := v.alike[v.list.cur]; n > 1 {
		about = text.Count(n) + " locks, such as " + about
	}
	said := wrap(join(": ", about, eventDetail(sc.kit, e)), w-4)
	if len(said) > lines {
		said[lines-1] = sc.g.fit.Truncate(said[lines-1]+" "+said[lines], w-4)
	}
	out := []string{newLine(w).add(sc.frame, text.Repeat(sc.g.dash, w)).String()}
	for _, s := range said {
		out = append(out, newLine(w).to(2).add(sc.plain, s).String())
	}
	return fill(out, w, 1+lines)
}

// about is what a row is about: its lock, or how many.
func (v *eventsView) about(row int, e *inspect.Event) text.Safe {
	switch {
	case v.alike[row] > 1:
		return text.Count(v.alike[row]) + " locks"
	case e.Key == "":
		return "-"
	}
	return keyText(e.Key)
}

// lanes shows who had the lock whose events are listed, in at most a third of
// the room.
func (v *eventsView) lanes(sc *scene, w, room int) []string {
	labelW := min(30, w/4)
	win := window{from: sc.now.Add(-spans[fittingSpan(sc.now.Sub(sc.since))]), to: sc.now, cells: max(0, w-labelW-4)}
	var out []string
	for i := range v.past {
		lanes := v.past[i].ownerLanes(sc, win)
		for j := range lanes {
			if len(out) >= room/3-2 {
				break
			}
			out = append(out, drawLane(sc, &lanes[j], win, labelW, false))
		}
	}
	if len(out) == 0 {
		return nil
	}
	head := newLine(w).add(sc.dim, "  "+text.Fit("OWNER", labelW)+" ")
	win.ruler(head, sc.dim)
	return append(append([]string{head.String()}, out...), newLine(w).String())
}

// fineEvents reports whether tenths of a second say anything about when
// something happened: a look tells no more than that it was since the last.
func (sc *scene) fineEvents() bool {
	return sc.loaded && sc.snap.Interval > 0 && sc.snap.Interval < time.Second
}

// takenAgain reports whether a lock went from one token to another of the same
// owner.
func takenAgain(e *inspect.Event) bool {
	return e.Kind == inspect.HandedOver && e.Owner != "" && e.Text == "from "+e.Owner
}

// eventWord is what happened in at most eleven cells.
func eventWord(e *inspect.Event) text.Safe {
	switch {
	case takenAgain(e):
		return "taken again"
	case e.Kind == inspect.Released && e.Forgotten():
		return "gone" // by whom or what nobody has seen
	}
	return cleanText(string(e.Kind))
}

// notable reports whether a kind is worth a second line in a small list.
func notable(k inspect.EventKind) bool {
	switch k {
	case inspect.Renewed, inspect.Taken, inspect.Released:
		return false
	}
	return true
}

func (k *kit) eventStyle(e *inspect.Event) style {
	if e.Kind == inspect.Released && e.Forgotten() {
		return k.weak
	}
	switch e.Kind {
	case inspect.WentSplit, inspect.Operator:
		return k.strong
	case inspect.LostNode, inspect.WentNoTTL, inspect.NodeFell, inspect.Gap, inspect.Ended:
		return k.weak
	case inspect.Renewed:
		return k.dim
	default:
		return k.plain
	}
}

// eventSubject is what an event is about: the lock, else the node.
func eventSubject(e *inspect.Event) text.Safe {
	switch {
	case e.Key != "":
		return keyText(e.Key)
	case e.Node != "":
		return text.CleanMax(e.Node, 40)
	default:
		return eventText(e)
	}
}

func eventText(e *inspect.Event) text.Safe { return cleanText(e.Text) }

// eventDetail is who and why.
func eventDetail(k *kit, e *inspect.Event) text.Safe {
	var who text.Safe
	switch {
	case takenAgain(e):
		return "by " + cleanKey(e.Owner)
	case e.Owner != "":
		who = cleanKey(e.Owner)
	case e.Token != "":
		who = shortToken(k, e.Token)
	}
	return join(": ", who, eventText(e))
}
