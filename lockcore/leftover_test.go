package lockcore_test

import (
	"testing"
	"time"

	"dlock/lockcore"
)

// missRelease has release run while node 0 is down, and its process exit.
func (s *scene) missRelease(release func()) {
	s.nodes[0].site.crash()
	release()
	s.exit()
	s.nodes[0].start(nil)
}

// blockedAfterRollingRestart restarts the other nodes in turn, and reports whether "job" is blocked then.
func (s *scene) blockedAfterRollingRestart() bool {
	for _, n := range s.nodes[1:] {
		time.Sleep(time.Second)
		n.restart(nil)
	}
	if !s.granted("other", 30*time.Second) {
		s.t.Error("other locks are not granted")
	}
	time.Sleep(5 * time.Second)
	return s.try("job") != nil
}

func noReleaseRecord(s *scene) bool {
	k := s.acquire("job", tenMinutes)
	s.missRelease(func() { s.is("the release", k.Release(background), nil) })
	return s.blockedAfterRollingRestart()
}

// A release reaches only node 2, and the token is attached on the others. Then node 0 loses it.
func earlyReleaseRecord(s *scene) bool {
	k := s.acquire("job", tenMinutes, unrenewed)
	for _, n := range s.nodes[:2] {
		n.refuse(outOfMemory)
	}
	s.is("the release", s.process().ReleaseToken(background, "job", k.Token()), lockcore.ErrNotReleased)
	s.exit()
	for _, n := range s.nodes[:2] {
		n.refuse("")
	}
	s.nodes[2].refuse(outOfMemory)
	s.is("the token", s.attach(k), nil)
	s.exit()
	s.nodes[2].refuse("")
	s.forget(0)
	return s.granted("job", 15*time.Second)
}

func TestAReleaseThatMissedANodeStaysReleased(t *testing.T) {
	t.Parallel()
	for name, play := range map[string]func(s *scene){
		"by its token, in a process with a short TTL": func(s *scene) {
			k := s.acquire("job", tenMinutes, unrenewed)
			s.missRelease(func() { s.is("the release", s.process().ReleaseToken(background, "job", k.Token()), nil) })
		},
		"an attempt that had only that node": func(s *scene) {
			holder := s.acquireWithout(0, tenMinutes)
			c := s.newClient()
			c.links[1].latency, c.links[2].latency = 8*time.Millisecond, 8*time.Millisecond
			c.take("warm", 0).release()
			time.Sleep(50 * time.Millisecond)
			time.AfterFunc(5*time.Millisecond, s.nodes[0].site.crash)
			_, err := c.locker.TryAcquire(background, "job", tenMinutes)
			s.is("the attempt", err, lockcore.ErrNotAcquired)
			if s.stored(0, "lock:job") == "" {
				s.t.Error("the attempt has left no entry")
			}
			s.missRelease(func() { s.is("the release", holder.Release(background), nil) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			playRestarts(t, 3, nil, func(s *scene) {
				play(s)
				if s.blockedAfterRollingRestart() {
					t.Error("the lock has come back")
				}
			})
		})
	}
}

func TestARecordedTokenCannotBeAttached(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		k := s.acquire("job", tenMinutes)
		s.missRelease(func() { s.is("the release", k.Release(background), nil) })
		for _, n := range s.nodes[1:] { // as a released client's recovery does
			s.is("the copy", n.redis.Set(k.Key(), k.Token().String()), nil)
		}
		s.is("the token", s.attach(k), lockcore.ErrLost)
	})
}

func TestOnlyAMissedReleaseIsRecordedAndOnlyForItsTTL(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		s.is("a release", s.acquire("job", tenMinutes).Release(background), nil)
		s.exit()
		if left := s.nodes[1].leftovers(); len(left) > 0 {
			t.Errorf("after a release on all nodes: %q", left)
		}
		k := s.acquire("job", tenMinutes)
		s.missRelease(func() { s.is("the release", k.Release(background), nil) })
		time.Sleep(10*time.Minute + time.Second)
		if left := s.nodes[1].leftovers(); len(left) > 0 {
			t.Errorf("after the TTL: %q", left)
		}
	})
}
