package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/testdata/ostest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/democmd"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

func TestHeadlessDemo(t *testing.T) {
	args := []string{"demo", "--headless", "--duration", "1ms", "--nodes", "2", "--workers", "4", "--resources", "3", "--kind", "embedded", "--ttl", "6s", "--seed", "7"}
	for _, c := range []struct {
		name string
		more []string
		d    *harness.FakeDemo
		code int
	}{
		{"text", nil, harness.FinishedDemo(), exit.OK},
		{"json", []string{"-o", "json"}, harness.FinishedDemo(), exit.OK},
		{"broken", nil, harness.FinishedDemo("redlock promises something", "and another thing"), exit.Trouble},
		{"ended by itself", nil, &harness.FakeDemo{FinishErr: errors.New("a worker panicked")}, exit.Failure},
		{"not stopped", nil, &harness.FakeDemo{StopErr: errors.New("n1 is a zombie")}, exit.Failure},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got demo.Config
			e := harness.Invocation{
				Args: append(args, c.more...),
				Demo: func(_ context.Context, conf demo.Config) (democmd.Demo, error) { got = conf; return c.d, nil },
			}.Run(t)
			harness.WantCode(t, e, c.code)
			if want := (demo.Config{Nodes: 2, Workers: 4, Resources: 3, Kind: lab.Embedded, TTL: 6 * time.Second, Seed: 7, Scenario: "contention", Mode: demo.Redlock}); got != want {
				t.Errorf("config %+v", got)
			}
			if c.d.Stopped != 1 {
				t.Errorf("stopped %d times", c.d.Stopped)
			}
			switch c.name {
			case "text":
				want := `contention for 10.0s: 2 embedded nodes, 4 workers, 3 locks, SQLite 3, TTL 6s, seed 7
                                 none  redlock+fence
operations                        100             20
ops/s                              20              4
wait p50                          5µs         12.0ms
contended operations                .             45
two in critical section             7              .
lost updates                        4              .
  oversold                          3              .
rejected by fencing token           .              1
locks lost while held               .              1
attempts without a quorum           .              6
redlock+fence: slowed by n1: n1 was late
redlock+fence: its guarantee does not cover evict
events:
     2.0s  kill n2

Checker's verdict for none: two workers were in one critical section 7 times,
  and the database lost 4 updates.
Checker's verdict for redlock+fence: no two workers were ever in one critical
  section.
`
				if e.Out != want {
					t.Errorf("%s", e.Out)
				}
			case "json":
				var tally demoJSON
				if err := json.Unmarshal([]byte(e.Out), &tally); err != nil {
					t.Fatal(err)
				}
				if tally.Grants != 120 || tally.DurationMS != 10_000 || tally.Nodes[1].State != "down" || tally.Schema != 1 || len(tally.Modes) != 2 ||
					tally.Modes[0].Oversold != 3 || tally.Modes[0].PerSecond != 20 || tally.Modes[1].Refused != 1 || tally.Events[0].MS != 2000 {
					t.Errorf("%+v", tally)
				}
			case "broken":
				harness.WantSentence(t, e, "redlock promises something; and another thing")
			case "ended by itself":
				harness.WantSentence(t, e, "a worker panicked")
			case "not stopped":
				harness.WantSentence(t, e, "n1 is a zombie")
			}
		})
	}
}

func TestAllModesPairEachLockWithItsFencingAndSayWhatIsSkipped(t *testing.T) {
	d := harness.FinishedDemo()
	d.Current.Scenario, d.Current.Table, d.ModeErrs = demo.Scenarios[1], nil, map[demo.Mode]error{demo.Etcd: errors.New("install etcd")}
	for _, m := range demo.Modes {
		if m.Mode != demo.Etcd {
			sale := demo.Sale{Number: 1, Phones: 100, Sold: 120, StaleAccepted: 1, SoldOut: fixedNow, Race: demo.Race{Paused: true, Accepted: true}}
			if m.Fenced {
				sale.Sold, sale.StaleAccepted, sale.StaleRejected, sale.Race = 100, 0, 1, demo.Race{Paused: true, Rejected: true, LateToken: 31}
			}
			d.Current.Table = append(d.Current.Table, demo.ModeTally{Mode: m.Mode, Sale: sale})
		}
	}
	for _, c := range []struct {
		args, want string
		code       int
	}{
		{"all", "database advisory-nofence no 120 20 1 0 OVERSOLD advisory yes 100 0 0 1 CORRECT", exit.OK},
		{"all", "Redlock redlock no 120 20 1 0 OVERSOLD redlock+fence yes 100 0 0 1 CORRECT", exit.OK},
		{"all", "CORRECT: stale write rejected (advisory, single+fence, redlock+fence, zookeeper)", exit.OK},
		{"all -o json", `"stale_writes_accepted": 1, "stale_writes_rejected": 0, "verdict": "oversold"`, exit.OK},
		{"all", "etcd: skipped: install etcd", exit.OK},
		{"all -o json", `"mode": "etcd", "why": "install etcd"`, exit.OK},
		{"none,etcd", "cannot switch the demo to etcd", exit.Failure},
		{"all --etcd etcd://127.0.0.1:1", "cannot switch the demo to etcd", exit.Failure},
	} {
		e := harness.Invocation{
			Args: strings.Fields("demo --headless --duration 1ms --mode " + c.args),
			Demo: func(context.Context, demo.Config) (democmd.Demo, error) { return d, nil },
		}.Run(t)
		harness.WantCode(t, e, c.code)
		if !strings.Contains(strings.Join(strings.Fields(e.Out+e.Err), " "), c.want) {
			t.Errorf("--mode %s lacks %q: %s%s", c.args, c.want, e.Out, e.Err)
		}
	}
}

func TestDemoThatDoesNotStart(t *testing.T) {
	e := harness.Invocation{
		Args: []string{"demo", "--headless"},
		Demo: func(context.Context, demo.Config) (democmd.Demo, error) { return nil, errors.New("no port is free") },
	}.Run(t)
	harness.WantCode(t, e, exit.Failure)
	harness.WantSentence(t, e, "cannot start the demo: no port is free")
}

func TestInterruptedDemoStillTells(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	d := harness.FinishedDemo()
	e := harness.Invocation{
		Args: []string{"demo", "--headless", "--duration", "1h"}, Ctx: ctx,
		Demo: func(context.Context, demo.Config) (democmd.Demo, error) { cancel(); return d, nil },
	}.Run(t)
	harness.WantCode(t, e, exit.Interrupted)
	harness.WantSilentStderr(t, e)
	if d.Stopped != 1 || !strings.Contains(e.Out, "operations") {
		t.Errorf("stopped %d: %s", d.Stopped, e.Out)
	}
}

// The live demo looks at the demo's nodes, whatever else is configured, and
// takes no credentials there.
func TestLiveDemo(t *testing.T) {
	d := harness.FinishedDemo()
	started := 0
	e := harness.Invocation{
		Args: []string{"demo"}, Env: []string{"DLOCK_NODES=redis://prod:1", "DLOCK_PASSWORD=secret", "DLOCK_MATCH=x*"}, InTTY: true, OutTTY: true, Width: 80,
		Demo: func(context.Context, demo.Config) (democmd.Demo, error) { return d, nil },
		TUI: func(_ context.Context, c tui.Config, _ tui.Source) error {
			started++
			if c.Lab != tui.Lab(d) || c.ReadOnly != "" || c.Audit != nil {
				t.Errorf("%+v", c)
			}
			return nil
		},
	}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if started != 1 || d.Stopped != 1 {
		t.Errorf("started %d, stopped %d", started, d.Stopped)
	}
	if s := e.Settings; s.Password != "" || s.Nodes[0] != d.URLs()[0] || len(s.Look.Match) != 0 {
		t.Errorf("settings %+v", s)
	}
}

func TestRealHeadlessDemo(t *testing.T) {
	t.Parallel()
	var out, errs bytes.Buffer
	args := []string{"demo", "--headless", "--duration", "500ms", "--kind", "embedded", "--nodes", "3", "--workers", "4", "-o", "json"}
	code := Main(t.Context(), args, nil, strings.NewReader(""), &out, &errs)
	var tally demoJSON
	if err := json.Unmarshal(out.Bytes(), &tally); err != nil {
		t.Fatalf("exit code %d, %v: %s %s", code, err, out.String(), errs.String())
	}
	if code != exit.OK || tally.Violations != 0 || len(tally.Nodes) != 3 || tally.Workers != 4 || tally.Kind != "embedded" {
		t.Errorf("exit code %d, %+v", code, tally)
	}
}

// Modes run one after the other, each for the duration, and a script may be in
// a file.
func TestHeadlessModesAndFaults(t *testing.T) {
	file := filepath.Join(t.TempDir(), "faults")
	const script = "1s kill n1 # the first\n2s restart n1\n"
	if err := os.WriteFile(file, []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	for given, want := range map[string]string{file: script, "random": "random", "1s kill n1; 2s restart n1": "1s kill n1; 2s restart n1", "": ""} {
		d := harness.FinishedDemo()
		e := harness.Invocation{
			Args: []string{"demo", "--headless", "--duration", "1ms", "--scenario", "flash-sale", "--mode", "none,redlock+fence, single", "--faults", given},
			Demo: func(_ context.Context, conf demo.Config) (democmd.Demo, error) {
				if conf.Faults != want || conf.ScriptOnce != strings.Contains(want, "kill") || conf.Mode != demo.None || conf.Workers != 0 || conf.Rate != 0 {
					t.Errorf("--faults %q: %+v", given, conf)
				}
				return d, nil
			},
		}.Run(t)
		harness.WantCode(t, e, exit.OK)
		if strings.Contains(e.Out, "not comparable") != strings.Contains(want, "kill") {
			t.Errorf("--faults %q: %s", given, e.Out)
		}
		if !slices.Equal(d.Modes, []demo.Mode{demo.Fenced, demo.Single}) {
			t.Errorf("then came %q", d.Modes)
		}
	}
}

// What is given as a file of faults may be anything: none of it keeps the demo
// waiting for ever, or fills the memory.
func TestFaultsFromNoFile(t *testing.T) {
	dir := t.TempDir()
	large := filepath.Join(dir, "large")
	if err := os.WriteFile(large, bytes.Repeat([]byte("#"), demo.MaxScript+1), 0o600); err != nil {
		t.Fatal(err)
	}
	bad := map[string]string{dir: "directory", large: "64 KiB", filepath.Join(dir, "none"): ostest.NoSuchFile}
	if _, err := os.Stat("/dev/zero"); err == nil {
		bad["/dev/zero"] = "64 KiB"
	}
	for given, want := range bad {
		e := harness.Invocation{
			Args: []string{"demo", "--headless", "--faults", given},
			Demo: func(context.Context, demo.Config) (democmd.Demo, error) {
				t.Errorf("%s: it starts", given)
				return harness.FinishedDemo(), nil
			},
		}.Run(t)
		harness.WantCode(t, e, exit.Usage)
		if !strings.Contains(e.Err, want) {
			t.Errorf("%s: %s", given, e.Err)
		}
	}
	// Nobody writes to this one, so there are no faults in it.
	if pipe := filepath.Join(dir, "pipe"); makePipe(pipe) == nil {
		d := harness.FinishedDemo()
		harness.WantCode(t, harness.Invocation{
			Args: []string{"demo", "--headless", "--duration", "1ms", "--faults", pipe},
			Demo: func(context.Context, demo.Config) (democmd.Demo, error) { return d, nil },
		}.Run(t), exit.OK)
	}
}

// endingOnLoss is a real demo that is done once it has lost an update.
type endingOnLoss struct {
	democmd.Demo
	done chan struct{}
}

func (d endingOnLoss) Done() <-chan struct{} { return d.done }

func startEndingOnLoss(ctx context.Context, c demo.Config) (democmd.Demo, error) {
	started, err := democmd.Start(ctx, c)
	if err != nil {
		return nil, err
	}
	d := endingOnLoss{started, make(chan struct{})}
	go func() {
		defer close(d.done)
		hasLoss := func(m demo.ModeTally) bool { return m.Store.Lost > 0 }
		for !slices.ContainsFunc(d.Status().Table, hasLoss) {
			select {
			case <-time.After(10 * time.Millisecond):
			case <-ctx.Done():
				return
			}
		}
	}()
	return d, nil
}

// A real run that damages what it does not promise to keep is no failure.
func TestRealDamage(t *testing.T) {
	t.Parallel()
	args := []string{
		"demo", "--headless", "--duration", labtest.Patience.String(), "--kind", "embedded", "--nodes", "1",
		"--scenario", "flash-sale", "--mode", "none", "-o", "json",
	}
	e := harness.Invocation{Args: args, Demo: startEndingOnLoss}.Run(t)
	harness.WantCode(t, e, exit.OK)
	var results demoJSON
	if err := json.Unmarshal([]byte(e.Out), &results); err != nil {
		t.Fatalf("%v: %+v", err, e)
	}
	if len(results.Modes) != 1 || results.Modes[0].Mode != "none" || results.Modes[0].LostUpdates == 0 || results.Weather == "" {
		t.Errorf("%+v", results)
	}

}

func TestRealTour(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	var out, errs bytes.Buffer
	code := Main(t.Context(), []string{"demo", "--headless", "--tour", "--kind", "embedded"}, nil, strings.NewReader(""), &out, &errs)
	if code != exit.OK || errs.Len() != 0 {
		t.Errorf("exit code %d: %s", code, errs.String())
	}
	for _, s := range demo.Steps {
		if !strings.Contains(out.String(), s.Title+"\n") {
			t.Errorf("the tour lacks %q", s.Title)
		}
	}
}

// The help is short and describes every option. The reference names every fault, mode and scenario.
func TestDemoHelpAndReference(t *testing.T) {
	e := harness.Invocation{Args: []string{"help", "demo"}}.Run(t)
	if n := strings.Count(e.Out, "\n"); n > 65 {
		t.Errorf("the help has %d lines", n)
	}
	page, err := os.ReadFile("../../docs/reference/demo.md")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	c, _, _ := Commands().Find([]string{"demo"})
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !strings.Contains(e.Out, " --"+f.Name+" ") {
			t.Errorf("the help lacks --%s", f.Name)
		}
	})
	for _, f := range demo.Faults {
		names = append(names, demo.ShownFaultName(f.Name))
	}
	for _, m := range demo.Modes {
		names = append(names, string(m.Mode))
	}
	for _, s := range demo.Scenarios {
		names = append(names, s.Name)
	}
	for _, name := range names {
		if !strings.Contains(string(page), "`"+name) {
			t.Errorf("the reference lacks %s", name)
		}
	}
}

// The live view counts the votes of the nodes that the mode uses, and of no others.
func TestLiveDemoInspectsTheServersOfItsMode(t *testing.T) {
	t.Parallel()
	e := harness.Invocation{
		Args: []string{"demo", "--kind", "embedded", "--nodes", "3", "--workers", "3", "--mode", "single", "--interval", "100ms"}, InTTY: true, OutTTY: true, Width: 80,
		// It stands in for the inspector of all nodes, and names none.
		Fake: &harness.FakeInspector{OnWatch: func(ctx context.Context, emit func(inspect.Snapshot)) error {
			emit(inspect.Snapshot{})
			<-ctx.Done()
			return ctx.Err()
		}},
		TUI: func(ctx context.Context, c tui.Config, source tui.Source) error {
			ctx, cancel := context.WithCancel(ctx)
			var latest atomic.Pointer[inspect.Snapshot]
			var watching sync.WaitGroup
			defer watching.Wait()
			defer cancel()
			watching.Go(func() { _ = source.Watch(ctx, func(s inspect.Snapshot) { latest.Store(&s) }) })
			for _, mode := range []demo.Mode{demo.Single, demo.Redlock, demo.Replica, demo.Naive} {
				if err := c.Lab.SetMode(ctx, mode); err != nil {
					return err
				}
				voters := c.Lab.Look(t.Context()).Voters()
				labtest.Eventually(t, "the servers of mode "+string(mode), func() bool {
					s := latest.Load()
					if s == nil || mode == demo.Redlock {
						return s != nil && len(s.Target.Nodes) == 0
					}
					return len(s.Target.Nodes) == 1 && s.Target.Nodes[0].Addr == voters[0].Addr &&
						slices.ContainsFunc(s.Locks, func(l *inspect.Lock) bool { return l.State == inspect.Held })
				})
			}
			return nil
		},
	}.Run(t)
	harness.WantCode(t, e, exit.OK)
}

// A demo that ends by itself ends the screen, too, and says why.
func TestLiveDemoThatEnds(t *testing.T) {
	d := harness.FinishedDemo()
	d.Ended, d.FinishErr = make(chan struct{}), errors.New("a worker panicked")
	e := harness.Invocation{
		Args: []string{"demo"}, InTTY: true, OutTTY: true, Width: 80,
		Demo: func(context.Context, demo.Config) (democmd.Demo, error) { return d, nil },
		TUI: func(ctx context.Context, _ tui.Config, _ tui.Source) error {
			close(d.Ended)
			<-ctx.Done()
			return nil
		},
	}.Run(t)
	harness.WantCode(t, e, exit.Failure)
	harness.WantSentence(t, e, "the demo stopped unexpectedly: a worker panicked")
	if d.Stopped != 1 {
		t.Errorf("stopped %d times", d.Stopped)
	}
}

// The tour on the screen starts nodes of its own and looks at them.
func TestLiveTour(t *testing.T) {
	t.Parallel()
	started := 0
	e := harness.Invocation{
		Args: []string{"demo", "--tour", "--seed", "3"}, Env: []string{"DLOCK_NODES=redis://prod:1", "DLOCK_PASSWORD=secret"}, InTTY: true, OutTTY: true, Width: 80,
		TUI: func(ctx context.Context, c tui.Config, _ tui.Source) error {
			started++
			if c.Lab != nil || c.Tour == nil || c.Audit != nil {
				t.Errorf("%+v", c)
			}
			seen, err := c.Tour.Do(ctx, 0)
			if err != nil || len(seen.Lines) == 0 {
				t.Errorf("the first step shows %+v, %v", seen, err)
			}
			return nil
		},
	}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if started != 1 {
		t.Errorf("started %d", started)
	}
	if s := e.Settings; s.Password != "" || strings.Contains(s.Nodes[0], "prod") {
		t.Errorf("settings %+v", s)
	}
}

// The demo's screen can switch to the tour and back.
func TestDemoLeavesForTheTour(t *testing.T) {
	t.Parallel()
	var shown []string
	e := harness.Invocation{
		Args: []string{"demo", "--kind", "embedded", "--nodes", "1"}, InTTY: true, OutTTY: true, Width: 80,
		TUI: func(_ context.Context, c tui.Config, _ tui.Source) error {
			if shown = append(shown, c.Title); len(shown) < 4 {
				c.Switch()
			}
			return nil
		},
	}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if got := strings.Join(shown, ", "); got != "demo, tour, demo, tour" {
		t.Errorf("the screens were %q", got)
	}
}

// Flags that make no sense are refused in one sentence.
func TestDemoFlags(t *testing.T) {
	for args, want := range map[string]string{
		"--tour --mode none": "--mode cannot be used", "--tour --faults random": "--faults cannot be used", "--tour --workers 3": "--workers cannot be used",
		"--tour --headless --duration 3s": "--duration cannot be used", "--tour -o json": "--headless", "--tour --scenario cron": "--scenario cannot be used",
		"--duration 3s": "--headless", "-o json": "--headless", "--mode none,redlock": "--headless", "--mode all": "--headless",
		"--read-only --store postgres://127.0.0.1:1/x": "--read-only", "--headless --read-only --etcd etcd://127.0.0.1:1": "--read-only",
		"--etcd zk://127.0.0.1:1": "etcd://", "--zookeeper x": "--zookeeper", "--tour --etcd x": "--etcd cannot be used",
		"--node redis://x": "omit --node", "--mode fast": "none, naive", "--scenario chess": "contention", "--scenario philosophers --mode optimistic": "does not support mode optimistic",
		"--nodes 0": "1", "--nodes 10": "9", "--nodes x": "--nodes", "--nodes -1": "--nodes", "--workers 201": "200", "--resources 0": "1", "--ttl 1ms": "1s", "--ttl never": "--ttl", "--ttl -5s": "--ttl",
		"--headless --duration 0s": "--duration", "--headless --duration x": "--duration", "--kind podman": "embedded", "--rate 0": "--rate", "--rate 99999999": "--rate", "--seed -1": "--seed", "--seed x": "--seed",
		"--headless --scenario cron --rate 5": "flash-sale", "--scenario cron --rate 5": "flash-sale", "--faults nosuchfile": "--faults", "--store mysql://x": "postgres",
		"--headless --store mysql://x": "postgres", "--headless -o yaml": "json", "extra": "no arguments", "--what": "--what", "--mode": "--mode", "--mode=": "none, naive", "--scenario=": "contention",
	} {
		e := harness.Invocation{Args: append([]string{"demo"}, strings.Fields(args)...), InTTY: true, OutTTY: true, Width: 80,
			TUI: func(context.Context, tui.Config, tui.Source) error { t.Errorf("%s starts", args); return nil }}.Run(t)
		if e.Code == exit.OK {
			t.Errorf("%s: exit code 0", args)
		}
		if !strings.Contains(e.Err, want) || strings.Count(strings.TrimSpace(e.Err), "\n") > 1 || len(e.Err) > 400 {
			t.Errorf("%s: code %d: %s", args, e.Code, e.Err)
		}
	}
}

// demoJSON is what the tests read of demo --headless -o json.
type demoJSON struct {
	Schema, Workers, Grants, Violations int
	Kind, Weather                       string
	DurationMS                          int64 `json:"duration_ms"`
	Nodes                               []struct{ State string }
	Events                              []struct{ MS int64 }
	Modes                               []struct {
		Mode        string
		Oversold    int
		PerSecond   float64 `json:"operations_per_second"`
		Refused     int     `json:"refused_by_fence"`
		LostUpdates int     `json:"lost_updates"`
	}
}
