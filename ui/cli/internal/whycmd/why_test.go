package whycmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/lockrows"
	"dlock/inspect/who"
	"dlock/lockcore/testdata/ostest"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/text"
)

var now = diagnosistest.Now

const ranFor = 14 * time.Second

func demand(refused, hosts int) inspect.Demand {
	return inspect.Demand{Refused: refused, Hosts: hosts, Sight: inspect.SightAll}
}

func usually(d time.Duration) inspect.Usual {
	return inspect.Usual{Known: true, P50: d, Longest: 2 * d, Released: 40, Exceeded: true}
}

var (
	renews    = inspect.Liveness{Renewal: inspect.RenewalOnTime}
	longAgo   = inspect.Age{Estimated: now.Add(-20 * time.Minute)}
	blocking  = inspect.Status{Name: inspect.StatusBlocking}
	abandoned = inspect.Assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Demand: demand(90, 3), Age: longAgo, Usual: usually(time.Second)}
	stuck     = inspect.Assessment{
		Status: inspect.Status{Name: inspect.StatusBlocking, Unconfirmed: true}, Conclusion: inspect.SeemsStuck, Demand: demand(9, 1),
	}
)

func addSuspects(s *diagnosistest.Scene) {
	s.Add("qo_shop.invoices", inspect.Assessment{Conclusion: inspect.SeemsSuspect, Demand: demand(3, 1), Age: longAgo, Usual: usually(800 * time.Millisecond)})
	s.Add("dispatch:leader", inspect.Assessment{Conclusion: inspect.SeemsLeader, Demand: demand(6, 2), Holder: renews})
	s.Add("stock:aisle:10", inspect.Assessment{
		Conclusion: inspect.SeemsSuspect, Demand: demand(31, 3), Holder: renews, Usual: usually(200 * time.Millisecond), Due: now.Add(31 * time.Second),
	})
	s.Add("stock:aisle:11", inspect.Assessment{Conclusion: inspect.SeemsSuspect, Demand: demand(1, 1)})
}

func addLeaders(s *diagnosistest.Scene, services ...string) {
	for _, name := range services {
		s.Add(name+":leader", inspect.Assessment{Conclusion: inspect.SeemsLeader, Demand: demand(6, 2), Holder: renews})
	}
}

func addQuiet(s *diagnosistest.Scene, jobs ...string) {
	for _, name := range jobs {
		s.Add(name+":lock:1", inspect.Assessment{Demand: demand(0, 0)})
		s.Add(name+":lock:2", inspect.Assessment{Demand: demand(0, 0)})
	}
}

func addSixProblems(s *diagnosistest.Scene) {
	s.Add("lock:order:7", abandoned)
	s.Add("lock:order:8", abandoned)
	for _, job := range []string{"audit", "export", "import", "mail", "payout"} {
		s.Add("lock:"+job, stuck)
	}
}

// addTwoHolders makes a Redlock whose node n2 has restarted, and has then voted for a second client.
func addTwoHolders(s *diagnosistest.Scene) {
	s.Target = inspect.Target{Topology: inspect.Redlock, Quorum: 2}
	l := s.Add("lock:invoices", abandoned)
	held := l.Copies[0]
	l.Copies = []inspect.Copy{held, held, {Answer: inspect.AnswerOther, Token: "first", HasToken: true}}
	for i := range l.Copies {
		l.Copies[i].Node = fmt.Sprint("n", i+1)
		s.Target.Nodes = append(s.Target.Nodes, inspect.NodeStatus{Name: l.Copies[i].Node, State: inspect.NodeUp})
	}
	l.Findings = []inspect.Finding{{ID: evidence.FindingLeftover, Advice: "Its client may still be running."}}
	restart := inspect.Finding{ID: evidence.FindingRestarted, At: evidence.MomentOf(now.Add(-21 * time.Minute))}
	s.Findings = []inspect.NodeFinding{{Finding: restart, Nodes: []string{"n2"}}}
}

var scenes = []struct {
	name  string
	stage func(*diagnosistest.Scene)
	run   diagnosis.Run
	code  int
}{
	{name: "healthy", stage: func(s *diagnosistest.Scene) { s.Add("lock:a", inspect.Assessment{Conclusion: inspect.SeemsHealthy}) }},
	{name: "a leader", stage: func(s *diagnosistest.Scene) { addLeaders(s, "dispatch") }},
	{name: "a leader and other holds", stage: func(s *diagnosistest.Scene) { addLeaders(s, "dispatch"); addHeld(s) }},
	{name: "quiet locks", stage: func(s *diagnosistest.Scene) {
		addQuiet(s, "cleanup")
		s.Add("backup:lock", inspect.Assessment{Demand: demand(0, 0)}).Expiry = inspect.Expiry{Never: true}
	}},
	{name: "a large healthy system", stage: func(s *diagnosistest.Scene) {
		services := strings.Fields("audit billing cart dispatch export feed import mail payout report search stock")
		addLeaders(s, services...)
		addQuiet(s, services...)
	}},
	{name: "long keys", stage: func(s *diagnosistest.Scene) {
		addLeaders(s, "dispatch", "shop_production:billing:invoices", "laravel_database_framework/schedule-0f3c9a7be1d24c58a6b0")
	}},
	{name: "a blocking lock without a TTL", code: exit.Trouble, stage: func(s *diagnosistest.Scene) {
		l := s.Add("lock:import", stuck)
		l.Expiry = inspect.Expiry{Never: true}
		l.Copies[0].Expiry = l.Expiry
		l.Owners[0].Expiry = l.Expiry
		l.Owners[0].Loss = l.Expiry
	}},
	{name: "suspects", stage: addSuspects},
	{name: "a suspect", stage: addSuspects, run: diagnosis.Run{Keys: []string{"stock:aisle:10"}}},
	{name: "one problem", stage: func(s *diagnosistest.Scene) { s.Add("lock:invoices", abandoned) }, code: exit.Trouble},
	{
		name: "a named lock with a node down", stage: func(s *diagnosistest.Scene) { s.Add("lock:invoices", abandoned) }, code: exit.Trouble,
		run: diagnosis.Run{Keys: []string{"lock:invoices"}, NodeTrouble: true},
	},
	{name: "six problems", stage: addSixProblems, code: exit.Trouble},
	{name: "a problem and suspects", stage: func(s *diagnosistest.Scene) { s.Add("lock:mail", stuck); addSuspects(s) }, code: exit.Trouble},
	{
		name: "a problem and rows", stage: func(s *diagnosistest.Scene) { s.Add("lock:mail", stuck) }, code: exit.Trouble,
		run: diagnosis.Run{Rows: diagnosis.LockRows{Result: &lockrows.Result{Tables: []lockrows.Table{
			{Key: "app/jobs", Held: 2, Rows: []lockrows.Row{{Key: "app/jobs/1"}, {Key: "app/jobs/2"}}},
		}}}},
	},
	{
		name: "a chain", run: diagnosis.Run{Keys: []string{"lock:order"}}, code: exit.Trouble,
		stage: func(s *diagnosistest.Scene) {
			s.Add("lock:order", inspect.Assessment{Status: inspect.Status{Name: inspect.StatusChained}, Holder: inspect.Liveness{WaitsFor: "lock:stock"}})
			s.Add("lock:stock", abandoned)
		},
	},
	{
		name: "no way to see waiters", run: diagnosis.Run{NoTrace: "the server does not support MONITOR"}, code: exit.Incomplete,
		stage: func(s *diagnosistest.Scene) {
			s.Add("lock:invoices", inspect.Assessment{Unseen: inspect.UnseenWaiters})
		},
	},
	{
		name: "suspects and another database", code: exit.Incomplete,
		stage: func(s *diagnosistest.Scene) {
			addSuspects(s)
			s.Target.Databases = []inspect.Database{{Number: 5, Locks: 3}}
		},
	},
	{
		name: "a leader and another database", code: exit.Incomplete,
		stage: func(s *diagnosistest.Scene) {
			addLeaders(s, "dispatch")
			s.Target.Databases = []inspect.Database{{Number: 5, Locks: 3}}
		},
	},
	{
		name: "a leak that blocks a client", code: exit.Trouble,
		stage: func(s *diagnosistest.Scene) {
			addLeaders(s, "dispatch")
			s.Add("lock:wallet:1", abandoned)
			s.Add("lock:wallet:2", inspect.Assessment{Status: inspect.Status{Name: inspect.StatusLeak}})
			s.Add("lock:wallet:3", inspect.Assessment{Status: inspect.Status{Name: inspect.StatusLeaked}})
		},
	},
	{
		name: "a typo", run: diagnosis.Run{Keys: []string{"dispatch:leeder"}},
		stage: func(s *diagnosistest.Scene) {
			addSuspects(s)
			s.Add("dispatch:leeder", inspect.Assessment{}).State = inspect.Expired
		},
	},
}

func surveyOf(stage func(*diagnosistest.Scene), run diagnosis.Run) *diagnosis.Survey {
	s := diagnosistest.New()
	stage(s)
	run.Began = now.Add(-ranFor)
	if run.NoTrace == "" {
		run.Traced = ranFor
	}
	return diagnosis.NewSurvey(s.Snapshot, run, s.Assess)
}

func screen(s *diagnosis.Survey) string {
	p := printer{page: &output.Page{Options: output.Options{Width: 80}}, survey: s, discovers: true}
	p.chart = func(*inspect.Lock) lanes.Chart { return lanes.Chart{} }
	p.write().addTo(p.page)
	return p.page.String()
}

func TestScreens(t *testing.T) {
	var all strings.Builder
	for _, c := range scenes {
		s := surveyOf(c.stage, c.run)
		code := exitCode(end(s, "text"))
		if code != c.code || exitCode(end(s, "json")) != code {
			t.Errorf("%s: exit code %d, want %d", c.name, code, c.code)
		}
		lines := 0
		for line := range strings.Lines(screen(s)) {
			lines += 1 + (text.Width(text.Clean(strings.TrimSuffix(line, "\n")))-1)/80
		}
		if lines > screenLines {
			t.Errorf("%s: %d lines", c.name, lines)
		}
		if s.Asked == nil && strings.Count(screen(s), "\n  dlock ") > 1 {
			t.Errorf("%s: several commands", c.name)
		}
		fmt.Fprintf(&all, "==== %s\n%s", c.name, screen(s))
	}
	golden.RequireEqual(t, ostest.UnixCommands(all.String()))
}

func TestNoCommandForAGapFollowsAFix(t *testing.T) {
	got := screen(surveyOf(func(s *diagnosistest.Scene) {
		l := s.Add("lock:rollup", inspect.Assessment{Conclusion: inspect.SeemsHealthy})
		l.Findings = []inspect.Finding{{ID: "overrun", Severity: inspect.High, Advice: "Raise the TTL."}}
		s.Scan.Passes, s.Scan.Percent = 0, 92
	}, diagnosis.Run{}))
	if !strings.Contains(got, "Raise the TTL.") || !strings.Contains(got, "92%") || strings.Contains(got, "dlock why") {
		t.Error(got)
	}
}

func exitCode(err error) int {
	end, failed := errors.AsType[*exit.Error](err)
	if !failed {
		return exit.OK
	}
	return end.Code
}

func TestJSONListsEachProblemAndSuspect(t *testing.T) {
	s := surveyOf(func(s *diagnosistest.Scene) { addSixProblems(s); addSuspects(s); s.Scan.Denied = 1 }, diagnosis.Run{})
	written, err := json.Marshal(newDocument(s, cmdline.Access{Options: []string{"--node", "redis://h"}}))
	if err != nil {
		t.Fatal(err)
	}
	type verdict struct {
		Key      string
		Problem  bool
		Commands []string
	}
	var doc struct {
		Complete           bool
		Verdicts, Suspects []verdict
		NotSeen            []struct{ Incomplete bool } `json:"not_seen"`
	}
	if err := json.Unmarshal(written, &doc); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, v := range slices.Concat(doc.Verdicts, doc.Suspects) {
		if len(v.Commands) != 1 || !strings.HasSuffix(v.Commands[0], " --node redis://h") {
			t.Fatalf("%+v", v)
		}
		got = append(got, fmt.Sprint(v.Key, " ", v.Problem, " ", strings.Fields(v.Commands[0])[1]))
	}
	want := []string{
		"lock:order:7 true why", "lock:order:8 true why", "lock:audit true why", "lock:export true why", "lock:import true why", "lock:mail true why",
		"lock:payout true why", "qo_shop.invoices false why", "stock:aisle:10 false why", "stock:aisle:11 false why", "dispatch:leader false why",
	}
	if !slices.Equal(got, want) || len(doc.Verdicts) != 7 {
		t.Errorf("got %q", got)
	}
	if doc.Complete || !doc.NotSeen[0].Incomplete {
		t.Errorf("a denied key: %s", written)
	}
}

func TestTheWarningOfTwoHoldersPrecedesTheRelease(t *testing.T) {
	for _, keys := range [][]string{nil, {"lock:invoices"}} {
		s := surveyOf(addTwoHolders, diagnosis.Run{Keys: keys})
		verdict := newDocument(s, cmdline.Access{}).Verdicts[0]
		for _, answer := range []string{screen(s), verdict.Advice + strings.Join(verdict.Commands, "")} {
			_, after, _ := strings.Cut(answer, "lock:invoices may have two holders: n2 restarted 21m")
			if !strings.Contains(after, "dlock release") || strings.Count(answer, "two holders") != 1 {
				t.Errorf("keys %q:\n%s", keys, answer)
			}
		}
	}
}

func TestTheWarningOfTwoHoldersFollowsTheEvidenceOfOneKey(t *testing.T) {
	answer := screen(surveyOf(addTwoHolders, diagnosis.Run{Keys: []string{"lock:invoices"}}))
	before, _, _ := strings.Cut(answer, "may have two holders")
	if !strings.Contains(before, "  held  ") {
		t.Error(answer)
	}
}

func TestAnAnswerByNameEndsWithAStuckLockThatItLeavesOut(t *testing.T) {
	stage := func(s *diagnosistest.Scene) {
		s.Add("import", inspect.Assessment{}).State = inspect.Expired
		s.Add("_lockimport", abandoned)
		s.Add("lock:crm:import", inspect.Assessment{Conclusion: inspect.SeemsHealthy})
	}
	s := surveyOf(stage, diagnosis.Run{Keys: []string{"import"}}).ByName(func(string) time.Time { return time.Time{} })
	_, after, _ := strings.Cut(screen(s), "lock:crm:import")
	if !strings.Contains(after, "has that name too: _lockimport. It may be stuck.") {
		t.Error(screen(s))
	}
}

func TestAStallDiscardsNothing(t *testing.T) {
	reportAt := func(seconds int, nodes ...inspect.NodeState) who.Report {
		s := diagnosistest.New()
		s.At, s.Target.Nodes, s.Target.Quorum = now.Add(time.Duration(seconds)*time.Second), nil, len(nodes)/2+1
		for _, state := range nodes {
			s.Target.Nodes = append(s.Target.Nodes, inspect.NodeStatus{State: state})
		}
		return who.Report{Began: now, Servers: []who.Server{{Samples: 1, TracedFor: time.Second}}, Polling: &who.Polling{Last: s.Snapshot}}
	}
	const up, down = inspect.NodeUp, inspect.NodeDown
	for name, c := range map[string]struct {
		reports           []who.Report
		elapsed           int
		stalled, complete bool
	}{
		"until the end":    {reports: []who.Report{reportAt(1, up), reportAt(6, up), reportAt(7, down), reportAt(14, down)}, elapsed: 6, stalled: true},
		"and back":         {reports: []who.Report{reportAt(1, up), reportAt(7, down), reportAt(14, up)}, elapsed: 14, complete: true},
		"of a minority":    {reports: []who.Report{reportAt(1, up, up, up), reportAt(14, up, up, down)}, elapsed: 14},
		"of a quorum":      {reports: []who.Report{reportAt(1, up, up, down), reportAt(14, up, down, down)}, elapsed: 1, stalled: true},
		"before the start": {reports: []who.Report{reportAt(1, up, down, down), reportAt(14, up, down, down)}, elapsed: 14},
	} {
		var o observer
		for _, r := range c.reports {
			o.take(r)
		}
		s := o.survey()
		if s.Elapsed() != time.Duration(c.elapsed)*time.Second || s.Stalled != c.stalled || s.IsComplete() != c.complete {
			t.Errorf("%s: after %v, stalled %v, complete %v", name, s.Elapsed(), s.Stalled, s.IsComplete())
		}
	}
}

func TestANamedKeyNeedsOnlyItsShard(t *testing.T) {
	reportWith := func(state inspect.State, secondShard inspect.NodeState) who.Report {
		s := inspect.Snapshot{Locks: []*inspect.Lock{{ID: inspect.ID{Key: "lock:a"}, State: state}}}
		s.Target.Topology = evidence.Cluster
		s.Target.Nodes = []inspect.NodeStatus{{State: inspect.NodeUp}, {State: secondShard}}
		return who.Report{Polling: &who.Polling{Last: s}}
	}
	for state, stalled := range map[inspect.State]bool{inspect.Held: false, inspect.Expired: false, inspect.Unknown: true} {
		o := observer{run: diagnosis.Run{Keys: []string{"lock:a"}}}
		o.take(reportWith(inspect.Held, inspect.NodeUp))
		o.take(reportWith(state, inspect.NodeDown))
		if o.isStalled() != stalled {
			t.Errorf("the lock is %s, and stalled is %v", state, o.isStalled())
		}
	}
}

func TestAnArgumentIsAKeyOrAGlob(t *testing.T) {
	for argument, want := range map[string]string{`App\Job:close[eu]`: `App\Job:close[eu]`, `job:\*`: "job:*", "job:*": "", "job:?": ""} {
		key, isKey := namedKey([]string{argument})
		if isKey != (want != "") || isKey && key != want {
			t.Errorf("%s: %q, %v", argument, key, isKey)
		}
	}
}

func TestABudgetIsAdvisedOnlyIfItHelps(t *testing.T) {
	for _, c := range []struct {
		throttled     bool
		bytes, budget int64
		wantMB        int
	}{
		{true, 2_500_000, who.DefaultBudget, 3},
		{true, 90_000_000, who.DefaultBudget, 10},
		{true, 90_000_000, 10_000_000, 0},
		{false, 2_500_000, who.DefaultBudget, 0},
	} {
		got := betterBudgetMB([]who.Server{{Throttled: c.throttled, Bytes: c.bytes, TracedFor: time.Second}}, c.budget)
		if got != c.wantMB {
			t.Errorf("%+v: %d MB", c, got)
		}
	}
}

func TestTracedTimeAddsUpExceptOnShards(t *testing.T) {
	traced := func(firstSlot, seconds int) who.Server {
		return who.Server{FirstSlot: firstSlot, Samples: seconds, TracedFor: time.Duration(seconds) * time.Second}
	}
	for name, c := range map[string]struct {
		servers []who.Server
		want    time.Duration
	}{
		"a failover":             {[]who.Server{traced(0, 2), traced(0, 12)}, 14 * time.Second},
		"two shards":             {[]who.Server{traced(0, 2), traced(8000, 12)}, 2 * time.Second},
		"an untraced shard":      {[]who.Server{traced(0, 2), traced(8000, 0)}, 0},
		"a shard's failover":     {[]who.Server{traced(0, 2), traced(8000, 15), traced(0, 9)}, 11 * time.Second},
		"a promotion at the end": {[]who.Server{traced(0, 9), traced(8000, 15), traced(0, 0)}, 9 * time.Second},
	} {
		got := tracedTime(c.servers)
		if got != c.want {
			t.Errorf("%s: traced for %v, want %v", name, got, c.want)
		}
	}
}

func TestAListHasEachKeyInFull(t *testing.T) {
	for length := range 100 {
		key := "lock:" + strings.Repeat("x", length) + ":leader"
		rows := diagnosis.LockRows{Result: &lockrows.Result{Tables: []lockrows.Table{
			{Key: "app/jobs", Held: 2, Rows: []lockrows.Row{{Key: "app/jobs/1"}, {Key: key}}},
		}}}
		for _, s := range []*diagnosis.Survey{
			surveyOf(func(s *diagnosistest.Scene) { addLeaders(s, strings.TrimSuffix(key, ":leader")) }, diagnosis.Run{}),
			surveyOf(func(s *diagnosistest.Scene) { s.Add("lock:a", abandoned); s.Add(key, stuck) }, diagnosis.Run{}),
			surveyOf(func(*diagnosistest.Scene) {}, diagnosis.Run{Rows: rows}),
		} {
			got := screen(s)
			if !strings.Contains(got, key) || strings.Contains(got, "…") {
				t.Fatalf("want %s and nothing cut in:\n%s", key, got)
			}
		}
	}
}
