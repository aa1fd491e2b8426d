package metrics_test

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/metrics"
)

func TestProblemsOutlastAShortStall(t *testing.T) {
	locks := append(leakIn("lock:order:", 7), overdue("lock:late"), lock("lock:cron", inspect.Held, inspect.NoExpiry))
	problems := []string{
		`problem{group="late",status="overdue"} 1`, `leaked{group="order:*"} 7`, `suspect{group="cron"} 1`,
	}
	none := []string{"!dlock_locks_problem", "!dlock_locks_leaked", `!suspect{group="cron"} 1`}
	for name, c := range map[string]struct {
		after  time.Duration
		state  inspect.NodeState
		passes int
		want   []string
	}{
		"a stall":                {59 * time.Second, inspect.NodeDown, 1, problems},
		"a stall without a scan": {59 * time.Second, inspect.NodeDown, 0, problems},
		"the scan after a stall": {59 * time.Second, inspect.NodeUp, 0, problems},
		"an outage":              {time.Minute, inspect.NodeDown, 1, none},
		"the locks are gone":     {time.Second, inspect.NodeUp, 1, none},
	} {
		t.Run(name, func(t *testing.T) {
			collector := metrics.New(0)
			collector.Observe(snapshotOf(locks...))
			for _, after := range []time.Duration{c.after / 2, c.after} {
				s := snapshotOf()
				s.At = s.At.Add(after)
				s.Scan.Passes = c.passes
				for i := range s.Target.Nodes {
					s.Target.Nodes[i].State = c.state
				}
				collector.Observe(s)
			}
			wantLines(t, collector, c.want...)
		})
	}
}
