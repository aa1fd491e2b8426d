package democmd

import (
	"fmt"
	"slices"
	"strings"

	"dlock/demo"
)

// approaches are what people choose between. Each lock without fencing stands directly before the
// same lock with fencing. For speed, the first of the typical modes that has run stands for its approach.
var approaches = []struct {
	title          string
	modes, typical []demo.Mode
}{
	{"no lock", []demo.Mode{demo.None, demo.Optimistic}, nil},
	{"database", []demo.Mode{"advisory-nofence", demo.Advisory, demo.Pessimistic}, []demo.Mode{demo.Advisory, demo.Pessimistic}},
	{"one Redis", []demo.Mode{demo.Naive, demo.Replica, demo.Single, "single+fence"}, []demo.Mode{demo.Single}},
	{"Redlock", []demo.Mode{demo.Redlock, demo.Fenced}, []demo.Mode{demo.Redlock}},
	{"consensus", []demo.Mode{"etcd-nofence", demo.Etcd, "zookeeper-nofence", demo.ZooKeeper}, []demo.Mode{demo.Etcd, demo.ZooKeeper}},
}

// writeApproaches compares the speed of the four approaches, if at least three have run.
func (t results) writeApproaches(b *strings.Builder) {
	var ways []demoModeJSON
	titles := make(map[string]string)
	for _, w := range approaches {
		for _, mode := range w.typical {
			if i := slices.IndexFunc(t.Modes, func(m demoModeJSON) bool { return m.Mode == string(mode) }); i >= 0 {
				ways = append(ways, t.Modes[i])
				titles[string(mode)] = w.title
				break
			}
		}
	}
	if len(ways) < 3 {
		return
	}
	row := func(title string, value func(demoModeJSON) any) {
		fmt.Fprintf(b, "\n%-26s", title)
		for _, m := range ways {
			fmt.Fprintf(b, "  %11v", value(m))
		}
	}
	// Damage is left out: it depends on fencing, which only some of these modes have.
	row("approach", func(m demoModeJSON) any { return titles[m.Mode] })
	row("mode", func(m demoModeJSON) any { return m.Mode })
	row("fencing", func(m demoModeJSON) any { return fencing(demo.Mode(m.Mode)) })
	row("ops/s", func(m demoModeJSON) any { return perSecond(m.PerSecond) })
	row("wait p50", func(m demoModeJSON) any { return micros(m.WaitP50US) })
	row("wait p99", func(m demoModeJSON) any { return micros(m.WaitP99US) })
	b.WriteString("\n\n")
}
