package inspect

import (
	"strings"
	"testing"

	"dlock/demo/lab"
)

// The plan for one holder of a Redisson read-write lock does not promise what its script breaks.
func TestWarningAboutOtherReaders(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Embedded, 1)
	f.exec(1, "hset", "lock:expired", "mode", "read", thread1, 1, thread2, 1)
	f.exec(1, "hset", "lock:written", "mode", "write", thread1, 1, thread1+":write", 1)
	f.exec(1, "set", "{lock:written}:"+thread1+":rwlock_timeout:1", 1)
	for key, c := range map[string]struct {
		warning string
		exists  int64
	}{
		"lock:expired": {"the whole lock is deleted if no other reader has a rwlock_timeout key left", 0},
		"lock:written": {"the others keep the lock", 1},
	} {
		p := f.plan(key, thread1)
		r := i.Execute(t.Context(), p, false)
		if exists := f.clients[0].Exists(t.Context(), key).Val(); r.Outcome != OutReleased ||
			exists != c.exists || !strings.Contains(strings.Join(p.Warnings, " "), c.warning) {
			t.Errorf("%s: %s, exists: %d, warnings: %q", key, r.Outcome, exists, p.Warnings)
		}
	}
}
