package cmdutil

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestOnlyALongScanOnATerminalShowsItsProgress(t *testing.T) {
	for width, want := range map[int][]string{
		0:  nil,
		80: {"Scanning for 2s", "Scanning for 2s: 20% of the keys", "", "Scanning for 2s: 60% of the keys", ""},
	} {
		var stderr strings.Builder
		now := time.Now()
		f := NewFactory(nil, nil, io.Discard, &stderr)
		f.Terminal = func(any) (int, bool) { return width, width > 0 }
		f.Now = func() time.Time { return now }

		end := f.scanProgress.begin(f)
		f.showScanProgress("n1", 0)
		now = now.Add(quietScan)
		f.showScanProgress("n2", 0)
		f.showScanProgress("n1", 40)
		f.showScanProgress("n1", 40)
		restore := f.scanProgress.hide()
		f.showScanProgress("n1", 50)
		restore()
		f.showScanProgress("n2", 70)
		end()
		f.showScanProgress("n1", 90)

		var got []string
		for line := range strings.FieldsFuncSeq(stderr.String(), func(r rune) bool { return r == '\r' }) {
			got = append(got, strings.TrimSpace(line))
		}
		if !slices.Equal(got, want) {
			t.Errorf("with %d columns: %q", width, got)
		}
	}
}
