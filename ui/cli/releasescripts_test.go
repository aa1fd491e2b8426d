package cli

import (
	"strconv"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/exit"
)

// A piped dry run prints each script once for each node, and its commands release the locks.
func TestDryRunPrintsEachScriptOnce(t *testing.T) {
	t.Parallel()
	labtest.NeedServer(t)
	s := newSite(t, lab.Process, 3)
	fillDeadWorker(t, s.lab, 4, deadToken)
	s.do([]int{3}, "DEL", deadKey(0), deadKey(1))
	args := []string{"release", "--owner", deadWorker, "--dry-run"}
	for _, whole := range []string{"--show-script", "--output=json"} {
		if out := s.run(append(args, whole)...).out; strings.Count(out, "EVAL ") < 4 || strings.Contains(out, "EVALSHA") {
			t.Errorf("with %s:\n%s", whole, out)
		}
	}
	e := s.run(args...)
	wantCode(t, e, exit.OK)

	scripts, nodes := make(map[int]int), ""
	for line := range strings.Lines(e.out) {
		if !strings.HasPrefix(line, "    EVAL") {
			nodes = line
			continue
		}
		var command []any
		for rest := strings.TrimSpace(line); rest != ""; rest = strings.TrimSpace(rest) {
			word, after, _ := strings.Cut(rest, " ")
			if quoted, err := strconv.QuotedPrefix(rest); err == nil {
				word, _ = strconv.Unquote(quoted)
				after = rest[len(quoted):]
			}
			command, rest = append(command, word), after
		}
		for n := 1; n <= 3; n++ {
			if strings.Contains(nodes, "n"+strconv.Itoa(n)) {
				if s.do([]int{n}, command...); command[0] == "EVAL" {
					scripts[n]++
				}
			}
		}
	}
	for n, node := range s.lab.Nodes() {
		if left := labtest.Client(t, node).Keys(t.Context(), "lock:job:*").Val(); scripts[n+1] != 1 || len(left) > 0 {
			t.Errorf("n%d: %d scripts, and %v are left", n+1, scripts[n+1], left)
		}
	}
}
