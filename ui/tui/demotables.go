package tui

import (
	"cmp"
	"time"

	"dlock/demo"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// tallies are the rows of the present scenario: figures of different ones
// compare nothing.
func (v *demoView) tallies(s *demo.Status) []demo.ModeTally {
	var out []demo.ModeTally
	for i := range s.Table {
		if s.Table[i].Scenario == s.Scenario.Name {
			out = append(out, s.Table[i])
		}
	}
	return out
}

// modesTable compares the ways to lock that were on: what each did and what it
// let happen. Of too many the oldest are left out, but never the present one.
func (v *demoView) modesTable(sc *scene, tallies []demo.ModeTally, w, h int) []string {
	type tally = *demo.ModeTally
	var rows []tally
	skip := len(tallies) + 1 - h
	for i := range tallies {
		if skip > 0 && tallies[i].Mode != sc.lab.Mode {
			skip--
			continue
		}
		rows = append(rows, &tallies[i])
	}
	figure := func(title text.Safe, from, width int, of func(tally) text.Safe) draw.Column[tally] {
		return draw.Column[tally]{Title: title, From: from, Width: width, Align: draw.Right, Cell: func(t tally) (draw.Style, text.Safe) {
			return sc.Plain, of(t)
		}}
	}
	mishaps := func(title text.Safe, from, width int, bad draw.Style, of func(tally) uint64) draw.Column[tally] {
		return draw.Column[tally]{Title: title, From: from, Width: width, Align: draw.Right, Cell: func(t tally) (draw.Style, text.Safe) {
			return sc.cellOr("0", of(t) > 0, bad, text.Count(of(t)))
		}}
	}
	table := draw.Table[tally]{Kit: &sc.Kit, Width: w, Columns: []draw.Column[tally]{
		{Title: "  MODE", Width: 16, Cell: func(t tally) (draw.Style, text.Safe) {
			on := t.Mode == sc.lab.Mode
			return pick(on, sc.Strong, sc.Plain), pick(on, sc.Glyph.Cursor, " ") + " " + words.Prose(string(t.Mode))
		}},
		figure("DONE", 72, 7, func(t tally) text.Safe { return text.Count(t.Operations) }),
		figure("/S", 0, 7, func(t tally) text.Safe {
			if t.Ran < time.Second {
				return "-"
			}
			return text.Count(uint64(float64(t.Operations) / t.Ran.Seconds()))
		}),
		figure("WAIT 50%", 94, 10, func(t tally) text.Safe { return waitText(t.WaitP50) }),
		figure("99%", 72, 8, func(t tally) text.Safe { return waitText(t.WaitP99) }),
		mishaps("TWO IN", 0, 8, sc.Weak, func(t tally) uint64 { return t.DoubleEntries }),
		mishaps("WRONG", 0, 7, sc.Weak, wrong),
		mishaps("REFUSED", 0, 9, sc.Strong, func(t tally) uint64 { return t.Refused + t.Conflicts }),
		mishaps("LOST", 94, 6, sc.Strong, func(t tally) uint64 { return t.Losses }),
		{Title: "PROMISE", Before: 2, Align: draw.Rest, Cell: func(t tally) (draw.Style, text.Safe) { return promise(sc, t) }},
	}}
	return table.Fit(rows).Lines(rows, nil)
}

// elsewhere says why locks of a mode are not among those that are looked at, ""
// if they are.
func elsewhere(m demo.Mode) text.Safe {
	info, ok := m.Info()
	switch {
	case m == demo.Replica:
		return "the mode replica keeps its locks on the pair r1 and r2, which is not looked at here"
	case ok && !info.Lock:
		return "the mode " + words.Prose(string(m)) + " takes no lock in Redis"
	default:
		return ""
	}
}

// waitText is a wait, "-" before there was any.
func waitText(d time.Duration) text.Safe {
	if d == 0 {
		return "-"
	}
	return text.Latency(d)
}

// wrong is what the database has that it should not, in units.
func wrong(t *demo.ModeTally) uint64 {
	sum := uint64(0)
	for _, n := range []int64{t.Store.Oversold, t.Store.Lost, t.Store.Twice} {
		sum += uint64(max(0, n))
	}
	return sum
}

// promise says whether a mode has kept what it promises.
func promise(sc *scene, t *demo.ModeTally) (draw.Style, text.Safe) {
	info, _ := t.Mode.Info()
	switch {
	case len(t.Broken) > 0:
		return sc.Alarm, " BROKEN " + words.Prose(t.Broken[0])
	case !info.PromisesExclusion && !info.PromisesStore:
		return sc.Dim, "none"
	case len(t.Voided) > 0:
		return sc.Plain, "off: " + words.Names(t.Voided)
	case t.DoubleEntries > 0 && info.Excludes:
		// One of the two did not know yet that its lock was over.
		return sc.Calm, "kept: one lock valid"
	default:
		return sc.Calm, "kept"
	}
}

// lettersOf gives each lock a letter of its own, by its place. Those beyond the
// alphabet share a star.
func lettersOf(locks []string) map[string]text.Safe {
	letters := make(map[string]text.Safe, len(locks))
	for i, name := range locks[:min(len(locks), len(alphabet))] {
		letters[name] = text.Clean(alphabet[i : i+1])
	}
	return letters
}

func letterOf(letters map[string]text.Safe, lock string) text.Safe {
	if s, ok := letters[lock]; ok {
		return s
	}
	return "*"
}

// lanes tells for each worker where it was lately, with the letter of the lock
// where it begins; two lanes with one letter at a time are two at once.
func (v *demoView) lanes(sc *scene, letters map[string]text.Safe) map[string]*draw.Lane {
	lanes := make(map[string]*draw.Lane)
	for i := range sc.lab.Inside {
		x := &sc.lab.Inside[i]
		to := x.To
		if to.IsZero() {
			to = sc.now
		}
		l := lanes[x.Worker]
		if l == nil {
			l = &draw.Lane{}
			lanes[x.Worker] = l
		}
		l.Stretch(x.From, to, sc.Calm, sc.Glyph.Hold)
		if !x.StoppedAt.IsZero() {
			woken := x.WokenAt
			if woken.IsZero() {
				woken = to
			}
			l.Stretch(x.StoppedAt, woken, sc.Dim, sc.Glyph.Stopped)
		}
		if !x.LeaseEnded.IsZero() {
			l.Stretch(x.LeaseEnded, to, sc.Weak, "!")
		}
		if x.Double {
			l.Mark(x.From, sc.Alarm, "2", weighOperator)
		} else {
			l.Mark(x.From, sc.Strong, letterOf(letters, x.Resource), weighBegin)
		}
	}
	return lanes
}

// workers is one row per worker: what it does, and where it was lately. told
// lines at the end say more of the one under the cursor.
func (v *demoView) workers(sc *scene, w, h, told int) []string {
	s := sc.lab
	v.SetHeight(h - 1 - told)
	letters := lettersOf(s.Locks)
	t := newTable(sc, []draw.Column[demo.Worker]{
		{Title: "WORKER", Width: 6, Most: 20, Cell: func(k demo.Worker) (draw.Style, text.Safe) { return sc.Plain, text.CleanMax(k.Name, 60) }},
		{Title: "DOES", Width: 9, Cell: func(k demo.Worker) (draw.Style, text.Safe) {
			glyph, st := sc.workerGlyph(k.State)
			return st, glyph + " " + words.Prose(string(k.State))
		}},
		{Width: 1, Cell: func(k demo.Worker) (draw.Style, text.Safe) {
			return sc.Strong, onlyIf(k.Resource != "", letterOf(letters, k.Resource))
		}},
		// A row's lock may be another at every look: the width is that of the longest of all.
		{Title: "LOCK", Width: draw.Widest(s.Locks, 4, w/4, words.Name), Align: draw.Middle, Cell: func(k demo.Worker) (draw.Style, text.Safe) {
			return sc.Plain, words.Name(cmp.Or(k.Resource, "-"))
		}},
		{Title: "FENCE", From: 94, Width: 7, Align: draw.Right, Cell: func(k demo.Worker) (draw.Style, text.Safe) {
			return sc.Plain, pick(k.Fence > 0, words.Number(k.Fence), "-")
		}},
		{Title: "FOR", From: 72, Width: 6, Pad: 2, Align: draw.Right, Cell: func(k demo.Worker) (draw.Style, text.Safe) {
			return sc.Dim, words.Age(sc.now, k.Since)
		}},
	}).Fit(s.Workers)
	head := t.Head()
	win, span := v.span(sc)
	win.Cells = head.Room()
	inside := "WHO WAS INSIDE, " + draw.SpanText(span)
	if text.Width(inside) > w-head.Used-4 {
		inside = "INSIDE, " + draw.SpanText(span)
	}
	head.Add(sc.Dim, sc.Truncate(inside, max(0, w-head.Used-4)))
	out := []string{head.To(max(head.Used, w-3)).Add(sc.Dim, "now").String()}
	lanes := v.lanes(sc, letters)
	rows, cursor := draw.Visible(&v.List, s.Workers)
	for i, k := range rows {
		ln := t.Row(sc.NewRow(w, i == cursor, " "), k)
		ln.Over = nil
		if l := lanes[k.Name]; l != nil {
			l.Draw(ln, win)
		}
		out = append(out, ln.String())
	}
	if told > 0 {
		ln := draw.NewLine(w)
		if k, ok := draw.Current(&v.List, s.Workers); ok {
			note := cmp.Or(words.Prose(k.Note), stateText(k.State))
			ln.Add(sc.Dim, "  "+text.CleanMax(k.Name, 60)+": "+sc.Truncate(note, w))
		}
		out = append(draw.Fill(out, w, h-told), ln.String())
	}
	return out
}

// stateText says what a worker's state means.
func stateText(s demo.WorkerState) text.Safe {
	switch s {
	case demo.Idle:
		return "thinks before it wants a lock again"
	case demo.Waiting:
		return "has asked for the lock and waits for its turn"
	case demo.Working:
		return "is inside: it has read, works, and will write"
	case demo.Lost:
		return "lost its lock while it was inside"
	case demo.Stopped:
		return "stands still inside"
	case demo.Crashed:
		return "died inside; a new process comes in its place"
	default:
		return ""
	}
}

func (k *kit) workerGlyph(s demo.WorkerState) (text.Safe, draw.Style) {
	switch s {
	case demo.Working:
		return k.Glyph.This, k.Calm
	case demo.Waiting:
		return k.Glyph.Leftover, k.Plain
	case demo.Lost:
		return k.Glyph.Silent, k.Weak
	case demo.Stopped:
		return k.Glyph.Stuck, k.Weak
	case demo.Crashed:
		return k.Glyph.Split, k.Weak
	default:
		return k.Glyph.Free, k.Dim
	}
}

// insideSpans are how far back the visits may be shown.
var insideSpans = []time.Duration{20 * time.Second, 5 * time.Second, time.Second}

// fullVisits is about how many visits the demo remembers. Where there are so
// many, they do not go back for the whole span.
const fullVisits = 1900

// span is the time that the lanes show: what the demo remembers of it.
func (v *demoView) span(sc *scene) (draw.Window, time.Duration) {
	span := insideSpans[0]
	if s := sc.lab; len(s.Inside) >= fullVisits {
		for _, shorter := range insideSpans[1:] {
			if s.Inside[0].To.After(sc.now.Add(-span)) {
				span = shorter
			}
		}
	}
	return draw.Window{From: sc.now.Add(-span), To: sc.now}, span
}
