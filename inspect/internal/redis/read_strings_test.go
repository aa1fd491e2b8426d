package redis

import (
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// Such a key would otherwise count as released, and the normal expiries in its group would raise alarms.
func TestAKeyThatExpiresBetweenTwoRoundTripsIsNotMissingBeforeItsExpiry(t *testing.T) {
	t.Parallel()
	srv, _, _ := startServer(t, lab.Config{Kind: lab.Process}, 1)
	afterTTL := evidence.Sample{
		Presence: evidence.Present,
		Asked:    when(time.Now().Add(-time.Second)),
		Life:     200 * time.Millisecond,
	}
	q := &question{Question: &store.Question{Key: "lock:expired", Sample: afterTTL}, plain: true}
	if err := srv.queryValue(t.Context(), &cost{}, "GET", []*question{q}); err != nil {
		t.Fatal(err)
	}
	if q.Sample.Presence != evidence.Absent || q.Sample.Received().Before(afterTTL.Expiry().At) {
		t.Errorf("presence %v by %v, with an expiry at %v", q.Sample.Presence, q.Sample.Received(), afterTTL.Expiry().At)
	}
}
