package inspect

import (
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/store"
)

// A Watch reuses the locks whose replies do not change, so a limit and a grace period must pass without any.
func TestAWatchAppliesStatementsOnTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newListStore("db", map[string][]string{"lock:job": {"ann"}, "leader": {"bob"}})
		statements := Statements{{Glob: "lock:job", MaxHold: 5 * time.Second}, {Glob: "leader", Leaders: Known(1)}}
		w := watchOf(t, Open([]store.Server{s}, Config{Match: []string{"lock:*"}, Statements: statements, ScanStated: true}))
		first := w.until("the leader", func(s Snapshot) bool { return len(s.Leaders) == 1 && s.Leaders[0].Leading == 1 })

		overdue := w.until("the limit", func(s Snapshot) bool {
			job := lock(t, s, "lock:job")
			return job.Overdue()
		})
		if took := overdue.At.Sub(first.At); took < 5*time.Second || took > 7*time.Second {
			t.Errorf("overdue after %v", took)
		}

		s.change(func() { delete(s.lines, "leader") })
		missing := w.until("the gap", func(s Snapshot) bool { return s.Leaders[0].IsMissing() })
		if l := missing.Leaders[0]; l.IsProblem(missing.At) || l.MissingIsMinimum {
			t.Errorf("%+v", l)
		}
	})
}

func TestAStreamCountsTheLeadersOfAllItsRounds(t *testing.T) {
	s := newListStore("db", map[string][]string{"lock:shard:1": {"ann"}, "lock:shard:2": {"bob"}})
	i := Open([]store.Server{s}, Config{Statements: Statements{{Glob: "lock:shard:*", Leaders: Known(3)}}})
	snap, err := i.Stream(t.Context(), func(time.Time, []*Lock) error { return nil })
	if err != nil || len(snap.Leaders) != 1 || snap.Leaders[0].Leading != 2 || !snap.Leaders[0].IsMissing() {
		t.Errorf("%+v, %v", snap.Leaders, err)
	}
}
