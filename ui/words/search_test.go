package words

import (
	"strings"
	"testing"

	"dlock/inspect"
)

func TestNotPolledCountsSkippedKeys(t *testing.T) {
	if got := NotPolled(inspect.Progress{Passes: 1}); got != "" {
		t.Errorf("after a scan that read all keys: %q", got)
	}
	if got := NotPolled(inspect.Progress{Passes: 1, Unread: 211}); !strings.HasPrefix(string(got), "211 keys that the scan skipped") {
		t.Errorf("after a scan that skipped keys: %q", got)
	}
}
