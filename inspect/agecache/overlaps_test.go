package agecache

import (
	"os"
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

func TestAViewSavesAnOverlapWhenItFirstShows(t *testing.T) {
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
	for _, c := range []struct{ later, saved time.Duration }{
		{0, 0},
		{5 * time.Minute, 0},
		{6 * time.Minute, 6 * time.Minute},
	} {
		s.At = began.Add(c.later)
		err := shown.Save(s)
		all := cache.Overlaps(2)
		if err != nil || len(all) != 1 || !all.Of("leader").Equal(began.Add(c.saved)) {
			t.Errorf("after %s: %v, %v", c.later, all, err)
		}
	}
}
