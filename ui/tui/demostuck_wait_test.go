package tui

import (
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
)

func TestTheGuideAwaitsNoAcquisitionWithoutAQuorum(t *testing.T) {
	for name, breakNode := range map[string]func(*demo.Status, int){
		"killed": func(s *demo.Status, i int) { s.Nodes[i].State = lab.Down },
		"partitioned": func(s *demo.Status, i int) {
			s.Faults = append(s.Faults, demo.ActiveFault{Name: "cut", Target: s.Nodes[i].Name})
		},
	} {
		s, l := demoScreen(t, 80, 24, demoWell())
		s.press("b")
		l.status.Stuck = demo.StuckLock{Worker: demo.Holder, TTL: time.Hour, Injected: secondsAgo(1)}
		for i, want := range []string{"about to acquire", "about to acquire", "Press F to restore the nodes"} {
			breakNode(&l.status, i)
			s.tick()
			if !strings.Contains(s.view(), want) {
				t.Errorf("with %d nodes %s, want %q:\n%s", i+1, name, want, s.view())
			}
		}
		s.mustNotShow("about to acquire")
	}
}
