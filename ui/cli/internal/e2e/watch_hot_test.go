package e2e

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"

	"dlock/inspect"
	"dlock/inspect/metrics"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

// A lock becomes hot only if refreshes are at most 3.5 intervals apart. A busy machine cannot guarantee that,
// so these tests run on the clock of synctest.

const hotInterval = 200 * time.Millisecond

// simulatedNodes are in-process servers, for a synctest bubble.
type simulatedNodes []*miniredis.Miniredis

func newSimulatedNodes(t *testing.T, count int) (servers simulatedNodes) {
	for range count {
		server := miniredis.NewMiniRedis()
		server.ClockTTL(true)
		t.Cleanup(server.Close)
		servers = append(servers, server)
	}
	return servers
}

func (servers simulatedNodes) inspector(t *testing.T, config inspect.Config) *inspect.Inspector {
	var nodes []*node.Node
	for i, server := range servers {
		dial := func(context.Context, string, string) (net.Conn, error) { return server.Dial() }
		n, err := node.Open(fmt.Sprint("redis://127.0.0.1:", i+1), node.Options{Name: fmt.Sprint("n", i+1), Dialer: dial})
		if err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, n)
	}
	t.Cleanup(func() { node.CloseAll(nodes) })
	return inspect.New(nodes, config)
}

// store gives the hot key a token on each node. An empty token frees the node.
func (servers simulatedNodes) store(t *testing.T, tokenOf func(node int) string) {
	for i, server := range servers {
		token := tokenOf(i)
		if token == "" {
			server.Del(harness.HotKey)
			continue
		}
		if err := server.Set(harness.HotKey, token); err != nil {
			t.Error(err)
		}
		server.SetTTL(harness.HotKey, 10*time.Minute)
	}
}

// contend lets clients take turns at the hot key until stop is called.
func (servers simulatedNodes) contend(t *testing.T) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	clients.Go(func() {
		// The offset keeps the turns from beginning at the same instant as a read.
		pause := harness.HotTurn / 3
		for turn := int64(0); ; turn++ {
			servers.store(t, func(node int) string { return harness.HotToken(turn, node) })
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return
			}
			pause = harness.HotTurn
		}
	})
	synctest.Wait()
	return func() {
		cancel()
		clients.Wait()
	}
}

func TestWatchOfAHotLockRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	recording := filepath.Join(t.TempDir(), "hot.rec")
	var out, errs strings.Builder
	synctest.Test(t, func(t *testing.T) {
		servers := newSimulatedNodes(t, 5)
		defer servers.contend(t)()
		p := harness.NewProgram(nil, strings.NewReader(""), &out, &errs)
		p.Connect = func(*cmdutil.Factory, bool) (*cmdutil.Connection, error) {
			return &cmdutil.Connection{Inspector: servers.inspector(t, p.Settings.Look), Close: func() {}}, nil
		}
		args := []string{"watch", "--for", "10s", "--interval", hotInterval.String(), "--record", recording}
		code := p.Main(t.Context(), args)
		if code != exit.OK {
			t.Errorf("exit code %d: %s", code, &errs)
		}
	})

	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	endsHot := strings.Contains(lines[len(lines)-1], "hot: holder changes")
	if !endsHot || strings.Count(out.String(), "hot: ") != 1 || strings.Contains(out.String(), "split") {
		t.Errorf("watch:\n%s%s", &out, &errs)
	}
	harness.WantCode(t, harness.Invocation{Args: []string{"ls", "--from", recording, "--fail-on", harness.HotAlarms}}.Run(t), exit.OK)
}

func TestMetricsOfAHotLockRaiseNoAlarm(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		servers := newSimulatedNodes(t, 5)
		inspector := servers.inspector(t, inspect.Config{Interval: hotInterval})
		collector := metrics.New(0)
		stop := servers.contend(t)
		defer stop()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = inspector.Watch(ctx, collector.Observe) }() // it returns the context's error

		scrapeAfter := func(wait time.Duration) string {
			synctest.Sleep(wait)
			text, err := testutil.CollectAndFormat(collector, expfmt.TypeTextPlain, "dlock_locks", "dlock_findings")
			if err != nil {
				t.Fatal(err)
			}
			return string(text)
		}
		const isHot = `dlock_findings{about="lock",id="hot",severity="low"} 1`
		hotScrapes := 0
		for range 40 {
			text := scrapeAfter(hotInterval)
			if strings.Contains(text, isHot) {
				hotScrapes++
			}
			for _, state := range []string{"split", "partial", "unknown"} {
				if strings.Contains(text, `state="`+state+`"} 1`) {
					t.Fatalf("a hot lock counts as %s", state)
				}
			}
		}
		if hotScrapes < 30 {
			t.Errorf("the lock is hot in %d of 40 scrapes", hotScrapes)
		}

		stop()
		split := []string{"token-a", "token-a", "token-b", "token-b", ""}
		servers.store(t, func(node int) string { return split[node] })
		if text := scrapeAfter(3 * hotInterval); !strings.Contains(text, `dlock_locks{group="hot",state="split"} 1`) {
			t.Errorf("a split that stays is not counted:\n%s", text)
		}
	})
}
