package who

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

func TestAReleasedLockStaysListedWhileTheTraceShowsNewHolds(t *testing.T) {
	free := &inspect.Lock{ID: inspect.ID{Key: "receipts"}, State: inspect.Expired, GoneAt: epoch}
	free.History = []inspect.Event{{Kind: inspect.Released, At: epoch}}
	released, held := []*inspect.Lock{free}, []*inspect.Lock{{ID: free.ID, State: inspect.Held}}
	now := epoch.Add(time.Minute)
	for name, c := range map[string]struct {
		earlier, polled []*inspect.Lock
		idle            time.Duration
		want            int
	}{
		"in use":         {earlier: released, want: 1},
		"polled again":   {earlier: released, polled: released, want: 1},
		"no longer used": {earlier: released, idle: turnoverTime},
		"last seen held": {earlier: held},
		"never polled":   {},
	} {
		end := now.Add(-c.idle)
		var r Results
		r.Set(Report{Locks: []Lock{{Key: free.ID.Key, State: free}}})
		r.KeepReleased(inspect.Snapshot{At: epoch, Locks: c.earlier})
		r.Set(Report{Locks: []Lock{{Key: free.ID.Key, State: free, Holds: []trace.Hold{{Start: end.Add(-time.Millisecond), End: end}}}}})
		got := r.AddTraced(r.KeepReleased(inspect.Snapshot{At: now, Locks: c.polled})).Locks
		if len(got) != c.want || c.want > 0 && !got[0].Traced.Holds[0].End.Equal(end) {
			t.Errorf("%s: %v, want %d locks with the last hold", name, got, c.want)
		}
	}
}
