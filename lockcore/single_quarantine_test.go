package lockcore_test

import (
	"testing"
	"time"

	"dlock/lockcore"
)

var twoMinutes = lockcore.WithTTL(2 * time.Minute)

// loadFor is a restart in which the server accepts no client while its uptime grows.
func (n *bubbleNode) loadFor(d time.Duration, from snapshot) {
	n.site.crash()
	n.forgetScripts()
	time.Sleep(d)
	n.start(from)
	n.addUptime(d)
}

// losesToANewClient has the server load for longer than any quarantine, from a snapshot without the entry.
// A new client is there some time before the holder.
func (s *scene) losesToANewClient(h jobHolder, lead time.Duration) bool {
	s.nodes[0].redis.Del(h.Key())
	s.nodes[0].loadFor(35*time.Second, s.nodes[0].save())

	rival := s.process()
	granted := make(chan bool)
	go func() { granted <- s.grantedTo(rival, "job", lockcore.WithWait(8*time.Second)) }()
	time.Sleep(lead)
	goesOn := h.goesOn()
	return <-granted || !goesOn
}

func longLoadEndsTheQuarantine(s *scene) bool {
	return s.losesToANewClient(s.holdJob(twoMinutes, lockcore.WithoutWait()), time.Second)
}

func longLoadStopsADistantHolder(s *scene) bool {
	return s.losesToANewClient(s.holdJob(twoMinutes, lockcore.WithoutWait()), 16*distantRoundTrip)
}

// The first quarantine has limited the TTL in the marker.
func secondLongLoadEndsTheQuarantine(s *scene) bool {
	h := s.holdJob(twoMinutes, lockcore.WithoutWait())
	if s.losesToANewClient(h, time.Second) {
		s.t.Error("the first restart has stopped the holder")
	}
	return s.losesToANewClient(h, time.Second)
}

func TestTheUptimeReplacesAQuarantineOnlyAfterTheLongestTTL(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ markerTTL, clientTTL, uptime, want time.Duration }{
		{10 * time.Second, time.Second, 5 * time.Second, 6 * time.Second},
		{10 * time.Second, time.Second, 10 * time.Second, 5 * time.Second},
		{10 * time.Second, time.Second, 12 * time.Second, 0},
		{2 * time.Minute, time.Second, time.Minute, 5 * time.Second},
		{10 * time.Second, 2 * time.Minute, time.Minute, 5 * time.Second},
		{2 * time.Minute, time.Second, 3 * time.Minute, 0},
	} {
		playRestarts(t, 1, nil, func(s *scene) {
			s.acquire("job", lockcore.WithTTL(c.markerTTL), unrenewed, lockcore.WithoutWait())
			s.exit()
			s.nodes[0].loadFor(c.uptime, s.nodes[0].save())
			// A waiter polls four times a second.
			if got := s.delay(lockcore.WithTTL(c.clientTTL)); got < c.want || got > c.want+400*time.Millisecond {
				t.Errorf("%+v: the lock took %v", c, got)
			}
		})
	}
}
