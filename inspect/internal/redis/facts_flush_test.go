package redis

import (
	"testing"

	"dlock/demo/lab"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

func TestServersShowAFlushWhenAHoldEnds(t *testing.T) {
	t.Parallel()
	srv, _, client := startServer(t, lab.Config{Kind: lab.Process}, 0)
	for _, c := range []struct {
		command []any
		flushed bool
	}{
		{[]any{"del", "lock:0"}, false},
		{[]any{"flushall"}, true},
		{[]any{"unlink", "lock:0"}, false},
		{[]any{"flushdb"}, true},
	} {
		client.Set(t.Context(), "lock:0", "token", 0)
		held := srv.Look(t.Context(), store.Request{About: []store.Question{{Key: "lock:0"}}, Facts: true})
		if err := client.Do(t.Context(), c.command...).Err(); err != nil || held.Err != nil {
			t.Fatal(err, held.Err)
		}
		gone := srv.Look(t.Context(), store.Request{About: []store.Question{{Key: "lock:0", Known: true, Before: held.Answers[0].Sample}}})
		if flushed := gone.Facts.FlushedBy.After(held.Facts.FlushedBy); gone.Err != nil || flushed != c.flushed {
			t.Errorf("%v: flushed %v, %v", c.command, flushed, gone.Err)
		}
	}
}

func TestAFlushOfAnotherDatabaseDoesNotCount(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after []evidence.Database
		want          bool
	}{
		{"the keys are gone", []evidence.Database{{Keys: 500}, {Number: 1, Keys: 9}}, []evidence.Database{{Keys: 3}, {Number: 1, Keys: 9}}, true},
		{"the keys remain", []evidence.Database{{Keys: 500}}, []evidence.Database{{Keys: 499}}, false},
		{"a release beside a flushed cache", []evidence.Database{{Keys: 1}, {Number: 1, Keys: 900}}, nil, false},
		{"the only database", []evidence.Database{{Keys: 1}}, []evidence.Database{{Keys: 1}}, true},
	} {
		before := evidence.Facts{Flushes: evidence.Known(evidence.Flushes{}), Databases: &c.before}
		after := evidence.Facts{Flushes: evidence.Known(evidence.Flushes{DB: 1}), Databases: &c.after}
		if got := flushedBetween(&before, &after, 0); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
