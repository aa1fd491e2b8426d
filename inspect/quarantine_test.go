package inspect

import (
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

func TestQuarantineFindings(t *testing.T) {
	now := time.Date(2026, 5, 4, 21, 0, 0, 0, time.Local)
	// marked is a voter with a marker, whose clock is ahead of ours by an hour.
	marked := func(name string, left time.Duration) serverFacts {
		m := marker{There: true, Longest: 10 * time.Second, Run: "run"}
		if left > 0 {
			m.Until = now.Add(time.Hour + left)
		}
		return voter(name, func(s *serverFacts) {
			s.facts.marker, s.facts.runID = m, "run"
			s.facts.clock = clockReading{known: true, server: now.Add(time.Hour), ours: now}
		})
	}
	blank := func(name string) serverFacts {
		return voter(name, func(s *serverFacts) { s.facts.marker.Missing = true })
	}
	// restarted is one whose marker is of the run before.
	restarted := func(name string, ago time.Duration) serverFacts {
		s := marked(name, 0)
		s.facts.marker.Run, s.facts.runID, s.facts.at, s.facts.uptime = "before", "now", now, Known(ago)
		return s
	}
	down := serverFacts{name: "n1"}
	for _, c := range []struct {
		what    string
		servers []serverFacts
		want    string // id, severity and nodes of each
		says    string
	}{
		{"all vote", []serverFacts{marked("n1", 0), marked("n2", 0), marked("n3", 0)}, "", ""},
		{"a new deployment", []serverFacts{blank("n1"), blank("n2"), blank("n3")}, "", ""},
		{"one of five", []serverFacts{marked("n1", 9*time.Second), marked("n2", 0), marked("n3", 0), marked("n4", 0), marked("n5", 0)}, "quarantine/low/n1", "n1 is in quarantine until 21:00:09 (9s more)"},
		{"one of three", []serverFacts{marked("n1", 9*time.Second), marked("n2", 0), marked("n3", 0)}, "quarantine/medium/n1", "just a quorum"},
		{"two of three", []serverFacts{marked("n1", 9*time.Second), marked("n2", time.Hour), marked("n3", 0)}, "quarantine/high/n1+n2", "New locks may be refused until 21:00:09 (9s more): 1 of 3 nodes votes, and the quorum is 2."},
		{"for a day", []serverFacts{marked("n1", 24*time.Hour), marked("n2", 24*time.Hour), marked("n3", 0)}, "quarantine/high/n1+n2", "n1 and n2 are in quarantine until May 5 21:00 (24h more)"},
		{"one, and one is down", []serverFacts{down, marked("n2", time.Minute), marked("n3", 0)}, "quarantine/high/n2", "New locks may be refused until 21:01:00"},
		{"one, and two are down", []serverFacts{down, {name: "n2"}, marked("n3", time.Minute)}, "quarantine/high/n3", "New locks are refused: 0 of 3 nodes vote"},
		{"two that were restarted lately", []serverFacts{restarted("n1", 3*time.Second), restarted("n2", 4*time.Second), marked("n3", 0)}, "quarantine/high/n1+n2", "n1 and n2 are in quarantine until 21:00:08"},
		{"two that were restarted long ago", []serverFacts{restarted("n1", time.Hour), restarted("n2", time.Hour), marked("n3", 0)}, "", ""},
		{"without a marker", []serverFacts{marked("n1", 0), marked("n2", 0), blank("n3")}, "forgot/medium/n3", "n3 has lost its data"},
	} {
		t.Run(c.what, func(t *testing.T) {
			var got []NodeFinding
			d := deploymentFacts{topology: Redlock, quorum: lockcore.Quorum(len(c.servers)), servers: c.servers}
			d.quarantine(func(id string, severity Severity, nodes []string, text, advice string) {
				got = append(got, NodeFinding{Finding{ID: id, Severity: severity, Text: text, Advice: advice}, nodes})
			}, now)
			if told := strings.Join(ids(got), " "); told != c.want {
				t.Fatalf("got %s, want %s", told, c.want)
			}
			if len(got) > 0 && !strings.Contains(got[0].Text, c.says) {
				t.Errorf("%q does not say %q", got[0].Text, c.says)
			}
		})
	}
}

func TestALostQuorumIsAFinding(t *testing.T) {
	down := func(name string) serverFacts { return serverFacts{name: name, down: true} }
	for _, c := range []struct {
		what     string
		topology Topology
		servers  []serverFacts
		want     string
	}{
		{"all answer", Redlock, []serverFacts{voter("n1"), voter("n2"), voter("n3")}, ""},
		{"one of three", Redlock, []serverFacts{voter("n1"), voter("n2"), down("n3")}, ""},
		{"two of three", Redlock, []serverFacts{voter("n1"), down("n2"), down("n3")}, "no-quorum/high/n2+n3"},
		{"a cluster", Cluster, []serverFacts{voter("n1"), down("n2"), down("n3")}, ""},
	} {
		var got []NodeFinding
		d := deploymentFacts{topology: c.topology, quorum: lockcore.Quorum(len(c.servers)), servers: c.servers}
		d.silent(func(id string, severity Severity, nodes []string, text, advice string) {
			got = append(got, NodeFinding{Finding{ID: id, Severity: severity, Text: text, Advice: advice}, nodes})
		})
		if told := strings.Join(ids(got), " "); told != c.want {
			t.Errorf("%s: got %s, want %s", c.what, told, c.want)
		}
	}
}

// What is told of a quarantine is what the lock core does.
func TestAQuarantineIsSeen(t *testing.T) {
	l := labtest.Start(t, lab.Config{Nodes: 3})
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: 5 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	locker, err := lockcore.New(nodes, lockcore.WithTTL(time.Minute), lockcore.WithNodeTimeout(5*time.Second))
	if err != nil {
		t.Fatal(err)
	}
	defer locker.Close()
	take := func() {
		k, err := locker.Acquire(t.Context(), "job")
		if err != nil {
			t.Fatal(err)
		}
		if err := k.Release(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	take()
	if err := nodes[1].Client().FlushAll(t.Context()).Err(); err != nil {
		t.Fatal(err)
	}
	look := func() string {
		s, err := New(nodes, Config{}).Look(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var told []string
		for _, f := range s.Findings {
			told = append(told, f.ID+"/"+strings.Join(f.Nodes, "+"))
		}
		return strings.Join(told, " ")
	}
	if got := look(); !strings.Contains(got, "forgot/n2") {
		t.Errorf("after a loss of data: %s", got)
	}
	labtest.Eventually(t, "the node in quarantine", func() bool {
		take()
		return strings.Contains(look(), "quarantine/n2")
	})
}
