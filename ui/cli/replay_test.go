package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"
	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/lockcore/testdata/ostest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

// incident is a recording in which something of everything happens.
func incident(t *testing.T) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "inc_ident.rec")
	w, err := record.Create(name, record.MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	calm := lockOf("lock:orders:42", in(time.Minute), tokenA, tokenA, tokenA)
	calm.HeldSince, calm.Owners[0].Holds, calm.Owners[0].Loss = fixedNow.Add(-5*time.Second), true, in(time.Minute)
	stuck := calm
	stuck.Findings = []inspect.Finding{{ID: "stuck", Severity: inspect.Medium, Text: "held for | 10m\x1b[2J", Advice: "ask its <holder>"}}
	all := happenings()
	for n, s := range []inspect.Snapshot{
		picture(3, []inspect.Lock{calm}),
		withEvents(picture(3, []inspect.Lock{stuck}, 1), 0, all[1:6]...),
		withEvents(harness.EveryKind(), 0, all[1:]...),
		withEvents(picture(3, []inspect.Lock{calm, lockOf(harness.HostileKey, in(time.Minute), "t", "t", "t")}), 0, all[1:]...),
	} {
		for i := range s.Target.Nodes {
			s.Target.Nodes[i].SampledAt = fixedNow
		}
		if err := w.Add(later(s, time.Duration(n)*10*time.Second)); err != nil {
			t.Fatal(err)
		}
	}
	return name
}

func TestReport(t *testing.T) {
	e := harness.Invocation{Args: []string{"replay", incident(t), "--export", "-"}}.Run(t)
	harness.WantCode(t, e, exit.OK)
	harness.WantSilentStderr(t, e)
	golden.RequireEqual(t, []byte(e.Out))
	checkPrintable(t, e.Out)
}

func TestReportGoesToANewFile(t *testing.T) {
	rec := incident(t)
	to := filepath.Join(t.TempDir(), "report.md")
	e := harness.Invocation{Args: []string{"replay", rec, "--export", to, "--at", "+20s"}}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if b, err := os.ReadFile(to); err != nil || !strings.Contains(string(b), ", 2 snapshots.") {
		t.Errorf("the report is %q (%v)", b, err)
	}
	e = harness.Invocation{Args: []string{"replay", rec, "--export", to}}.Run(t)
	harness.WantCode(t, e, exit.Usage)
	harness.WantSentence(t, e, "--export", "will not be overwritten")
}

func TestLooksIntoARecording(t *testing.T) {
	rec := incident(t)
	for _, c := range []struct {
		args []string
		code int
		has  []string
		not  []string
	}{
		{[]string{"ls", "--from", rec, "-o", "keys"}, exit.OK, []string{"lock:orders:42", `"lock:x\x1b[31m`}, []string{"billing"}},
		{[]string{"ls", "--from", rec, "-o", "keys", "lock:o*"}, exit.OK, []string{"lock:orders:42"}, []string{"lock:x"}},
		{[]string{"ls", "--from", rec, "-o", "keys", "--match", "lock:x*"}, exit.OK, []string{"lock:x"}, []string{"orders"}},
		{[]string{"ls", "--from", rec, "--at", "+20s"}, exit.Incomplete, []string{"SPLIT", "lock:billing:invoice:run", "≥1h02m"}, nil},
		{[]string{"ls", "--from", rec, "--at", "05:06:10", "-o", "json"}, exit.OK, []string{`"at": "2026-03-04T05:06:07.089Z"`, `"ttl_ms": 60000`}, []string{"stuck"}},
		{[]string{"ls", "--from", rec, "--at", "-18s", "--fail-on", "split"}, exit.Incomplete, []string{"lock:orders:42"}, nil},
		{[]string{"get", "lock:orders:42", "--from", rec, "--at", "+10s"}, exit.Incomplete, []string{"web-3:4711", "n1", "stuck"}, []string{"dlock release"}},
		{[]string{"get", "lock:none", "--from", rec}, exit.NotThere, nil, nil},
		{[]string{"watch", "--from", rec, "--event", "released,split"}, exit.Incomplete, []string{"released", "split", "gap"}, []string{"renewed"}},
		{[]string{"watch", "--from", rec, "--match", "-n*"}, exit.Incomplete, []string{"no-expiry"}, []string{"orders"}},
		{[]string{"watch", "--from", rec, "--for", "15s"}, exit.OK, []string{"renewed", "handed-over"}, []string{"split", "gap"}},
		{[]string{"watch", "--from", rec, "--at", "+15s", "-o", "jsonl", "-n*"}, exit.Usage, nil, nil},
		{[]string{"watch", "--from", rec, "--at", "+15s", "-o", "jsonl", "--", "-n*"}, exit.Incomplete, []string{`"event":"no-expiry","key":"-n"`}, []string{"orders", "node-down"}},
	} {
		t.Run(strings.Join(c.args, " "), func(t *testing.T) {
			e := harness.Invocation{Args: c.args}.Run(t)
			harness.WantCode(t, e, c.code)
			for _, w := range c.has {
				if !strings.Contains(e.Out, w) {
					t.Errorf("stdout lacks %q:\n%s", w, e.Out)
				}
			}
			for _, w := range c.not {
				if strings.Contains(e.Out, w) {
					t.Errorf("stdout has %q:\n%s", w, e.Out)
				}
			}
			checkPrintable(t, e.Out)
			if len(e.ReadOnly) > 0 || len(e.Prompts) > 0 {
				t.Error("nodes were connected to, or a password asked for")
			}
		})
	}
}

// What ls and get print as JSON is a recording of one moment, and says the same
// when it is printed again.
func TestASavedDocumentIsARecording(t *testing.T) {
	first := harness.Invocation{Args: []string{"ls", "-o", "json"}, Fake: &harness.FakeInspector{Snapshot: harness.EveryKind()}}.Run(t)
	name := filepath.Join(t.TempDir(), "saved.json")
	if err := os.WriteFile(name, []byte(first.Out), 0o600); err != nil {
		t.Fatal(err)
	}
	again := harness.Invocation{Args: []string{"ls", "-o", "json", "--from", name}}.Run(t)
	harness.WantCode(t, again, exit.Incomplete)
	want := strings.Split(first.Out, "\n")
	for n, line := range strings.Split(again.Out, "\n") {
		switch {
		case n >= len(want):
			t.Fatalf("line %d is new: %s", n+1, line)
		case line == want[n], strings.Contains(line, `"resource"`), strings.Contains(line, `"valid_ms"`):
			// The drift that valid_ms allows for needs the full life, which is
			// not in the document.
		default:
			t.Errorf("line %d: %s, was %s", n+1, line, want[n])
		}
	}
}

func TestReplayRunsTheScreen(t *testing.T) {
	ran := false
	screen := func(ctx context.Context, c tui.Config, s tui.Source) error {
		ran = true
		r, ok := s.(tui.Recording)
		if !ok {
			t.Fatal("the source is no recording")
		}
		if p := r.Position(); !p.Moment.Equal(fixedNow.Add(20*time.Second)) || !p.To.Equal(fixedNow.Add(30*time.Second)) || p.Playing {
			t.Errorf("the player stands at %+v", p)
		}
		if c.Title != "inc_ident.rec" {
			t.Errorf("the title is %q", c.Title)
		}
		return nil
	}
	e := harness.Invocation{Args: []string{"replay", incident(t), "--at", "+20s"}, InTTY: true, OutTTY: true, TUI: screen}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if harness.WantSilentStderr(t, e); !ran {
		t.Error("no screen")
	}
}

func TestWatchRecords(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	all := happenings()
	fake := watched(withEvents(picture(3, nil), 0), later(withEvents(harness.EveryKind(), 0, all[:5]...), time.Second))
	e := harness.Invocation{Args: []string{"watch", "--for", "50ms", "--record", name}, Fake: fake}.Run(t)
	harness.WantCode(t, e, exit.Incomplete)
	e = harness.Invocation{Args: []string{"ls", "--from", name, "-o", "keys"}}.Run(t)
	if !strings.Contains(e.Out, "lock:billing:invoice:run") {
		t.Errorf("the recording shows %q (%s)", e.Out, e.Err)
	}
}

// Whoever watches to have a recording is told by the exit code that it is not whole,
// and of when it is.
func TestWatchFailsWithItsRecording(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	huge := picture(1, []inspect.Lock{lockOf(strings.Repeat("k", record.MinMax), in(time.Minute), "t")})
	args := []string{"watch", "--for", "50ms", "--record", name, "--record-max", "1MB"}
	harness.WantCode(t, harness.Invocation{Args: args, Fake: watched(picture(1, nil))}.Run(t), exit.OK)
	e := harness.Invocation{Args: args, Fake: watched(huge)}.Run(t)
	harness.WantCode(t, e, exit.Incomplete)
	harness.WantSentence(t, e, "recording stopped", "--record-max")
}

// A live view that cannot go on recording goes on, and says so once it is left.
func TestRecordingStopsAndTheScreenGoesOn(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	huge := picture(1, []inspect.Lock{lockOf(strings.Repeat("k", record.MinMax), in(time.Minute), "t")})
	shown := 0
	screen := func(ctx context.Context, c tui.Config, s tui.Source) error {
		ctx, cancel := context.WithCancel(ctx)
		go func() {
			if s := <-c.Notices; !strings.Contains(s, "recording stopped") {
				t.Errorf("the screen is told %q", s)
			}
			cancel()
		}()
		_ = s.Watch(ctx, func(inspect.Snapshot) { shown++ })
		return nil
	}
	e := harness.Invocation{Args: []string{"top", "--record", name, "--record-max", "1MB", "--audit", "none"}, InTTY: true, OutTTY: true, TUI: screen, Fake: watched(huge, huge)}.Run(t)
	harness.WantCode(t, e, exit.Incomplete)
	harness.WantSentence(t, e, "recording stopped", "nothing new was recorded", "--record-max")
	if shown != 2 {
		t.Errorf("%d snapshots were shown", shown)
	}
}

func TestWrongUsageOfRecordings(t *testing.T) {
	rec := incident(t)
	notes := filepath.Join(t.TempDir(), "notes")
	if err := os.WriteFile(notes, []byte("notes"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args  []string
		words []string
	}{
		{[]string{"replay"}, []string{"needs exactly one recording file"}},
		{[]string{"replay", rec}, []string{"stdout is not a terminal", "--from FILE"}},
		{[]string{"replay", rec, "-o", "json"}, []string{"-o is for"}},
		{[]string{"replay", rec, "--export", "-", "--node", "redis://h"}, []string{"--node cannot be used"}},
		{[]string{"ls", "--from", rec, "--at", "soon"}, []string{"--at needs a time such as"}},
		{[]string{"ls", "--at", "12:30"}, []string{"--at", "add --from FILE"}},
		{[]string{"get", "k", "--at", "-5m"}, []string{"--at", "add --from FILE"}},
		{[]string{"watch", "--at", "12:30"}, []string{"--at", "add --from FILE"}},
		{[]string{"ls", "--from", rec, "--node", "redis://h"}, []string{"--node cannot be used"}},
		{[]string{"ls", "--from", "no-such-file"}, []string{"cannot open no-such-file: " + ostest.NoSuchFile}},
		{[]string{"ls", "--from", notes}, []string{"cannot open " + notes, "neither a recording nor"}},
		{[]string{"ls", "--from", filepath.Dir(notes)}, []string{"not a file"}},
		{[]string{"export", "--web-auth", ""}, []string{"--web-auth needs a file name"}},
		{[]string{"export", "--web-cert", "", "--web-key", ""}, []string{"--web-cert needs a file name"}},
		{[]string{"watch", "--record", ""}, []string{"--record needs a file name"}},
		{[]string{"replay", rec, "--export", ""}, []string{"--export needs a file name"}},
		{[]string{"watch", "--record", notes}, []string{"--record", "not a recording", "will not be overwritten"}},
		{[]string{"watch", "--record", "/no/such/dir/x"}, []string{"--record: cannot write the file"}},
		{[]string{"watch", "--record", notes, "--from", rec}, []string{"--record and --from"}},
		{[]string{"watch", "--record", notes, "--record-max", "100"}, []string{"--record-max needs a number with a unit"}},
		{[]string{"watch", "--record", notes, "--record-max", "10KB"}, []string{"--record-max must be at least 1MB"}},
		{[]string{"demo", "--headless", "--record", notes}, []string{"omit --headless"}},
	} {
		t.Run(strings.Join(c.args, " "), func(t *testing.T) {
			e := harness.Invocation{Args: c.args, Fake: watched()}.Run(t)
			harness.WantCode(t, e, exit.Usage)
			harness.WantSentence(t, e, c.words...)
		})
	}
}

func TestGlobs(t *testing.T) {
	for _, c := range []struct {
		glob, key string
		want      bool
	}{
		{"lock:*", "lock:a/b\n\xff", true}, {"lock:*", "lok:a", false}, {"*:42", "lock:4:42", true}, {"a*b*c", "aXbXbXc", true}, {"a*b*c", "aXbX", false},
		{"?", "\xff", true}, {"?", "", false}, {"[a-c]x", "bx", true}, {"[c-a]x", "bx", true}, {"[^a-c]x", "bx", false}, {"[^a]", "b", true},
		{`\*`, "*", true}, {`\*`, "x", false}, {`[\]]`, "]", true}, {"[a", "a", true}, {"", "", true}, {"", "a", false}, {"**", "", true}, {`a\`, `a\`, true},
	} {
		if got := inspect.GlobMatches(c.glob, c.key); got != c.want {
			t.Errorf("%q matches %q: %v", c.glob, c.key, got)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		key := string(rapid.SliceOf(rapid.Byte()).Draw(t, "key"))
		if !inspect.GlobMatches(cmdutil.EscapeGlob(key), key) || !inspect.GlobMatches(cmdutil.EscapeGlob(key)+"*", key+"x") {
			t.Fatalf("%q does not match itself", key)
		}
	})
}

// What is shown for a moment at which nothing was recorded, or of which nothing
// can be read, is not passed off for what was then.
func TestMomentsThatAreNotThere(t *testing.T) {
	rec := incident(t)
	whole, err := os.ReadFile(rec)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(string(whole), "\n")
	lines[3] = lines[3][:len(lines[3])/2] + "\n"
	torn := filepath.Join(t.TempDir(), "torn")
	if err := os.WriteFile(torn, []byte(strings.Join(lines, "")), 0o600); err != nil {
		t.Fatal(err)
	}
	before, after := fixedNow.Add(-time.Hour).Format(time.RFC3339), fixedNow.Add(time.Hour).Format(time.RFC3339)
	for _, c := range []struct {
		args  []string
		code  int
		words string
	}{
		{[]string{"ls", "--from", rec, "--at", before}, exit.OK, "showing the start"},
		{[]string{"ls", "--from", rec, "--at", after}, exit.OK, "showing the end"},
		{[]string{"watch", "--from", rec, "--at", after, "--event", "taken"}, exit.OK, "showing the end"},
		{[]string{"replay", rec, "--export", "-", "--at", after}, exit.OK, "showing the end"},
		{[]string{"ls", "--from", rec, "--at", "-1h"}, exit.OK, ""},
		{[]string{"ls", "--from", rec, "--at", fixedNow.Truncate(time.Second).Format(time.RFC3339)}, exit.OK, ""},
		{[]string{"ls", "--from", torn, "--at", "+0s"}, exit.OK, ""},
		{[]string{"ls", "--from", torn, "--at", "+20s"}, exit.Incomplete, "unreadable at that time"},
		{[]string{"get", "lock:orders:42", "--from", torn, "--at", "+20s"}, exit.Incomplete, "unreadable at that time"},
		{[]string{"get", "lock:absent", "--from", torn, "--at", "+20s"}, exit.Incomplete, "unreadable at that time"},
	} {
		t.Run(strings.Join(c.args, " "), func(t *testing.T) {
			e := harness.Invocation{Args: c.args}.Run(t)
			harness.WantCode(t, e, c.code)
			if !strings.Contains(e.Err, c.words) || c.words == "" && e.Err != "" {
				t.Errorf("said %q", e.Err)
			}
		})
	}
}

// A report that cannot be written whole leaves nothing in the way of the next.
// A time that several days have is said to be that of one of them.
func TestATimeOfSeveralDays(t *testing.T) {
	name := filepath.Join(t.TempDir(), "days.rec")
	w, err := record.Create(name, record.MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	for day := range 4 {
		if err := w.Add(later(picture(3, nil), time.Duration(day)*24*time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	w.Close()
	for at, words := range map[string]string{
		"19:07": "that time occurs on several days of the recording; showing the first, 2026-03-04 19:07:00", "2026-03-05 19:07": "", "-1h": "", "+1h": "", "end": "",
	} {
		e := harness.Invocation{Args: []string{"ls", "--from", name, "--at", at}}.Run(t)
		if harness.WantCode(t, e, exit.OK); !strings.Contains(e.Err, words) || words == "" && e.Err != "" {
			t.Errorf("%s: said %q", at, e.Err)
		}
	}
}

// What was dropped to make room is not passed off for never having been there.
func TestTellsWhatIsGoneOfARecording(t *testing.T) {
	name := filepath.Join(t.TempDir(), "long.rec")
	w, err := record.Create(name, record.MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	large := picture(3, []inspect.Lock{lockOf(strings.Repeat("k", record.MinMax/3), in(time.Minute), "t")})
	for n := range 4 {
		large.Interval = time.Minute
		large.Target.Quorum = n + 1 // each needs a key frame
		if err := w.Add(later(large, time.Duration(n)*time.Minute)); err != nil {
			t.Fatal(err)
		}
	}
	w.Close()
	const gone = "ata recorded before 2026-03-04 05:08:07 was dropped to stay within the size limit; recording started at 2026-03-04 05:06:07"
	for _, c := range []struct {
		args []string
		has  string
	}{
		{[]string{"replay", name, "--export", "-"}, "D" + gone + "."},
		{[]string{"ls", "--from", name, "--at", "05:07:00", "-o", "keys"}, gone},
		{[]string{"watch", "--from", name, "--at", "05:07:00"}, gone},
	} {
		e := harness.Invocation{Args: c.args}.Run(t)
		harness.WantCode(t, e, exit.OK)
		if !strings.Contains(e.Out+e.Err, c.has) {
			t.Errorf("%v lacks %q:\n%.2000s\n%s", c.args, c.has, e.Out, e.Err)
		}
	}
	if err := os.Remove(name + ".1"); err != nil {
		t.Fatal(err)
	}
	e := harness.Invocation{Args: []string{"replay", name, "--export", "-"}}.Run(t)
	if want := "belongs to long.rec.1, which is not in the same directory"; !strings.Contains(e.Out, want) {
		t.Errorf("the report lacks %q:\n%.500s", want, e.Out)
	}
}

// Two recordings of one incident in one file are not passed off for one in which
// everything happened twice.
func TestTellsOfSeveralRecordingsInOne(t *testing.T) {
	name := incident(t)
	one, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	both := filepath.Join(t.TempDir(), "both.rec")
	if err := os.WriteFile(both, append(one, one...), 0o600); err != nil {
		t.Fatal(err)
	}
	const words = "his file contains overlapping recordings, so events from 2026-03-04 05:06:07 to 2026-03-04 05:06:37 may be counted more than once"
	for _, args := range [][]string{{"replay", "FILE", "--export", "-"}, {"watch", "--from", "FILE"}} {
		for file, told := range map[string]bool{name: false, both: true} {
			e := harness.Invocation{Args: strings.Split(strings.ReplaceAll(strings.Join(args, "\n"), "FILE", file), "\n")}.Run(t)
			if strings.Contains(e.Out+e.Err, words) != told {
				t.Errorf("%q of %s: told should be %v\n%.1000s\n%s", args, file, told, e.Out, e.Err)
			}
		}
	}
}

// A recording that was continued at other nodes does not pass them off for
// those of before.
func TestReportTellsOtherNodes(t *testing.T) {
	name := filepath.Join(t.TempDir(), "moved.rec")
	w, err := record.Create(name, record.MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	moved := later(picture(3, nil), time.Minute)
	moved.Target.Nodes = append([]inspect.NodeStatus(nil), moved.Target.Nodes...)
	moved.Target.Nodes[0].Addr = "10.9.9.9:6379"
	for _, s := range []inspect.Snapshot{picture(3, nil), later(picture(3, nil), time.Second), moved} {
		if err := w.Add(s); err != nil {
			t.Fatal(err)
		}
	}
	w.Close()
	e := harness.Invocation{Args: []string{"replay", name, "--export", "-"}}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if n := strings.Count(e.Out, "Previously monitored:"); n != 1 || !strings.Contains(e.Out, "n1 127.0.0.1:7001") || !strings.Contains(e.Out, "10.9.9.9:6379") {
		t.Errorf("told %d times:\n%s", n, e.Out)
	}
}

// A node that is silent keeps what was found about it, a restart is told once and
// when it was, and nobody is said to have given back what nodes have forgotten.
func TestReportOfAnOutage(t *testing.T) {
	name := filepath.Join(t.TempDir(), "outage.rec")
	w, err := record.Create(name, record.MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	about := func(node, id string, severity inspect.Severity, text string) inspect.NodeFinding {
		return inspect.NodeFinding{Finding: inspect.Finding{ID: id, Severity: severity, Text: text}, Nodes: []string{node}}
	}
	held := lockOf("lock:a", in(time.Minute), tokenA, tokenA, tokenA)
	held.Owners[0].Holds = true
	for n, s := range []inspect.Snapshot{
		picture(3, []inspect.Lock{held}),
		picture(3, []inspect.Lock{held}, 0, 1),
		withEvents(picture(3, nil), 0, inspect.Event{At: fixedNow.Add(20 * time.Second), Kind: inspect.Released, Key: "lock:a", Token: tokenA, Text: "n1 and n2 came back without it"}),
		withEvents(picture(3, nil), 0, inspect.Event{At: fixedNow.Add(20 * time.Second), Kind: inspect.Released, Key: "lock:a", Token: tokenA, Text: "n1 and n2 came back without it"}),
	} {
		if n != 1 {
			s.Findings = append(s.Findings, about("n1", "no-persistence", inspect.Medium, "n1 has persistence off."))
		}
		if n == 0 {
			s.Findings = append(s.Findings, about("n2", "restarted", inspect.Low, "n2 was started 1s ago."))
		}
		switch n {
		case 2:
			s.Findings = append(s.Findings, about("n2", "restarted", inspect.Medium, "n2 was replaced by another run 2s ago, while dlock was watching."))
		case 3:
			s.Findings = append(s.Findings, about("n2", "restarted", inspect.High, "n2 was replaced by another run 12s ago, while dlock was watching, and forgets."))
		}
		if err := w.Add(later(s, time.Duration(n)*10*time.Second)); err != nil {
			t.Fatal(err)
		}
	}
	w.Close()
	e := harness.Invocation{Args: []string{"replay", name, "--export", "-"}}.Run(t)
	harness.WantCode(t, e, exit.OK)
	for _, line := range []string{
		"* **Too few nodes were reachable** from 05:06:17 for 10.0s: 1 of 3, and 2 are needed, so no lock could be acquired or renewed",
		"* n2: restarted at 05:06:25",
		"| 05:06:06 | - | low | n2 | n2 was started. This may have been its first start. |  |",
		"| 05:06:25 | - | high | n2 | restarted: n2 was replaced by another run, while dlock was watching, and forgets. |  |",
		"| 05:06:07 | 30.0s, to the end | medium | n1 | no-persistence: n1 has persistence off. |  |",
		"* **1 lock lost in a node restart**; the holders may have kept running: `lock:a`",
		"| LOST when n1 and n2 restarted: the holder may still be running |",
	} {
		if strings.Count(e.Out, line) != 1 {
			t.Errorf("it is not there once: %s", line)
		}
	}
	if strings.Count(e.Out, "restarted") != 3 || strings.Count(e.Out, "no-persistence") != 1 || t.Failed() {
		t.Error(e.Out)
	}
}
