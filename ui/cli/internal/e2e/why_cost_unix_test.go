//go:build unix

package e2e

import (
	"fmt"
	"runtime/debug"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest"
)

// BenchmarkWhyCost measures dlock why among locks that are all suspects, which needs the most memory.
// It watches for longer than usual, so that a slow machine too reads every lock.
//
//	go test ./ui/cli/internal/e2e -run - -bench WhyCost -benchtime 1x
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
