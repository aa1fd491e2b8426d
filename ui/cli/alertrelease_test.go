package cli

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/ui/cli/internal/exit"
)

func TestExportDeclaresNamedKeysAsLocks(t *testing.T) {
	e := startExport(t, "billing-run", "payroll:*", `job\[1\]`).stop()
	want := []string{"billing-run", `job\[1\]`}
	if !slices.Equal(e.settings.Look.Locks, want) {
		t.Errorf("the declared locks are %q, want %q", e.settings.Look.Locks, want)
	}
}

func TestAReleaseFromASavedListSparesTheNextHolder(t *testing.T) {
	t.Parallel()
	const key = "lock:cron"
	s := newSite(t, lab.Process, 1)
	printedRelease := func(saved string) []string {
		out := s.run("get", key, "--from", writeFile(t, saved)).out
		return strings.Fields(regexp.MustCompile(`release lock:cron .*`).FindString(out))
	}
	for _, c := range []struct {
		name    string
		nextTTL int // zero if the hold goes on
		code    int
		left    string
	}{
		{"the same hold", 0, exit.OK, ""},
		{"another hold with the same value", 3600, exit.NotThere, "1"},
	} {
		s.do([]int{1}, "SET", key, "1", "EX", 1800)
		healthy := s.run("get", key, "-o", "json").out
		if len(printedRelease(healthy)) > 0 {
			t.Fatal("a healthy lock has a release command")
		}
		const overdue = `"findings": [{"id": "overdue", "severity": "medium"}]`
		release := printedRelease(regexp.MustCompile(`"findings": ?\[[^\[\]]*\]`).ReplaceAllString(healthy, overdue))
		if len(release) == 0 {
			t.Fatalf("an overdue lock has no release command:\n%s", healthy)
		}
		if c.nextTTL > 0 {
			s.do([]int{1}, "SET", key, "1", "EX", c.nextTTL)
		}
		wantCode(t, s.run(release...), c.code)
		if s.stored(1, key) != c.left {
			t.Errorf("%s: the key has %q", c.name, s.stored(1, key))
		}
	}
}

func TestWatchWarnsOfARecordingWithoutLocks(t *testing.T) {
	empty := picture(1, nil)
	held := queuedAt(0, "batch", 0)
	for name, c := range map[string]struct {
		first, second  inspect.Snapshot
		atStart, atEnd int
	}{
		"no lock":      {empty, empty, 1, 1},
		"a later lock": {empty, held, 1, 0},
		"an early one": {held, empty, 0, 0},
	} {
		file := filepath.Join(t.TempDir(), "r")
		fake := watched(c.first, later(c.second, time.Second))
		e := invocation{args: []string{"watch", "--for", "50ms", "--record", file}, fake: fake}.run(t)
		wantCode(t, e, exit.OK)
		atStart := strings.Count(e.err, "no lock has been recorded so far under 'lock:*'; give a GLOB")
		atEnd := strings.Count(e.err, "no lock was recorded")
		// The recorder may skip a snapshot that another follows at once.
		whole := recordRuns(t, []inspect.Snapshot{c.first, later(c.second, time.Second)})
		inReport := strings.Count(exportReport(t, whole, "", exit.OK), "No lock was recorded")
		if atStart != c.atStart || atEnd != c.atEnd {
			t.Errorf("%s: %s", name, e.err)
		}
		if inReport != c.atEnd {
			t.Errorf("%s: the report says %d times that it has no lock", name, inReport)
		}
	}
}
