package lockcore_test

import (
	"go/format"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/internal/testdeps"
)

// The manual's cron guard is a whole file of under 25 lines, and passes the test beside it.
func TestTheManualGuardsACronJob(t *testing.T) {
	labtest.NotQuick(t)
	if labtest.UnderRace {
		t.Skip("the guard is a program of its own, which the race detector does not see")
	}
	t.Parallel()
	testdeps.Sources(t, "dlock/lockcore/locktest")
	page, err := os.ReadFile("../docs/locking.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```go\n(package main\n.*?)```").FindAllSubmatch(page, -1)
	if len(blocks) != 2 {
		t.Fatalf("%d Go files in docs/locking.md, want the guard and its test", len(blocks))
	}
	dir, args := t.TempDir(), []string{"test", "-v", "-vet=off", "-count=1", "-timeout=2m"}
	for i, name := range []string{"main.go", "main_test.go"} {
		source := blocks[i][1]
		if formatted, err := format.Source(source); err != nil || string(formatted) != string(source) {
			t.Errorf("%s is not as gofmt writes it: %v", name, err)
		}
		if lines := strings.Count(string(source), "\n"); lines >= 25 {
			t.Errorf("%s has %d lines", name, lines)
		}
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, source, 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, file)
	}
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
		t.Errorf("%v\n%s", err, out)
	}
}
