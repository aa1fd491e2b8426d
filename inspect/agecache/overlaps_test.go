package agecache

import (
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestAnOverlapIsRecalledForItsLockForFiveMinutes(t *testing.T) {
	dir := t.TempDir()
	seen := time.Unix(1_800_000_000, 0)
	open := func(addr string, later time.Duration) *Cache {
		return Open(dir, []string{addr}, func() time.Time { return seen.Add(later) })
	}
	for _, key := range []string{"printer", "rollup"} {
		if err := open("a:1", 0).SaveOverlaps(0, []string{key}); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		addr, key string
		db        int
		later     time.Duration
		want      time.Time
	}{
		{addr: "a:1", key: "printer", later: time.Minute, want: seen},
		{addr: "a:1", key: "rollup", want: seen},
		{addr: "a:1", key: "printer", later: 6 * time.Minute},
		{addr: "a:1", key: "printer", db: 1},
		{addr: "b:1", key: "printer"},
		{addr: "a:1", key: "mail"},
	} {
		got := open(c.addr, c.later).LastOverlap(c.db, c.key)
		if !got.Equal(c.want) {
			t.Errorf("%+v: %v", c, got)
		}
	}

	cache := open("a:1", 0)
	for _, damaged := range []string{"null", `{"1":`} {
		if err := os.WriteFile(cache.currentFile(overlapsFile, 0), []byte(damaged), 0o600); err != nil {
			t.Fatal(err)
		}
		err := cache.SaveOverlaps(0, []string{"mail"})
		if err != nil || cache.LastOverlap(0, "mail").IsZero() {
			t.Errorf("%s was not replaced: %v", damaged, err)
		}
	}
}

func TestAViewSavesEachOverlapOnceWithItsOwnTime(t *testing.T) {
	began := time.Unix(1_800_000_000, 0)
	var s inspect.Snapshot
	cache := Open(t.TempDir(), []string{"a:1"}, func() time.Time { return s.At })
	if err := cache.SaveMuted([]string{"report:*"}); err != nil {
		t.Fatal(err)
	}
	retaken := []inspect.Finding{{ID: evidence.FindingRetaken, Severity: inspect.Medium}}
	s.Target.DB = 2
	for key, findings := range map[string][]inspect.Finding{"leader": retaken, "report:1": retaken, "mail": nil} {
		s.Locks = append(s.Locks, &inspect.Lock{ID: inspect.ID{DB: 2, Key: key}, State: inspect.Held, Findings: findings})
	}

	shown := cache.ShownOverlaps()
	leader := s.Locks[slices.IndexFunc(s.Locks, func(l *inspect.Lock) bool { return l.ID.Key == "leader" })]
	traced := func(text string) {
		leader.Findings = []inspect.Finding{{ID: evidence.FindingOverrun, Severity: inspect.High, Text: text}}
	}
	const none = -1
	changes := map[int]func(){
		9: func() {
			reason := &inspect.Reason{Cause: inspect.CauseAfterExpiry}
			leader.History = []inspect.Event{{At: began.Add(8 * time.Minute), Kind: inspect.Taken, Reason: reason}}
		},
		10: func() { leader.History = nil },
		15: func() { traced("1 in all") },
		17: func() { traced("2 in all") },
	}
	for minute, savedMinute := range []int{0, 0, 0, 0, 0, 0, none, none, none, 8, 8, 8, 8, 8, none, 15, 15, 17, 17} {
		s.At = began.Add(time.Duration(minute) * time.Minute)
		if changes[minute] != nil {
			changes[minute]()
		}
		err := shown.Save(s)
		all := cache.Overlaps(2)
		want := Overlaps{}
		if savedMinute != none {
			want[overlapHash("leader")] = began.Add(time.Duration(savedMinute) * time.Minute)
		}
		if err != nil || !maps.EqualFunc(all, want, time.Time.Equal) {
			t.Errorf("after %d minutes: %v, %v", minute, all, err)
		}
	}
}
