package cli

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/audit"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/democmd"
	"dlock/ui/cli/internal/livecmd"
	"dlock/ui/settings"
	"dlock/ui/tui"
)

// invocation is one run of the command line against a fake.
type invocation struct {
	args   []string
	env    []string
	stdin  string
	fake   *fakeInspector
	stdout io.Writer // captured when nil

	// The streams that are terminals, and how wide.
	inTTY, outTTY, errTTY bool
	width                 int

	tui  livecmd.Runner
	demo democmd.Starter
	ctx  context.Context

	secret string // what is typed when a password is asked for
}

type ending struct {
	code     int
	out, err string
	settings settings.Settings // as they stood at the end
	readOnly []bool            // how each connection was opened
	prompts  []string          // what was asked for
}

func (inv invocation) run(t *testing.T) ending {
	t.Helper()
	var out, errs bytes.Buffer
	var end ending
	stdin := strings.NewReader(inv.stdin)
	var stdout io.Writer = &out
	if inv.stdout != nil {
		stdout = inv.stdout
	}
	env := inv.env
	if inv.outTTY {
		// A terminal comes with a name; a test that gives one prevails.
		env = append([]string{"TERM=xterm"}, env...)
	}
	p := newProgram(env, stdin, stdout, &errs)
	p.Now = func() time.Time { return fixedNow }
	p.Identity = func() audit.Identity { return audit.Identity{Name: "alice@bastion", Sudo: ""} }
	p.Terminal = func(stream any) (int, bool) {
		switch stream {
		case any(stdin):
			return inv.width, inv.inTTY
		case any(stdout):
			return inv.width, inv.outTTY
		default:
			return inv.width, inv.errTTY
		}
	}
	connect := p.Connect
	p.Connect = func(readOnly bool) (*cmdutil.Connection, error) {
		// The URLs are judged for real; only what answers is a fake.
		nodes, err := connect(readOnly)
		if err != nil {
			return nil, err
		}
		defer nodes.Close()
		end.readOnly = append(end.readOnly, readOnly)
		fake := inv.fake
		if fake == nil {
			fake = &fakeInspector{}
		}
		return &cmdutil.Connection{Inspector: fake, Addrs: nodes.Addrs, Close: func() { fake.closed++ }}, nil
	}
	p.ReadSecret = func(_ context.Context, prompt string) (string, error) {
		end.prompts = append(end.prompts, prompt)
		return inv.secret, nil
	}
	p.runTUI = func(context.Context, tui.Config, tui.Source) error {
		t.Error("the live view was started")
		return nil
	}
	if inv.tui != nil {
		p.runTUI = inv.tui
	}
	if inv.demo != nil {
		p.demo = inv.demo
	}
	ctx := inv.ctx
	if ctx == nil {
		ctx = t.Context()
	}
	end.code = p.main(ctx, inv.args)
	end.out, end.err, end.settings = out.String(), errs.String(), p.Settings
	if inv.fake != nil && inv.fake.closed != len(end.readOnly) {
		t.Errorf("%d connections were opened and %d closed", len(end.readOnly), inv.fake.closed)
	}
	return end
}

// fakeInspector answers with what it was given.
type fakeInspector struct {
	cmdutil.Inspector // nil: a method that a test did not expect panics
	snapshot          inspect.Snapshot
	err               error
	execute           func(inspect.Plan) inspect.Result
	onLook            func()
	// later is what a Get answers from the second on, nil for the same.
	later *inspect.Snapshot
	// scripting is what is found out about scripts.
	scripting []inspect.NodeFinding
	// watch plays a Watch, until it returns.
	watch func(ctx context.Context, emit func(inspect.Snapshot)) error

	mu       sync.Mutex
	asked    [][]string
	executed []inspect.Plan
	dry      []bool
	closed   int
}

func (f *fakeInspector) Stream(ctx context.Context, emit func(time.Time, []*inspect.Lock) error) (inspect.Snapshot, error) {
	s, err := f.Look(ctx)
	locks := s.Locks
	s.Locks = nil
	if emitErr := emit(s.At, locks); emitErr != nil {
		return s, emitErr
	}
	return s, err
}

func (f *fakeInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	if f.onLook != nil {
		f.onLook()
	}
	return f.snapshot, f.err
}

func (f *fakeInspector) Get(ctx context.Context, keys ...string) (inspect.Snapshot, error) {
	f.mu.Lock()
	f.asked = append(f.asked, keys)
	again := len(f.asked) > 1
	f.mu.Unlock()
	if f.onLook != nil {
		f.onLook()
	}
	if again && f.later != nil {
		return *f.later, f.err
	}
	return f.snapshot, f.err
}

func (f *fakeInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	return f.watch(ctx, emit)
}

func (f *fakeInspector) Execute(_ context.Context, p inspect.Plan, dryRun bool) inspect.Result {
	f.mu.Lock()
	f.executed = append(f.executed, p)
	f.dry = append(f.dry, dryRun)
	f.mu.Unlock()
	if dryRun {
		return inspect.Result{Plan: p, DryRun: true, Outcome: inspect.OutNotSent, At: fixedNow}
	}
	r := inspect.Result{Plan: p, Outcome: inspect.OutReleased, Freed: true, At: fixedNow, Took: 12 * time.Millisecond}
	if f.execute != nil {
		r = f.execute(p)
		r.Plan, r.At = p, fixedNow
	}
	return r
}

func (f *fakeInspector) Guard(context.Context, ...string) *inspect.Guard { return nil }

func (f *fakeInspector) Written(context.Context, *inspect.Guard) map[string]inspect.Change {
	return nil
}

func (f *fakeInspector) Scripting(context.Context, inspect.Target) []inspect.NodeFinding {
	return f.scripting
}

func wantCode(t *testing.T, e ending, code int) {
	t.Helper()
	if e.code != code {
		t.Errorf("exit code %d, want %d\nstdout: %s\nstderr: %s", e.code, code, e.out, e.err)
	}
}

func wantSilentStderr(t *testing.T, e ending) {
	t.Helper()
	if e.err != "" {
		t.Errorf("stderr is not empty: %q", e.err)
	}
}

// wantSentence checks that standard error is one line of ours with the words.
func wantSentence(t *testing.T, e ending, words ...string) {
	t.Helper()
	if !strings.HasPrefix(e.err, "dlock: ") || strings.Count(e.err, "\n") != 1 || !strings.HasSuffix(e.err, "\n") {
		t.Errorf("stderr is not one sentence: %q", e.err)
	}
	for _, w := range words {
		if !strings.Contains(e.err, w) {
			t.Errorf("stderr does not say %q: %q", w, e.err)
		}
	}
}

func newRedactor(urls []string, password string) node.Secrets {
	return settings.Access{Nodes: urls, Password: password}.Secrets()
}

// tokenSHA256 is what stands for a token in the audit file, and for a hidden value.
func tokenSHA256(token string) string {
	sum := sha256.Sum256([]byte(token))
	return hex.EncodeToString(sum[:8])
}
