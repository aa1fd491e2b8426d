package lockcore_test

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"dlock/demo/lab"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// Many callers share runs of a script, which report errors differently.
func TestServersNameWhatAnACLLacks(t *testing.T) {
	t.Parallel()
	d := deploy(t, lab.Process, 1)
	for rule, want := range map[string]string{
		"-time": "time", "-get": "get", "-set": "set", "-exists": "exists", "-eval -evalsha": "eval", "resetkeys ~lock:job*": "lock:fence:{lock:job",
	} {
		t.Run(rule, func(t *testing.T) {
			command := []any{"ACL", "SETUSER", "locker", "reset", "on", ">secret", "~*", "&*", "+@all"}
			for word := range strings.FieldsSeq(rule) {
				command = append(command, word)
			}
			d.do([]int{0}, command...)
			l := openOneWithTimeout(t, "redis://locker:secret@"+d.nodes[0].Addr(), stallTimeout).stallProofLocker()
			for _, callers := range []int{1, 32} {
				var all sync.WaitGroup
				for i := range callers {
					all.Go(func() {
						_, err := l.TryAcquire(background, fmt.Sprint("job", i))
						few, ok := errors.AsType[*lockcore.NoQuorumError](err)
						if !ok || node.Classify(few.Nodes[0].Err) != node.Forbidden || !strings.Contains(strings.ToLower(err.Error()), want) {
							t.Errorf("%d callers: %v", callers, err)
						}
					})
				}
				all.Wait()
			}
		})
	}
}
