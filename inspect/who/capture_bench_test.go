package who

import (
	"fmt"
	"strings"
	"testing"
)

// BenchmarkCaptureOfManyLocks reads healthy holds that each have their own key, as locks per order do.
func BenchmarkCaptureOfManyLocks(b *testing.B) {
	for _, holds := range []int{10_000, 100_000} {
		b.Run(fmt.Sprintf("holds=%d", holds), func(b *testing.B) {
			capture := captureOfShortHolds(holds)
			for b.Loop() {
				report, _, err := FromCapture(strings.NewReader(capture), "capture", Request{})
				if err != nil || len(report.Findings) > 0 {
					b.Fatal(err, report.Findings)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*holds), "ns/hold")
		})
	}
}

func captureOfShortHolds(holds int) string {
	const hold = `%[1]s0 [0 10.0.0.1:5000] "SET" %[2]q %[3]q "NX" "PX" "10000"
%[1]s5 [0 10.0.0.1:5000] "EVALSHA" "release" "1" %[2]q %[3]q
%[1]s6 [0 lua] "get" %[2]q
%[1]s7 [0 lua] "del" %[2]q
`
	var capture strings.Builder
	for n := range holds {
		at := fmt.Sprintf("%d.%03d00", 1_700_000_000+n/1000, n%1000)
		key := fmt.Sprintf("lock:order:%d", n)
		token := fmt.Sprintf("%08x-7b1c-4e52-9a3d-5f6e7d8c9b0a", n)
		fmt.Fprintf(&capture, hold, at, key, token)
	}
	return capture.String()
}
