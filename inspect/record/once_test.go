package record

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestARestartLessThanASecondAgoIsDated(t *testing.T) {
	if ago, text, ok := happened(&inspect.Finding{Text: "n1 restarted <1s ago."}); !ok || ago != time.Second || text != "n1 restarted." {
		t.Errorf("%v, %q, %v", ago, text, ok)
	}
}
