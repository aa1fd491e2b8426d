package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

func TestReleaseResults(t *testing.T) {
	const (
		rel, gone, chg  = inspect.OutReleased, inspect.OutAlreadyGone, inspect.OutChanged
		back, ref, nope = inspect.OutCameBack, inspect.OutRefused, inspect.OutNotReached
	)
	for _, c := range []struct {
		name  string
		do    func(inspect.Plan) inspect.Result
		code  int
		words []string
	}{
		{"everywhere", harness.Outcomes(rel, true, rel, rel, rel), exit.OK, []string{"lock:a: released. The lock is free.", "n1  deleted"}},
		{"one had nothing", harness.Outcomes(rel, true, rel, rel, gone), exit.OK, []string{"n3  already gone"}},
		{"one down", harness.Outcomes(rel, true, rel, rel, nope), exit.Incomplete, []string{"n3  not reached: connection refused; the key there expires within 12.0s"}},
		{"one refuses", harness.Outcomes(rel, true, rel, rel, ref), exit.Incomplete, []string{"n3  refused: NOPERM", "no TTL"}},
		{"still blocked", harness.Outcomes(rel, false, rel, chg, chg), exit.OK, []string{"It is not free yet: too many nodes still have"}},
		{"free for one", func(inspect.Plan) inspect.Result {
			return inspect.Result{Outcome: rel, Reserved: "only b\x1b can take it", Nodes: []inspect.NodeOutcome{{Node: "n1", Outcome: rel}}}
		}, exit.OK, []string{`lock:a: released. It is not free for all clients: only b\x1b can take it`}},
		{"gone", harness.Outcomes(gone, true, gone, gone, gone), exit.NotThere, []string{"lock:a: already gone"}},
		{"changed", harness.Outcomes(chg, false, chg, chg, chg), exit.NotThere, []string{"different holder, not released"}},
		{"back", harness.Outcomes(back, false, back, back, back), exit.NotThere, []string{"the same token is back", "unless a failover"}},
		{"refused", harness.Outcomes(ref, false, ref, ref, ref), exit.Refused, []string{"lock:a: refused"}},
		{"none reached", harness.Outcomes(nope, false, nope, nope, nope), exit.NoNode, []string{"not reached"}},
		{"too few reached", harness.Outcomes(nope, false, gone, nope, nope), exit.Incomplete, []string{"not reached"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			fake := &harness.FakeInspector{Snapshot: picture(3, []inspect.Lock{lockOf("lock:a", in(1e9), tokenA, tokenA, tokenA)}), OnExecute: c.do}
			e := harness.Invocation{Args: []string{"release", "lock:a", "--token", tokenA, "--audit", "none"}, Fake: fake}.Run(t)
			harness.WantCode(t, e, c.code)
			harness.WantSilentStderr(t, e)
			for _, w := range c.words {
				if !strings.Contains(e.Out, w) {
					t.Errorf("stdout lacks %q:\n%s", w, e.Out)
				}
			}
			if len(fake.Executed) != 1 || fake.Dry[0] || e.ReadOnly[0] {
				t.Errorf("executed %d, dry %v, read-only %v", len(fake.Executed), fake.Dry, e.ReadOnly)
			}
		})
	}
}

// Whoever mistakes a pattern or the name of a job for a key is told.
func TestReleaseOfWhatIsNoKey(t *testing.T) {
	for key, words := range map[string]string{"deploy": "no such key", "lock:a*": "to release by pattern", "lock:a": "no such key"} {
		s := picture(3, []inspect.Lock{lockOf(key, inspect.Expiry{}, "", "", "")})
		e := harness.Invocation{Args: []string{"release", key, "--if-no-expiry", "--audit", "none"}, Fake: &harness.FakeInspector{Snapshot: s}}.Run(t)
		harness.WantCode(t, e, exit.NotThere)
		if !strings.Contains(e.Out, words) {
			t.Errorf("%s: %s", key, e.Out)
		}
	}
}

// What a node does not have is not gone if the node may lack keys that there are.
func TestNotSeenIsNotGone(t *testing.T) {
	gone := lockOf("lock:a", inspect.Expiry{}, "", "", "")
	for _, c := range []struct {
		partial string
		code    int
		words   string
	}{
		{"", exit.NotThere, "lock:a: no such key: it is already gone, or the name is wrong\n"},
		{"is still loading its data", exit.Incomplete, "already gone or not visible: n2 is still loading its data\n"},
	} {
		s := picture(3, []inspect.Lock{gone})
		s.Target.Nodes[1].Partial = c.partial
		e := harness.Invocation{Args: []string{"release", "lock:a", "--token", "t", "--audit", "none"}, Fake: &harness.FakeInspector{Snapshot: s}}.Run(t)
		harness.WantCode(t, e, c.code)
		if !strings.Contains(e.Out, c.words) {
			t.Errorf("%q: %s", c.partial, e.Out)
		}
	}
}

func TestReadOnlyReleasesNothing(t *testing.T) {
	for _, c := range []struct {
		args, env []string
		word      string
	}{
		{[]string{"--read-only"}, nil, "--read-only"},
		{nil, []string{"DLOCK_READ_ONLY=1"}, "DLOCK_READ_ONLY"},
	} {
		state := t.TempDir()
		fake := &harness.FakeInspector{}
		e := harness.Invocation{
			Args: append(c.args, "release", "lock:a", "--token", "t"), Env: append(c.env, "XDG_STATE_HOME="+state), Fake: fake,
		}.Run(t)
		harness.WantCode(t, e, exit.Refused)
		harness.WantSentence(t, e, "rejected by "+c.word, "nothing was sent")
		if len(e.ReadOnly) != 0 || len(fake.Executed) != 0 {
			t.Error("it went to the nodes")
		}
	}
}

func TestDryRunSendsNothing(t *testing.T) {
	state := t.TempDir()
	for _, args := range [][]string{{"--token", "t"}, {}, {"--token", "t", "--read-only"}} {
		fake := &harness.FakeInspector{Snapshot: picture(3, []inspect.Lock{lockOf("lock:a", in(1e9), "t", "t", "t")})}
		e := harness.Invocation{Args: append([]string{"release", "lock:a", "--dry-run"}, args...), Env: []string{"XDG_STATE_HOME=" + state}, Fake: fake}.Run(t)
		harness.WantCode(t, e, exit.OK)
		harness.WantSilentStderr(t, e)
		if !strings.Contains(e.Out, "lock:a: dry run, nothing was sent") || !e.ReadOnly[0] {
			t.Errorf("read-only %v: %s", e.ReadOnly, e.Out)
		}
		if len(fake.Dry) != 1 || !fake.Dry[0] {
			t.Errorf("dry runs: %v", fake.Dry)
		}
	}
	if left, _ := os.ReadDir(state); len(left) != 0 {
		t.Error("a dry run was recorded")
	}
}

func TestReleasePrompt(t *testing.T) {
	held := lockOf("lock:orders:42", in(8*time.Second), tokenA, tokenA, tokenA)
	held.Findings = []inspect.Finding{{ID: "stuck", Severity: inspect.Medium, Text: "held for 11m", Advice: "find its holder"}}
	s := picture(3, []inspect.Lock{held})
	for _, c := range []struct {
		answer   string
		released bool
	}{
		{"42\n", true}, {"  42 \r\n", true}, {"42", true},
		{"y\n", false}, {"yes\n", false}, {"\n", false}, {"43\n", false}, {"", false},
	} {
		fake := &harness.FakeInspector{Snapshot: s}
		e := harness.Invocation{
			Args: []string{"release", "lock:orders:42", "--audit", "none", "--color", "never"}, Stdin: c.answer, Fake: fake,
			InTTY: true, ErrTTY: true, Width: 100,
		}.Run(t)
		if got := len(fake.Executed) == 1; got != c.released {
			t.Errorf("%q: released %v", c.answer, got)
		}
		if c.released {
			harness.WantCode(t, e, exit.OK)
		} else {
			harness.WantCode(t, e, exit.NotThere)
			if !strings.HasSuffix(e.Err, "\n") || !strings.Contains(e.Err, "nothing was released") || e.Out != "" {
				t.Errorf("%q: %q", c.answer, e.Err)
			}
		}
		if c.answer == "42\n" {
			golden.RequireEqual(t, []byte(e.Err))
		}
	}
}

func TestPromptShowsTheLocksOnASmallTerminal(t *testing.T) {
	var locks []inspect.Lock
	var keys []string
	for _, key := range []string{"lock:a", "lock:b", "lock:c"} {
		locks, keys = append(locks, lockOf(key, never, tokenA, tokenA, tokenA, tokenA, tokenA)), append(keys, key)
		args := append([]string{"release", "--audit", "none", "--color", "never"}, keys...)
		e := harness.Invocation{Args: args, Stdin: "\n", Fake: &harness.FakeInspector{Snapshot: picture(5, locks)}, InTTY: true, ErrTTY: true, Width: 80}.Run(t)
		lines := strings.Split(e.Err, "\n")
		lines = lines[max(0, len(lines)-12):] // half a screen, since long lines wrap
		for _, key := range keys {
			if !slices.ContainsFunc(lines, func(l string) bool { return strings.Contains(l, key) && strings.Contains(l, "HELD") }) {
				t.Errorf("the state of %s is not shown at the prompt:\n%s", key, e.Err)
			}
		}
	}
}

// What the question shows is an answer, quotes included.
func TestAnswerAsItIsShown(t *testing.T) {
	for _, key := range []string{"lock:a", "lock:a b", `lock:a"b`, `lock:a\b`, "lock:-n", "lock:a\nb"} {
		s := picture(1, []inspect.Lock{lockOf(key, never, "t oken")})
		ask := func(answer string) (harness.Result, int) {
			fake := &harness.FakeInspector{Snapshot: s}
			e := harness.Invocation{Args: []string{"release", "--audit", "none", "--color", "never", "--", key}, Stdin: answer, Fake: fake, InTTY: true, ErrTTY: true, Width: 100}.Run(t)
			return e, len(fake.Executed)
		}
		e, _ := ask("\n")
		_, question, _ := strings.Cut(e.Err, "\nType ")
		shown, _, _ := strings.Cut(question, " to release it")
		if _, released := ask(shown + "\n"); released != 1 {
			t.Errorf("%q: %s is no answer", key, shown)
		}
	}
}

// hangingTerminal cancels as soon as somebody reads from it, and never answers.
type hangingTerminal struct {
	cancel func()
	closed chan struct{}
}

func (h hangingTerminal) Read([]byte) (int, error) {
	h.cancel()
	<-h.closed
	return 0, os.ErrClosed
}

func TestPromptEndsWithTheContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	closed := make(chan struct{})
	defer close(closed)
	var out, errs bytes.Buffer
	p := newProgram([]string{"DLOCK_AUDIT=none"}, hangingTerminal{cancel, closed}, &out, &errs)
	p.Terminal = func(any) (int, bool) { return 80, true }
	fake := &harness.FakeInspector{Snapshot: picture(1, []inspect.Lock{lockOf("lock:a", in(1e9), "t")})}
	p.Connect = func(*cmdutil.Factory, bool) (*cmdutil.Connection, error) {
		return &cmdutil.Connection{Inspector: fake, Close: func() {}}, nil
	}
	if code := p.main(ctx, []string{"release", "lock:a"}); code != exit.Interrupted {
		t.Errorf("exit code %d: %s", code, errs.String())
	}
	if len(fake.Executed) != 0 {
		t.Error("released without an answer")
	}
}

func TestSeveralKeys(t *testing.T) {
	t.Parallel()
	locks := []inspect.Lock{
		lockOf("lock:a", never, "t", "t", "t"),
		lockOf("lock:b", in(5*time.Second), "u", "u", "u"),
		lockOf("lock:c", never, "v", "v", "v"),
	}
	args := []string{"release", "lock:a", "lock:b", "lock:missing", "lock:c", "--if-no-expiry", "--audit", "none", "--color", "never"}
	for _, c := range []struct {
		name     string
		more     []string
		tty      bool
		stdin    string
		released int
		code     int
	}{
		{"asked", nil, true, "2\n", 2, exit.NotThere},
		{"declined", nil, true, "3\n", 0, exit.NotThere},
		{"not asked", []string{"--yes"}, false, "", 2, exit.NotThere},
		{"dry", []string{"--dry-run"}, false, "", 2, exit.NotThere},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel() // each waits for a renewal
			fake := &harness.FakeInspector{Snapshot: picture(3, locks)}
			e := harness.Invocation{Args: append(args, c.more...), Stdin: c.stdin, InTTY: c.tty, ErrTTY: c.tty, Fake: fake}.Run(t)
			harness.WantCode(t, e, c.code)
			if len(fake.Executed) != c.released {
				t.Errorf("executed %d", len(fake.Executed))
			}
			// What was matched is listed before anything is done.
			for _, w := range []string{"lock:a", "lock:b", "no: it has a TTL and expires in 5.0s", "lock:missing", "no: no such key"} {
				if !strings.Contains(e.Err, w) {
					t.Errorf("the list lacks %q:\n%s", w, e.Err)
				}
			}
		})
	}
}

func TestAuditFile(t *testing.T) {
	state := t.TempDir()
	secretToken := "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	locks := []inspect.Lock{lockOf("lock:\xff", never, secretToken, secretToken, secretToken)}
	release := func(token string, do func(inspect.Plan) inspect.Result) {
		t.Helper()
		harness.Invocation{
			Args: []string{"release", `"lock:\xff"`, "--token", token, "--reason", "INC-1\u202e\n"}, Env: []string{"XDG_STATE_HOME=" + state},
			Fake: &harness.FakeInspector{Snapshot: picture(3, locks), OnExecute: do},
		}.Run(t)
	}
	release(secretToken, harness.Outcomes(inspect.OutReleased, true, inspect.OutReleased, inspect.OutReleased, inspect.OutNotReached))
	release("somebody-else", nil)

	file := filepath.Join(state, "dlock", "audit.jsonl")
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	checkPrintable(t, string(raw))
	if strings.Contains(string(raw), secretToken) || strings.Contains(string(raw), "somebody-else") {
		t.Errorf("the token stands in the audit file: %s", raw)
	}
	if runtime.GOOS != "windows" {
		for name, want := range map[string]os.FileMode{file: 0o600, filepath.Dir(file): 0o700 | os.ModeDir} {
			if info, err := os.Stat(name); err != nil || info.Mode() != want {
				t.Errorf("%s: %v %v, want %v", name, info.Mode(), err, want)
			}
		}
	}
	lines := strings.Split(strings.TrimSuffix(string(raw), "\n"), "\n")
	if len(lines) != 3 {
		t.Fatalf("%d lines: %s", len(lines), raw)
	}
	var before, first, second map[string]any
	for i, to := range []*map[string]any{&before, &first, &second} {
		if err := json.Unmarshal([]byte(lines[i]), to); err != nil {
			t.Fatal(err)
		}
	}
	if before["outcome"] != "sending" || before["attempt"] == nil || before["attempt"] != first["attempt"] || before["token_sha256"] != first["token_sha256"] || len(before["nodes"].([]any)) != 3 {
		t.Errorf("the line before: %v", before)
	}
	for field, want := range map[string]any{
		"schema": 1.0, "at": "2026-03-04T05:06:07.089Z", "operator": "alice@bastion", "sudo_user": nil, "dlock": version(),
		"command": "release", "key": "lock:sha256:a8100ae6aa1940d0", "key_b64": nil, "library": "unknown", "owner": nil,
		"token_sha256": tokenSHA256(secretToken), "reason": "INC-1\u202e\n", "outcome": "released", "detail": nil, "freed": true, "took_ms": 12.0,
	} {
		if first[field] != want {
			t.Errorf("%s is %v, want %v", field, first[field], want)
		}
	}
	nodes := first["nodes"].([]any)
	if len(nodes) != 3 || nodes[2].(map[string]any)["detail"] != "connection refused" || nodes[2].(map[string]any)["expires_in_ms"] != 12000.0 {
		t.Errorf("nodes: %v", nodes)
	}
	if second["attempt"] != nil || second["outcome"] != string(inspect.OutChanged) || second["freed"] != nil || second["token_sha256"] != nil {
		t.Errorf("an attempt that was not sent: %v", second)
	}
}

func TestNoAuditNoRelease(t *testing.T) {
	for _, c := range []struct{ args, env []string }{
		{[]string{"--audit", filepath.Join(t.TempDir(), "no", "dir")}, nil},
		{nil, nil}, // no HOME
	} {
		fake := &harness.FakeInspector{Snapshot: picture(1, []inspect.Lock{lockOf("lock:a", in(1e9), "t")})}
		e := harness.Invocation{Args: append(c.args, "release", "lock:a", "--token", "t"), Env: c.env, Fake: fake}.Run(t)
		harness.WantCode(t, e, exit.Failure)
		harness.WantSentence(t, e, "nothing was released", "--audit none")
		if len(fake.Executed) != 0 {
			t.Error("released without a record")
		}
	}
}

// A reader that goes away must not stop a release half-way.
func TestReleaseGoesOnWithoutAReader(t *testing.T) {
	locks := []inspect.Lock{lockOf("lock:a", never, "t"), lockOf("lock:b", never, "t")}
	fake := &harness.FakeInspector{Snapshot: picture(1, locks)}
	e := harness.Invocation{
		Args: []string{"release", "lock:a", "lock:b", "--token", "t", "--yes", "--audit", "none"}, Fake: fake,
		Stdout: &brokenWriter{syscall.EPIPE},
	}.Run(t)
	if len(fake.Executed) != 2 || e.Code != exit.OK {
		t.Errorf("released %d, exit code %d", len(fake.Executed), e.Code)
	}
}

func TestInterruptBetweenReleases(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var locks []inspect.Lock
	args := []string{"release", "--token", "t", "--yes", "--audit", "none"}
	const concurrent = 1000 // releases that are under way at once
	for i := range concurrent + 50 {
		locks = append(locks, lockOf(fmt.Sprintf("lock:%d", i), never, "t"))
		args = append(args, locks[i].ID.Key)
	}
	fake := &harness.FakeInspector{Snapshot: picture(1, locks)}
	fake.OnExecute = func(inspect.Plan) inspect.Result {
		cancel()
		return inspect.Result{Outcome: inspect.OutReleased, Freed: true}
	}
	e := harness.Invocation{Args: args, Fake: fake, Ctx: ctx}.Run(t)
	harness.WantCode(t, e, exit.Interrupted)
	// What was begun is finished and said, and nothing more is begun.
	n := len(fake.Executed)
	if n < 1 || n > concurrent {
		t.Errorf("executed %d", n)
	}
	for _, words := range []string{fmt.Sprintf(" %d released", n), fmt.Sprintf(" %d not released", len(locks)-n), ": not released: interrupted before anything was sent"} {
		if !strings.Contains(e.Out, words) {
			t.Errorf("not %q: %s", words, e.Out)
		}
	}
}

// A token that was given may have been seen under another holder, if it is a
// word; who can be asked is.
func TestAWordAsTokenIsAskedAbout(t *testing.T) {
	for _, c := range []struct {
		token string
		more  []string
		tty   bool
		sent  int
	}{
		{"nightly-backup", nil, true, 0},
		{"nightly-backup", []string{"--yes"}, true, 1},
		{"nightly-backup", nil, false, 0},
		{"nightly-backup", []string{"--yes"}, false, 1},
		{tokenA, nil, true, 1},
	} {
		fake := &harness.FakeInspector{Snapshot: picture(3, []inspect.Lock{lockOf("lock:a", in(5*time.Second), c.token, c.token, c.token)})}
		args := append([]string{"release", "lock:a", "--token", c.token, "--audit", "none"}, c.more...)
		e := harness.Invocation{Args: args, Stdin: "\n", InTTY: c.tty, ErrTTY: c.tty, Fake: fake}.Run(t)
		if len(fake.Executed) != c.sent {
			t.Errorf("%v on a terminal %v: %d sent: %s", args, c.tty, len(fake.Executed), e.Err)
		}
	}
}
