package whycmd

import (
	"slices"
	"testing"
)

func TestOnlyTheQueuesOfFairLocksLeadToARead(t *testing.T) {
	var q fairQueueSearch
	names := []string{"redisson_lock_queue:{pay}", "redisson_lock_timeout:{pay}", "redisson_lock_queue:a{tag}", "redisson_other", "lock:a"}
	for _, name := range names {
		q.add(name)
	}
	if !slices.Equal(q.found(), []string{"a{tag}", "pay"}) {
		t.Error(q.found())
	}
}
