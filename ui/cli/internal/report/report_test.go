package report

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/clitest"
)

func TestReportTellsWhatWasNotSeenOfAHold(t *testing.T) {
	for want, h := range map[string]record.Hold{
		"4.0s": {Ended: inspect.Ended}, "≤ 4.0s": {Ended: inspect.Ended, Late: true},
		"≥ 4.0s": {Ended: inspect.Ended, Before: true}, "about 4.0s": {Ended: inspect.Ended, Before: true, Late: true},
	} {
		h.From, h.To = clitest.Now, clitest.Now.Add(4*time.Second)
		if got := (report{}).holdFor(h); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func wantReport(t *testing.T, s *record.Summary, want, unwanted []string) {
	t.Helper()
	var b bytes.Buffer
	Write(&b, "a.rec", nil, s, false)
	for _, phrase := range want {
		if !strings.Contains(b.String(), phrase) {
			t.Errorf("missing: %s", phrase)
		}
	}
	for _, phrase := range unwanted {
		if strings.Contains(b.String(), phrase) {
			t.Errorf("unwanted: %s", phrase)
		}
	}
	if t.Failed() {
		t.Log(b.String())
	}
}

func TestReportHasNoSessionIDAndNoHashOfAValue(t *testing.T) {
	const id = "73fps0bpfuj5jkj85mcjrtljo4"
	key := "PHPREDIS_SESSION:" + id + "_LOCK"
	pin := dialect.Mask("4821")
	locks := []record.LockSummary{
		{Key: key, Count: 1, Longest: record.Hold{Owner: "cart-" + id, Token: "cart-" + id}},
		{Key: "lock:door:password", Count: 1, Longest: record.Hold{Token: pin}},
	}
	found := record.Found{Key: "lock:door:password", Finding: inspect.Finding{
		ID: "deadlock", Severity: inspect.High, Text: "The holder with token " + pin + ", waits for " + key + ".",
	}}
	wantReport(t, &record.Summary{Locks: locks, Findings: []record.Found{found}},
		[]string{"`PHPREDIS_SESSION:" + dialect.Mask(id) + "_LOCK`", "| value (masked 1) |", "with token (masked 1), waits"},
		[]string{id[:8], id[len(id)-8:], pin[len("sha256:"):][:6]})
}

func TestAMaskedTokenInParenthesesGetsNoSecondPair(t *testing.T) {
	found := record.Found{Key: "lock:report", Finding: inspect.Finding{
		ID: "overrun", Severity: inspect.High, Text: "The previous holder (token " + dialect.Mask("4821") + ") may still be running.",
	}}
	wantReport(t, &record.Summary{Findings: []record.Found{found}}, []string{"holder (token masked 1) may"}, []string{"))"})
}

func TestAFindingWithAVeryShortTimeStaysWhole(t *testing.T) {
	found := record.Found{Key: "lock:report", Finding: inspect.Finding{
		ID: "overrun", Severity: inspect.High, Text: "Renewed <1s ago. For at least <1ms neither had released it.",
	}}
	wantReport(t, &record.Summary{Findings: []record.Found{found}},
		[]string{"Renewed &lt;1s ago. For at least &lt;1ms neither had released it."}, []string{"masked"})
}

func TestLostLocksAreNotReportedAsReleased(t *testing.T) {
	const lost, evicted = "n1 came back without it", "possibly evicted; the holder may still be working"
	for _, c := range []struct {
		kind               inspect.EventKind
		text, outcome, how string
	}{
		{inspect.Released, "at some time in the last 9s; " + lost,
			"LOST when n1 restarted (noticed up to 9s later): the holder may still be running", "lost in a node restart"},
		{inspect.HandedOver, "from web-1; " + lost, "LOST when n1 restarted: the holder may still be running", "lost in a node restart"},
		{inspect.Released, evicted, "LOST?: possibly evicted; the holder may still be running", "possibly evicted"},
		{inspect.HandedOver, "from web-1; " + evicted, "LOST?: possibly evicted; the holder may still be running", "possibly evicted"},
	} {
		holds := []record.Hold{{Token: "1", Ended: c.kind, Text: c.text}}
		l := record.LockSummary{Key: "a", Count: 1, Holds: holds, Forgotten: strings.HasSuffix(c.text, lost)}
		unwanted := []string{"| released", "| hand"}
		if l.Forgotten {
			unwanted = append(unwanted, "release")
		}
		s := &record.Summary{Locks: []record.LockSummary{l}, Waits: []record.Wait{{Key: "a", Holds: 1, Holders: holds}}}
		wantReport(t, s, []string{"| " + c.outcome + " |", "**1 lock " + c.how + "**", "The lock was " + c.how}, unwanted)
	}
}

func TestAStartIsNotReportedAsARestart(t *testing.T) {
	f := record.Found{
		Finding: inspect.Finding{ID: "restarted", Severity: inspect.High, Text: "n1 started and may have lost locks."}, Nodes: []string{"n1"}, Once: true,
	}
	wantReport(t, &record.Summary{Findings: []record.Found{f}}, []string{"* n1: started at", "its first start"}, []string{"restarted"})
	f.Text, f.Restart = "n1 restarted.", true
	wantReport(t, &record.Summary{Findings: []record.Found{f}}, []string{"* n1: restarted at", "restarted: n1 restarted."}, []string{"first start"})
}

func TestReportOfAStandaloneServer(t *testing.T) {
	wantReport(t, &record.Summary{
		Target:    inspect.Target{Topology: inspect.Single, Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", Addr: "db:6379"}}},
		Shortages: []record.Shortage{{Of: 1, Needed: 1}},
		Outages:   []record.Outage{{Node: "n1"}},
		Releases:  []record.Release{{Key: "a", Token: "1", Done: true, Seen: true}, {Key: "b", Token: "a b", Done: true, Seen: true}},
		Locks:     []record.LockSummary{{Key: "a", Count: 2}},
	}, []string{
		"Standalone server: n1 db:6379.", "**The server was unreachable**", `The holder was a client with value "1"`, `| value "1" |`,
		"Total observed: 1 lock, 2 acquisitions, 0 handovers",
	}, []string{"quorum", "0 of 1", "* n1 was unreachable", `""`, `"'`})
}

func TestTheTotalCountsEveryLockOfTheTable(t *testing.T) {
	held := record.LockSummary{Key: "a", Count: 1}
	neverHeld := record.LockSummary{Key: "b", Worst: inspect.Finding{ID: "split"}}
	wantReport(t, &record.Summary{Locks: []record.LockSummary{held, neverHeld}}, []string{"Total observed: 2 locks", "| `a` |", "| `b` |"}, nil)
}

func TestLocksWithoutFindingsHaveAStatus(t *testing.T) {
	evicted := []record.Hold{{Ended: inspect.Released, Text: "possibly evicted; the holder may still be working"}}
	for status, l := range map[string]record.LockSummary{
		"HELD": {Count: 1}, "LOST": {Count: 1, Forgotten: true}, "LOST?": {Count: 1, Holds: evicted}, "-": {Acted: true},
	} {
		wantReport(t, &record.Summary{Locks: []record.LockSummary{l}}, []string{"| 0 | " + status + " | - |\n"}, nil)
	}
}

func TestTheSummaryNamesTwoPossibleHolders(t *testing.T) {
	found := func(key, id string) record.Found {
		return record.Found{Key: key, Finding: inspect.Finding{ID: id, Severity: inspect.Medium}}
	}
	wantReport(t, &record.Summary{Findings: []record.Found{found("a", "retaken"), found("b", "stuck")}}, []string{"* `a`: TWO-HOLDERS?"}, []string{"* `b`"})
}

func TestAReportKeepsTheDoubtOfAFinding(t *testing.T) {
	suspected := inspect.Finding{ID: "foreign-release", Severity: inspect.High, Unconfirmed: true, Text: "It was deleted."}
	wantReport(t, &record.Summary{
		Findings: []record.Found{{Key: "c", Finding: suspected}},
		Locks: []record.LockSummary{
			{Key: "a", Count: 1, Forgotten: true, LossUnconfirmed: true}, {Key: "b", Count: 1, Forgotten: true}, {Key: "c", Count: 1, Worst: suspected},
		},
	}, []string{
		"**1 lock possibly lost in a node restart**; the holders may have kept running: `a`\n",
		"**1 lock lost in a node restart**; the holders may have kept running: `b`\n", "| LOST? |", "| LOST |",
		"* `c`: foreign-release (unconfirmed)", "| foreign-release (unconfirmed): It was deleted.", "| foreign-release (unconfirmed) |",
	}, nil)
}

func TestAnOutageDoesNotHideALockBug(t *testing.T) {
	from, to := clitest.Now, clitest.Now.Add(5*time.Second)
	s := &record.Summary{Shortages: []record.Shortage{{Of: 1, Needed: 1, From: from, To: to, Over: true}}}
	for n := range maxFindings {
		key := fmt.Sprint("job:", n)
		s.Locks = append(s.Locks, record.LockSummary{Key: key, Count: 1, Forgotten: true})
		for _, id := range []string{"unknown", "lost"} {
			s.Findings = append(s.Findings, record.Found{Key: key, Finding: inspect.Finding{ID: id, Severity: inspect.High}, From: from, To: to})
		}
	}
	s.Locks = append(s.Locks, record.LockSummary{Key: "bug", Count: 1})
	s.Findings = append(s.Findings, record.Found{Key: "bug", Finding: inspect.Finding{ID: "overrun", Severity: inspect.Medium}})
	wantReport(t, s, []string{"## Summary\n\n* `bug`: overrun", "| medium | `bug` | overrun", "--- |\n| `bug` |"}, []string{"state unknown", "| unknown: "})
}

func TestTheSummaryBeginsWithTheWorstProblem(t *testing.T) {
	held := func(key string, d time.Duration, status inspect.StatusName) record.LockSummary {
		h := record.Hold{Owner: "web-1", From: clitest.Now, To: clitest.Now.Add(d)}
		return record.LockSummary{Key: key, Count: 1, Longest: h, Holds: []record.Hold{h}, Status: inspect.Status{Name: status}}
	}
	busy := held("busy", 3*time.Second, "")
	s := &record.Summary{
		Locks: []record.LockSummary{
			busy, held("leader", time.Hour, inspect.StatusLongHeld), held("late", time.Minute, inspect.StatusOverdue),
			held("abandoned", 10*time.Minute, inspect.StatusOverdue), held("blocks", time.Minute, inspect.StatusBlocking),
		},
		Waits: []record.Wait{{Key: "busy", Most: 1, Holds: 1, Holders: busy.Holds}},
	}
	for _, l := range slices.Backward(s.Locks[2:]) {
		s.Stuck = append(s.Stuck, record.StuckHold{Key: l.Key, Hold: l.Longest, Status: l.Status})
	}
	var b bytes.Buffer
	Write(&b, "a.rec", nil, s, false)
	_, rest, _ := strings.Cut(b.String(), "## Summary\n\n")
	rest, _, _ = strings.Cut(rest, "##")
	for _, next := range []string{"`blocks` was BLOCKING", "`abandoned` was OVERDUE", "10m", "`late`", "waited for `busy`", "`leader` was LONG-HELD"} {
		_, after, found := strings.Cut(rest, next)
		rest = after
		if !found {
			t.Fatalf("%s is missing or too early:\n%s", next, b.String())
		}
	}
}

func TestTheSummaryHasEachProblemOnceAndBeforeHealthyWaits(t *testing.T) {
	from, to := clitest.Now, clitest.Now.Add(10*time.Minute)
	hold := record.Hold{Owner: "web-1", From: from, To: to}
	waiter := inspect.TracedClient{Addr: "10.0.0.1:4711", Certain: true}
	s := &record.Summary{
		Locks: []record.LockSummary{
			{Key: "lost", Count: 1, Forgotten: true},
			{Key: "stuck", Count: 1, Longest: hold, Status: inspect.Status{Name: inspect.StatusOverdue}},
		},
		Stuck: []record.StuckHold{{Key: "stuck", Hold: hold, Status: inspect.Status{Name: inspect.StatusOverdue}}},
		Findings: []record.Found{
			{Key: "stuck", Finding: inspect.Finding{ID: "overdue", Severity: inspect.High}},
			{Key: "stuck", Finding: inspect.Finding{ID: "unrenewed", Severity: inspect.High}},
			{Nodes: []string{"n1"}, Finding: inspect.Finding{ID: "no-quorum", Severity: inspect.High}},
			{Key: "other", Finding: inspect.Finding{ID: "unrenewed", Severity: inspect.High}},
		},
		Shortages: []record.Shortage{{From: from, To: to, Of: 1, Needed: 1}},
		Waits:     []record.Wait{{Key: "busy", Most: 1}},
		Heard:     []record.TracedUse{{Key: "busy", TracedClient: waiter}, {Key: "stuck", TracedClient: waiter}},
	}
	var b bytes.Buffer
	Write(&b, "a.rec", nil, s, false)
	_, summary, _ := strings.Cut(b.String(), "## Summary\n\n")
	summary, _, _ = strings.Cut(summary, "##")
	lines := slices.DeleteFunc(strings.Split(summary, "\n"), func(line string) bool { return !strings.HasPrefix(line, "* ") })
	for i, want := range []string{
		"`stuck` was OVERDUE", "The server was unreachable", "lost in a node restart", "`other`: unrenewed", "waited for `busy`",
		"seen waiting for `busy`",
	} {
		if i >= len(lines) || !strings.Contains(lines[i], want) {
			t.Fatalf("item %d lacks %q:\n%s", i+1, want, summary)
		}
	}
	if strings.Contains(summary, "`stuck`: ") {
		t.Errorf("a finding repeats the status:\n%s", summary)
	}
}

func TestTheSummaryNamesALostQuorum(t *testing.T) {
	lost := record.LostQuorum{
		Worst: inspect.Quorum{Nodes: 3, Needed: 2, Granting: 1}, From: clitest.Now, To: clitest.Now.Add(12 * time.Second), Over: true,
	}
	wantReport(t, &record.Summary{LostQuorums: []record.LostQuorum{lost}},
		[]string{"**The quorum was lost** from ", " for 12.0s: 1 of 3 nodes could grant locks, and 2 are needed"}, []string{"reachable"})
}

func TestTheSummaryDoesNotPointToPeriodsThatNoSectionLists(t *testing.T) {
	s := &record.Summary{
		LostQuorums: make([]record.LostQuorum, maxInOverview+2),
		Shortages:   make([]record.Shortage, maxInOverview+1),
	}
	wantReport(t, s, []string{"* 2 more such periods\n", "* 1 more such period\n"}, []string{"see below"})
}
