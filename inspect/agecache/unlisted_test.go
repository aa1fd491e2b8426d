package agecache

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

func TestTheAgeOfAnUnlistedKeyIsNotForARelease(t *testing.T) {
	t.Parallel()
	id := inspect.ID{Key: "rollup"}
	start := time.Unix(1_800_000_000, 0)
	for name, c := range map[string]struct {
		idleAtSecondRead      uint32
		wantShown, wantStrict time.Duration // after start
	}{
		"untouched":     {600, -time.Hour + time.Second, 0},
		"written again": {61, 9 * time.Minute, 10 * time.Minute},
	} {
		now := start
		ages := Open(t.TempDir(), []string{"a"}, func() time.Time { return now })
		read := evidence.Sample{Presence: evidence.Present, Never: true, IdleAsked: true}
		read.Reading = evidence.Decode(dialect.Text(id.Key, "worker-7"), dialect.Libraries{})
		for _, idle := range []uint32{3600, c.idleAtSecondRead} {
			read.Asked = &evidence.Trip{Sent: now, Received: now}
			read.Read = read.Asked
			read.Touched = read.Asked
			read.Idle = idle
			ages.RecordUnlisted(id, read)
			now = now.Add(10 * time.Minute)
		}

		_, shown := ages.Since(id, "worker-7", read.Expiry(), read.ReadAt())
		strict := ages.SeenSince(id, "worker-7", judge.Sighting{Expiry: read.Expiry(), Used: read.ReadAt()})
		if shown.Sub(start) != c.wantShown || strict.Sub(start) != c.wantStrict {
			t.Errorf("%s: shown since %v, for a release since %v", name, shown.Sub(start), strict.Sub(start))
		}
	}
}
