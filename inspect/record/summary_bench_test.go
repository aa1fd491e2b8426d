package record

import (
	"fmt"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// BenchmarkSummaryOfALeak sums up locks that all have a finding. The time per lock must not grow with their number.
func BenchmarkSummaryOfALeak(b *testing.B) {
	for _, count := range []int{10_000, 100_000} {
		b.Run(fmt.Sprintf("locks=%d", count), func(b *testing.B) {
			snapshot := &inspect.Snapshot{At: start, Complete: true}
			for n := range count {
				snapshot.Locks = append(snapshot.Locks, &inspect.Lock{
					ID:       inspect.ID{Key: fmt.Sprintf("lock:order:%06d", n)},
					Findings: []inspect.Finding{{ID: evidence.FindingNoExpiry, Severity: inspect.High}},
				})
			}
			frame := frameOf(snapshot)
			for b.Loop() {
				sum := newSumming()
				sum.frame(frame, true, true)
				sum.end()
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*count), "ns/lock")
		})
	}
}
