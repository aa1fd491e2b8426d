package lockcore_test

import (
	"errors"
	"fmt"
	"regexp"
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

func TestServersReportADeniedCommandAsNoOutage(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		nodes  []int
		isUsed bool
	}{
		"one node":         {nodes: []int{0}},
		"three new nodes":  {nodes: []int{0, 1, 2}},
		"three used nodes": {nodes: []int{0, 1, 2}, isUsed: true},
	} {
		t.Run(name, func(t *testing.T) {
			d := deployWithTimeout(t, lab.Process, len(c.nodes), stallTimeout)
			if c.isUsed {
				earlier := d.stallProofLocker()
				d.acquire(earlier, "other")
				earlier.Close()
			}
			d.do(c.nodes, "ACL", "SETUSER", "default", "-time")
			l := d.stallProofLocker()
			_, err := l.Acquire(background, "job")
			want := regexp.MustCompile(`^permission denied for "job" \(.*(TIME|'time').*; dlock doctor --acl lock prints`)
			if !errors.Is(err, lockcore.ErrNoQuorum) || !want.MatchString(err.Error()) {
				t.Fatalf("got %v, want %v", err, want)
			}

			// The denied attempts must leave no quarantine behind.
			l.Close()
			d.do(c.nodes, "ACL", "SETUSER", "default", "+time")
			d.acquire(d.stallProofLocker(), "job")
		})
	}
}
