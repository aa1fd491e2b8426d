package words

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestMissingLeadersAreCounted(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for leading, want := range []string{
		"lock:shard:* has none of its 3 leaders, and has had too few for 6m",
		"lock:shard:* has only 1 of its 3 leaders, and has had too few for 6m",
	} {
		l := inspect.Leadership{Glob: "lock:shard:*", Stated: 3, Leading: leading, MissingSince: now.Add(-6 * time.Minute)}
		if got := (Voice{}).MissingLeader(l, now); string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
