package exportcmd

import (
	"flag"
	"strconv"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest"
)

var churnFor = flag.Duration("cli.churnfor", 10*time.Minute, "how long BenchmarkExportUnderChurn runs")

// BenchmarkExportUnderChurn runs export beside 2,500 new locks a second, which expire after 1.5 s.
// It reports the peak resident size after half of the time and at the end; memory is level if the
// two are about equal.
//
//	go test ./ui/cli/internal/exportcmd -run - -bench ExportUnderChurn -benchtime 1x -timeout 0
//
// On two cores, export takes 19% of one, and its peaks are 235 and 236 MB.
func BenchmarkExportUnderChurn(b *testing.B) {
	const rate, ttl = 2500, 1500 * time.Millisecond
	binary := clitest.BuildProgram(b)
	l := labtest.Start(b, lab.Config{Nodes: 1, Kind: lab.Process})
	pipe := labtest.Client(b, l.Nodes()[0]).Pipeline()
	export := clitest.StartWatchProcess(b, binary, "export", l.URLs()[0])
	began, sent, tick := time.Now(), 0, time.Tick(100*time.Millisecond)
	for b.Loop() {
		for _, metric := range []string{"half-peak-MB", "peak-MB"} {
			for end := time.Now().Add(*churnFor / 2); time.Now().Before(end); <-tick {
				for due := int(time.Since(began).Seconds() * rate); sent < due; sent++ {
					pipe.SetNX(b.Context(), "lock:order:"+strconv.Itoa(sent), uuid.NewString(), ttl)
				}
				if _, err := pipe.Exec(b.Context()); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(export.PeakBytes(b)/1e6, metric)
		}
	}
	b.ReportMetric(100*export.CPUSeconds(b)/time.Since(began).Seconds(), "cpu-%")
	b.ReportMetric(0, "ns/op")
}
