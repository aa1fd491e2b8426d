package tui

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
	"dlock/ui/internal/draw"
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

func TestTheHeadlineOfATraceStaysWhileGapsComeAndGo(t *testing.T) {
	t.Parallel()
	traced := plainLock("lock:a", "h", time.Minute).WithTraceResult(inspect.TraceResult{At: t0, Continuous: true})
	s := foldedScreen(t, 160, 36, traceable(new([][]string)), onNodes(1, traced))
	s.app.onKey(draw.Key{Name: "o", Typed: "o", At: s.now}) // the trace never returns
	for _, snap := range []inspect.Snapshot{onNodes(1, traced), onNodes(1, traced, plainLock("lock:b", "h", time.Minute))} {
		snap.Scan.AsOf = ago(20 * time.Second)
		s.load(snap)
		s.mustShow("NO ALERTS  the trace has shown no problem so far", "note       locks acquired in the last")
	}
}

func TestThePanelCountsALeakAsWhyDoes(t *testing.T) {
	t.Parallel()
	snap := shop(1000, 0)
	for _, l := range snap.Locks[1:8] {
		l.Findings = []inspect.Finding{{ID: "leaked", Severity: inspect.Low}}
	}
	snap.Locks[8].Findings = []inspect.Finding{{ID: "leak", Severity: inspect.Medium}}
	foldedScreen(t, 120, 36, Config{}, snap).mustShow("lock:order:* is leaking: 8 locks")
}

func TestThePanelSaysThatNoClientCanGetALockWhileNodesAreDown(t *testing.T) {
	t.Parallel()
	l := lockOf("payout:site:2", "hffuu", inspect.Unknown, time.Hour)
	snap := onNodes(5, &l)
	snap.Target.Nodes[3].State, snap.Target.Nodes[4].State = inspect.NodeDown, inspect.NodeDown
	s := foldedScreen(t, 120, 36, Config{}, snap)
	s.mustShow("cannot be acquired by any client")
	s.mustNotShow("a quorum")

	held := lockOf("payout:site:2", "hhhuu", inspect.Held, time.Hour)
	snap.Locks = refs(held)
	s = foldedScreen(t, 120, 36, Config{}, snap)
	s.mustShow("a quorum")
	s.mustNotShow("cannot be acquired by any client")
}

func TestTheBlockingLocksOfALeakShareOneRow(t *testing.T) {
	t.Parallel()
	snap := shop(1000, 0)
	var blocking inspect.Lock
	for _, l := range onCall("blocking").Locks {
		if l.Status().Name == inspect.StatusBlocking {
			blocking = *l
		}
	}
	for _, l := range snap.Locks[1:8] {
		l.Flags, l.Findings, l.Waiters = blocking.Flags, blocking.Findings, blocking.Waiters
	}
	snap.Locks[8].Findings = []inspect.Finding{{ID: "leak", Severity: inspect.Medium}}
	foldedScreen(t, 120, 36, Config{}, snap).mustShow(" 7 locks")
}

func TestTheHeadlineSaysThatATraceKeepsMissingCommands(t *testing.T) {
	t.Parallel()
	l := plainLock("lock:a", "h", time.Minute)
	s := foldedScreen(t, 160, 36, traceable(new([][]string)), onNodes(1, l))
	s.app.onKey(draw.Key{Name: "o", Typed: "o", At: s.now})
	load := func(after time.Duration, continuous bool) {
		s.now = t0.Add(after)
		snap := onNodes(1, l.WithTraceResult(inspect.TraceResult{At: s.now, Continuous: continuous}))
		snap.At = s.now
		s.load(snap)
	}
	load(0, false)
	load(6*time.Second, false)
	s.mustShow("no problem seen, but the trace has gaps", "--match")
	load(7*time.Second, true)
	s.mustShow("NO PROBLEMS")
}
