package harness

import (
	"os"
	"path/filepath"
	"testing"

	"dlock/inspect"
	"dlock/inspect/record"
)

// RecordRuns appends each run to one recording, and returns its path.
func RecordRuns(t *testing.T, runs ...[]inspect.Snapshot) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "runs.rec")
	for _, run := range runs {
		w, err := record.Create(name, record.MinMax, "test")
		if err != nil {
			t.Fatal(err)
		}
		for n, s := range run {
			s.Seq += uint64(n)
			if err := w.Add(s); err != nil {
				t.Fatal(err)
			}
		}
		w.Close()
	}
	return name
}

// ExportReport returns the report of a recording. audit is the content of the audit log, or "" for none.
func ExportReport(t *testing.T, rec, audit string, code int) string {
	t.Helper()
	name := "none"
	if audit != "" {
		name = filepath.Join(t.TempDir(), "audit.jsonl")
		if err := os.WriteFile(name, []byte(audit), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	e := Invocation{Args: []string{"replay", rec, "--export", "-", "--audit", name}}.Run(t)
	WantCode(t, e, code)
	return e.Out
}
