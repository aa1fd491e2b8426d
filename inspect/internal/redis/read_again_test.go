package redis

import (
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// Among many keys, a reread that finds nothing new must not look like a change, and one that finds
// an access or another value must keep the idle time.
func TestARoutineRereadKeepsOnlyAnIdleTimeThatIsNews(t *testing.T) {
	t.Parallel()
	const key, sinceRead = "lock:0", 600 // seconds
	for _, c := range []struct {
		name, value  string
		idle         int
		fresh, keeps bool
	}{
		{name: "untouched", value: "token", idle: sinceRead + 1},
		{name: "polled", value: "token", idle: 0, keeps: true},
		{name: "accessed once", value: "token", idle: sinceRead / 2, keeps: true},
		{name: "another value with the same expiry", value: "other", idle: sinceRead + 1, keeps: true},
		{name: "read on request", value: "token", idle: sinceRead + 1, fresh: true, keeps: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			srv, _, client := startServer(t, lab.Config{Kind: lab.Process}, 1)
			next := func(q store.Question) evidence.Sample {
				q.Key = key
				about := []store.Question{q}
				if err := srv.sample(ctx, &cost{}, about, sampleOptions{keys: 100_000, quiet: true}); err != nil {
					t.Fatal(err)
				}
				return about[0].Sample
			}
			client.Set(ctx, "model", c.value, 0)
			expiry := time.Now().Add(blockingTTL - 5*time.Second).UnixMilli() // with more left, any read may include the idle time
			client.Do(ctx, "pexpireat", key, expiry)
			before := next(store.Question{Known: true, Before: next(store.Question{})})
			before.Read = when(before.ReadAt().Add(-sinceRead * time.Second))

			dump := client.Dump(ctx, "model").Val()
			if err := client.Do(ctx, "restore", key, expiry, dump, "replace", "absttl", "idletime", c.idle).Err(); err != nil {
				t.Fatal(err)
			}
			after := next(store.Question{Known: true, Before: before, Fresh: c.fresh})
			if after.Read == before.Read || after.Reading.OnlyToken() != c.value {
				t.Fatalf("the value was not read again: %+v", after)
			}
			if after.IdleAsked != c.keeps || evidence.SameAnswer(before, after) == c.keeps {
				t.Errorf("before %+v, after %+v", before, after)
			}
		})
	}
}

func TestIdleTimesAreNoEvidenceDuringASave(t *testing.T) {
	now := time.Now()
	saveBegan := now.Add(-time.Minute)
	read := func(at, expiry time.Time, idle uint32) evidence.Sample {
		trip := when(at)
		return evidence.Sample{
			Presence: evidence.Present, Asked: trip, Life: expiry.Sub(at), Reading: text("token"), Idle: idle, Touched: trip, IdleAsked: true,
		}
	}
	expiry := now.Add(time.Hour)
	for name, c := range map[string]struct {
		before evidence.Sample
		want   time.Time
	}{
		"the first read":         {},
		"read before the save":   {read(saveBegan.Add(-time.Second), expiry, 9), saveBegan.Add(-10 * time.Second)},
		"read during the save":   {before: read(saveBegan.Add(time.Second), expiry, 9)},
		"renewed since the read": {before: read(saveBegan.Add(-time.Second), expiry.Add(-time.Minute), 9)},
	} {
		var facts evidence.Facts
		readInfo(&facts, "rdb_bgsave_in_progress:1\r\naof_rewrite_in_progress:0\r\n")
		answers := []store.Question{{Before: c.before, Sample: read(now, expiry, 70)}}
		dropFrozenIdleTimes(answers, saveBegan)
		got := answers[0].Sample
		if !facts.Saving || got.IdleAsked || !got.TouchedAt().Equal(c.want) {
			t.Errorf("%s: saving %v, %+v", name, facts.Saving, got)
		}
	}
}
