package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/metrics"
	"dlock/inspect/period"
	"dlock/inspect/record"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/problemlog"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/testdata/agreetest"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui"
)

// All outputs get the snapshots of one watcher, and so have the same evidence. The table of ls is the reference.
func TestAllOutputsOfAnIncidentAgree(t *testing.T) {
	t.Parallel()
	seen := make(map[string]int)
	for run := range labtest.Size[uint64](6, 40) {
		in := &comparison{t: t, folder: t.TempDir(), seen: seen, worst: make(map[string]inspect.Status)}
		synctest.Test(t, func(t *testing.T) {
			d := agreetest.NewRedlock(3+2*int(run%2), rand.New(rand.NewPCG(seedtest.Seed(t), run)))
			d.LosesQuorum = run%4 < 2
			in.snapshots = watchIncident(t, d)
		})
		in.check()
		if t.Failed() {
			t.Fatalf("run %d", run)
		}
	}
	for _, kind := range []string{"held", "degraded", "stray", "unknown", "overdue", "lost? on a minority", "no quorum"} {
		if seen[kind] == 0 {
			t.Errorf("no scene had %s: %v", kind, seen)
		}
	}
}

func watchIncident(t *testing.T, d *agreetest.Redlock) (all []inspect.Snapshot) {
	ctx, stop := context.WithCancel(t.Context())
	config := inspect.Config{Statements: inspect.Statements{{Glob: agreetest.Keys[0], MaxHold: 20 * time.Second}}}
	var watcher sync.WaitGroup
	watcher.Go(func() {
		_ = d.Connect(config).Watch(ctx, func(s inspect.Snapshot) { all = append(all, s) })
	})
	wait := func() { synctest.Sleep(3*time.Second + time.Millisecond) }
	if d.LosesQuorum {
		d.LoseLocks(wait)
	}
	for change := range 40 {
		wait()
		d.Change()
		if change%4 == 3 {
			synctest.Sleep(period.MinDuration)
		}
	}
	stop()
	watcher.Wait()
	return all
}

// comparison compares the outputs of one scene.
type comparison struct {
	t          *testing.T
	folder     string
	recordings int
	snapshots  []inspect.Snapshot
	seen       map[string]int // what the scenes have covered

	// table has the statuses that ls shows of the present snapshot, by key, and since when each has lasted.
	table map[string]inspect.Status
	since map[string]time.Time
	worst map[string]inspect.Status
	// outages are the times without a quorum. The last has no end while it lasts.
	outages []timeSpan
}

type timeSpan struct{ from, to time.Time }

func (in *comparison) check() {
	var log strings.Builder
	exporter := metrics.New(10)
	problems := problemlog.New(&log, "")
	outages := problemlog.NewOutages(&log, "", func(n inspect.NodeStatus) string { return n.Error })
	var last string
	for _, s := range in.snapshots {
		exporter.Observe(s)
		logged := log.Len()
		outages.Observe(&s)
		problems.Observe(&s, exporter.Problems())
		in.followQuorum(&s)

		// Commands are slow, so they run only when there is news.
		present := outlineOf(&s)
		if present != last {
			in.readTable(s)
			in.checkCommands(s)
			in.checkView(s)
			in.checkWhy(s)
			in.checkMetrics(&s, exporter)
		}
		last = present
		in.checkLog(&s, log.String(), logged)
	}
	in.checkLoggedOutages(log.String())
	in.checkReport()
}

func outlineOf(s *inspect.Snapshot) string {
	outline := fmt.Sprint(s.Quorum().CanRead())
	for _, l := range s.Locks {
		outline += fmt.Sprint(l.ID.Key, l.State, l.Status())
	}
	return outline
}

func (in *comparison) run(s inspect.Snapshot, args ...string) harness.Result {
	fake := &harness.FakeInspector{Snapshot: s}
	return harness.Invocation{Args: args, Fake: fake, OutTTY: true, Width: 200, Env: []string{"NO_COLOR=1"}}.Run(in.t)
}

var statusAndKey = regexp.MustCompile(`(?m)^\W*([A-Z][A-Z?-]+)[a-z ]* (lock:\w+)`)

func statusesInTable(table string) map[string]inspect.Status {
	statuses := make(map[string]inspect.Status)
	for _, row := range statusAndKey.FindAllStringSubmatch(table, -1) {
		statuses[row[2]] = inspect.StatusNamed(strings.ToLower(row[1]))
	}
	return statuses
}

func (in *comparison) readTable(s inspect.Snapshot) {
	out := in.run(s, "ls").Out
	table := statusesInTable(out)
	since := make(map[string]time.Time)
	for _, l := range s.Locks {
		key := l.ID.Key
		status := table[key]
		if status != l.Status() || status != new(*l).Status() {
			in.t.Fatalf("%s is %s, and its copy %s:\n%s", key, l.Status(), new(*l).Status(), out)
		}
		since[key] = s.At
		if status == in.table[key] {
			since[key] = in.since[key]
		}
		if status.Problem() && (!in.worst[key].Problem() || status.Rank() < in.worst[key].Rank()) {
			in.worst[key] = status
		}
		in.seen[status.String()]++
		if l.State == inspect.Partial {
			in.seen[status.String()+" on a minority"]++
		}
	}
	in.table = table
	in.since = since
}

// checkCommands reads a recording for the checks, since one read rejects the words of a loss.
func (in *comparison) checkCommands(s inspect.Snapshot) {
	if len(s.Locks) == 0 || s.Target.Up() == 0 {
		return
	}
	saved := in.run(s, "ls", "-o", "json").Out
	var doc struct {
		Locks []struct {
			Key, Status string
			Problem     bool
		}
	}
	if err := json.Unmarshal([]byte(saved), &doc); err != nil || len(doc.Locks) != len(in.table) {
		in.t.Fatalf("the table has %v, and JSON %v: %v", in.table, doc, err)
	}
	file := in.record(s)
	recorded := func(args ...string) harness.Result {
		return harness.Invocation{Args: append(args, "--from", file)}.Run(in.t)
	}
	problems := statusesInTable(in.run(s, "ls", "--only", "problem").Out)
	for _, l := range doc.Locks {
		status := in.table[l.Key]
		_, isListed := problems[l.Key]
		if l.Status != status.String() || l.Problem != status.Problem() || isListed != status.Problem() {
			in.t.Errorf("the table has %s, JSON %v, and --only problem %v", status, l, problems)
		}
		isOver := status.Name == inspect.StatusReleased || status.Name == inspect.StatusExpired
		if isOver || !in.since[l.Key].Equal(s.At) {
			continue
		}
		checked := recorded("ls", "--only", l.Status, "--fail-on", l.Status)
		if checked.Code != exit.Trouble || statusesInTable(checked.Out)[l.Key] != status {
			in.t.Errorf("%s does not select %s: exit code %d\n%s%s", l.Status, l.Key, checked.Code, checked.Out, checked.Err)
		}
		got := recorded("get", l.Key)
		if !strings.Contains(got.Out+got.Err, string(words.StatusWord(status))+":") {
			in.t.Errorf("%s is %s, but in get:\n%s%s", l.Key, status, got.Out, got.Err)
		}
	}
}

func (in *comparison) checkView(s inspect.Snapshot) {
	if !slices.ContainsFunc(s.Locks, func(l *inspect.Lock) bool { return l.State != inspect.Expired }) {
		return
	}
	view := tui.LockTable(s, false)
	shown := statusesInTable(view)
	for _, l := range s.Locks {
		if l.State != inspect.Expired && shown[l.ID.Key].String() != lockdesc.Live.Name(in.table[l.ID.Key], l) {
			in.t.Errorf("%s is %s, but in the view:\n%s", l.ID.Key, in.table[l.ID.Key], view)
		}
	}
}

func (in *comparison) checkWhy(s inspect.Snapshot) {
	for key, status := range in.table {
		why := diagnosis.NewSurvey(s, diagnosis.Run{Began: s.At, Keys: []string{key}}, s.Assess)
		if why.Asked.Status != status {
			in.t.Errorf("%s is %s, but %s in why", key, status, why.Asked.Status)
		}
		isRace := status.Name == inspect.StatusDegraded && why.Asked.Copies == inspect.CopiesSufficient
		isShard := status.Name == inspect.StatusStray && why.Asked.Copies == inspect.CopiesPartial
		isProblem := why.Asked.Class() == diagnosis.Problem || why.Asked.IsOnlyDegraded()
		if isProblem != status.Problem() && !isRace && !isShard {
			in.t.Errorf("%s is %s, and for why a problem: %t", key, status, isProblem)
		}
	}
}

// checkMetrics skips the snapshots in which the exporter keeps the problems of its last read.
func (in *comparison) checkMetrics(s *inspect.Snapshot, exporter *metrics.Collector) {
	if s.Scan.Passes == 0 || !s.Quorum().CanRead() {
		return
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(exporter)
	families, err := registry.Gather()
	if err != nil {
		in.t.Fatal(err)
	}
	got := make(map[string]int)
	for _, family := range families {
		for _, m := range family.GetMetric() {
			for _, label := range m.GetLabel() {
				if family.GetName() == "dlock_locks_problem" && label.GetName() == "status" {
					got[label.GetValue()] += int(m.GetGauge().GetValue())
				}
			}
		}
	}
	want := make(map[string]int)
	for _, status := range in.table {
		if status.Problem() {
			want[status.String()]++
		}
	}
	if !maps.Equal(got, want) {
		in.t.Errorf("the table has %v, and the metrics %v", want, got)
	}
}

var loggedProblem = regexp.MustCompile(`msg=problem key=(\S+) group=\S+ status=(\S+)`)

// checkLog takes the whole log, in which the lines of this snapshot begin at from.
func (in *comparison) checkLog(s *inspect.Snapshot, log string, from int) {
	for _, line := range loggedProblem.FindAllStringSubmatch(log[from:], -1) {
		if in.table[line[1]].String() != line[2] {
			in.t.Errorf("the table has %v, and the log %s", in.table, line[0])
		}
	}
	for key, status := range in.table {
		hasLasted := s.At.Sub(in.since[key]) > period.MinDuration+2*s.Interval
		if !status.Problem() || !hasLasted || status.Name == inspect.StatusUnknown && len(in.outages) > 0 {
			continue // an outage has its own lines in place of those about each unknown lock
		}
		isOfProblem := func(line []string) bool { return line[1] == key && line[2] == status.String() }
		if !slices.ContainsFunc(loggedProblem.FindAllStringSubmatch(log, -1), isOfProblem) {
			in.t.Fatalf("%s has been %s since %v, and has no line:\n%s", key, status, in.since[key], log)
		}
	}
}

// followQuorum notes the outages as the view dates them.
func (in *comparison) followQuorum(s *inspect.Snapshot) {
	q := s.Quorum()
	last := len(in.outages) - 1
	wasLost := last >= 0 && in.outages[last].to.IsZero()
	switch {
	case q.Lost() && !wasLost:
		in.outages = append(in.outages, timeSpan{from: q.LostSince})
		in.seen["no quorum"]++
	case q.Lost() && !q.LostSince.Equal(in.outages[last].from):
		in.t.Errorf("the outage of %v is now dated %v", in.outages[last].from, q.LostSince)
	case !q.Lost() && wasLost:
		in.outages[last].to = s.At
	}
}

// outagesWithLines is how many outages the log lists before it calls the quorum flapping.
const outagesWithLines = 2

func (in *comparison) checkLoggedOutages(log string) {
	if strings.Contains(log, "quorum lost") != (len(in.outages) > 0) {
		in.t.Errorf("the outages are %v:\n%s", in.outages, log)
	}
	for _, o := range in.outages[:min(outagesWithLines, len(in.outages))] {
		begins := regexp.MustCompile(`"quorum lost".* since=` + o.from.Format("2006-01-02T15:04:05.000"))
		end := `"quorum returned" duration=` + string(text.Seconds(o.to.Sub(o.from)))
		if !begins.MatchString(log) || !o.to.IsZero() && !strings.Contains(log, end) {
			in.t.Errorf("the log lacks the outage %v:\n%s", o, log)
		}
	}
}

func (in *comparison) record(snapshots ...inspect.Snapshot) (file string) {
	in.recordings++
	file = filepath.Join(in.folder, fmt.Sprint(in.recordings, ".rec"))
	w, err := record.Create(file, 16*record.MinMax, "test")
	for i := 0; err == nil && i < len(snapshots); i++ {
		err = w.Add(snapshots[i])
	}
	if err != nil || w.Close() != nil {
		in.t.Fatal("cannot record:", err)
	}
	return file
}

func (in *comparison) checkReport() {
	file := in.record(in.snapshots...)
	report := harness.Invocation{Args: []string{"replay", file, "--export", "-"}}.Run(in.t).Out

	for key, status := range in.worst {
		row := regexp.MustCompile("`" + key + "` .*\\| " + regexp.QuoteMeta(string(words.StatusWord(status))) + ` \|`)
		if !row.MatchString(report) {
			in.t.Errorf("at its worst, %s was %s:\n%s", key, status, clitest.LockTable(report))
		}
	}
	for _, o := range in.outages[:min(outagesWithLines, len(in.outages))] {
		length := "to the end"
		if !o.to.IsZero() {
			length = "for " + string(text.Duration(o.to.Sub(o.from)))
		}
		want := "from " + o.from.Format(time.TimeOnly) + " " + length
		if !regexp.MustCompile(`(quorum was lost|nodes were reachable)\*\* ` + want).MatchString(report) {
			in.t.Errorf("the report lacks the outage %s:\n%s", want, report)
		}
	}
}
