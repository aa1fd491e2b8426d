package lockview

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/ui/internal/testdata/agreetest"
	"dlock/ui/tui/internal/tuitest"
)

// panelSizes are the inner sizes of the panel at 60x16, 80x24, 100x24, 120x30, 120x36 and 160x40.
var panelSizes = [][2]int{{60, 4}, {80, 6}, {58, 7}, {70, 8}, {70, 10}, {56, 18}}

func proseOf(lines []string) string {
	return strings.Join(strings.Fields(strings.Join(lines, " ")), " ")
}

func TestEachProblemHasOneShortAction(t *testing.T) {
	isAction := func(line string) bool { return strings.HasPrefix(line, " action ") }
	for seed := range uint64(4) {
		s := agreetest.New(seed, tuitest.Now).Snapshot
		sc := tuitest.ContextOf(&s, 120, 36)
		sc.CanSample = true
		for _, l := range s.Locks {
			if !l.Status().Problem() {
				continue
			}
			p := panelOf(sc, l)
			most := actionLines
			if p.lastStep != "" {
				most++
			}
			for _, size := range panelSizes {
				lines := p.lines(sc, size[0], size[1])
				at := slices.IndexFunc(lines, isAction)
				hasNextStep := at >= 0 && !strings.Contains(proseOf(lines), string(p.leastAction))
				if !hasNextStep || len(lines)-at > most || len(lines) > size[1] {
					t.Errorf("%s in %v, with the action %q:\n%s", l.Status(), size, p.brief.Do.Text, strings.Join(lines, "\n"))
				}
				if strings.Contains(strings.ToLower(proseOf(lines[:max(0, at)])), " press ") {
					t.Fatalf("%s has a second action:\n%s", l.Status(), strings.Join(lines, "\n"))
				}
			}
		}
	}
}

func TestALongNameLeavesTheActionBeforeTheActionLeavesItsLines(t *testing.T) {
	l := tuitest.PlainLock("lock:a", "hhhhh", time.Hour)
	l.HeldSince = tuitest.Ago(time.Minute)
	l.Findings = []inspect.Finding{{ID: evidence.FindingUnrenewed, Severity: inspect.Medium}}
	l.Owners[0].Name = "billing-worker-7f9c6d5b8-x2k4q.prod:4411"
	l.Owners[0].Host = "billing-worker-7f9c6d5b8-x2k4q.prod"
	s := tuitest.Fresh(5, *l)
	sc := tuitest.ContextOf(&s, 120, 36)
	for width, holder := range map[int]string{80: l.Owners[0].Name, 56: "its holder"} {
		got := proseOf(panelOf(sc, s.Locks[0]).lines(sc, width, 10))
		if !strings.HasSuffix(got, fmt.Sprintf("action Check that %s is not running, then press X.", holder)) {
			t.Errorf("in %d columns: %s", width, got)
		}
	}
}

func TestThePanelKeepsTheCauseThatItsActionRefersTo(t *testing.T) {
	expired := trace.ExpirySummary("10.0.0.11:50000", "10.0.0.12:50000")
	const overlapped = "The lock expired while 10.0.0.11:50000 still used it. " +
		"10.0.0.12:50000 acquired it, and for at least 2s neither had released it."
	for cause, isOnlyExpiry := range map[string]bool{expired: true, overlapped: false} {
		l := tuitest.PlainLock("lock:a", "hhhhh", time.Hour)
		l.Findings = []inspect.Finding{{
			ID: evidence.FindingOverrun, Severity: inspect.High, Unconfirmed: isOnlyExpiry, Text: cause,
			Advice: trace.ExpiryFixFor(trace.Hold{}, dialect.Settings{}),
		}}
		s := tuitest.Fresh(5, *l)
		sc := tuitest.ContextOf(&s, 120, 36)
		p := panelOf(sc, s.Locks[0])
		for _, size := range panelSizes[1:] {
			got := proseOf(p.lines(sc, size[0], size[1]))
			comesFirst := strings.HasPrefix(got, string(p.brief.Head.Label)+" "+cause)
			if !strings.Contains(got, cause) || isOnlyExpiry && !comesFirst {
				t.Errorf("in %v: %s", size, got)
			}
		}
	}
}

func TestTheShortActionKeepsTheCauseOrTheFix(t *testing.T) {
	stored := inspect.Finding{
		ID: evidence.FindingOverrun, Severity: inspect.High, Advice: trace.ExpiryFixFor(trace.Hold{Renewed: true}, dialect.Settings{}),
	}
	for _, c := range []struct {
		finding inspect.Finding
		want    string
	}{
		{stored.Recovered(tuitest.Now), "Renewals stopped: look for a pause"},
		{inspect.Finding{ID: evidence.FindingRetaken, Severity: inspect.High, RenewalsStopped: true}, "Renewals stopped"},
		{inspect.Finding{ID: evidence.FindingOverrun, Severity: inspect.Medium, RenewalsStopped: true}, "Renewals stopped"},
		{inspect.Finding{ID: evidence.FindingOverrun, Severity: inspect.Medium}, "outlasted the TTL."},
		{inspect.Finding{ID: evidence.FindingForeignRelease, Severity: inspect.High}, "compare the token."},
		{inspect.Finding{ID: evidence.FindingForeignRenewal, Severity: inspect.High}, "has their token."},
	} {
		l := tuitest.PlainLock("lock:a", "hhhhh", time.Hour)
		c.finding.Advice = "The whole advice."
		l.Findings = []inspect.Finding{c.finding}
		s := tuitest.Fresh(5, *l)
		sc := tuitest.ContextOf(&s, 120, 36)
		for _, size := range panelSizes {
			got := proseOf(panelOf(sc, s.Locks[0]).lines(sc, size[0], size[1]))
			if !strings.Contains(got, c.want) {
				t.Errorf("%s in %v lacks %q: %s", c.finding.ID, size, c.want, got)
			}
		}
	}
}
