package lanes

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"
	"pgregory.net/rapid"

	"dlock/ui/internal/text"
)

var now = time.Date(2026, 11, 3, 3, 0, 0, 0, time.UTC)

func ago(seconds float64) time.Time { return now.Add(-time.Duration(seconds * float64(time.Second))) }

func between(from, to float64) Period { return Period{ago(from), ago(to)} }

func since(from float64) Period { return Period{From: ago(from)} }

func host(i int) text.Safe { return "10.0.0." + text.Count(i+1) }

func watched(seconds float64) Chart { return Chart{Now: now, Observed: []Period{since(seconds)}} }

func cronKey() Chart {
	c := watched(60)
	for i := range 4 {
		start := 57 - 15*float64(i)
		c.Holds = append(c.Holds, Hold{Period: between(start, start-10), Holder: host(i % 2), Ending: Expired})
		c.Refusals = append(c.Refusals, Refusal{between(start-0.1, start-0.1), 1})
	}
	return c
}

func overrun() Chart {
	c := watched(30)
	c.Holds = []Hold{
		{Period: between(29, 26), Holder: host(1), Ending: Released},
		{Period: between(25, 15), Holder: host(0), Ending: ExpiredUnreleased, WorkedUntil: ago(6), Afterwards: LateRelease},
		{Period: between(14.5, 8), Holder: host(1), Ending: Released},
		{Period: since(3), Holder: host(0)},
	}
	c.Waits = []Wait{{between(20, 14.5), host(1), "", 1}}
	return c
}

func hungHolder() Chart {
	c := watched(60)
	for i := range 20 {
		start := 59 - float64(i)/2
		c.Holds = append(c.Holds, Hold{Period: between(start, start-0.2), Holder: host(i % 3), Ending: Released})
	}
	c.Holds = append(c.Holds, Hold{Period: since(48), Holder: host(1), Problem: "overdue"})
	c.Waits = []Wait{{since(47), host(0), "", 1}, {since(40), host(2), "", 1}, {since(20), host(0), "", 2}}
	c.Refusals, c.Congested = []Refusal{{between(47, 0), 1260}}, true
	return c
}

func convoy() Chart {
	c := watched(20)
	for i := range 100 {
		start := 20 - float64(i)/5
		c.Holds = append(c.Holds, Hold{Period: between(start, start-0.19), Holder: host(i % 3), Ending: Released})
		c.Waits = append(c.Waits, Wait{between(start+1, start), host(i % 3), "", 1})
	}
	c.Waits = append(c.Waits, Wait{Period: since(1), Count: 4})
	c.Congested = true
	return c
}

func outage() Chart {
	c := Chart{Now: now, Observed: []Period{between(50, 22), since(10)}, PollInterval: time.Second}
	c.Holds = []Hold{
		{Period: between(55, 40), StartUnseen: true, Ending: Deleted, Renewals: []time.Time{ago(48), ago(42)}},
		{Period: between(36, 10), Ending: Unknown},
		{Period: between(8, 4), Ending: Lost},
	}
	c.Outages = []Outage{{Period: between(45, 10), Node: "n3"}, {Period: between(22, 10), Node: "n2"}}
	c.NoQuorum = []Period{between(22, 10)}
	return c
}

func pausedHolder() Chart {
	c := watched(20)
	c.Name = "stock"
	c.Holds = []Hold{
		{Period: between(19, 16), Holder: "worker-1", Tag: "w1", Ending: Released},
		{
			Period: between(15, 10), Holder: "worker-2", Tag: "w2", Ending: ExpiredUnreleased,
			Pauses: []Period{between(13, 7)}, WorkedUntil: ago(5), Afterwards: RejectedWrite,
		},
		{Period: between(9.5, 3), Holder: "worker-3", Tag: "w3", Ending: Released},
	}
	return c
}

func joined(lines []Line) string {
	var s strings.Builder
	for _, l := range lines {
		fmt.Fprintln(&s, l.Text())
	}
	return s.String()
}

func TestCharts(t *testing.T) {
	charts := map[string]Chart{"cron": cronKey(), "overrun": overrun(), "hung": hungHolder(), "convoy": convoy(), "outage": outage(), "paused": pausedHolder()}
	for name, c := range charts {
		t.Run(name, func(t *testing.T) {
			var all []string
			for _, ascii := range []bool{false, true} {
				o := Options{Width: 76, ASCII: ascii}
				all = append(all, joined(c.Draw(o).Lines()), joined([]Line{c.Strip(o)}))
			}
			golden.RequireEqual(t, strings.Join(all, "\n"))
		})
	}
}

func TestOverview(t *testing.T) {
	unlocked := watched(20)
	unlocked.Name, unlocked.Overlaps = "orders", []Overlap{{Period: between(12, 8)}}
	unlocked.Holds = []Hold{{Period: between(16, 8), Tag: "w4", Ending: Released}, {Period: since(12), Tag: "w5"}}
	first := pausedHolder()
	first.Outages = []Outage{{Period: since(8), Node: "n1"}}
	golden.RequireEqual(t, joined(Overview([]Chart{first, unlocked}, Options{Width: 76, LabelWidth: 16, Span: 20 * time.Second}).Lines()))
}

func TestLegendSaysWhetherTwoHoldersAreConfirmed(t *testing.T) {
	for possible, want := range map[bool]string{false: "▲ two holders", true: "▲ possibly two holders"} {
		c := watched(30)
		c.Overlaps = []Overlap{{between(10, 10), possible}}
		legend := joined(Strips(Chart{Now: now}, []Chart{c}, Options{Width: 76, Span: 30 * time.Second}).Legend(76))
		if !strings.Contains(legend, want) {
			t.Errorf("legend %q lacks %q", legend, want)
		}
	}
}

func TestNoHoldSeenOnlyIfNoLaneHasOne(t *testing.T) {
	for want, holds := range map[bool][]Hold{true: nil, false: {{Period: since(20), Holder: host(0)}}} {
		c := watched(30)
		c.Busy, c.Holds = []Period{between(30, 20)}, holds
		drawn := joined(c.Draw(Options{Width: 76, Span: 30 * time.Second}).Lines())
		if strings.Contains(drawn, "no hold seen") != want {
			t.Errorf("with %d holds:\n%s", len(holds), drawn)
		}
	}
}

func TestOnlyProblemsHaveColour(t *testing.T) {
	for name, tc := range map[string]struct {
		chart    Chart
		coloured bool
	}{"cron": {cronKey(), false}, "overrun": {overrun(), true}, "hung": {hungHolder(), true}, "convoy": {convoy(), true}} {
		coloured := false
		for _, l := range tc.chart.Draw(Options{Width: 80}).Lines() {
			for _, s := range l {
				coloured = coloured || s.Tone >= Warning
			}
		}
		if coloured != tc.coloured {
			t.Errorf("%s: coloured is %v", name, coloured)
		}
	}
}

func TestShortHoldsNeverLookLikeOneLongHold(t *testing.T) {
	for _, length := range []float64{0.001, 0.05, 0.3, 0.45, 0.9} {
		c := watched(30)
		for start := 30.0; start > length; start -= length {
			c.Holds = append(c.Holds, Hold{Period: between(start, start-length), Ending: Released})
		}
		o := Options{Width: 73, Span: 30 * time.Second}
		if got := joined([]Line{c.Draw(o).Rows[0].Line, c.Strip(o)}); strings.Contains(got, "━━") {
			t.Errorf("holds of %gs:\n%s", length, got)
		}
	}
}

func TestLanesAreBounded(t *testing.T) {
	c := watched(60)
	for i := range 50 {
		c.Holds = append(c.Holds, Hold{Period: between(55-float64(i), 54.5-float64(i)), Holder: host(i), Ending: Released})
	}
	c.Holds[3].Ending = Lost
	p := c.Draw(Options{Width: 80, MaxLanes: 4})
	if got := joined(p.Lines()); len(p.Rows) != 4 || !strings.Contains(got, "10.0.0.4 ") || !strings.Contains(got, "others") {
		t.Errorf("want 4 lanes, one of them for the lost hold:\n%s", got)
	}
}

func TestAnyChartFitsItsWidth(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		when := rapid.Map(rapid.Float64Range(-10, 100), func(s float64) time.Time {
			if s > 95 {
				return time.Time{}
			}
			return ago(s)
		})
		period := func() Period { return Period{when.Draw(rt, "from"), when.Draw(rt, "to")} }
		c := Chart{Now: now, Dated: true, Observed: []Period{period()}, Busy: []Period{period()}, NoQuorum: []Period{period()}, PollInterval: time.Second}
		for i := range rapid.IntRange(0, 9).Draw(rt, "holds") {
			c.Holds = append(c.Holds, Hold{
				Period: period(), Holder: text.Repeat("名", i*3), Tag: "w1", Ending: Ending(i % 9),
				WorkedUntil: when.Draw(rt, "worked"), Pauses: []Period{period()},
			})
			c.Waits, c.Outages = append(c.Waits, Wait{Period: period(), Count: i * 77}), append(c.Outages, Outage{Period: period(), Node: host(i)})
			c.Refusals = append(c.Refusals, Refusal{period(), i})
		}
		o := Options{Width: rapid.IntRange(-1, 130).Draw(rt, "width"), ASCII: rapid.Bool().Draw(rt, "ascii")}
		for _, l := range append(append(c.Draw(o).Lines(), c.Strip(o)), Overview([]Chart{c}, o).Lines()...) {
			if text.Width(l.Text()) > max(0, o.Width) {
				rt.Fatalf("too wide: %s", l.Text())
			}
		}
	})
}

func TestASeriesOfShortHoldsIsOneTexture(t *testing.T) {
	c, start := watched(60), 50.0
	for i := range 20 {
		length := 0.3 + float64(i%4)*0.8
		c.Holds = append(c.Holds, Hold{Period: between(start, start-length), Ending: []Ending{Released, HandedOver}[i%2]})
		start -= length
	}
	strip := func() string {
		return string(Strips(watched(60), []Chart{c}, Options{Width: 70, LabelWidth: 10, Span: time.Minute}).Rows[0].Line.Text())
	}
	got := strings.TrimSpace(strip())
	if got == "" || strings.Trim(got, "╍") != "" {
		t.Errorf("got %s", got)
	}
	c.Holds[10].Ending = ExpiredUnreleased
	if !strings.Contains(strip(), "×") {
		t.Errorf("the expiry is hidden: %s", strip())
	}
}

func TestADeletionIsAWarningOnlyIfTheHolderWentOn(t *testing.T) {
	for workedUntil, want := range map[time.Time]Tone{{}: Plain, ago(5): Warning} {
		c := watched(20)
		c.Holds = []Hold{{Period: between(15, 10), Ending: Deleted, WorkedUntil: workedUntil}}
		line := c.Strip(Options{Width: 60})
		i := slices.IndexFunc(line, func(s Span) bool { return strings.Contains(string(s.Text), "D") })
		if i < 0 || line[i].Tone != want {
			t.Errorf("worked until %v: %+v, want D in tone %d", workedUntil, line, want)
		}
	}
}

func TestABusyTimeThatNamedHoldsFillHasNoLane(t *testing.T) {
	c := watched(60)
	c.Holds = []Hold{{Period: between(50, 20), Holder: host(0), Ending: Released}, {Period: since(20), Holder: host(1)}}
	for busy, want := range map[Period]int{between(40, 10): 2, between(58, 10): 3} {
		c.Busy = []Period{busy}
		if got := len(c.Draw(Options{Width: 80, Span: time.Minute}).Rows); got != want {
			t.Errorf("busy since %v: %d lanes, want %d", now.Sub(busy.From), got, want)
		}
	}
}
