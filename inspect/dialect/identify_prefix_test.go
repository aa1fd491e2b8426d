package dialect

import (
	"testing"
	"time"
)

func TestAPrefixWithoutALockWordMakesNoLock(t *testing.T) {
	of := Libraries{Prefix: "orders:", Named: []string{"orders:job:*"}}
	for _, c := range []struct {
		key, value string
		ttl        time.Duration
		want       What
	}{
		{"orders:1001", `{"id":1001,"user":"jane"}`, Endless, Perhaps},
		{"orders:1003:assignee", "w1", time.Hour, Perhaps},
		{"orders:1003:assignee", "web-1:812", time.Hour, Perhaps},
		{"orders:1003:paid", "1", time.Minute, Perhaps},
		{"orders:1003:customer", vRandomUUID, Endless, Perhaps},
		{"orders:42", vRandomUUID, time.Minute, Lock},
		{"orders:42:lock", "w1", time.Minute, Lock},
		{"orders:job:7", "w1", time.Minute, Lock},
		{"users:7", "w1", time.Minute, Data},
	} {
		clues := Clues{Entry: Text(c.key, c.value), Life: c.ttl}
		clues.Decoded, clues.By = of.Recognise(clues.Entry)
		clues.Process = clues.Decoded.Holders[0].PID != 0
		if got := of.Identify(clues); got.Is != c.want {
			t.Errorf("%+v is %d: %s", c, got.Is, got.Why)
		}
	}
}
