package agecache

import (
	"fmt"
	"io"
	"os"
	"reflect"
	"testing"
	"time"

	"dlock/inspect"
)

func TestGroupsAreKeptBetweenRuns(t *testing.T) {
	dir, now := t.TempDir(), time.Date(2026, 3, 14, 12, 0, 0, 0, time.UTC)
	open := func(db int) *GroupFile { return Open(dir, []string{"a:1"}, func() time.Time { return now }).Groups(db) }
	watch := func(groups ...*inspect.Group) {
		open(0).Share(inspect.Snapshot{At: now, Groups: groups, Endings: map[string]inspect.Endings{"": {Released: 1}}})
	}
	nightly := &inspect.Group{
		Pattern: "lock:nightly", Folded: true, Endings: inspect.Endings{Released: 1, Expired: 2, Lost: 3, Unknown: 4},
		P50: 5, Max: 6, TTL: 7, Watched: 8, Last: now, Recent: []time.Duration{9},
		Evidence: inspect.GroupEvidence{Longest: 10, LongestAt: now, Late: 1, UsedAsLock: true},
	}
	nightly.Election.HandoversLeft = 11
	nightly.Election.Surplus = -12
	nightly.Election.LastPolled = now
	orders := &inspect.Group{Pattern: "lock:order:*", Endings: inspect.Endings{Released: 7}, Last: now}
	watch(nightly)
	watch(&inspect.Group{Pattern: "lock:nightly", Endings: inspect.Endings{Released: 1}, Last: now}, orders) // a run that began earlier
	if got := open(0).Load(); !reflect.DeepEqual(got, inspect.Groups{nightly, orders}) || len(open(1).Load()) > 0 {
		t.Errorf("%+v; in another database %v", got, open(1).Load())
	}
	now = now.Add(retention)
	if len(open(0).Load()) > 0 {
		t.Error("old groups are kept")
	}
	if err := os.WriteFile(open(0).file, []byte(`[{"pattern":`), 0o600); err != nil {
		t.Fatal(err)
	}
	orders.Last = now
	watch(orders)
	if len(open(0).Load()) != 1 {
		t.Error("a damaged file is not replaced")
	}
}

func TestAGroupFileWithoutEvidenceStillGivesALimit(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	file := Open(t.TempDir(), []string{"a:1"}, func() time.Time { return now }).Groups(0)
	stored := fmt.Sprintf(`[{"pattern":"lock:job:*","released":3,"expired":1,"lost":0,"unknown":0,"p50":2000000000,"max":60000000000,"ttl":60000000000,`+
		`"watched":90000000000,"last":%q,"recent":[1000000000,2000000000,4000000000]}]`, now.Format(time.RFC3339))
	if err := replaceFile(file.file, func(w io.Writer) error { _, err := io.WriteString(w, stored); return err }); err != nil {
		t.Fatal(err)
	}
	g := file.Load().Of("lock:job:7")
	if longest, known := inspect.UsualHold(g, now); !known || longest != 4*time.Second || g.Max != time.Minute {
		t.Errorf("%+v", g)
	}
}

func TestAttemptsThatAnEarlierVersionSavedAsHoldsGiveNoLimit(t *testing.T) {
	const attempts, mixed = `"longest":9000000,"recent":[8000000,9000000,8500000]`, `"longest":4000000000,"recent":[8000000,2000000000,3000000000,4000000000]`
	now := time.Unix(1_800_000_000, 0)
	for name, c := range map[string]struct {
		redlock  bool
		fields   string
		released int64
		p50      time.Duration
	}{
		"only attempts":      {true, attempts + `,"same_connection":90`, 0, 0},
		"attempts and holds": {true, mixed + `,"other_connection":90`, 68, 3 * time.Second},
		"one node":           {false, attempts + `,"same_connection":90`, 90, 8500 * time.Microsecond},
		"never traced":       {true, attempts, 90, 8500 * time.Microsecond},
		"checked":            {true, attempts + `,"same_connection":90,"by_quorum":true`, 90, 8500 * time.Microsecond},
	} {
		file := Open(t.TempDir(), []string{"a:1"}, func() time.Time { return now }).Groups(0)
		file.Redlock = c.redlock
		stored := fmt.Sprintf(`[{"pattern":"lock:leader","released":90,"lost":1,"p50":8500000,"last":%q,%s}]`, now.Format(time.RFC3339), c.fields)
		if err := replaceFile(file.file, func(w io.Writer) error { _, err := io.WriteString(w, stored); return err }); err != nil {
			t.Fatal(err)
		}
		file.Share(inspect.Snapshot{At: now, Groups: inspect.Groups{{Pattern: "lock:other", Last: now}}}) // rewrites the file
		g := file.read().Of("lock:leader")
		_, hasLimit := inspect.UsualHold(g, now)
		if g.Released != c.released || g.P50 != c.p50 || g.Lost != 1 || hasLimit != (c.released > 0) {
			t.Errorf("%s: %+v", name, g)
		}
	}
}

func TestDroppingAttemptsKeepsTheShareOfExpiries(t *testing.T) {
	const short, long = 8 * time.Millisecond, 3 * time.Second
	for _, c := range []struct {
		recent            []time.Duration
		released, expired int64
	}{{[]time.Duration{short, long, long, long}, 6000, 30}, {[]time.Duration{short, short}, 0, 0}} {
		g := storedGroup{Released: 8000, Expired: 40, Recent: c.recent, GroupEvidence: inspect.GroupEvidence{SameConnection: 8000}}
		g.dropAttempts()
		if g.Released != c.released || g.Expired != c.expired {
			t.Errorf("%d released and %d expired, want %d and %d", g.Released, g.Expired, c.released, c.expired)
		}
	}
}
