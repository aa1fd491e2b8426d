package poll

import (
	"errors"
	"slices"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// A part is read as a lock of its own if it was free when the scan checked its value.
func TestAListedKeyThatIsDroppedAsAPartLeavesTheList(t *testing.T) {
	t.Parallel()
	now := time.Now()
	i := inspectorOf(3, Config{})
	i.now = func() time.Time { return now }
	in := schedulerOf(i).inspection
	listed := func() (keys []string) {
		for _, l := range in.compose().Locks {
			keys = append(keys, l.ID.Key)
		}
		return keys
	}
	held := heldFor(10 * time.Second)
	held.Asked = when(now)

	sendReport(in, 0, store.Report{Answers: sampled(map[string]evidence.Sample{"lock:part": held})})
	in.compose()
	sendReport(in, 2, store.Report{Answers: sampled(map[string]evidence.Sample{"lock:a": held})})
	sendReport(in, 0, store.Report{Err: errors.New("gone")})
	if keys := listed(); !slices.Contains(keys, "lock:part") {
		t.Fatalf("the locks are %q, want lock:part among them", keys)
	}

	// No node has replied for both keys, so lock:a is dropped before its part is classified.
	part := evidence.Companion{Key: "lock:part", Of: "lock:a", Role: dialect.RolePart}
	sendReport(in, 2, store.Report{Companions: []evidence.Sighting{{Companion: part}}})
	if keys := listed(); slices.Contains(keys, "lock:part") {
		t.Errorf("the locks are %q, although lock:part is a part of lock:a", keys)
	}
}
