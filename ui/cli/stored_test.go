package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"dlock/inspect/record"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/document"
)

func storedOf(t *testing.T, glob string) []string {
	t.Helper()
	names, _ := filepath.Glob(harness.StoredFolder + glob)
	if len(names) == 0 {
		t.Fatalf("there is no sample %s", glob)
	}
	return names
}

func TestStoredLooksOpen(t *testing.T) {
	storedOf(t, fmt.Sprint("recording-", record.Schema))
	storedOf(t, fmt.Sprint("json-", document.Schema))
	for _, name := range storedOf(t, "json-*/*.json") {
		clitest.WantAllFields(t, printedBy(t, "ls", "--from", name, "-o", "json"), contentOf(t, name))
	}
	for _, folder := range storedOf(t, "recording-*") {
		clitest.WantAllFields(t, printedBy(t, "ls", "--from", folder+"/sample.rec", "-o", "json"), contentOf(t, folder+"/end.json"))
		harness.WantPhrases(t, printedBy(t, "watch", "--from", folder+"/sample.rec"),
			"released lock:orders:43 sample-worker-2", `released "lock:café 7" worker-7`)
		harness.WantPhrases(t, printedBy(t, "replay", folder+"/sample.rec", "--export", "-"), "lock:forever", "lock:split")
	}
}

func TestStoredConfigOpens(t *testing.T) {
	for _, name := range storedOf(t, "config-*/config.toml") {
		e := harness.Invocation{Args: []string{"config", "--config", name, "--profile", "büro nord"}, Env: []string{"NORD_PASSWORD=hunter22"}}.Run(t)
		harness.WantCode(t, e, exit.OK)
		harness.WantPhrases(t, e.Out, "10.0.0.8:6380", "job:*", "15m", "1.5%", "high-contrast")
	}
}

// The sample has a holder whose name looks like a loss, and a lock that was lost in a failover.
func TestStoredReasonsOpen(t *testing.T) {
	for _, name := range storedOf(t, "reasons-*/sample.rec") {
		events := printedBy(t, "watch", "--from", name, "-o", "jsonl")
		harness.WantPhrases(t, events, `"owner":"n2 came back without it"}}`,
			`"causes":["lost","failover"],"unseen_ms":4000,"lost_on":["n1"],"failover":{"from":"127.0.0.1:22520","to":"127.0.0.1:22521"}`)
		harness.WantPhrases(t, printedBy(t, "ls", "--from", name, "-o", "json"), `"happened_at"`)
		if n := strings.Count(events, `"causes":["lost"`); n != 1 {
			t.Errorf("%d losses in %s", n, events)
		}
	}
}
