package judge

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestAPolicyThatEvictsIsGradedByTheFreeMemory(t *testing.T) {
	now := time.Unix(10_000, 0)
	used := func(percent int64, evicted time.Time) evidence.Facts {
		return evidence.Facts{At: now, MaxMemory: evidence.Known[int64](100), UsedMemory: evidence.Known(percent), EvictedAt: evicted}
	}
	for name, c := range map[string]struct {
		facts evidence.Facts
		want  Severity
	}{
		"nearly empty":     {used(1, time.Time{}), Low},
		"filling":          {used(80, time.Time{}), High},
		"has just evicted": {used(50, now.Add(-time.Minute)), High},
		"evicted long ago": {used(50, now.Add(-time.Hour)), Low},
		"unknown":          {evidence.Facts{}, High},
	} {
		if got := distantEviction(c.facts); (got != "") != (c.want == Low) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestANotificationMustFitTheLastRead(t *testing.T) {
	at := func(ms int) time.Time { return time.UnixMilli(1_000_000 + int64(ms)) }
	read := evidence.Sample{Presence: evidence.Present, Asked: &evidence.Trip{Sent: at(0), Received: at(10)}, Life: 5 * time.Second}
	end := func(cause evidence.EndCause, ms int) evidence.KeyEnd {
		return evidence.KeyEnd{Cause: cause, At: at(ms)}
	}
	const deleted, expired = evidence.KeyDeleted, evidence.KeyExpired
	for name, c := range map[string]struct {
		endings []evidence.KeyEnd
		want    evidence.EndCause
	}{
		"released at the last moment":       {[]evidence.KeyEnd{end(expired, -100), end(deleted, 4990)}, deleted},
		"expired, then the next hold ended": {[]evidence.KeyEnd{end(expired, 5020), end(deleted, 5500)}, expired},
		"of an earlier hold":                {[]evidence.KeyEnd{end(deleted, -1)}, 0},
		"during the read":                   {[]evidence.KeyEnd{end(deleted, 5), end(expired, 5020)}, 0},
		"a later hold expired":              {[]evidence.KeyEnd{end(expired, 900)}, 0},
		"a later hold was released":         {[]evidence.KeyEnd{end(deleted, 5500)}, 0},
		"the first may have been dropped":   {slices.Repeat([]evidence.KeyEnd{end(deleted, 100)}, endingsKept), 0},
	} {
		if got := endAfter(read, c.endings); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
