package who

import (
	"fmt"
	"testing"
)

func TestOnlyUnusualWorkIsBlamedOnASample(t *testing.T) {
	t.Parallel()
	before := usage{micros: 1e6, cpuRate: 0.3, inputRate: 1e6}
	for name, c := range map[string]struct {
		seconds, cpu, received float64
		blamed                 bool
	}{
		"ordinary work during a pause of the link": {12, 3.6, 12e6, false},
		"somewhat more work":                       {12, 5.5, 20e6, false},
		"a busy hour while the laptop slept":       {3600, 2500, 2e10, false},
		"a restart":                                {5, -100, -1e9, false},
		"a large value":                            {4, 3.5, 40e6, true},
	} {
		now := usage{micros: before.micros + c.seconds*1e6, cpu: c.cpu, received: c.received}
		if now.showsBlocking(before) != c.blamed || now.showsLargeInput(before) != c.blamed {
			t.Errorf("%s: blocking %t, large input %t", name, now.showsBlocking(before), now.showsLargeInput(before))
		}
	}
}

func TestALargeValueIsBlamedHoweverLittleCPUTheServerGets(t *testing.T) {
	t.Parallel()
	type work struct{ seconds, cpu, input, commands float64 }
	idle := work{1, 0.002, 400, 15}
	busy := work{1, 0.1, 1e6, 5000}
	for name, c := range map[string]struct {
		earlier, stall work
		blamed         bool
	}{
		"10 MB with a ninth of a core":           {idle, work{14, 1.5, 10e6, 60}, true},
		"3 MB with a ninth of a core":            {idle, work{5, 0.4, 3e6, 40}, true},
		"10 MB in place of the usual work":       {busy, work{16, 1.7, 12e6, 10_000}, true},
		"10 MB, of which 3 came earlier":         {work{1, 0.004, 3e6, 15}, work{14, 1.5, 7e6, 60}, true},
		"a stalled link":                         {busy, work{14, 1.4, 14e6, 70_000}, false},
		"a stalled link, and thrice the traffic": {busy, work{14, 4.2, 42e6, 210_000}, false},
		"a stalled link, and traffic begins":     {idle, work{14, 1.4, 14e6, 70_000}, false},
		"a stalled link, and an untraced 50 MB":  {idle, work{14, 0.3, 50e6, 60}, false},
		"a long stall, and an untraced 2 MB":     {idle, work{100, 0.3, 2e6, 20}, false},
		"a stalled link, and a slow script":      {idle, work{14, 1.5, 2000, 60}, false},
		"a paused host":                          {busy, work{14, 0.1, 1e6, 5000}, false},
	} {
		var total work
		after := func(w work) usage {
			total.seconds += w.seconds
			total.cpu += w.cpu
			total.input += w.input
			total.commands += w.commands
			return serverInfo{
				"server_time_usec":         fmt.Sprint(1e6 * total.seconds),
				"used_cpu_user":            fmt.Sprint(total.cpu),
				"total_net_input_bytes":    fmt.Sprint(total.input),
				"total_commands_processed": fmt.Sprint(total.commands),
			}.usage()
		}
		g := guards{usage: after(c.earlier)}
		g.measureLoad(after(c.earlier))
		if after(c.stall).showsBlocking(g.usage) != c.blamed {
			t.Errorf("%s: want blamed to be %t", name, c.blamed)
		}
	}
}

func TestOrdinaryTrafficIsNotTakenForALargeValue(t *testing.T) {
	t.Parallel()
	// The server usually runs 5,000 commands of 200 bytes a second, with a tenth of a core.
	first := usage{micros: 1000e6, cpu: 100, received: 1000e6, commands: 5e6}
	for name, c := range map[string]struct{ before, after usage }{
		"a restart during the stall": {
			usage{micros: 1001e6, cpu: 100.1, received: 1001e6, commands: 5_005_000},
			usage{micros: 1015e6, cpu: 0.1, received: 1e6, commands: 5000},
		},
		"a pipeline of small commands before the stall": {
			usage{micros: 1001e6, cpu: 100.15, received: 1002e6, commands: 5_045_000},
			usage{micros: 1015e6, cpu: 101.55, received: 1016e6, commands: 5_115_000},
		},
	} {
		if c.after.showsBlocking(c.before.withRatesSince(first)) {
			t.Errorf("%s: the sample is blamed", name)
		}
	}
}
