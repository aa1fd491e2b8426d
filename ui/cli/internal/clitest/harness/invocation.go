package harness

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"dlock/ui/cli/internal/audit"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/democmd"
	"dlock/ui/cli/internal/livecmd"
	"dlock/ui/internal/settings"
	"dlock/ui/tui"
)

// Invocation is one run of the command line against a fake.
type Invocation struct {
	Args   []string
	Env    []string
	Stdin  string
	Fake   *FakeInspector
	Stdout io.Writer // captured when nil

	// The streams that are terminals, and how wide.
	InTTY, OutTTY, ErrTTY bool
	Width                 int

	TUI  livecmd.Runner
	Demo democmd.Starter
	Ctx  context.Context

	Secret string // what is typed when a password is asked for
}

// Result is the exit code and the output of one run.
type Result struct {
	Code     int
	Out, Err string
	Settings settings.Settings // at the end of the run
	ReadOnly []bool            // how each connection was opened
	Prompts  []string          // of the passwords that were requested
}

func (inv Invocation) Run(t *testing.T) Result {
	t.Helper()
	var out, errs bytes.Buffer
	var end Result
	stdin := strings.NewReader(inv.Stdin)
	var stdout io.Writer = &out
	if inv.Stdout != nil {
		stdout = inv.Stdout
	}
	env := inv.Env
	if inv.OutTTY {
		// A terminal needs TERM. The test's own value overrides this one.
		env = append([]string{"TERM=xterm"}, env...)
	}
	p := NewProgram(env, stdin, stdout, &errs)
	p.Now = func() time.Time { return clitest.Now }
	p.Identity = func() audit.Identity { return audit.Identity{Name: "alice@bastion", Sudo: ""} }
	p.Terminal = func(stream any) (int, bool) {
		switch stream {
		case any(stdin):
			return inv.Width, inv.InTTY
		case any(stdout):
			return inv.Width, inv.OutTTY
		default:
			return inv.Width, inv.ErrTTY
		}
	}
	connect := p.Connect
	p.Connect = func(f *cmdutil.Factory, readOnly bool) (*cmdutil.Connection, error) {
		// The real code validates the URLs; only the inspector is a fake.
		nodes, err := connect(f, readOnly)
		if err != nil {
			return nil, err
		}
		defer nodes.Close()
		end.ReadOnly = append(end.ReadOnly, readOnly)
		fake := inv.Fake
		if fake == nil {
			fake = &FakeInspector{}
		}
		return &cmdutil.Connection{Inspector: fake, Addrs: nodes.Addrs, Close: func() { fake.Closed++ }}, nil
	}
	p.ReadSecret = func(_ context.Context, prompt string) (string, error) {
		end.Prompts = append(end.Prompts, prompt)
		return inv.Secret, nil
	}
	p.RunTUI = func(context.Context, tui.Config, tui.Source) error {
		t.Error("the live view was started")
		return nil
	}
	if inv.TUI != nil {
		p.RunTUI = inv.TUI
	}
	if inv.Demo != nil {
		p.demo = inv.Demo
	}
	ctx := inv.Ctx
	if ctx == nil {
		ctx = t.Context()
	}
	end.Code = p.Main(ctx, inv.Args)
	end.Out = out.String()
	end.Err = errs.String()
	end.Settings = p.Settings
	if inv.Fake != nil && inv.Fake.Closed != len(end.ReadOnly) {
		t.Errorf("%d connections were opened and %d closed", len(end.ReadOnly), inv.Fake.Closed)
	}
	return end
}
