package main

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

// dlock run is started by cron and in shell loops, so patterns, scripts and large tables are built on
// first use. Allocated bytes stand for the time, since they do not depend on the machine's load.
// This test binary links all of the program, and none of the tables of its tests.
func TestPackagesAllocateLittleBeforeMain(t *testing.T) {
	limit := 130_000
	if runtime.GOOS == "windows" {
		limit += 1500 // package noquery allocates more there
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$")
	cmd.Env = []string{"GODEBUG=inittrace=1"} // the environment is copied, so its size would count
	trace, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, trace)
	}
	total, own := 0, ""
	for line := range strings.Lines(string(trace)) {
		var pkg, at, clock string
		var bytes int
		if _, err := fmt.Sscanf(line, "init %s %s ms, %s ms clock, %d bytes", &pkg, &at, &clock, &bytes); err == nil &&
			strings.Contains(pkg, "dlock/") && !strings.HasSuffix(pkg, "/manual") {
			total, own = total+bytes, own+line
		}
	}
	if total == 0 || total > limit {
		t.Errorf("dlock's packages allocate %d bytes before main, want 1 to %d; use sync.OnceValue:\n%s", total, limit, own)
	}
}
