package demoview

import (
	"slices"
	"time"

	"dlock/demo"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// resultOfMode is what a way has done in the present scenario: figures of different
// scenarios compare nothing.
func resultOfMode(s *demo.Status, m demo.Mode) (demo.ModeTally, bool) {
	i := slices.IndexFunc(s.Table, func(t demo.ModeTally) bool { return t.Scenario == s.Scenario.Name && t.Mode == m })
	if i < 0 {
		return demo.ModeTally{}, false
	}
	return s.Table[i], true
}

// modeResults are those of the present scenario, with the present way last.
func modeResults(s *demo.Status) (out []*demo.ModeTally) {
	for i := range s.Table {
		if s.Table[i].Scenario == s.Scenario.Name {
			out = append(out, &s.Table[i])
		}
	}
	slices.SortStableFunc(out, func(a, b *demo.ModeTally) int { return fn.TrueFirst(a.Mode != s.Mode, b.Mode != s.Mode) })
	return out
}

// modesPanel compares the ways to lock that were on.
func (v *View) modesPanel(sc *screen.Context) panel {
	status, w := v.shown.Status, sc.Layout.Inner()
	status.Mode = v.shown.modeInfo.Mode
	rows := modeResults(&status)
	return panel{title: words.Join(": ", "Modes", neededRate(rows)), rank: 3, least: 3, want: 1 + len(rows), draw: func(h int) ([]string, text.Safe) {
		hidden := max(0, len(rows)+1-h)
		v.modesBack = max(0, min(v.modesBack, hidden))
		from, to := hidden-v.modesBack, len(rows)-v.modesBack
		nameW := 2 + draw.Widest(rows, 13, 20, func(t *demo.ModeTally) text.Safe { return words.Prose(string(t.Mode)) })
		t := modesTable(sc, rows, w, nameW)
		lines := text.Overlay([]string{t.Head().String()}, []string{draw.NewLine(nameW).Add(sc.Dim, "  MODE").String()}, 0, 0)
		for _, r := range rows[from:to] {
			on := r.Mode == status.Mode
			name := fn.If(on, sc.Glyph.Cursor, " ") + " " + words.Prose(string(r.Mode))
			lines = append(lines, t.Row(draw.NewLine(w).Add(fn.If(on, sc.Strong, sc.Plain), name), r).String())
		}
		if hidden > 0 {
			return lines, words.Number(from+1) + "-" + words.Number(to) + " of " + words.Number(len(rows)) + "; [ ] scroll"
		}
		return lines, "press m to try another"
	}}
}

// otherAnomalies are counted in some scenarios or ways only, and shown where they happened.
// They are never added up: one late write is a lost update and oversells, too.
var otherAnomalies = []struct {
	title, one, many text.Safe
	of               func(*demo.ModeTally) int64
}{
	{"OVERDRAWN", "overdrawn", "overdrawn", func(t *demo.ModeTally) int64 { return t.Store.Oversold }},
	{"TWICE", "job run twice", "jobs run twice", func(t *demo.ModeTally) int64 { return t.Store.Twice }},
	{"MISSED", "tick missed", "ticks missed", func(t *demo.ModeTally) int64 { return int64(t.Missed) }},
	{"DEADLOCKS", "deadlock", "deadlocks", func(t *demo.ModeTally) int64 { return int64(t.Deadlocks) }},
	{"RETRIED", "retry", "retries", func(t *demo.ModeTally) int64 { return int64(t.Conflicts) }},
}

// modesTable has the figures of ways, behind indent cells for their names.
func modesTable(sc *screen.Context, rows []*demo.ModeTally, w, indent int) *draw.Table[*demo.ModeTally] {
	type tally = *demo.ModeTally
	t := &draw.Table[tally]{Kit: &sc.Kit, Width: w, Indent: indent}
	if len(rows) > 0 && rows[0].Sale.Number > 0 {
		t.Columns = saleColumns(sc, w-indent)
		return t
	}
	const verdictW = 8
	room, gap := w-indent-verdictW, fn.If(w < 100, 1, 2)
	// add adds a column if that leaves some cells for the promise.
	add := func(title text.Safe, leave int, cell func(tally) (draw.Style, text.Safe)) {
		width := gap + draw.Widest(rows, text.Width(title), w, func(t tally) text.Safe { _, s := cell(t); return s })
		if width+leave <= room {
			room -= width
			t.Columns = append(t.Columns, draw.Column[tally]{Title: title, Width: width, Align: draw.Right, Cell: cell})
		}
	}
	mishaps := func(title text.Safe, of func(tally) int64) {
		add(title, 0, func(t tally) (draw.Style, text.Safe) { return sc.CellOr("0", of(t) > 0, sc.Weak, text.Count(of(t))) })
	}
	race := slices.ContainsFunc(rows, func(t tally) bool { return t.Needed > 0 })
	add(fn.If[text.Safe](race, "SERVED", "UPDATES"), 0, func(t tally) (draw.Style, text.Safe) { return sc.Plain, text.Count(workDone(t)) })
	add("OPS/S", fn.If(race, 0, 78), func(t tally) (draw.Style, text.Safe) {
		rate := float64(workDone(t)) / max(t.Ran, time.Second).Seconds()
		return sc.CellOr("-", t.Ran >= time.Second, sc.Plain, text.Count(int(rate))+fn.OnlyIf(rate < 10, "."+words.Number(int(rate*10)%10)))
	})
	mishaps("LOST", func(t tally) int64 { return t.Store.Lost })
	add("OVERLAPS", 0, func(t tally) (draw.Style, text.Safe) {
		info, _ := t.Mode.Info()
		return sc.CellOr(fn.If[text.Safe](info.Excludes, "0", "allowed"), t.DoubleEntries > 0, sc.Weak, text.Count(t.DoubleEntries))
	})
	for _, x := range otherAnomalies {
		if slices.ContainsFunc(rows, func(t tally) bool { return x.of(t) > 0 }) {
			mishaps(x.title, x.of)
		}
	}
	mishaps(fn.If[text.Safe](room >= 62, "STALE WRITES REJECTED", "REJECTED"), func(t tally) int64 { return int64(t.Refused) })
	add("WAIT P99", 0, func(t tally) (draw.Style, text.Safe) { return sc.Plain, waitText(t.WaitP99) })
	t.Columns = append(t.Columns, draw.Column[tally]{Title: "VERDICT", Before: gap, Align: draw.Rest, Cell: func(t tally) (draw.Style, text.Safe) {
		st, verdict, what := promise(sc, t)
		return st, screen.FirstWithin(room+verdictW-gap, words.Join(": ", verdict, what), fn.If(verdict == "slow", what, verdict), verdict)
	}})
	return t
}

// workDone counts the updates; where a rate must be met, all who were served, with a write or not.
func workDone(t *demo.ModeTally) uint64 { return fn.If(t.Needed > 0, t.Operations, t.Writes) }

// neededRate is the rate that ways are measured against, "" if there is none.
func neededRate(rows []*demo.ModeTally) text.Safe {
	switch {
	case len(rows) == 0 || rows[0].Needed == 0:
		return ""
	case rows[0].Sale.Number > 0:
		return "worst result per mode"
	}
	return "the flash sale needs " + grouped(int64(rows[0].Needed)) + " requests/s"
}

// promise is a mode's verdict and its cause. Lost updates come before a guarantee that was
// kept: mutual exclusion does not cover a write after the TTL.
func promise(sc *screen.Context, t *demo.ModeTally) (st draw.Style, verdict, what text.Safe) {
	info, _ := t.Mode.Info()
	switch {
	case len(t.Broken) > 0:
		return sc.Alarm, "BROKEN", words.Prose(t.Broken[0])
	case t.Sale.Number > 0:
		word, why := t.Sale.Verdict()
		return verdictStyle(sc, word, sc.Weak), words.Prose(word), words.Prose(why)
	case t.Store.Lost > 0:
		return sc.Weak, "unsafe", fn.If[text.Safe](info.Locks(), "stale write accepted", "no lock")
	case len(t.Voided) > 0:
		return sc.Plain, "at risk", "does not cover " + words.Listed(fn.Map(t.Voided, wording.Fault))
	case t.Shortfall != "":
		// A mode that does no work loses no update, so "correct" must not stand alone.
		return sc.Weak, "slow", words.Prose(t.Shortfall)
	case !info.PromisesExclusion && !info.PromisesStore:
		return sc.Dim, "at risk", "no guarantee"
	case t.DoubleEntries > 0 && !info.PromisesStore:
		return sc.Plain, "at risk", "lock expired while in use"
	default:
		return sc.Plain, "correct", "no lost updates"
	}
}

// soFar adds the present way's figures in a few words.
func (m *moment) soFar(sc *screen.Context, ln *draw.Line) *draw.Line {
	if m.Mode == "" {
		return ln
	}
	t := &m.result
	ln.Add(sc.Dim, "total: ").Add(sc.Plain, fn.If(t.Needed > 0, text.Count(t.Operations)+" served", words.Plural(t.Writes, "update", "updates")))
	add := func(happened bool, s, otherwise text.Safe) {
		if happened || otherwise != "" {
			ln.Add(sc.Plain, ", ").Add(fn.If(happened, sc.Look, sc.Plain), fn.If(happened, s, otherwise))
		}
	}
	add(t.Store.Lost > 0, text.Count(t.Store.Lost)+" lost", "none lost")
	add(t.DoubleEntries > 0, words.Plural(t.DoubleEntries, "overlap", "overlaps"), fn.OnlyIf(m.modeInfo.Excludes, "no overlaps"))
	add(t.Refused > 0, words.Plural(t.Refused, "stale write", "stale writes")+" rejected", "")
	for _, x := range otherAnomalies {
		add(x.of(t) > 0, words.Plural(x.of(t), x.one, x.many), "")
	}
	return ln
}

// WhyNotInspected says why locks of a mode are not among those that are looked at, ""
// if they are.
func WhyNotInspected(m demo.Mode) text.Safe {
	info, ok := m.Info()
	switch {
	case m == demo.Replica:
		return "replica mode stores its locks on r1 and r2, which the other views do not scan"
	case info.Service != "":
		return "these locks are in " + words.Prose(info.Service) + ", and the other views show Redis"
	case ok && !info.Lock:
		return "mode " + words.Prose(string(m)) + " does not use Redis locks"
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
