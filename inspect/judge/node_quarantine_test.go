package judge

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestTheAdviceNamesWhyAQuarantineLasts(t *testing.T) {
	now := time.Date(2026, 5, 4, 21, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		obstacle *evidence.Obstacle
		down     bool
		want     string
	}{
		{want: "run dlock doctor --probe"},
		{down: true, want: "Restore the nodes that are down"},
		{obstacle: &evidence.Obstacle{}, want: "ACL SETUSER USER +scan"},
		{obstacle: &evidence.Obstacle{Keys: []string{"lock:a", "lock:b"}}, want: "n1 has another library's value under lock:a and lock:b"},
	} {
		d := DeploymentFacts{Topology: evidence.Redlock, Quorum: 2}
		for _, name := range []string{"n1", "n2", "n3"} {
			s := ServerFacts{Name: name, Answers: true}
			s.Facts.Marker.There, s.Facts.Clock = true, evidence.ClockReading{Known: true, Server: now, Ours: now}
			d.Servers = append(d.Servers, s)
		}
		d.Servers[0].Facts.Marker.Until, d.Servers[0].Facts.Marker.Obstacle = now.Add(time.Hour), c.obstacle
		d.Servers[2].Answers, d.Servers[2].Down = !c.down, c.down
		got := d.quarantineRemedy(now)
		if blamesScan := c.obstacle != nil && c.obstacle.Keys == nil; !strings.Contains(got, c.want) || strings.Contains(got, "SCAN") != blamesScan {
			t.Errorf("want %q in: %s", c.want, got)
		}
	}
}

func TestAClustersQuarantineIsNamedAndStopsNoVote(t *testing.T) {
	now := time.Date(2026, 5, 4, 21, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		uptime  evidence.Maybe[time.Duration]
		scripts int64
		want    string
	}{
		"just started":   {uptime: evidence.Known(10 * time.Second), scripts: 1, want: "n2 is in quarantine (just started) until 21:00:21"},
		"old enough":     {uptime: evidence.Known(31 * time.Second), scripts: 1},
		"no uptime":      {scripts: 1},
		"no script runs": {uptime: evidence.Known(10 * time.Second)},
	} {
		d := DeploymentFacts{Topology: evidence.Cluster, Quorum: 1, Servers: []ServerFacts{
			{Name: "n1", Answers: true, Facts: evidence.Facts{At: now, Uptime: evidence.Known(time.Hour), CachedScripts: evidence.Known(c.scripts)}},
			{Name: "n2", Answers: true, Facts: evidence.Facts{At: now, Uptime: c.uptime, CachedScripts: evidence.Known[int64](0)}},
		}}
		s := Snapshot{Target: Target{Topology: d.Topology, Quorum: 1, Nodes: []NodeStatus{{Name: "n1", State: NodeUp}, {Name: "n2", State: NodeUp}}}}
		var got string
		for _, f := range nodeFindings(d, now) {
			if f.ID == evidence.FindingQuarantine && f.Severity == Low {
				s.Findings = append(s.Findings, f)
				got = f.Text
			}
		}
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") || s.Voting() != 2 {
			t.Errorf("%s: %d nodes vote, and the finding is %q", name, s.Voting(), got)
		}
	}
}
