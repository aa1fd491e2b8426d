package whocmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestALogIsBoundedAndStillGetsItsSummary(t *testing.T) {
	log, err := createLog(t.TempDir(), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	line := strings.Repeat("x", 9999) + "\n"
	for range 2 * maxLogBytes / len(line) {
		if err := log.write(line); err != nil {
			t.Fatal(err)
		}
	}
	log.closing = true
	if err := log.write("Summary\n"); err != nil || log.close() != nil {
		t.Fatal(err)
	}
	kept, _ := os.ReadFile(log.name())
	if len(kept) > maxLogBytes+2*len(line) || !strings.HasSuffix(string(kept), "x\n"+logFullNotice+"Summary\n") {
		t.Errorf("%d bytes, ending in %q", len(kept), kept[max(0, len(kept)-100):])
	}
}

func TestOnlyTheOldestLogsAreDeleted(t *testing.T) {
	state, now := t.TempDir(), time.Now()
	create := func(at time.Time) *logFile {
		log, err := createLog(state, at)
		if err != nil || log.close() != nil || os.Chtimes(log.name(), at, at) != nil {
			t.Fatal(err)
		}
		return log
	}
	finished, running := create(now.Add(-24*time.Hour)), create(now.Add(-23*time.Hour))
	running.touch(now.Add(-time.Minute))
	notes := filepath.Join(filepath.Dir(running.name()), "notes.log")
	if err := os.WriteFile(notes, nil, 0o600); err != nil || os.Chtimes(notes, time.Unix(1, 0), time.Unix(1, 0)) != nil {
		t.Fatal(err)
	}
	for range maxLogs {
		create(now)
	}
	for name, want := range map[string]bool{finished.name(): false, running.name(): true, notes: true} {
		if _, err := os.Stat(name); (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
