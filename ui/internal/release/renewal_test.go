package release

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestRenewalWait(t *testing.T) {
	for _, c := range []struct{ ttl, idle, want time.Duration }{
		{10 * time.Second, 0, 9 * time.Second},
		{time.Hour, 0, maxRenewalWait},
		{time.Hour, time.Minute, 0},
		{10 * time.Second, 11200 * time.Millisecond, 8 * time.Second},
	} {
		now := time.Now()
		l := &inspect.Lock{Owners: []inspect.Owner{{Token: "t", Expiry: inspect.Expiry{At: now.Add(c.ttl)}}}, Idle: inspect.Known(c.idle)}
		got := RenewalWait(l, "t", now)
		if got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
