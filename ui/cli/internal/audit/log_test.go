package audit

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/ui/cli/internal/clitest"
)

// recorded collects the plans that are sent.
type recorded struct{ executed []inspect.Plan }

func TestNoIntentNothingSent(t *testing.T) {
	a := &Log{options: Options{Now: time.Now}, attempts: make(map[attemptKey]string)} // its file has no name: every write fails
	fake := &recorded{}
	plan, err := inspect.PlanRelease(clitest.Lock("lock:a", clitest.Never, "t", "t", "t"), "t")
	if err != nil {
		t.Fatal(err)
	}
	r := a.Execute(context.Background(), fake, plan, false)
	if len(fake.executed) != 0 || r.Outcome != inspect.OutRefused || len(r.Nodes) != 3 ||
		!strings.Contains(r.Nodes[0].Detail, "nothing was sent: cannot write to the audit log") {
		t.Errorf("executed %d: %+v", len(fake.executed), r)
	}
	(*Log)(nil).Execute(context.Background(), fake, plan, false)
	if len(fake.executed) != 1 {
		t.Error("--audit none keeps from releasing")
	}
}

func TestUndoIsOnRecord(t *testing.T) {
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	a := &Log{file: logFile{name: file}, options: Options{Now: time.Now}, attempts: make(map[attemptKey]string)}
	plan := inspect.Plan{Token: "secret:5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", Undo: true}
	if err := a.recordSending(plan); err != nil {
		t.Fatal(err)
	}
	if err := a.RecordResult(inspect.Result{Plan: plan, Outcome: judge.OutNotPutBack, Why: "taken", Taker: inspect.Owner{Token: "secret-too"}}); err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(file)
	if s := string(raw); err != nil || strings.Count(s, `"undo":true`) != 2 ||
		!strings.Contains(s, `"detail":"taken","freed":null`) || strings.Contains(s, "secret") {
		t.Errorf("%v: %s", err, raw)
	}
}

func TestAuditFileIsReopenedForEachRelease(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "dlock")
	file := filepath.Join(dir, "audit.jsonl")
	a := &Log{file: logFile{name: file, own: true}, options: Options{Now: time.Now}, attempts: make(map[attemptKey]string)}
	for _, step := range []struct {
		key    string
		before func() error
	}{
		{"first", func() error { return nil }},
		{"rotated", func() error { return os.Rename(file, file+".1") }},
		{"removed", func() error { return os.RemoveAll(dir) }},
	} {
		if err := step.before(); err != nil {
			t.Fatal(err)
		}
		if err := a.recordSending(inspect.Plan{ID: inspect.ID{Key: step.key}}); err != nil {
			t.Fatal(err)
		}
		if got := clitest.ReadFile(t, file); strings.Count(got, "\n") != 1 || !strings.Contains(got, step.key) {
			t.Errorf("%s: %q", step.key, got)
		}
	}
	if err := os.WriteFile(file, []byte("theme = 'dark'\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	fake := &recorded{}
	if r := a.Execute(t.Context(), fake, inspect.Plan{}, false); r.Outcome != inspect.OutRefused || len(fake.executed) > 0 {
		t.Errorf("released although another file has replaced the audit log: %+v", r)
	}
}

func TestConcurrentAuditLinesAreWhole(t *testing.T) {
	t.Parallel()
	const writers, lines = 16, 20
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	a := &Log{file: logFile{name: file}, options: Options{Reason: strings.Repeat("r", 9000), Now: time.Now}, attempts: make(map[attemptKey]string)}
	var wg sync.WaitGroup
	for range writers {
		wg.Go(func() {
			for range lines {
				if err := a.recordSending(inspect.Plan{}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	got := 0
	for line := range strings.Lines(clitest.ReadFile(t, file)) {
		got++
		if !json.Valid([]byte(line)) {
			t.Fatalf("line %d is %.40q", got, line)
		}
	}
	if got != writers*lines {
		t.Errorf("%d lines", got)
	}
}

func TestStoredAuditLinesAreThoseOfToday(t *testing.T) {
	names, _ := filepath.Glob("../../testdata/stored/audit-*/audit.jsonl")
	if len(names) == 0 {
		t.Fatal("there is no stored audit file")
	}
	for _, name := range names {
		for line := range strings.Lines(clitest.ReadFile(t, name)) {
			var rec entry
			if err := json.Unmarshal([]byte(line), &rec); err != nil {
				t.Fatal(err)
			}
			again, _ := json.Marshal(rec)
			clitest.WantAllFields(t, string(again), line)
		}
	}
}

func TestOnlyUncompressedUTF8IsAppendedTo(t *testing.T) {
	forms := clitest.Encodings(clitest.AuditLine)
	maps.Copy(forms, clitest.OtherEncodings(clitest.AuditLine))
	forms["gzip"] = clitest.Gzip(clitest.AuditLine)
	forms["tar"] = "audit.jsonl\x00\x00ustar\x00" + clitest.AuditLine
	for form, content := range forms {
		log, err := openAppend(clitest.TempFile(t, content))
		if err == nil {
			log.Close()
		}
		if want := slices.Contains([]string{"CRLF", "mark", "no last newline"}, form); want != (err == nil) {
			t.Errorf("%s: got %v", form, err)
		}
	}
}

func (r *recorded) Execute(_ context.Context, p inspect.Plan, _ bool) inspect.Result {
	r.executed = append(r.executed, p)
	return inspect.Result{Plan: p, Outcome: inspect.OutReleased}
}

func TestATornLineIsClosedWhereverItWasCut(t *testing.T) {
	t.Parallel()
	const record = `{"schema":1,"at":"2026-03-14T12:30:05.000Z","operator":"é\"\\\u001b{[","sudo_user":null,"undo":true,` +
		`"servers":["a","b"],"outcome":"released","freed":false,"nodes":[{"node":"n1","expires_in_ms":-12},{"node":"n2"}]}`
	name := filepath.Join(t.TempDir(), "audit.jsonl")
	for cut := 1; cut < len(record); cut++ {
		end := recordEnd([]byte(record[:cut]))
		var closed entry
		if err := json.Unmarshal([]byte(record[:cut]+string(end)), &closed); end == nil || err == nil && !closed.Torn {
			t.Errorf("%s is closed with %q", record[:cut], end)
		}
	}

	for _, cut := range []int{3, 30, len(record) - 5} {
		if err := os.WriteFile(name, []byte(record[:cut]), 0o600); err != nil {
			t.Fatal(err)
		}
		log, _, err := Open(name, Options{Now: time.Now, Operator: Identity{Name: "me@here"}})
		if err != nil {
			t.Fatal(err)
		}
		if err := log.recordSending(inspect.Plan{ID: inspect.ID{Key: "later"}}); err != nil {
			t.Fatal(err)
		}
		stored := clitest.ReadFile(t, name)
		for line := range strings.Lines(stored) {
			if !json.Valid([]byte(line)) || !strings.HasPrefix(stored, record[:cut]) {
				t.Errorf("cut at %d: %s", cut, stored)
			}
		}
		trail, err := Read(t.Context(), name, "")
		if err != nil || len(trail.Releases) != 1 || trail.Releases[0].Key != "later" || trail.unreadable != 1 {
			t.Errorf("cut at %d: %+v, %v", cut, trail, err)
		}
	}
}
