package lockcore_test

import (
	"testing"
	"time"

	"dlock/demo/lab/labtest"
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
		for _, n := range s.nodes[1:] { // as a recovery that has not seen the record does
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

// Node 0 keeps the first token of an outage, after another node's outage has filled a list.
func TestTheRecordsOfAnOutageAreBounded(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for name, release := range map[string]func(l *lockcore.Locker, k *lockcore.Lock) error{
		"by the holder": func(_ *lockcore.Locker, k *lockcore.Lock) error { return k.Release(background) },
		"by its token":  func(l *lockcore.Locker, k *lockcore.Lock) error { return l.ReleaseToken(background, "job", k.Token()) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			playRestarts(t, 3, nil, func(s *scene) {
				cycle := func(l *lockcore.Locker) {
					for range 40 {
						k, err := l.Acquire(background, "job", tenMinutes, unrenewed)
						s.is("the grant", err, nil)
						s.is("the release", release(l, k), nil)
					}
				}
				s.nodes[2].refuse(outOfMemory)
				cycle(s.process())
				s.exit()
				s.nodes[2].refuse("")
				k, l := s.acquire("job", tenMinutes, unrenewed), s.process()
				s.missRelease(func() {
					s.is("the release", release(l, k), nil)
					cycle(l)
				})
				fields, _ := s.nodes[1].redis.HKeys(waitKey("lock:job"))
				if len(fields) != 2*(16+1) {
					t.Errorf("two outages have left %d fields", len(fields))
				}
				if s.blockedAfterRollingRestart() {
					t.Error("the lock has come back")
				}
			})
		})
	}
}

// evict force-releases a lock on some nodes.
func (s *scene) evict(k *lockcore.Lock, nodes ...int) lockcore.Eviction {
	e := lockcore.Evict(lockcore.DefaultPrefix, k.Key(), k.Token().String(), k.Fence(), false)
	for _, i := range nodes {
		s.evalOne(i, e.Script, e.Keys, e.Args[0], e.Args[1])
	}
	return e
}

// evalOne runs a script that must answer 1.
func (s *scene) evalOne(i int, script string, keys []string, args ...any) {
	s.nodes[i].tick()
	admin := s.nodes[i].admin()
	defer admin.Close()
	got, err := admin.Eval(background, script, keys, args...).Int()
	if got != 1 {
		s.t.Errorf("node %d answered %d, %v", i, got, err)
	}
}

func noEvictionRecord(s *scene) bool {
	k := s.acquire("job", tenMinutes, unrenewed)
	s.missRelease(func() { s.evict(k, 1, 2) })
	return s.blockedAfterRollingRestart()
}

// An eviction is undone, so the records stand beside a valid lease when the nodes restart.
func undoneCounts(s *scene) bool {
	k := s.acquire("job", tenMinutes, unrenewed)
	e := s.evict(k, 1, 2)
	for i := 1; i <= 2; i++ {
		s.evalOne(i, lockcore.UndoEviction(), e.Keys, time.Now().Add(10*time.Minute).UnixMilli(), e.Args[0], e.Args[1])
	}
	for i := range 2 {
		s.nodes[i].restart(nil)
		s.granted("other", time.Second)
		s.untilVoting(3)
	}
	return s.granted("job", time.Second)
}

func TestAnEvictionOnAMinorityEndsNoLease(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		s.evict(s.acquire("job", tenMinutes, unrenewed), 1)
		if !s.blockedAfterRollingRestart() {
			t.Error("a second client was granted the lock")
		}
	})
}
