package poll

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// A Watch that scans slowly keeps querying the names of locks that are over. Such a name
// has no row, whatever happens to the nodes, until a node has the key again.
func TestLockThatIsOverStaysAway(t *testing.T) {
	const key = "lock:a"
	held, free := heldFor(time.Hour), evidence.Sample{}
	for _, c := range []struct {
		name          string
		nodes         int
		before, after []int // the nodes that fail before the release, and after the lock is over
	}{
		{"the only node fails", 1, nil, []int{0}},
		{"the quorum is lost", 3, nil, []int{1, 2}},
		{"a failed node had the lock", 5, []int{4}, []int{3}},
		{"a failed node had the lock and the quorum is lost", 3, []int{2}, []int{1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			now := time.Now()
			i := inspectorOf(c.nodes, Config{})
			i.now = func() time.Time { return now }
			s := schedulerOf(i)
			say := func(nodes int, one evidence.Sample) {
				now = now.Add(time.Second)
				one.Asked = when(now)
				for n := range nodes {
					sendReport(s.inspection, n, store.Report{
						Answers: sampled(map[string]evidence.Sample{key: one}), Progress: &store.Progress{Passes: 1, Every: time.Minute},
					})
				}
			}
			fail := func(nodes []int) {
				for _, n := range nodes {
					sendReport(s.inspection, n, store.Report{Err: errors.New("gone")})
				}
			}
			noRow := func(when string) {
				t.Helper()
				for _, l := range s.compose().Locks {
					t.Fatalf("%s: %s is listed as %s", when, l.ID.Key, l.State)
				}
			}
			say(c.nodes, held)
			s.compose()
			fail(c.before)
			say(c.nodes-len(c.before), free)
			s.compose()
			now = now.Add(i.config.Tombstone)
			noRow("after its tombstone")
			if s.known[key] == nil {
				t.Fatal("the name is no longer queried")
			}

			fail(c.after)
			noRow("after the failure")
			say(c.nodes, free)
			noRow("after the recovery")

			// It is listed even if the nodes fail before the next snapshot.
			say(c.nodes, held)
			fail(append(c.before, c.after...))
			if l := lock(t, s.compose().Snapshot, key); l.State == judge.Expired {
				t.Errorf("acquired again, it is %s", l.State)
			}
		})
	}
}

func TestAnEndedLockIsReadWhileItIsVisible(t *testing.T) {
	const key = "lock:nightly"
	now := time.Now()
	i := inspectorOf(1, Config{})
	i.now = func() time.Time { return now }
	s := schedulerOf(i)
	report := func(one evidence.Sample, keys ...string) {
		now = now.Add(time.Second)
		one.Asked = when(now)
		samples := make(map[string]evidence.Sample)
		for _, key := range keys {
			samples[key] = one
		}
		slowScan := &store.Progress{Passes: 1, Every: time.Minute}
		sendReport(s.inspection, 0, store.Report{Answers: sampled(samples), Progress: slowScan})
		s.compose()
	}
	keys := []string{key}
	for n := range maxKeysEachPoll {
		keys = append(keys, fmt.Sprint("lock:seat:", n))
	}
	report(heldFor(time.Hour), keys...)

	i.SetVisible([]string{key})
	report(evidence.Sample{}, key)
	now = now.Add(i.config.Tombstone)
	s.compose()
	if s.known[key] == nil {
		t.Fatal("the visible key is not read")
	}

	i.SetVisible(nil)
	s.compose()
	if s.known[key] != nil {
		t.Error("the key is still read after it has left the screen")
	}
}
