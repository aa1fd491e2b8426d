package tui

import (
	"cmp"
	"slices"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// header says what is played, how the nodes stand and how many must agree.
func (v *demoView) header(sc *scene) []string {
	if !v.known {
		return sc.header()
	}
	m := &v.shown
	way := cmp.Or(words.Prose(string(m.Mode)), "changing")
	if len(v.changing) > 0 {
		way = "changing"
	}
	// The first line says all there is to the first scenario.
	lines := min(sc.lay.header, pick(m.Scenario.Name == demo.Scenarios[0].Name, 2, 3))
	does := words.Prose(cmp.Or(m.Scenario.Weather, m.Scenario.Does))
	return []string{m.headline(sc), m.nodesLine(sc, way), sc.message(sc.Dim, does)}[:lines]
}

func (m *demoMoment) headline(sc *scene) string {
	w := sc.lay.w
	right := draw.NewLine(w)
	if n := len(m.Faults); n > 0 {
		right.Add(sc.Warn, " "+words.Plural(n, "FAULT", "FAULTS")+" ").Add(sc.Plain, " ")
	}
	if sc.paused {
		sc.liveness(right)
	} else {
		right.Add(sc.Strong, "LIVE").Add(sc.Dim, "  running "+words.Coarse(sc.now, m.Started))
	}
	right.Add(sc.Plain, " ")
	left := draw.NewLine(w).Add(sc.Brand, " dlock ").Add(sc.Strong, " demo: "+words.Prose(m.Scenario.Name)+"  ")
	workers, locks := words.Plural(len(m.Workers), "worker", "workers"), words.Plural(len(m.Locks), "lock", "locks")
	want := workers + pick[text.Safe](len(m.Workers) == 1, " wants ", " want ") + locks
	on := onlyIf(len(m.voters) > 0, " on "+words.Plural(len(m.voters), "Redis node", "Redis nodes"))
	if m.way.Service != "" {
		on = " in " + words.Prose(m.way.Service)
	}
	left.Add(sc.Plain, firstWithin(left.Room()-right.Used-1, want+on+onlyIf(m.way.Lock && m.Kind == lab.Embedded, " (embedded)"), want+on, want, workers+", "+locks, ""))
	return draw.Ends(w, left, right)
}

// How much the line of the nodes says, from all to least.
const (
	nodesInFull = iota
	nodesWithWords
	nodesWithNames
	nodesAsGlyphs
)

// nodesLine is the most detailed line of the nodes that fits.
func (m *demoMoment) nodesLine(sc *scene, way text.Safe) string {
	w := sc.lay.w
	for detail := nodesInFull; ; detail++ {
		right := draw.NewLine(w).Add(sc.Dim, pick[text.Safe](detail == nodesInFull, "way to lock: ", "way: ")).Add(sc.Strong, way+" ")
		left := draw.NewLine(w).To(1)
		if m.noQuorum() && len(m.voters) > 1 {
			left.Add(sc.Alarm, " NO QUORUM ")
		} else {
			left.Add(sc.Dim, "nodes")
		}
		for i, n := range m.nodes() {
			left.Add(sc.Plain, onlyIf(i == 0 || detail < nodesAsGlyphs, " ")+onlyIf(detail == nodesInFull, " "))
			m.addNode(sc, left, n, detail)
		}
		room := left.Room() - right.Used - 4
		forms := m.quorumForms()
		if rule := firstWithin(room, forms[:pick(detail == nodesInFull, 1, len(forms))]...); text.Width(rule) <= room || detail == nodesAsGlyphs {
			return draw.Ends(w, left.Add(sc.Plain, "  ").Add(pick(m.noQuorum(), sc.Look, sc.Plain), rule), right)
		}
	}
}

func (m *demoMoment) addNode(sc *scene, ln *draw.Line, n lab.Status, detail int) {
	ln.Add(sc.Plain, onlyIf(detail < nodesAsGlyphs, text.CleanMax(n.Name, 16)+" "))
	said := nodeWords(&m.Status, n)
	well := said == labWord(lab.Up)
	switch {
	case !m.Reaches(n):
		ln.Add(sc.Weak, sc.Glyph.Silent)
	case m.Mode == demo.Replica && n.Name != m.Primary:
		ln.Add(sc.Plain, sc.Glyph.Leftover+onlyIf(detail <= nodesWithWords, " replica"))
	case m.Mode != "" && !slices.Contains(m.voters, n):
		ln.Add(sc.Dim, sc.Glyph.Dot)
	default:
		ln.Add(pick(well, sc.Plain, sc.Weak), sc.Glyph.This)
	}
	ln.Add(sc.Dim, onlyIf(n.Name == m.Leader && detail <= nodesWithWords, " leads"))
	if !well && detail <= nodesWithWords {
		ln.Add(sc.Plain, " ").Add(sc.Look, said)
	}
}

// quorumForms say how many nodes a lock needs, the longest form first.
func (m *demoMoment) quorumForms() []text.Safe {
	need, up := words.Number(m.quorum()), words.Number(m.up())+" up, "
	agree := need + " of " + words.Number(len(m.voters)) + " must agree"
	switch {
	case len(m.voters) == 0 && m.way.Service != "":
		return []text.Safe{"your own, which the demo does not break", "your own"}
	case len(m.voters) == 0:
		return []text.Safe{onlyIf(m.Mode != "", "no lock in Redis")}
	case len(m.voters) == 1:
		return []text.Safe{words.Name(m.voters[0].Name) + " alone decides"}
	case m.noQuorum():
		return []text.Safe{up + "but " + agree, up + need + " needed"}
	}
	return []text.Safe{up + agree + ": a quorum", agree + ": a quorum", agree, up + need + " needed"}
}
