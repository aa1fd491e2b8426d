package lanes

import (
	"strings"
	"testing"
	"time"
)

// busyLock changes hands every 2 s.
func busyLock() Chart {
	c := watched(600)
	for start := 40.0; start > 0; start -= 2 {
		c.Holds = append(c.Holds, Hold{Period: between(start, start-1.9), Ending: Released})
	}
	return c
}

func heldFor(seconds float64, problem bool) Chart {
	c := watched(600)
	c.Holds = []Hold{{Period: since(seconds)}}
	if problem {
		c.Holds[0].Problem = "overdue"
	}
	return c
}

func TestTheAxisWidensOnlyForALongHoldOrAnOutage(t *testing.T) {
	const s = time.Second
	up, nodeDown, noQuorum := Chart{Now: now}, Chart{Now: now, Outages: []Outage{{Period: since(50)}}}, Chart{Now: now, NoQuorum: []Period{since(50)}}
	for name, c := range map[string]struct {
		nodes    Chart
		charts   []Chart
		watched  float64
		interval time.Duration
		want     time.Duration
	}{
		"short holds":                     {up, []Chart{busyLock()}, 600, s, 20 * s},
		"short holds beside a leader":     {up, []Chart{heldFor(500, false), busyLock()}, 600, s, 20 * s},
		"short holds with a node down":    {nodeDown, []Chart{busyLock()}, 600, s, 20 * s},
		"short holds beside an overdue":   {up, []Chart{heldFor(45, true), busyLock()}, 600, s, 20 * s},
		"an overdue hold":                 {up, []Chart{heldFor(45, true)}, 600, s, 60 * s},
		"no quorum":                       {noQuorum, []Chart{heldFor(5, false)}, 600, s, 60 * s},
		"short holds without a quorum":    {noQuorum, []Chart{busyLock()}, 600, s, 20 * s},
		"a long hold":                     {up, []Chart{heldFor(500, false)}, 600, s, 120 * s},
		"a long hold, soon after a start": {up, []Chart{heldFor(500, false)}, 25, s, 30 * s},
		"a node down":                     {nodeDown, []Chart{heldFor(5, false)}, 600, s, 60 * s},
		"rare polls":                      {up, []Chart{busyLock()}, 600, 20 * s, 240 * s},
	} {
		got := new(Axis).Span(c.nodes, c.charts, ago(c.watched), c.interval)
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestTheAxisNarrowsAtOnceWhenALockIsBusyAgain(t *testing.T) {
	var a Axis
	nodes := Chart{Now: now, NoQuorum: []Period{since(300)}}
	during, after := a.Span(nodes, nil, ago(600), time.Second), a.Span(nodes, []Chart{busyLock()}, ago(600), time.Second)
	if during != 2*time.Minute || after != 20*time.Second {
		t.Errorf("%v, then %v", during, after)
	}
}

func TestTheAxisDoesNotJumpBackAndForth(t *testing.T) {
	var a Axis
	for second := range 200 {
		nodes := Chart{Now: ago(-float64(second))}
		if second < 100 && second%25 == 0 {
			nodes.NoQuorum = []Period{{From: nodes.Now.Add(-40 * time.Second)}}
		}
		want := time.Minute
		if second > 75+30 {
			want = 20 * time.Second
		}
		got := a.Span(nodes, nil, ago(600), time.Second)
		if got != want {
			t.Fatalf("after %d s: %v", second, got)
		}
	}
}

func TestStripsBeginAtTheStartAndLabelTheirHolds(t *testing.T) {
	c := watched(10)
	c.Name, c.Holds = "k", []Hold{
		{Period: between(10, 4.9), Holder: host(0), Tag: ".1", Ending: Released},
		{Period: between(4.9, 3), Holder: host(1), Tag: ".2", Ending: Released},
		{Period: between(3, 2.7), Holder: host(2), Tag: ".3", Ending: Released},
		{Period: between(2.7, 2.2), Holder: host(1), Tag: ".2", Ending: Released},
		{Period: since(2), Holder: host(0), Tag: ".1"},
	}
	p := Strips(Chart{Now: now}, []Chart{c}, Options{Width: 62, LabelWidth: 2, Span: 20 * time.Second, Since: ago(10)})
	axis, lane := string(p.Axis.Text()), string(p.Rows[0].Line.Text())
	if !strings.HasSuffix(axis, "now") || len(axis) != len([]rune(lane)) || len(axis) > 34 || strings.Contains(lane, "░") {
		t.Errorf("the axis does not begin 10 s ago:\n%s\n%s", axis, lane)
	}
	for _, want := range []string{"━ 10.0.0.1 ━", "┫.2━", "╍╍", ".1━"} {
		if !strings.Contains(lane, want) || strings.Contains(lane, "3") {
			t.Errorf("want %q, and no label in a hold that is too short:\n%s", want, lane)
		}
	}
}
