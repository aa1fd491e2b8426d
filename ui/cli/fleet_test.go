package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/tui"
)

// deployed starts eu, which is read-only, and us, each with a password of its own. The
// profiles down and gone have no server, and denied and barred no password.
func deployed(t *testing.T) (env []string, eu, us *miniredis.Miniredis) {
	config := fmt.Sprintf("[profile.bare]\n[profile.down]\nnodes = ['redis://%s']\n[profile.gone]\nnodes = ['redis://%[1]s']\n", labtest.FreeAddr(t))
	start := func(name string) *miniredis.Miniredis {
		m := miniredis.RunT(t)
		m.RequireAuth("secret-" + name)
		for _, key := range []string{"lock:both", "lock:" + name} {
			if err := m.Set(key, "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"); err != nil {
				t.Fatal(err)
			}
			if key != "lock:us" {
				m.SetTTL(key, time.Hour)
			}
		}
		config += fmt.Sprintf("[profile.%s]\nnodes = ['redis://:secret-%[1]s@%s']\nread_only = %t\naudit = '%[1]s.audit'\n", name, m.Addr(), name == "eu")
		return m
	}
	eu, us = start("eu"), start("us")
	config += fmt.Sprintf("[profile.expired]\nnodes = ['redis://%s']\npassword_command = 'exit 1'\n", us.Addr())
	config += fmt.Sprintf("[profile.denied]\nnodes = ['redis://%s']\n[profile.barred]\nnodes = ['redis://%s']\n", eu.Addr(), us.Addr())
	name := filepath.Join(t.TempDir(), "config.toml")
	if err := os.WriteFile(name, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{"DLOCK_CONFIG=" + name, "DLOCK_TIMEOUT=30s"}, eu, us
}

func TestFleetCommands(t *testing.T) {
	t.Parallel()
	env, _, _ := deployed(t)
	for _, c := range []struct {
		line    string
		code    int
		pattern string
	}{
		{"eu,us ls", 0, `DEPLOYMENT.* us +lock:us .* eu +lock:both .* us +lock:both .* eu +lock:eu `},
		{"eu,us ls --match lock:u* -o jsonl", 0, `^{"deployment":"us","key":"lock:us"[^\n]*\n$`},
		{"eu,us ls lock:e* -o jsonl", 0, `^{"deployment":"eu","key":"lock:eu"[^\n]*\n$`},
		{"eu,us ls lock:e*,lokc:* -o jsonl", 0, `^{[^\n]*\ndlock: no lock matches lokc:\* in any deployment\n$`},
		{"down,eu ls -o json", 8, `"complete": false.*"deployment": "down".*"lock:eu".*dlock: down: no node reachable`},
		{"down,us ls --fail-on no-expiry", 9, `dlock: us: found 1 lock`},
		{"expired,eu ls", 8, `lock:eu.*dlock: expired: .*returned no password`},
		{"down,gone ls", 6, `^dlock: down: .*dlock: gone: `},
		{"down,gone watch", 6, `no node reachable.*no node reachable`},
		{"denied,barred ls", 7, `NOAUTH.*NOAUTH`},
		{"denied,barred watch", 7, `NOAUTH.*NOAUTH`},
		{"denied,down watch", 6, `no node reachable`},
		{"eu,us get lock:us", 0, `^== us ==\nlock:us\n`},
		{"eu,us get lock:none", 4, `no such lock`},
		{"eu,down get lock:none", 8, `down: no node reachable`},
		{"eu,us,down doctor", 9, `== down ==.*== us ==.*no-expiry.*== eu ==`},
		{"eu,us doctor -o json", 9, `"deployment": "us",\s+"id": "no-expiry"`},
		{"us,eu doctor --probe", 7, `^dlock: eu: .*nothing was sent`},
		{"eu,us ls -0", 2, `use -o jsonl`},
		{"eu,us release lock:us --if-no-expiry", 2, `^dlock: release works on one deployment[^\n]*\n$`},
		{"us,eu acquire x", 2, `one deployment`},
		{"eu,bare ls", 2, `bare has no nodes`},
		{"eu, ls", 2, `no such profile`},
		{"eu,us ls --node redis://" + labtest.FreeAddr(t), 2, `remove --node`},
	} {
		harness.WantPrinted(t, harness.Invocation{Args: strings.Fields("--profile " + c.line), Env: env}.Run(t), c.code, c.pattern)
	}

	saved := filepath.Join(t.TempDir(), "saved.json")
	if err := os.WriteFile(saved, []byte(harness.Invocation{Args: strings.Fields("ls --profile eu,us -o json"), Env: env}.Run(t).Out), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.WantPrinted(t, harness.Invocation{Args: []string{"ls", "--from", saved}}.Run(t), 0, ` us +lock:us .* eu +lock:eu `)
}

func TestFleetDocumentsFollowTheirSchemas(t *testing.T) {
	t.Parallel()
	env, _, _ := deployed(t)
	for line, name := range map[string]string{"ls": "ls", "get lock:both": "ls", "doctor": "doctor"} {
		args := append(strings.Fields(line), "--profile", "eu,us,down", "-o", "json")
		harness.WantJSON(t, name, harness.Invocation{Args: args, Env: env}.Run(t).Out)
	}
}

func TestFleetIsGuardedAndRecordedOneByOne(t *testing.T) {
	t.Parallel()
	env, eu, us := deployed(t)
	folder := filepath.Join(t.TempDir(), "incident")
	// Tries to release lock:both, and then watches the other locks go.
	release := func(ctx context.Context, s tui.Source, m *miniredis.Miniredis, last string, allowed bool) {
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		read, _ := s.Get(ctx, "lock:both")
		plan, err := inspect.PlanRelease(*read.Locks[0], read.Locks[0].Owners[0].Token)
		s.Execute(ctx, plan, false)
		if err != nil || m.Exists("lock:both") == allowed {
			t.Errorf("allowed %t, and the key exists %[1]t: %v", allowed, err)
		}
		_ = s.Watch(ctx, func(s inspect.Snapshot) { // it ends with ctx
			if len(s.Locks) > 0 && s.Complete {
				m.FlushAll()
			}
			// The release of lock:both can arrive in an earlier snapshot.
			if slices.ContainsFunc(s.Events, func(e inspect.Event) bool { return e.Kind == inspect.Released && e.Key == last }) {
				stop()
			}
		})
	}
	e := harness.Invocation{Args: []string{"--profile", "eu,us", "--interval", "100ms", "--record", folder}, Env: env, InTTY: true, OutTTY: true,
		TUI: func(ctx context.Context, c tui.Config, s tui.Source) error {
			if o := c.Others[0].Config; c.ReadOnly == "" || o.ReadOnly != "" || o.Deployment != "us" {
				t.Errorf("eu is read-only by %q, %s by %q", c.ReadOnly, o.Deployment, o.ReadOnly)
			}
			release(ctx, c.Others[0].Source, us, "lock:us", true)
			release(ctx, s, eu, "lock:eu", false)
			return nil
		}}.Run(t)
	harness.WantCode(t, e, 0)
	audit, err := os.ReadFile(filepath.Join(filepath.Dir(strings.TrimPrefix(env[0], "DLOCK_CONFIG=")), "us.audit"))
	if !strings.Contains(string(audit), `"deployment":"us"`) {
		t.Errorf("the audit file has %s: %v", audit, err)
	}
	harness.WantPrinted(t, harness.Invocation{Args: []string{"watch", "--from", folder, "--event", "released"}}.Run(t), 0,
		`^us .*lock:us.*\neu .*lock:eu`)
	harness.WantPrinted(t, harness.Invocation{Args: []string{"replay", folder, "--export", "-"}}.Run(t), 0,
		`# Locks: eu in incident.*# Locks: us in incident`)
}

func TestFleetExport(t *testing.T) {
	env, _, _ := deployed(t)
	x := exportWith(t, env[0], "DLOCK_PROFILE=down,us")
	x.await(`dlock_snapshot_blind{deployment="us"} 0`)
	x.await(`dlock_nodes_up{deployment="down"} 0`)
	for _, path := range []string{"/readyz", "/locks"} { // these follow the metrics by a moment
		for code := 0; code != 200; {
			code, _ = x.get(path)
		}
	}
	x.want("/readyz?deployment=down", 503)
	x.want("/readyz?deployment=none", 404)
	x.want("/locks", 200, `"deployment": "down"`, `"lock:us"`)
	exportWith(t, env[0], "DLOCK_PROFILE=eu").await(`dlock_nodes_up{deployment="eu"} 1`)
}
