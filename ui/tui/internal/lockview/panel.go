package lockview

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/holder"
	"dlock/ui/internal/lanes"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// infoPanel says what is wrong and what to do: of the lock under the cursor, or of the
// whole deployment.
type infoPanel struct {
	title, remark text.Safe
	chip          draw.Style
	brief         words.Brief
	queue         []dialect.Waiter
	chart         *lanes.Chart // nil unless the panel is about a lock
}

// panel is about the selected row, or else about the deployment.
func (v *View) panel(sc *screen.Context) infoPanel {
	switch {
	case v.Overview(sc.Snap, &sc.Counts):
		p := panelOf(sc, nil)
		p.remark = fn.OnlyIf(sc.CanSample && sc.Counts.Locks > 0 && !v.seen.waiters, "o: trace waiters") // the table has no column for them
		return p
	case v.SelectedGroup() != nil:
		return groupPanel(sc, v.SelectedGroup())
	}
	return panelOf(sc, v.SelectedLock(sc.Snap))
}

// panelOf is the panel of a lock, and for nil the panel "Now".
func panelOf(sc *screen.Context, l *inspect.Lock) infoPanel {
	if l != nil {
		st, _ := stateOf(sc, l)
		return infoPanel{
			title: screen.Live.Key(l.ID.Key), remark: lockKeys(sc, l), chip: fn.If(st == sc.Plain, sc.Strong, st),
			brief: withMuteHint(withAnswers(sc, sc.Briefing().OfLock(l), l), l), queue: l.WaiterList, chart: chartOf(sc, l),
		}
	}
	p := infoPanel{title: "Summary", chip: sc.Warn, brief: sc.Summary()}
	switch p.brief.Level {
	case words.LevelClear, words.LevelUnknown:
		p.chip = sc.Strong
	case words.LevelAlarm:
		p.chip = sc.Alarm
	}
	return p
}

func (p infoPanel) boxed(sc *screen.Context, w, h int) []string {
	lines := p.lines(sc, w-4, h-2)
	return sc.Pane(w, h, p.title, p.remark, append(lines, p.waiters(sc, w-4, h-2-len(lines))...))
}

// lines fits the brief into at most h lines. First sentences get shorter, then facts go,
// from the last up. What to do stays.
func (p infoPanel) lines(sc *screen.Context, w, h int) []string {
	head, do := p.brief.Head, p.brief.Do
	x := max(len(" holder A  "), text.Width(head.Label)+3)
	var long, short [][]string
	add := func(st draw.Style, f words.Fact) {
		long = append(long, fact(sc, w, x, st, f))
		f.Text = cmp.Or(f.Short, f.Text)
		short = append(short, fact(sc, w, x, st, f))
	}
	add(p.chip, head)
	for _, f := range p.brief.Facts {
		add(sc.Dim, f)
	}
	if strip := p.strip(sc, w, x); strip != nil {
		at := 1 + factsAboveStrip(p.brief.Facts)
		long, short = slices.Insert(long, at, strip), slices.Insert(short, at, strip)
	}
	add(sc.Strong, do)

	last := len(short) - 1
	spare := h - len(slices.Concat(short...))
	for i := last - 1; i > 0 && spare < 0; i-- {
		spare += len(short[i])
		short[i], long[i] = nil, nil
	}
	if spare < 0 {
		head.Lead, head.Text = "", sc.Truncate(words.Join(" ", head.Lead, cmp.Or(head.Short, head.Text)), w-x)
		return sc.CutOff(append(fact(sc, w, x, p.chip, head), short[last]...), w, h)
	}
	for n := range short {
		i := (n + last) % len(short) // the action is expanded first
		if more := len(long[i]) - len(short[i]); more <= spare {
			short[i], spare = long[i], spare-more
		}
	}
	return slices.Concat(short...)
}

func chartOf(sc *screen.Context, l *inspect.Lock) *lanes.Chart {
	if !hasHolds(l) {
		return nil
	}
	return new(sc.Coloured(lanes.FromSnapshot(sc.Snap, l, sc.Since, sc.Now)))
}

// strip is the line with a lock's latest holds from column x on, or nil.
func (p infoPanel) strip(sc *screen.Context, w, x int) []string {
	if p.chart == nil {
		return nil
	}
	holds := p.chart.Strip(lanes.Options{Width: w - x - 1, ASCII: sc.ASCII})
	if holds == nil {
		return nil
	}
	return []string{sc.LaneLine(draw.NewLine(w).Add(sc.Dim, " holds").To(x), holds).String()}
}

// factsAboveStrip counts the facts that a small panel keeps before the strip: who holds the lock and who
// waits. The table has the expiry.
func factsAboveStrip(facts []words.Fact) int {
	lesser := func(f words.Fact) bool { return f.Kind == words.FactExpiry || f.Kind == words.FactAction }
	if i := slices.IndexFunc(facts, lesser); i >= 0 {
		return i
	}
	return len(facts)
}

// fact draws a label, and its sentence from column x on with the keys set apart.
func fact(sc *screen.Context, w, x int, label draw.Style, f words.Fact) (out []string) {
	if f.Lead+f.Text == "" {
		return nil
	}
	ln := draw.NewLine(w).Add(label, " "+f.Label+" ")
	lead := len(f.Lead) - strings.Count(string(f.Lead), " ") // wrapping drops blanks
	pressed := false
	for _, rest := range draw.Wrap(words.Join(" ", f.Lead, f.Text), w-x) {
		for ln.To(x); rest != ""; {
			end := strings.IndexByte(string(rest)+" ", ' ')
			word, next := string(rest[:end]), min(len(rest), end+1)
			st := fn.If(lead > 0, sc.Strong, fn.If(pressed || word == "X" && f.Kind == words.FactAction, sc.Key, sc.Plain))
			ln.Add(st, rest[:next])
			rest, lead, pressed = rest[next:], lead-end, strings.EqualFold(word, "press")
		}
		out, ln = append(out, ln.String()), draw.NewLine(w)
	}
	return out
}

// waiters lists who waits, where h lines have room for more names than the brief has.
func (p infoPanel) waiters(sc *screen.Context, w, h int) []string {
	n := min(len(p.queue), h-2)
	if n <= 2 {
		return nil
	}
	t := draw.Table[dialect.Waiter]{Kit: &sc.Kit, Width: w, Indent: 1, Gap: 2, Columns: []draw.Column[dialect.Waiter]{
		{Title: "QUEUE", Width: 12, Most: w - 14, Align: draw.Middle, Cell: func(r dialect.Waiter) (draw.Style, text.Safe) {
			return sc.Plain, sc.Voice().Who(r.Owner, r.Token)
		}},
		{Title: "WAIT TIME", Width: 10, Align: draw.Right, Cell: func(r dialect.Waiter) (draw.Style, text.Safe) {
			return sc.CellOr("?", !r.Since.IsZero(), sc.Plain, words.Steady(sc.Now.Sub(r.Since)))
		}},
	}}
	return append(draw.Fill(nil, w, 1), t.Fit(p.queue[:n]).Lines(p.queue[:n], nil)...)
}

// withAnswers puts the answers below the owners of a brief, and lets its advice follow them.
func withAnswers(sc *screen.Context, b words.Brief, l *inspect.Lock) words.Brief {
	facts := sc.HolderFacts(l)
	if len(facts) == 0 {
		return b
	}
	first := slices.IndexFunc(b.Facts, func(f words.Fact) bool { return f.Kind == words.FactHolder })
	if l.Disputed() && len(l.Owners) == 2 && len(facts) == 2 && first >= 0 {
		// A small panel has no room for two more lines.
		for i, f := range facts {
			owner := &b.Facts[first+i]
			owner.Text, owner.Short = owner.Text+"; "+screen.FactText(f), words.Join(" ", f.Lead, fn.If(f.Short != "", f.Short, f.Text))
		}
		return b
	}
	b.Facts = slices.Insert(b.Facts, fn.If(l.Disputed(), 0, max(1, first+1)), facts...)
	state := sc.HolderState(l)
	if state == "" {
		return b
	}
	b.Facts = slices.DeleteFunc(b.Facts, func(f words.Fact) bool { return f.Kind == words.FactLiveness })
	switch status := l.Status().Name; {
	case l.Habits.Session: // its store has advice of its own, and may allow no release
	case state == holder.Gone:
		release := fn.If[text.Safe](sc.ReadOnly == "", "Press X to release the lock.", "Release the lock from a session that is not read-only.")
		b.Do.Text, b.Do.Short = release, ""
	case status == inspect.StatusLost, status == inspect.StatusTwoHolders: // progress does not make that holder safe
	case status == inspect.StatusBlocking || l.LikelyAwaited() || l.Expiry.Never:
		b.Do.Text, b.Do.Short = "Check that the holder is making progress; if not, stop it.", ""
	}
	return b
}
