//go:build unix

package e2e

import (
	"bytes"
	"flag"
	"fmt"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest"
)

// What releasing all locks of a dead worker costs, on redis-server processes:
//
//	go test ./ui/cli/internal/e2e -run - -bench ReleaseOwner -benchtime 1x
var (
	releaseOwned    = flag.Int("release.owned", 10_000, "how many locks the dead worker has in BenchmarkReleaseOwner")
	releaseOthers   = flag.Int("release.others", 100_000, "how many locks other holders have in BenchmarkReleaseOwner")
	releaseBaseline = flag.String("release.baseline", "", "another dlock binary for BenchmarkReleaseOwner to compare the speed with")
)

// processCost is what one run of a program has used.
type processCost struct {
	wall, cpu time.Duration
	peakMB    float64
}

// tailWriter keeps the end of what is written to it.
type tailWriter struct{ end []byte }

func (w *tailWriter) Write(b []byte) (int, error) {
	w.end = append(w.end, b...)
	w.end = w.end[max(0, len(w.end)-2000):]
	return len(b), nil
}

// runRelease runs a program on the dead worker's locks, and checks the end of its output.
func runRelease(b *testing.B, program string, l *lab.Lab, want string, args ...string) processCost {
	b.Helper()
	return runMeasured(b, program, l, want, append([]string{"release", "--owner", deadWorker}, args...)...)
}

// runMeasured runs a command that must succeed, and checks the end of its output.
func runMeasured(b *testing.B, program string, l *lab.Lab, want string, args ...string) processCost {
	b.Helper()
	var out, errs tailWriter
	cmd := exec.Command(program, args...)
	cmd.Env = []string{"DLOCK_NODES=" + strings.Join(l.URLs(), " "), "XDG_STATE_HOME=" + b.TempDir()}
	cmd.Stdout, cmd.Stderr = &out, &errs
	began := time.Now()
	if err := cmd.Run(); err != nil || !bytes.Contains(out.end, []byte(want)) {
		b.Fatalf("%v\nstdout: %s\nstderr: %s", err, out.end, errs.end)
	}
	peak := float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)
	if runtime.GOOS != "darwin" {
		peak *= 1024
	}
	return processCost{time.Since(began), cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), peak / 1e6}
}

// BenchmarkReleaseOwner measures the whole command, with its scan, its watch and its audit log.
func BenchmarkReleaseOwner(b *testing.B) {
	program := clitest.BuildProgram(b)
	// On Linux a child's peak RSS is at least that of its parent, so GOGC must not enlarge this process.
	defer debug.SetGCPercent(debug.SetGCPercent(50))
	for _, nodes := range []int{1, 5} {
		b.Run(fmt.Sprintf("nodes=%d", nodes), func(b *testing.B) {
			l := labtest.Start(b, lab.Config{Nodes: nodes, Kind: lab.Process})
			labtest.Fill(b, l, *releaseOthers)
			for _, values := range []struct {
				name  string
				token func(int) string
			}{{"unique", deadToken}, {"non-unique", func(int) string { return deadWorker }}} {
				b.Run("values="+values.name, func(b *testing.B) {
					for b.Loop() {
						measureRelease(b, program, l, values.token)
					}
				})
			}
		})
	}
}

func measureRelease(b *testing.B, program string, l *lab.Lab, token func(int) string) {
	owned := *releaseOwned
	fillDeadWorker(b, l, owned, token)
	dry := runRelease(b, program, l, fmt.Sprintf(": %d would be released\n", owned), "--dry-run")
	dryJSON := runRelease(b, program, l, "]\n}\n", "--dry-run", "-o", "json")
	sent := runRelease(b, program, l, fmt.Sprintf(": %d released\n", owned), "--yes")
	if left := labtest.Client(b, l.Nodes()[0]).DBSize(b.Context()).Val(); left != int64(*releaseOthers) {
		b.Fatalf("%d keys are left", left)
	}
	rate := float64(owned) / sent.wall.Seconds()
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(sent.wall.Seconds(), "s")
	b.ReportMetric(rate, "locks/s")
	b.ReportMetric(sent.cpu.Seconds(), "cpu-s")
	b.ReportMetric(sent.peakMB, "peak-MB")
	b.ReportMetric(float64(owned)/dry.wall.Seconds(), "dry-run-locks/s")
	b.ReportMetric(max(dry.peakMB, dryJSON.peakMB), "dry-run-peak-MB")
	if *releaseBaseline == "" {
		return
	}
	// A slow baseline would take minutes, so it releases a sample by name, without a scan.
	sample := min(owned, 160)
	fillDeadWorker(b, l, sample, token)
	args := []string{"--yes"}
	for n := range sample {
		args = append(args, deadKey(n))
	}
	before := runRelease(b, *releaseBaseline, l, fmt.Sprintf(": %d released\n", sample), args...)
	b.ReportMetric(rate/(float64(sample)/before.wall.Seconds()), "x-baseline")
}
