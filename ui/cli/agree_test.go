package cli

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/testdata/agreetest"
)

// The views are checked against the same scenes in ui/tui.
func TestAllCommandsAgree(t *testing.T) {
	t.Parallel()
	for seed := range labtest.QuickSize(1, labtest.Size[uint64](4, 24)) {
		scene := agreetest.New(seed, fixedNow)
		file := recordScene(t, scene)
		run := func(args ...string) string { return harness.Invocation{Args: args}.Run(t).Out }
		match := func(where, got, pattern string) {
			t.Helper()
			if !regexp.MustCompile(pattern).MatchString(got) {
				t.Errorf("seed %d: %s lacks %s:\n%s", seed, where, pattern, got)
			}
		}
		list := harness.Invocation{Args: []string{"ls", "--color", "always"}, Fake: &harness.FakeInspector{Snapshot: scene.Snapshot}}.Run(t).Out
		rows := strings.Split(strings.TrimSpace(list), "\n")[1:]
		if len(rows) != len(scene.Wants) {
			t.Fatalf("seed %d: %d locks:\n%s", seed, len(scene.Wants), list)
		}
		terminal := harness.Invocation{
			Args: []string{"ls", "--color", "never"}, Fake: &harness.FakeInspector{Snapshot: scene.Snapshot}, OutTTY: true, Width: 200,
		}.Run(t).Out
		recorded := run("ls", "--from", file)
		for _, want := range scene.Wants {
			at := slices.IndexFunc(rows, func(row string) bool { return strings.Contains(row, want.Key) })
			if scene.Wants[at].Status != want.Status {
				t.Errorf("seed %d: ls has %s among the %s locks:\n%s", seed, want.Key, scene.Wants[at].Status, list)
			}
			status, holder := regexp.QuoteMeta(want.Status), regexp.QuoteMeta(want.Holder)
			onScreen := strings.Replace(status, "EXPIRING", "HELD", 1)
			match("ls on a terminal", terminal, "(?m)^"+onScreen+" +"+want.Key+" .*"+holder+".* "+want.Age)
			if warns := strings.HasPrefix(rows[at], "\x1b[1;"); warns != want.Problem {
				t.Errorf("seed %d: %s has the wrong colour: %q", seed, want.Status, rows[at])
			} else if warns {
				match("ls", rows[at], `(?i)^\S*`+status)
			}
			if !want.Traced { // OWNER is what release --owner takes
				match("ls", rows[at], holder)
			}
			match("ls", rows[at], " "+want.Age)
			if want.Problem {
				match("ls --from", recorded, `(?im)^\S*`+status+`\S* +`+want.Key)
			}
			res := harness.Invocation{Args: []string{"get", want.Key, "--from", file}}.Run(t)
			got := res.Out
			if got == "" && res.Code == exit.NotThere { // get prints no lock that is gone
				if want.Problem {
					match("get", res.Err, `no such lock: \S+ \(`+status+": ")
				}
				continue
			}
			match("get", got, "(?m)^  state +"+onScreen+":")
			match("get", got, "(holder|token) .*"+holder)
			match("get", got, "held +for "+want.Age)
			if want.Age != "" && want.Status != "PERHAPS" {
				prompt := harness.Invocation{
					Args: []string{"release", want.Key, "--audit", "none"}, Fake: &harness.FakeInspector{Snapshot: scene.Snapshot},
					InTTY: true, ErrTTY: true, Width: 200, Stdin: "no\n",
				}.Run(t).Err
				match("release prompt", prompt, want.Key+"  "+onScreen+"  .*"+holder+".* held for "+want.Age)
			}
		}
		checkWatch(t, scene, match)
		checkDoctor(t, scene, match)
		report := run("replay", file, "--export", "-")
		table := regexp.MustCompile("(?m)^\\| `lock:job:\\d+`( \\(possible lock\\))? \\| (\\d+|-) \\|").FindAllString(report, -1)
		match("report", report, fmt.Sprintf("Total observed: %d locks?,", len(table)+omittedLocks(report)-scene.Possible))
		if at := strings.Index(report, "| LONG-HELD |"); at >= 0 && strings.Contains(report[at:], "| BLOCKING? |") {
			t.Errorf("seed %d: problem locks do not come first:\n%s", seed, report)
		}
		for _, want := range scene.Wants {
			at := slices.IndexFunc(scene.Locks, func(l *inspect.Lock) bool { return l.ID.Key == want.Key })
			hasOtherExamples := !strings.Contains(strings.Join(table, ""), want.Key) &&
				strings.Count(clitest.LockTable(report), "| "+want.Status+" |") == 3
			if len(scene.Locks[at].Findings) > 0 && !hasOtherExamples {
				match("report", report, "`"+want.Key+"` .*\\| "+regexp.QuoteMeta(want.Status)+" \\|")
			}
			if want.Status == "BLOCKING?" && strings.Contains(report, "No waiters were recorded") {
				t.Errorf("seed %d: the summary omits the likely waiters:\n%s", seed, report)
			}
		}
	}
}

func TestEachStatusOfATableSelectsItsRow(t *testing.T) {
	t.Parallel()
	scene := agreetest.New(0, fixedNow)
	file := recordScene(t, scene)
	for _, want := range scene.Wants {
		word := strings.ToLower(want.Status)
		if word == "expired" || word == "released" { // a recording's list omits them
			continue
		}
		got := harness.Invocation{Args: []string{"ls", "--from", file, "--only", word, "--fail-on", word}}.Run(t)
		if got.Code != exit.Trouble || !strings.Contains(got.Out, want.Key) {
			t.Errorf("%s does not select %s: exit code %d\n%s%s", word, want.Key, got.Code, got.Out, got.Err)
		}
	}
}

// countedLocks is the pattern of a scene's counts in a sentence.
func countedLocks(scene agreetest.Scene) string {
	if scene.Possible > 0 {
		return fmt.Sprintf(`%d locks? \(plus %d possible locks?\)`, scene.Certain, scene.Possible)
	}
	return fmt.Sprintf("%d locks?", scene.Certain)
}

func lockOfScene(scene agreetest.Scene, key string) *inspect.Lock {
	return scene.Locks[slices.IndexFunc(scene.Locks, func(l *inspect.Lock) bool { return l.ID.Key == key })]
}

// checkWatch has the scene's ends printed, and the acquisition of each lock that is held.
func checkWatch(t *testing.T, scene agreetest.Scene, match func(where, got, pattern string)) {
	t.Helper()
	s, lines := scene.Snapshot, make(map[string]string)
	s.Events = slices.Clone(s.Events)
	for _, want := range scene.Wants {
		l := lockOfScene(scene, want.Key)
		o, rest := l.Owners[0], want.Key+" +"+regexp.QuoteMeta(want.Holder)
		if want.Traced { // an event has the token
			rest = want.Key + " +" + o.Token[:4]
		}
		rest += `\S*( \(possible lock\))?`
		if want.Status == "TWO-HOLDERS?" || strings.HasPrefix(want.Status, "LOST") {
			rest += " +" + regexp.QuoteMeta(want.Status) + ": "
		} else {
			rest += "$"
		}
		switch {
		case len(l.History) > 0 && want.Problem:
			lines[want.Key] = " released +" + rest
		case len(l.History) > 0:
			lines[want.Key] = " " + strings.ToLower(want.Status) + " +" + rest
		case want.Age != "":
			e := inspect.Event{At: l.HeldSince, Kind: inspect.Taken, Key: want.Key, Token: o.Token, Owner: o.Name, Perhaps: !l.IsCertain()}
			if want.Status == "TWO-HOLDERS?" {
				e.Reason = &inspect.Reason{Cause: inspect.CauseAfterExpiry}
				e.Text = e.Reason.Text(e.Kind)
			}
			s.Events, lines[want.Key] = append(s.Events, e), "^"+l.HeldSince.Format(time.TimeOnly)+`\S* +acquired +`+rest
		}
	}
	res := harness.Invocation{Args: []string{"watch", "--for", "50ms", "--color", "never"}, Fake: watched(s), OutTTY: true, Width: 300}.Run(t)
	match("watch", res.Err, "watching 3 nodes, "+countedLocks(scene)+" found")
	for _, line := range lines {
		match("watch", res.Out, "(?m)"+line)
	}
	if n := strings.Count(res.Out, "\n"); n != len(lines) {
		t.Errorf("watch has %d lines for %d events:\n%s", n, len(lines), res.Out)
	}
}

func checkDoctor(t *testing.T, scene agreetest.Scene, match func(where, got, pattern string)) {
	t.Helper()
	got := harness.Invocation{Args: []string{"doctor"}, Fake: &harness.FakeInspector{Snapshot: scene.Snapshot}}.Run(t).Out
	match("doctor", got, "checked 3 nodes and "+countedLocks(scene)+"[;:]")
	for i, n := range scene.Nodes {
		match("doctor", got, fmt.Sprintf(`(?m)^n%d .* %d  -$`, i+1, n.Agree+n.Differ))
	}
	// These statuses rest on a finding with another ID, which is released.
	titles := map[string]string{
		"BLOCKING?": "likely-waiters", "LONG-HELD": "stuck", "DEADLOCK?": "deadlock", "OVERDUE?": "renewal-stopped", "LOST?": "lost",
	}
	found := make(map[inspect.Severity]int)
	for _, want := range scene.Wants {
		for i, f := range lockOfScene(scene, want.Key).Findings {
			found[f.Severity]++
			if i == 0 {
				match("doctor", got, "(?im)^"+string(f.Severity)+" "+regexp.QuoteMeta(cmp.Or(titles[want.Status], want.Status))+"( .*)?$")
			}
		}
	}
	for severity, n := range found {
		match("doctor", got, fmt.Sprintf("; findings:.* %d %s", n, severity))
	}
}

func recordScene(t *testing.T, scene agreetest.Scene) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "scene.rec")
	w, err := record.Create(name, record.MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Add(scene.Snapshot), w.Close()); err != nil {
		t.Fatal(err)
	}
	return name
}

func omittedLocks(report string) (n int) {
	_, note, _ := strings.Cut(clitest.LockTable(report), "The recording has ")
	_, _ = fmt.Sscan(note, &n) // without the note, none are omitted
	return n
}
