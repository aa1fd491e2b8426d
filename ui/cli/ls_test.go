package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
)

func TestListScreens(t *testing.T) {
	for _, c := range []struct {
		name  string
		width int
		args  []string
		env   []string
	}{
		{"pipe", 0, nil, nil},
		{"pipe-always", 0, []string{"--color", "always"}, nil},
		{"120", 120, nil, []string{"TERM=xterm"}},
		{"80", 80, nil, []string{"NO_COLOR=1"}},
		{"40", 40, nil, []string{"TERM=dumb"}},
		{"80-ascii", 80, []string{"--ascii", "--color=never"}, nil},
		{"wide", 80, []string{"-o", "wide", "--color=never"}, nil},
		{"wide-ascii", 80, []string{"-o", "wide", "--color=never"}, []string{"LC_ALL=C"}},
		{"json", 0, []string{"-o", "json"}, nil},
		{"jsonl", 0, []string{"-ojsonl"}, nil},
		{"keys", 0, []string{"-o", "keys"}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := harness.Invocation{
				Args: append([]string{"ls"}, c.args...), Env: c.env,
				Fake: &harness.FakeInspector{Snapshot: harness.EveryKind()}, OutTTY: c.width > 0, Width: c.width,
			}.Run(t)
			harness.WantCode(t, e, exit.Incomplete)
			said := "dlock: incomplete: n5 (127.0.0.1:7005) connection refused\n"
			if !strings.Contains(e.Out, "same-server") && c.name != "keys" {
				said = "dlock: n1, n2 are the same server, so its vote counts twice (see dlock doctor)\n" + said
			}
			if e.Err != said {
				t.Errorf("stderr is %q, want %q", e.Err, said)
			}
			if len(e.ReadOnly) != 1 || !e.ReadOnly[0] {
				t.Error("ls did not open its nodes read-only")
			}
			golden.RequireEqual(t, []byte(e.Out))
			checkPrintable(t, e.Out)
			if c.width > 0 && !strings.Contains(c.name, "wide") {
				for line := range strings.Lines(e.Out) {
					if w := text.Width(text.Safe(clitest.StripColor(strings.TrimSuffix(line, "\n")))); w > c.width {
						t.Errorf("%d cells on a terminal of %d: %q", w, c.width, line)
					}
				}
			}
		})
	}
}

func TestListColourOnlyOnATerminal(t *testing.T) {
	for _, c := range []struct {
		name string
		tty  bool
		env  []string
		args []string
		want bool
	}{
		{"pipe", false, nil, nil, false},
		{"terminal", true, nil, nil, true},
		{"NO_COLOR", true, []string{"NO_COLOR=1"}, nil, false},
		{"empty NO_COLOR", true, []string{"NO_COLOR="}, nil, true},
		{"CLICOLOR", true, []string{"CLICOLOR=0"}, nil, false},
		{"dumb", true, []string{"TERM=dumb"}, nil, false},
		{"never", true, nil, []string{"--color=never"}, false},
		{"always", false, []string{"NO_COLOR=1"}, []string{"--color=always"}, true},
		{"variable", true, []string{"DLOCK_COLOR=never"}, nil, false},
		{"flag over variable", false, []string{"DLOCK_COLOR=never"}, []string{"--color=always"}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := harness.Invocation{
				Args: append(c.args, "ls"), Env: c.env, OutTTY: c.tty, Width: 80,
				Fake: &harness.FakeInspector{Snapshot: harness.EveryKind()},
			}.Run(t)
			if got := strings.Contains(e.Out, "\x1b["); got != c.want {
				t.Errorf("colour is %v, want %v", got, c.want)
			}
		})
	}
}

func TestListExitCodes(t *testing.T) {
	one := []inspect.Lock{lockOf("lock:a", in(1e9), "t", "t", "t")}
	denied := picture(3, nil)
	for i := range denied.Target.Nodes {
		denied.Target.Nodes[i].State, denied.Target.Nodes[i].Error = inspect.NodeDenied, "NOAUTH Authentication required."
	}
	denied.Complete = false
	cut := picture(3, one)
	cut.Complete, cut.Scan.Cut = false, true
	hole := picture(3, one)
	hole.Complete = false
	replica := picture(3, one)
	replica.Target.Nodes[1].State = inspect.NodeReplica
	for _, c := range []struct {
		name  string
		fake  *harness.FakeInspector
		code  int
		words []string
	}{
		{"all well", &harness.FakeInspector{Snapshot: picture(3, one)}, exit.OK, nil},
		{"a replica answers", &harness.FakeInspector{Snapshot: replica}, exit.OK, nil},
		{"one down", &harness.FakeInspector{Snapshot: picture(3, one, 1)}, exit.Incomplete, []string{"n2 (127.0.0.1:7002) connection refused"}},
		{"none", &harness.FakeInspector{Snapshot: picture(3, nil, 0, 1, 2), Err: fmt.Errorf("look: %w", inspect.ErrNoNode)}, exit.NoNode, []string{"no node reachable", "n1 (", "n2 (", "n3 ("}},
		{"all deny", &harness.FakeInspector{Snapshot: denied}, exit.Refused, []string{"NOAUTH"}},
		{"all deny, as an error", &harness.FakeInspector{Snapshot: denied, Err: inspect.ErrNoNode}, exit.Refused, []string{"NOAUTH"}},
		{"cut", &harness.FakeInspector{Snapshot: cut}, exit.Incomplete, []string{"1234 keys", "narrower"}},
		{"a key could not be read", &harness.FakeInspector{Snapshot: hole}, exit.Incomplete, []string{"could not be read"}},
		{"unexpected", &harness.FakeInspector{Err: errors.New("strange\nthing")}, exit.Failure, []string{`strange\nthing`}},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := harness.Invocation{Args: []string{"ls"}, Fake: c.fake}.Run(t)
			harness.WantCode(t, e, c.code)
			if c.code == exit.OK {
				harness.WantSilentStderr(t, e)
				return
			}
			harness.WantSentence(t, e, c.words...)
			if printed := strings.Contains(e.Out, "lock:a"); printed != (c.code == exit.Incomplete) {
				t.Errorf("what is known was printed: %v\n%s", printed, e.Out)
			}
		})
	}
}

// What was printed before the last node fell silent is known.
func TestListThatBreaksOff(t *testing.T) {
	one := []inspect.Lock{lockOf("lock:a", in(1e9), "t", "t", "t")}
	fake := &harness.FakeInspector{Snapshot: picture(3, one, 0, 1, 2), Err: inspect.ErrNoNode}
	e := harness.Invocation{Args: []string{"ls", "-o", "keys"}, Fake: fake}.Run(t)
	harness.WantCode(t, e, exit.Incomplete)
	harness.WantSentence(t, e, "incomplete", "no node reachable")
}

func TestListOfNothing(t *testing.T) {
	empty := picture(5, nil)
	e := harness.Invocation{Args: []string{"ls"}, Fake: &harness.FakeInspector{Snapshot: empty}, OutTTY: true, Width: 80}.Run(t)
	harness.WantCode(t, e, exit.OK)
	harness.WantSentence(t, e, "lock:*", "5 nodes", "dlock ls --all")
	if e.Out != "" {
		t.Errorf("stdout: %q", e.Out)
	}
	for _, format := range []string{"table", "wide", "json", "jsonl", "keys"} {
		e = harness.Invocation{Args: []string{"ls", "-o", format}, Fake: &harness.FakeInspector{Snapshot: empty}}.Run(t)
		harness.WantCode(t, e, exit.OK)
		harness.WantSilentStderr(t, e)
		if format == "json" && !strings.Contains(e.Out, `"locks": []`) {
			t.Errorf("no document: %s", e.Out)
		}
	}
}

// A glob is about the whole key, which those learn who type a part of it.
func TestListOfAPartOfAKey(t *testing.T) {
	empty := picture(5, nil)
	empty.Scan.Match = []string{"orders"}
	e := harness.Invocation{Args: []string{"ls", "orders"}, Fake: &harness.FakeInspector{Snapshot: empty}, OutTTY: true, Width: 80}.Run(t)
	harness.WantSentence(t, e, "dlock ls '*orders*'")
}

// One very long key does not push the other rows' columns off the screen.
func TestListWithOneLongKeyInAPipe(t *testing.T) {
	long := lockOf("lock:"+strings.Repeat("x", 300), in(9e9), "t", "t", "t")
	short := lockOf("lock:a", in(9e9), "t", "t", "t")
	e := harness.Invocation{Args: []string{"ls"}, Fake: &harness.FakeInspector{Snapshot: picture(3, []inspect.Lock{short, long})}}.Run(t)
	harness.WantCode(t, e, exit.OK)
	lines := strings.Split(e.Out, "\n")
	if len(lines) != 4 || len(lines[0]) > 120 || len(lines[1]) > 120 || !strings.Contains(lines[2], long.ID.Key) {
		t.Errorf("%s", e.Out)
	}
}

// A long owner does not take the room of the keys.
func TestListGivesKeysRoom(t *testing.T) {
	key := "lock:orders:settle:eu-west:1234567890"
	one := lockOf(key, in(9e9), strings.Repeat("a", 24), strings.Repeat("b", 24), strings.Repeat("c", 24))
	long := lockOf("lock:"+strings.Repeat("x", 300), in(9e9), "t", "t", "t")
	e := harness.Invocation{Args: []string{"ls"}, Fake: &harness.FakeInspector{Snapshot: picture(3, []inspect.Lock{one, long})}, OutTTY: true, Width: 120}.Run(t)
	if !strings.Contains(e.Out, key) {
		t.Errorf("%s", e.Out)
	}
}

// Whatever the format, nothing is called empty that is not.
func TestListOfSomethingIsNotEmpty(t *testing.T) {
	for _, format := range []string{"table", "wide", "json", "jsonl", "keys"} {
		s := picture(1, []inspect.Lock{lockOf("lock:a", in(1e9), "t")})
		e := harness.Invocation{Args: []string{"ls", "-o", format}, Fake: &harness.FakeInspector{Snapshot: s}, OutTTY: true, Width: 80}.Run(t)
		harness.WantCode(t, e, exit.OK)
		harness.WantSilentStderr(t, e)
	}
}

// Only a person who looks at a table is told of what else is wrong with the nodes,
// but whoever reads votes is told that they are not what they seem.
func TestListSaysWhatIsWrongWithTheNodes(t *testing.T) {
	find := func(id, sentence string) inspect.NodeFinding {
		return inspect.NodeFinding{Finding: inspect.Finding{ID: id, Severity: inspect.High, Text: sentence}, Nodes: []string{"n1", "n2"}}
	}
	full, restarted, twice := find("eviction", "n1 is full."), find("restarted", "n1 was started."), find("same-server", "n1 and n2 are the same server.")
	s := picture(3, []inspect.Lock{lockOf("lock:a", in(1e9), "t", "t", "t")})
	const more = " (see dlock doctor)\n"
	for _, c := range []struct {
		findings    []inspect.NodeFinding
		piped, seen string
	}{
		{[]inspect.NodeFinding{full, restarted}, "", "dlock: n1 is full" + more},
		{[]inspect.NodeFinding{twice}, "dlock: n1 and n2 are the same server" + more, "dlock: n1 and n2 are the same server" + more},
		{[]inspect.NodeFinding{full, restarted, twice}, "dlock: n1 and n2 are the same server" + more, "dlock: n1 and n2 are the same server" + more + "dlock: n1 is full" + more},
	} {
		s.Findings = c.findings
		e := harness.Invocation{Args: []string{"ls"}, Fake: &harness.FakeInspector{Snapshot: s}, OutTTY: true, Width: 80}.Run(t)
		harness.WantCode(t, e, exit.OK)
		if e.Err != c.seen {
			t.Errorf("a person is told %q, want %q", e.Err, c.seen)
		}
		for _, args := range [][]string{{"ls"}, {"ls", "-o", "wide"}, {"ls", "-o", "json"}, {"ls", "-o", "jsonl"}, {"ls", "-o", "keys"},
			{"get", "lock:a"}, {"get", "lock:a", "-o", "json"}, {"get", "lock:a", "-o", "jsonl"}} {
			e := harness.Invocation{Args: args, Fake: &harness.FakeInspector{Snapshot: s}}.Run(t)
			harness.WantCode(t, e, exit.OK)
			said, keys := c.piped, args[len(args)-1] == "keys"
			if printed := strings.Contains(e.Out, c.findings[0].ID); printed || keys {
				said = ""
			}
			if e.Err != said {
				t.Errorf("%q: stderr is %q, want %q", args, e.Err, said)
			}
		}
	}
}

func TestListGlobs(t *testing.T) {
	for _, c := range []struct {
		args, env, want []string
	}{
		{[]string{"ls"}, nil, nil},
		{[]string{"ls", "a*", "b*", "a*"}, nil, []string{"a*", "b*"}},
		{[]string{"ls", "--match", "m*", "--match", "n*"}, []string{"DLOCK_MATCH=x* y*"}, []string{"m*", "n*"}},
		{[]string{"--match", "m*", "ls", "a*"}, nil, []string{"a*"}},
		{[]string{"ls"}, []string{"DLOCK_MATCH=x*  y*"}, []string{"x*", "y*"}},
		{[]string{"ls", `"a\n*"`}, nil, []string{"a\n*"}},
		{[]string{"ls", "--all"}, nil, nil},
		{[]string{"ls", "--", "-n", `"q"`, "--help"}, nil, []string{"-n", `"q"`, "--help"}},
	} {
		e := harness.Invocation{Args: c.args, Env: c.env, Fake: &harness.FakeInspector{Snapshot: picture(1, nil)}}.Run(t)
		harness.WantCode(t, e, exit.OK)
		if fmt.Sprint(e.Settings.Look.Match) != fmt.Sprint(c.want) {
			t.Errorf("%q: match %q, want %q", c.args, e.Settings.Look.Match, c.want)
		}
		if all := slices.Contains(c.args, "--all"); e.Settings.Look.All != all {
			t.Errorf("%q: all is %v", c.args, !all)
		}
	}
}

func TestListRawKeys(t *testing.T) {
	s := harness.EveryKind()
	for _, args := range [][]string{{"ls", "-0"}, {"ls", "-o", "keys", "-0"}, {"-o", "keys", "ls", "--null"}} {
		e := harness.Invocation{Args: args, Fake: &harness.FakeInspector{Snapshot: s}}.Run(t)
		var want strings.Builder
		for _, l := range s.Locks {
			want.WriteString(l.ID.Key + "\x00")
		}
		if e.Out != want.String() {
			t.Errorf("%q: %q", args, e.Out)
		}
	}
	e := harness.Invocation{Args: []string{"ls", "-0", "-o", "json"}, Fake: &harness.FakeInspector{}}.Run(t)
	harness.WantCode(t, e, exit.Usage)
}

// inTwo is an inspector that hands its locks on in two parts.
type inTwo struct{ *harness.FakeInspector }

func (i inTwo) Stream(_ context.Context, emit func(time.Time, []*inspect.Lock) error) (inspect.Snapshot, error) {
	s := i.Snapshot
	half := len(s.Locks) / 2
	err := emit(s.At, s.Locks[:half])
	if err == nil {
		err = emit(s.At, s.Locks[half:])
	}
	s.Locks = nil
	return s, err
}

// A key that -0 cannot list does not keep those after it from being listed.
func TestRawKeysAfterAnUnlistableOne(t *testing.T) {
	var out, errs strings.Builder
	p := newProgram(nil, nil, &out, &errs)
	s := picture(1, []inspect.Lock{lockOf("lock:\x00", never, "t"), lockOf("lock:a", never, "t"), lockOf("lock:\x00\x00", never, "t"), lockOf("lock:b", never, "t")})
	p.Connect = func(*cmdutil.Factory, bool) (*cmdutil.Connection, error) {
		return &cmdutil.Connection{Inspector: inTwo{&harness.FakeInspector{Snapshot: s}}, Close: func() {}}, nil
	}
	code := p.main(t.Context(), []string{"ls", "-0"})
	if code != exit.Incomplete || out.String() != "lock:a\x00lock:b\x00" || !strings.Contains(errs.String(), "2 keys containing a NUL byte") {
		t.Errorf("exit code %d, %q, %s", code, out.String(), errs.String())
	}
}

type brokenWriter struct{ err error }

func (b brokenWriter) Write([]byte) (int, error) { return 0, b.err }

func TestClosedPipeIsQuiet(t *testing.T) {
	for _, command := range [][]string{{"ls"}, {"ls", "-o", "json"}, {"ls", "-o", "keys"}, {"get", "lock:orders:42"}, {"version"}} {
		fake := &harness.FakeInspector{Snapshot: harness.EveryKind()}
		if command[0] == "version" {
			fake = nil
		}
		e := harness.Invocation{Args: command, Fake: fake, Stdout: &brokenWriter{fmt.Errorf("write: %w", syscall.EPIPE)}}.Run(t)
		harness.WantCode(t, e, exit.BrokenPipe)
		harness.WantSilentStderr(t, e)
	}
	e := harness.Invocation{Args: []string{"ls"}, Fake: &harness.FakeInspector{Snapshot: harness.EveryKind()}, Stdout: &brokenWriter{syscall.ENOSPC}}.Run(t)
	harness.WantCode(t, e, exit.Failure)
	harness.WantSentence(t, e, "no space left")
}

func TestJSONLinesAreTheDocumentsLocks(t *testing.T) {
	doc := harness.Invocation{Args: []string{"ls", "-o", "json"}, Fake: &harness.FakeInspector{Snapshot: harness.EveryKind()}}.Run(t)
	lines := harness.Invocation{Args: []string{"ls", "-o", "jsonl"}, Fake: &harness.FakeInspector{Snapshot: harness.EveryKind()}}.Run(t)
	var parsed struct{ Locks []json.RawMessage }
	if err := json.Unmarshal([]byte(doc.Out), &parsed); err != nil {
		t.Fatal(err)
	}
	got := strings.Split(strings.TrimSuffix(lines.Out, "\n"), "\n")
	if len(got) != len(parsed.Locks) {
		t.Fatalf("%d lines for %d locks", len(got), len(parsed.Locks))
	}
	for i := range got {
		var compact bytes.Buffer
		if err := json.Compact(&compact, parsed.Locks[i]); err != nil {
			t.Fatal(err)
		}
		if compact.String() != got[i] {
			t.Errorf("line %d differs:\n%s\n%s", i+1, got[i], compact.String())
		}
	}
}
