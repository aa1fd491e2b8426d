package e2e

import (
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest/harness"
)

func TestWhyFindsALockByTheMaskedKeyOfALog(t *testing.T) {
	t.Parallel()
	const key = "lock:crawl:https://example.org/b"
	s := harness.NewSite(t, labtest.BestKind(), 1)
	s.Do([]int{1}, "SET", key, "0f8fad5b-d9cb-469f-a165-70867728950e")
	e := harness.RunAwaiting(t, s.Env(), []string{"why", dialect.MaskName(key), "--for", "1s"}, harness.KeyPolled(key))
	if strings.Contains(e.Out, "does not exist") {
		t.Error(e.Out)
	}
}
