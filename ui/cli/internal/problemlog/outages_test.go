package problemlog_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/cli/internal/problemlog"
)

// nodeWatcher polls only the nodes.
type nodeWatcher struct {
	*exporter
	outages  *problemlog.Outages
	findings []inspect.NodeFinding
}

func newNodeWatcher() nodeWatcher {
	e := newExporter()
	return nodeWatcher{exporter: e, outages: problemlog.NewOutages(e, "prod", func(n inspect.NodeStatus) string { return n.Error })}
}

// pollNodes has a node for each letter: up, pending, down, rejecting the login, or in quarantine.
func (w nodeWatcher) pollNodes(seconds int, letters string) {
	s := inspect.Snapshot{Target: inspect.Target{Topology: inspect.Redlock, Quorum: len(letters)/2 + 1}}
	s.Findings = w.findings
	for i, letter := range letters {
		n := inspect.NodeStatus{Name: fmt.Sprint("n", i+1), Addr: fmt.Sprintf("r%d:6379", i+1), State: inspect.NodeUp}
		switch letter {
		case 'p':
			n.State = inspect.NodePending
		case 'd':
			n.State = inspect.NodeDown
			n.Error = "connection refused"
		case 'r':
			n.State = inspect.NodeDenied
			n.Error = "wrong password\x1b[2J"
		case 'q':
			s.Findings = append(s.Findings, inspect.NodeFinding{ID: evidence.FindingQuarantine, Nodes: []string{n.Name}})
		}
		s.Target.Nodes = append(s.Target.Nodes, n)
	}
	for range seconds {
		s.At = at(w.second)
		w.outages.Observe(&s)
		w.second++
	}
}

func TestAnOutageIsLoggedWhenItBeginsAndEnds(t *testing.T) {
	const (
		gone     = `msg="node unreachable"`
		returned = `msg="node returned"`
		lost     = `msg="quorum lost"`
		regained = `msg="quorum returned"`
	)
	for polls, want := range map[string][]string{
		"p u u":       nil,
		"ppp upp uuu": nil,
		"uuu uuq uuu": nil,
		"p r r r":     {`msg="node unreadable"|wrong password`},
		"u d p d r u d": {
			gone + `|deployment=prod node=n1 addr=r1:6379 cause="connection refused"`, returned + "|duration=40s", gone,
		},
		"uuu uud uuu": {gone + "|node=n3", returned + "|node=n3|duration=10s"},
		"uud udd udd uud": {
			gone + "|node=n3", gone + "|node=n2", lost + "|voting=1 needed=2 not_voting=n2,n3",
			returned + "|node=n2", regained + "|duration=20s",
		},
		"udd upp uqq uuu": {gone, gone, lost, returned, returned, regained + "|duration=30s"},
		"urr":             {"unreadable|node=n2", "unreadable|node=n3"},
		"u d r d u":       {gone, returned + "|duration=30s"},
		"d q u":           {gone, returned, lost, regained},
		"uuud uuu":        {gone, `msg="node removed"|node=n4`},
	} {
		t.Run(polls, func(t *testing.T) {
			w := newNodeWatcher()
			for letters := range strings.FieldsSeq(polls) {
				w.pollNodes(10, letters)
			}
			if w.count("\x1b") > 0 {
				t.Errorf("a server's bytes are in %q", w.lines)
			}
			w.want(t, want...)
		})
	}
}

func TestARestartThatPagesHasOneLine(t *testing.T) {
	w := newNodeWatcher()
	poll := func(seconds, restartedAt int, severity inspect.Severity) {
		restart := inspect.NodeFinding{ID: evidence.FindingRestarted, Severity: severity, Nodes: []string{"n2"}}
		restart.At = evidence.MomentOf(at(restartedAt))
		w.findings = []inspect.NodeFinding{restart}
		w.pollNodes(seconds, "uuu")
	}
	poll(10, 0, inspect.Medium)
	w.want(t)
	poll(200, 9, inspect.High)
	w.want(t, `msg="node restarted"|node=n2 addr=r2:6379 locks="possibly lost" since=`)

	// A node in a crash loop gets a line a minute.
	for range 12 {
		poll(10, w.second, inspect.High)
	}
	w.want(t, "restarted", "restarted")
}

func TestAClustersLineHasTheSlotsWithoutAPrimary(t *testing.T) {
	w := newNodeWatcher()
	s := inspect.Snapshot{At: start, Target: inspect.Target{
		Topology:            inspect.Cluster,
		Nodes:               []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}, {Name: "n2", State: inspect.NodeDown}},
		SlotsWithoutPrimary: []evidence.SlotRange{{From: 7, To: 7}, {From: 8192, To: 16383}},
	}}
	w.outages.Observe(&s)
	w.want(t, "unreachable", `msg="quorum lost"|not_voting=n2 slots=7,8192-16383 `)
}

func TestAFlappingNodeHasLinesOnlyForItsLongOutages(t *testing.T) {
	w := newNodeWatcher()
	for range 100 {
		w.pollNodes(2, "uud")
		w.pollNodes(3, "uuu")
	}
	w.want(t, "unreachable", "returned", "unreachable", "returned", `msg="node flapping"|node=n3|connection refused`)

	w.pollNodes(92, "uud")
	w.pollNodes(299, "uuu")
	w.want(t, "unreachable|since=2026-03-04T03:08:20", "returned|duration=1m32s")
	w.pollNodes(600, "uuu")
	w.want(t, `msg="node steady"|node=n3|outages=101 duration=4m52s since=2026-03-04T03:09:52`)
	w.pollNodes(1, "uud")
	w.want(t, "unreachable")
}

func TestAnOutageIsLoggedOnceStderrTakesLinesAgain(t *testing.T) {
	w := newNodeWatcher()
	w.isBlocked = true
	w.pollNodes(5, "d")
	w.isBlocked = false
	w.pollNodes(5, "d")
	w.want(t, "unreachable|since=2026-03-04T03:00:00")
}

// However a node comes and goes, the log accounts for all its outages, and its length depends only on the time.
func TestNoOutageIsMissingAndNoneFloodsTheLog(t *testing.T) {
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	for range 50 {
		w := newNodeWatcher()
		longest := []int{3, 30, 90, 400}[random.IntN(4)]
		outages := 1 + random.IntN(40)
		long := 0
		for range outages {
			seconds := 1 + random.IntN(longest)
			if seconds > 60 {
				long++
			}
			w.pollNodes(seconds, "d")
			w.pollNodes(1+random.IntN(longest), "u")
		}
		w.pollNodes(301, "u")

		log := strings.Join(w.lines, "\n")
		begun := w.count("node unreachable")
		if begun < long || begun != w.count("node returned") || w.count("flapping") != w.count("steady") {
			t.Fatalf("%d long outages have these lines:\n%s", long, log)
		}
		if begun < outages && w.count("flapping") == 0 {
			t.Fatalf("%d outages have only these lines:\n%s", outages, log)
		}
		if len(w.lines) > 2*long+6*(w.second/300) {
			t.Fatalf("%d lines in %ds:\n%s", len(w.lines), w.second, log)
		}
	}
}
