package cli

import (
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// A check that runs every few minutes finds a lock stuck, though each run resets
// the idle time that was the evidence of its age.
func TestAgesAddUpOverRuns(t *testing.T) {
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", "lock:stuck", "worker-7:0f8fad5b-d9cb-469f-a165-70867728950e", "EX", 3600)
	check := func(args ...string) harness.Result {
		return s.Run(append([]string{"ls", "--stuck-after", "10m", "--fail-on", "stuck"}, args...)...)
	}
	if e := check(); e.Code != exit.OK {
		t.Fatalf("at first: %+v", e)
	}
	s.Backdate(5 * time.Minute)
	for _, args := range [][]string{nil, {"-o", "jsonl"}} {
		if e := check(args...); e.Code != exit.Trouble || !strings.Contains(e.Out, "stuck") {
			t.Errorf("after an hour: %+v", e)
		}
	}
	// A process may take its next lock with the same token.
	s.Do([]int{1}, "SET", "lock:stuck", "worker-7:0f8fad5b-d9cb-469f-a165-70867728950e", "EX", 7200)
	if e := check(); e.Code != exit.OK {
		t.Errorf("taken again: %+v", e)
	}
}
