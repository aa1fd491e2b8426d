package lockcore_test

import (
	"testing"
	"time"

	"dlock/lockcore"
)

func TestFenceCountersExpireAndTokensStillGrow(t *testing.T) {
	const counter = "lock:fence:{lock:job}"
	short := lockcore.WithFenceRetention(5 * time.Minute)
	for name, c := range map[string]struct {
		opts []lockcore.Option
		want time.Duration
	}{
		"default":    {nil, time.Hour},
		"option":     {[]lockcore.Option{short}, 5 * time.Minute},
		"long TTL":   {[]lockcore.Option{short, lockcore.WithTTL(12 * time.Hour)}, 12*time.Hour + time.Minute},
		"least hold": {[]lockcore.Option{short, lockcore.WithMinHold(2 * time.Hour)}, 2*time.Hour + time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			playRestarts(t, 3, nil, func(s *scene) {
				l := s.process()
				l.IgnoreFloor() // or Close would retire the counter
				first, err := l.Acquire(background, "job", c.opts...)
				s.is("the grant", err, nil)
				s.is("the release", first.Release(background), nil)
				s.exit()
				time.Sleep(c.want - time.Second)
				before := s.stored(0, counter)
				time.Sleep(2 * time.Second)
				if after := s.stored(0, counter); before == "" || after != "" {
					t.Errorf("a second before %v the counter is %q, a second later %q", c.want, before, after)
				}
				if next := s.acquire("job"); next.Fence() <= first.Fence() {
					t.Errorf("fencing token %d after %d", next.Fence(), first.Fence())
				}
			})
		})
	}
}

// A client with a short TTL restores the lease, and must not give the counter its own retention.
func TestARestoredLeaseKeepsItsCounter(t *testing.T) {
	playRestarts(t, 3, nil, func(s *scene) {
		k := s.acquire("job", lockcore.WithTTL(12*time.Hour), unrenewed)
		s.forget(0)
		s.is("another lock", s.try("other"), nil)
		time.Sleep(time.Second)
		s.exit()
		time.Sleep(11 * time.Hour)
		if fence, _, _ := lockcore.ParseFence(s.stored(0, "lock:fence:{lock:job}")); fence != k.Fence() || s.carrying(k) != 3 {
			t.Errorf("counter %d, want %d; the lock is on %d nodes", fence, k.Fence(), s.carrying(k))
		}
		_, err := s.process().Acquire(background, "other", lockcore.WithFenceRetention(0))
		if err == nil {
			t.Error("a retention of 0 was accepted")
		}
	})
}
