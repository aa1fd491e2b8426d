package cli

import (
	"strconv"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/exit"
)

func TestNamedKeysHaveTheLimitOfTheirNodes(t *testing.T) {
	t.Parallel()
	for nodes, limit := range map[int]int{1: 100_000, 5: 75_000} {
		s := newSite(t, lab.Process, nodes)
		s.do([]int{1}, "SET", "lock:0", uniqueToken)
		args := []string{"release", "--yes", "--if-no-expiry", "--"}
		for i := range limit + 1 {
			args = append(args, "lock:"+strconv.Itoa(i))
		}
		e := s.run(args...)
		wantCode(t, e, exit.Refused)
		wantOnEitherStream(t, e, "more than the "+strconv.Itoa(limit)+" that one release takes")
		if s.stored(1, "lock:0") != uniqueToken {
			t.Errorf("%d nodes: a lock was released", nodes)
		}
	}
}
