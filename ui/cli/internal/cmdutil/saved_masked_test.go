package cmdutil

import (
	"testing"

	"dlock/inspect/dialect"
)

func TestAGlobThatReachesIntoAMaskMayMatch(t *testing.T) {
	masked := dialect.MaskName("lock:crawl:https://example.org/b")
	for glob, want := range map[string]bool{
		"lock:crawl:https://example.org/b": true,
		"lock:crawl:https://example.org/*": true,
		"lock:crawl:https://example.org/c": false,
		"lock:fetch:https://example.org/*": false,
		"lock:crawl:orders:*":              false,
	} {
		if mayMatchMasked([]string{glob}, masked) != want {
			t.Errorf("%s may match %s: want %v", glob, masked, want)
		}
	}
}
