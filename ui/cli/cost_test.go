package cli

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// What listing costs, on redis-server processes:
//
//	go test ./ui/cli -run - -bench List -benchtime 1x -cli.locks 1000000
var benchLocks = flag.Int("cli.locks", 100_000, "how many locks the benchmark of what listing costs makes on each node")

// BenchmarkList measures one list of all locks of one and of five nodes, as JSON,
// against redis-cli listing the names alone on one, and the memory it takes.
func BenchmarkList(b *testing.B) {
	var alone time.Duration
	for _, nodes := range []int{1, 5} {
		b.Run(fmt.Sprintf("nodes=%d", nodes), func(b *testing.B) {
			l := labtest.Start(b, lab.Config{Nodes: nodes, Kind: lab.Process})
			labtest.Fill(b, l, *benchLocks)
			env := []string{"DLOCK_NODES=" + strings.Join(l.URLs(), " "), "XDG_STATE_HOME=" + b.TempDir()}
			_, port, _ := strings.Cut(l.Nodes()[0].Addr(), ":")
			path, err := exec.LookPath("redis-cli")
			var names time.Duration
			var g harness.Gauge
			for b.Loop() {
				if err == nil {
					start := time.Now()
					if err := exec.Command(path, "-p", port, "--scan", "--pattern", "lock:*").Run(); err != nil {
						b.Fatal(err)
					}
					names += time.Since(start)
				}
				g.Lines = 0
				if code := Main(context.Background(), []string{"ls", "-o", "jsonl"}, env, strings.NewReader(""), &g, os.Stderr); code != exit.OK || g.Lines != *benchLocks {
					b.Fatalf("%d lines, exit code %d", g.Lines, code)
				}
			}
			took := b.Elapsed() - names
			b.ReportMetric(took.Seconds()/float64(b.N), "s")
			b.ReportMetric(float64(g.Peak)/float64(*benchLocks), "B/lock")
			if names > 0 {
				b.ReportMetric(took.Seconds()/names.Seconds(), "x-redis-cli-scan")
			}
			if took /= time.Duration(b.N); nodes == 1 {
				alone = took
			} else if alone > 0 {
				b.ReportMetric(took.Seconds()/alone.Seconds(), "x-one-node")
			}
		})
	}
}
