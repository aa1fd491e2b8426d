//go:build unix

package e2e

import (
	"fmt"
	"runtime/debug"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest"
)

// BenchmarkWhyCost measures dlock why among locks that are all suspects, which needs the most memory.
// It watches for longer than usual, so that a slow machine too reads every lock.
//
//	go test ./ui/cli/internal/e2e -run - -bench WhyCost -benchtime 1x
//
// On two cores, 10,000 suspects take 6 s of CPU time, or 8 s and 139 MB on five nodes. 100,000 take 18 s.
func BenchmarkWhyCost(b *testing.B) {
	program := clitest.BuildProgram(b)
	// On Linux a child's peak RSS is at least that of its parent, so GOGC must not enlarge this process.
	defer debug.SetGCPercent(debug.SetGCPercent(50))
	for _, size := range []struct{ locks, nodes int }{{10_000, 1}, {10_000, 5}, {100_000, 1}} {
		b.Run(fmt.Sprintf("locks=%d/nodes=%d", size.locks, size.nodes), func(b *testing.B) {
			l := labtest.Start(b, lab.Config{Nodes: size.nodes, Kind: lab.Process})
			labtest.Fill(b, l, size.locks)
			allOthers := fmt.Sprintf("+%d", size.locks-1)
			var cost processCost
			for b.Loop() {
				cost = runMeasured(b, program, l, allOthers, "why", "--for", "30s")
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(cost.cpu.Seconds(), "cpu-s")
			b.ReportMetric(cost.peakMB, "peak-MB")
		})
	}
}

// BenchmarkWhyBare measures dlock why without options, among plain locks in 30 groups that all stay held.
//
//	go test ./ui/cli/internal/e2e -run - -bench WhyBare -benchtime 1x
func BenchmarkWhyBare(b *testing.B) {
	program := clitest.BuildProgram(b)
	defer debug.SetGCPercent(debug.SetGCPercent(50))
	for _, locks := range []int{10_000, 100_000} {
		b.Run(fmt.Sprintf("locks=%d", locks), func(b *testing.B) {
			l := labtest.Start(b, lab.Config{Nodes: 1, Kind: lab.Process})
			fillWithPlainLocks(b, l, locks)
			var cost processCost
			for b.Loop() {
				cost = runMeasured(b, program, l, "locks stayed held", "why")
			}
			b.ReportMetric(cost.cpu.Seconds(), "cpu-s")
			b.ReportMetric(cost.peakMB, "peak-MB")
		})
	}
}

func fillWithPlainLocks(b *testing.B, l *lab.Lab, locks int) {
	b.Helper()
	var groups []string
	for _, service := range []string{"order", "invoice", "user", "cart", "ship", "mail"} {
		for _, job := range []string{"update", "sync", "export", "import", "audit"} {
			groups = append(groups, service+job)
		}
	}
	pipe := labtest.Client(b, l.Nodes()[0]).Pipeline()
	for i := range locks {
		pipe.Set(b.Context(), fmt.Sprintf("lock:%s:%d", groups[i%len(groups)], i), uuid.NewString(), 2*time.Hour)
	}
	if _, err := pipe.Exec(b.Context()); err != nil {
		b.Fatal(err)
	}
}

// BenchmarkWhyKey measures dlock why for one lock among many of its group and of another, beside dlock get.
//
//	go test ./ui/cli/internal/e2e -run - -bench WhyKey -benchtime 1x
//
// Among 200,000 locks, why takes 50 MB and 0.7 s of CPU time, or 0.85 s if they are of the same group.
// get takes 45 MB and 0.01 s.
func BenchmarkWhyKey(b *testing.B) {
	program := clitest.BuildProgram(b)
	defer debug.SetGCPercent(debug.SetGCPercent(50))
	l := labtest.Start(b, lab.Config{Nodes: 1, Kind: lab.Process})
	labtest.Fill(b, l, 200_000)
	client := labtest.Client(b, l.Nodes()[0])
	if err := client.Set(b.Context(), "lock:billing", labtest.Token(0), time.Hour).Err(); err != nil {
		b.Fatal(err)
	}
	for _, args := range [][]string{{"get", "lock:billing"}, {"why", "lock:billing"}, {"why", "lock:order:7"}} {
		b.Run(args[0]+"/"+args[1], func(b *testing.B) {
			var cost processCost
			for b.Loop() {
				cost = runMeasured(b, program, l, "lock:", args...)
			}
			b.ReportMetric(cost.cpu.Seconds(), "cpu-s")
			b.ReportMetric(cost.peakMB, "peak-MB")
		})
	}
}
