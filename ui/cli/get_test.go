package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
)

func TestGetScreens(t *testing.T) {
	s := harness.EveryKind()
	for i, l := range s.Locks {
		t.Run(fmt.Sprintf("%d-%s", i, l.State), func(t *testing.T) {
			// As on a terminal of 100 columns, without colour.
			e := harness.Invocation{
				Args: []string{"--color=never", "get", "--", l.ID.Key}, OutTTY: true, Width: 100,
				Fake: &harness.FakeInspector{Snapshot: s},
			}.Run(t)
			harness.WantCode(t, e, exit.Incomplete)
			golden.RequireEqual(t, []byte(e.Out))
			checkPrintable(t, e.Out)
		})
	}
}

// What is not known is not told as if it were.
func TestGetSaysNoMoreThanItKnows(t *testing.T) {
	ahead := lockOf("lock:ahead", in(1e9), "t")
	ahead.Owners[0].Since = fixedNow.AddDate(70, 0, 0)
	list := lockOf("lock:list", in(1e9), "t")
	list.Owners, list.Type = nil, "list"
	barred := lockOf("lock:barred", in(1e9), "#", "#", "")
	for _, c := range []struct {
		lock      inspect.Lock
		says, not string
	}{
		{ahead, "(an expiry time, or the client clock is wrong)", " ago"},
		{list, "HELD: the key exists", "token"},
		{barred, "2 of 3 nodes are unreadable", "unreachable"},
	} {
		e := harness.Invocation{Args: []string{"get", c.lock.ID.Key}, Fake: &harness.FakeInspector{Snapshot: picture(len(c.lock.Copies), []inspect.Lock{c.lock})}}.Run(t)
		if !strings.Contains(e.Out, c.says) || strings.Contains(e.Out, c.not) {
			t.Errorf("lacks %q or has %q:\n%s", c.says, c.not, e.Out)
		}
	}
}

func TestGetExplainsDeclaredData(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:declared", "0f8fad5b-d9cb-469f-a165-70867728950f", "EX", 600)
	s.Do([]int{1}, "SET", "user:name", "Ada Lovelace")
	config := "--config=" + harness.WriteFile(t, "default_profile = 'p'\n[profile.p]\ndata = ['lock:declared']\n")
	for _, c := range []struct{ key, format, says, not string }{
		{"lock:declared", "text", "LOW declared-data", "add a glob"},
		{"lock:declared", "text", "DATA: the config marks this key as data", "does not look like a lock"},
		{"lock:declared", "json", "dlock release and the live view do not release it", "never releases"},
		{"lock:declared", "json", "remove its glob", "add a glob"},
		{"user:name", "text", "add a glob", "declared-data"},
	} {
		e := s.Run("get", c.key, config, "-o", c.format)
		harness.WantCode(t, e, exit.OK)
		if !strings.Contains(e.Out, c.says) || strings.Contains(e.Out, c.not) {
			t.Errorf("lacks %q or has %q:\n%s", c.says, c.not, e.Out)
		}
	}
}

func TestOptionsWithoutEffectOnAFileAreReported(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:a", harness.UniqueToken, "EX", 600)
	saved := harness.WriteFile(t, s.Run("ls", "-o", "json").Out)
	for args, option := range map[string]string{
		"ls --stuck-after 1s": "--stuck-after", "get lock:a --stuck-after 1s": "--stuck-after", "ls --db 2": "--db", "ls --prefix job:": "--prefix",
	} {
		e := s.Run(append(strings.Fields(args), "--from", saved)...)
		harness.WantCode(t, e, exit.OK)
		harness.WantSentence(t, e, option+" has no effect")
	}
	harness.WantSilentStderr(t, s.Run("ls", "--from", saved))
}

// --node is rejected with --from, so it is no advice for nodes that were down in the file.
func TestGetFromAFileDoesNotAskForANode(t *testing.T) {
	saved := harness.Invocation{Args: []string{"ls", "-o", "json"}, Fake: &harness.FakeInspector{Snapshot: picture(1, nil)}}.Run(t)
	down := strings.Replace(saved.Out, `"state": "up"`, `"state": "down"`, 1)
	e := harness.Invocation{Args: []string{"get", "lock:a", "--from", harness.WriteFile(t, down)}}.Run(t)
	harness.WantCode(t, e, exit.NoNode)
	if strings.Contains(e.Err, "--node") {
		t.Errorf("stderr: %s", e.Err)
	}
}

// A shard that is down has no part in what is asked of the others.
func TestGetFromTheShardsThatAnswer(t *testing.T) {
	here, there := lockOf("lock:a", in(1e9), "t"), lockOf("lock:b", in(1e9), "!")
	for _, c := range []struct {
		lock inspect.Lock
		code int
	}{{here, exit.OK}, {there, exit.Incomplete}} {
		s := picture(3, []inspect.Lock{c.lock}, 2)
		s.Target.Topology = inspect.Cluster
		e := harness.Invocation{Args: []string{"get", c.lock.ID.Key}, Fake: &harness.FakeInspector{Snapshot: s}}.Run(t)
		harness.WantCode(t, e, c.code)
	}
}

func TestGetKeepsTheOrderAskedFor(t *testing.T) {
	s := picture(1, []inspect.Lock{lockOf("a", in(1e9), "t"), lockOf("b", in(1e9), "t"), lockOf("c", in(1e9), "t")})
	fake := &harness.FakeInspector{Snapshot: s}
	e := harness.Invocation{Args: []string{"get", "c", "a", "c", "b", "-o", "jsonl"}, Fake: fake}.Run(t)
	harness.WantCode(t, e, exit.OK)
	harness.WantSilentStderr(t, e)
	var order []string
	for line := range strings.Lines(e.Out) {
		order = append(order, line[:strings.Index(line, ",")])
	}
	if want := []string{`{"key":"c"`, `{"key":"a"`, `{"key":"b"`}; !slices.Equal(order, want) {
		t.Errorf("order %q", order)
	}
	if !slices.Equal(fake.Asked[len(fake.Asked)-1], []string{"c", "a", "b"}) {
		t.Errorf("asked for %q", fake.Asked)
	}
	if !e.ReadOnly[0] {
		t.Error("get did not open its nodes read-only")
	}
}

func TestGetExitCodes(t *testing.T) {
	here := lockOf("lock:a", in(1e9), "t", "t", "t")
	gone := lockOf("lock:b", in(1e9), "", "", "")
	open := lockOf("lock:b", in(1e9), "", "!", "!")
	denied := lockOf("lock:d", in(1e9), "#", "#", "#")
	for _, c := range []struct {
		name  string
		keys  []string
		snap  inspect.Snapshot
		code  int
		words []string
	}{
		{"found", []string{"lock:a"}, picture(3, []inspect.Lock{here}), exit.OK, nil},
		{"gone", []string{"lock:b"}, picture(3, []inspect.Lock{gone}), exit.NotThere, []string{"no such lock: lock:b"}},
		{"not even mentioned", []string{"lock:b"}, picture(3, nil), exit.NotThere, []string{"no such lock: lock:b"}},
		{"one of two", []string{"lock:a", "lock:b"}, picture(3, []inspect.Lock{here, gone}), exit.NotThere, []string{"no such lock: lock:b"}},
		{"a node is silent", []string{"lock:a"}, picture(3, []inspect.Lock{here}, 2), exit.Incomplete, []string{"n3 (127.0.0.1:7003)"}},
		{"silent nodes decide", []string{"lock:b"}, picture(3, []inspect.Lock{open}, 1, 2), exit.Incomplete, []string{"n2", "n3"}},
		{"no node", []string{"lock:a"}, picture(3, nil, 0, 1, 2), exit.NoNode, []string{"no node reachable"}},
		{"not permitted", []string{"lock:d"}, picture(3, []inspect.Lock{denied}), exit.Refused, []string{"read denied: lock:d: NOPERM"}},
		{"no key with or without the prefix", []string{"deploy"}, picture(3, nil), exit.NotThere, []string{"no such lock: deploy\n"}},
		{"a pattern", []string{"lock:a*"}, picture(3, nil), exit.NotThere, []string{"an exact key"}},
		{"quotes lost", []string{`lock:a\nb`}, picture(3, nil), exit.NotThere, []string{`"lock:a\\nb"`, "wrap a quoted key in single quotes"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := harness.Invocation{Args: append([]string{"get"}, c.keys...), Fake: &harness.FakeInspector{Snapshot: c.snap}}.Run(t)
			harness.WantCode(t, e, c.code)
			if c.code == exit.OK {
				harness.WantSilentStderr(t, e)
				return
			}
			harness.WantSentence(t, e, c.words...)
			found := slices.Contains(c.keys, "lock:a") && c.code != exit.NoNode
			if found != strings.Contains(e.Out, "lock:a") {
				t.Errorf("stdout: %q", e.Out)
			}
		})
	}
}

// The holder may be healthy, so get prints no release command. Its token, pasted in single
// quotes as in the runbook, releases exactly what was shown.
func TestGetPrintsTheTokenButNoReleaseCommand(t *testing.T) {
	s := harness.EveryKind()
	for _, l := range s.Locks {
		e := harness.Invocation{Args: []string{"get", "--", l.ID.Key}, Fake: &harness.FakeInspector{Snapshot: s}}.Run(t)
		if strings.Contains(e.Out, "  dlock release ") {
			t.Errorf("%q: a command to paste:\n%s", l.ID.Key, e.Out)
		}
		owner, ok := l.Holder()
		if !ok {
			continue
		}
		_, line, _ := strings.Cut(e.Out, "  token     ")
		line, _, _ = strings.Cut(line, "\n")
		if line == "" { // a token that is the holder's name is shown once
			line = string(text.Argument(owner.Token))
			harness.WantPhrases(t, e.Out, "holder "+line)
		}
		l.Confidence = dialect.Certain // a lock by a guess would need a saved copy
		fake := &harness.FakeInspector{Snapshot: s}
		r := harness.Invocation{Args: []string{"--audit", "none", "release", "--token", line, "--yes", "--", l.ID.Key}, Fake: fake}
		harness.WantCode(t, r.Run(t), exit.OK)
		if len(fake.Executed) != 1 || fake.Executed[0].ID.Key != l.ID.Key || fake.Executed[0].Token != owner.Token {
			t.Errorf("%s\nreleases %+v", line, fake.Executed)
		}
	}
}

// shellSplit reads a line as a POSIX shell does, as far as text.Shell writes it.
func shellSplit(t *testing.T, line string) []string {
	t.Helper()
	var words []string
	word, started, quotes := "", false, false
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case quotes && c == '\'':
			quotes = false
		case quotes:
			word += string([]byte{c})
		case c == '\'':
			quotes, started = true, true
		case c == '\\':
			i++
			word += string([]byte{line[i]})
		case c == ' ':
			if started {
				words = append(words, word)
			}
			word, started = "", false
		default:
			word, started = word+string([]byte{c}), true
		}
	}
	if quotes {
		t.Fatalf("open quotes: %s", line)
	}
	if started {
		words = append(words, word)
	}
	if got := text.Shell(words...); len(words) == 0 {
		t.Fatalf("no words in %q (%q)", line, got)
	}
	return words
}

func TestGetShowsTheTokenThatReleasesALockClassifiedAsData(t *testing.T) {
	t.Parallel()
	const key, token = "billing:4711", "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", key, token, "EX", 9000)
	hash := dialect.Mask(token)
	harness.WantPhrases(t, s.Run("get", key).Out, "DATA", "token "+hash)
	harness.WantPhrases(t, s.GetOnTerminal(key).Out, "DATA", "token "+hash)
	harness.WantCode(t, s.Run("release", key, "--token", hash), exit.OK)
	harness.WantCode(t, s.Run("get", key), exit.NotThere)
}

func TestAStoredProblemOfAnExporterKeepsItsStatusAndGivesNoRelease(t *testing.T) {
	t.Parallel()
	for _, word := range []string{"overdue", "overdue?", "blocking", "blocking?", "leak", "lost", "lost?", "two-holders?"} {
		s := picture(1, []inspect.Lock{lockOf("lock:a", in(time.Hour), harness.UniqueToken)})
		s.Locks[0] = s.Locks[0].WithReportedProblem(&inspect.ReportedProblem{
			Status: inspect.StatusNamed(word), Token: harness.UniqueToken, Since: s.At.Add(-time.Minute), At: s.At,
		})
		listed := harness.Invocation{Args: []string{"ls", "-o", "json"}, Fake: &harness.FakeInspector{Snapshot: s}}.Run(t)
		for _, file := range []string{harness.WriteFile(t, listed.Out), harness.RecordRuns(t, []inspect.Snapshot{s})} {
			e := harness.Invocation{Args: []string{"get", "lock:a", "--from", file}}.Run(t)
			if !strings.Contains(e.Out, strings.ToUpper(word)+": reported by the exporter") || strings.Contains(e.Out, "dlock release") {
				t.Errorf("%s from %s:\n%s%s", word, file, e.Out, e.Err)
			}
		}
	}
}
