package agecache

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestTheTimeSinceLeadersWereSeenIsUnwatchedAndNotMissing(t *testing.T) {
	at := time.Unix(1_800_000_000, 0)
	seen := SeenLeaders{At: at, Leaders: []inspect.Leadership{{Glob: "lock:x", Stated: 1, MissingSince: at.Add(-time.Minute)}}}
	now := at.Add(time.Hour)
	if l := seen.AsOf(now)[0]; l.MissingFor(now) != time.Minute || l.Unwatched != time.Hour {
		t.Errorf("missing for %v, unwatched for %v", l.MissingFor(now), l.Unwatched)
	}
}
