package tui

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
)

// healthyCompany has a leader with standbys, a long job, a free lock, and short holds of wallets.
func healthyCompany() inspect.Snapshot {
	leader, job := plainLock("smartcharge/primary", "h", 12*time.Second), plainLock("job-lock:statements", "h", time.Hour)
	leader.Owners[0].Name, leader.HeldSince, leader.Waiters = "balancer-1", ago(time.Hour), inspect.Known(2)
	leader.Renewals, leader.LastRenewal, leader.RenewalPeriod = 9, t0, 5*time.Second
	job.Owners[0].Name, job.HeldSince, job.Flags = "billing-1", ago(25*time.Minute), []inspect.Flag{inspect.Stuck}
	job.Findings = []inspect.Finding{{ID: "stuck", Severity: inspect.Medium}}
	free := lockOf("firmware-rollout", "f", inspect.Expired, 0)
	free.GoneAt, free.Findings = ago(15*time.Second), []inspect.Finding{{ID: "non-atomic-acquire", Severity: inspect.Medium}}
	s := onNodes(1, leader, job, &free)
	for n := range 6 {
		l := plainLock(fmt.Sprintf("wallet:%d:mutex", n), "h", 10*time.Second)
		l.HeldSince = t0
		s.Locks = append(s.Locks, l)
	}
	s.Groups = inspect.Groups{{Pattern: "wallet:*:mutex", P50: time.Second, Endings: inspect.Endings{Released: 50}}}
	s.Findings = []inspect.NodeFinding{{Nodes: []string{"n1"}, Finding: inspect.Finding{ID: "restarted", Severity: inspect.Medium}}}
	s.Events, s.Scan.Match = nil, []string{"lock:*", "job-lock:statements*", "smartcharge/primary*", "firmware-rollout*", "wallet:*"}
	return s
}

func TestHealthyScreens(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {120, 36}} {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			t.Parallel()
			s := foldedScreen(t, size[0], size[1], traceable(new([][]string)), healthyCompany())
			golden.RequireEqual(t, s.view())
			s.mustShow("waiters unknown")
			for pattern, want := range map[string]int{"no problem": 1, "press o |o: trace": 1, "finding|suspect|check": 0} {
				got := len(regexp.MustCompile(pattern).FindAllString(strings.ToLower(s.view()), -1))
				if got != want {
					t.Errorf("%q is on the screen %d times, want %d:\n%s", pattern, got, want, s.view())
				}
			}
		})
	}
}

func TestTheHeaderCountsTheFindingsOfAProblem(t *testing.T) {
	t.Parallel()
	snap := healthyCompany()
	snap.Locks[3].Findings = []inspect.Finding{{ID: "overdue", Severity: inspect.Medium}, {ID: "careless", Severity: inspect.Low}}
	foldedScreen(t, 120, 36, Config{}, snap).mustShow(" 1 finding to check: press 4")
}

func TestAnOutageComesBeforeAnUntracedSuspect(t *testing.T) {
	t.Parallel()
	l := plainLock("lock:a", "hhhhu", time.Hour)
	l.HeldSince, l.Waiters = ago(2*time.Minute), inspect.Known(2)
	snap := onNodes(5, l)
	snap.Target.Nodes[4].State = inspect.NodeDown
	foldedScreen(t, 120, 36, Config{}, snap).mustShow("Restore n5", "suspect   lock:a")
}
