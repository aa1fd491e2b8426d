package lockcore_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/lockcore"
)

var (
	singleMarker = lockcore.SingleMarkerKey(lockcore.DefaultPrefix)
	noData       = snapshot{{"FLUSHALL"}}
)

// replaceBy has a server that has long been running take over the address, with these data and lines of INFO.
func (n *bubbleNode) replaceBy(data snapshot, info string) {
	n.site.crash()
	n.forgetScripts()
	n.runMu.Lock()
	n.info = info
	n.runMu.Unlock()
	n.start(data)
	n.addUptime(time.Hour)
}

func (n *bubbleNode) addUptime(d time.Duration) {
	n.runMu.Lock()
	defer n.runMu.Unlock()
	n.started = n.started.Add(-d)
}

// restartWithScripts is a restart that no missing script reveals, as from a snapshot of Redis 6.
func (n *bubbleNode) restartWithScripts(from snapshot) {
	n.site.crash()
	n.start(from)
}

const promoted = "role:master\r\nconnected_slaves:1\r\nsecond_repl_offset:42\r\n"

// overlaps reports whether a new process is granted "job" before a lock's validity ends.
func (s *scene) overlaps(k *lockcore.Lock) bool {
	until := k.ValidUntil()
	next, err := s.process().Acquire(background, "job", lockcore.WithoutWait())
	s.is("the next lock", err, nil)
	return err == nil && next.Granted().Before(until)
}

func restartFromASnapshot(s *scene) bool {
	old := s.nodes[0].save()
	k := s.acquire("job", unrenewed)
	s.nodes[0].restartWithScripts(old)
	return s.overlaps(k)
}

// Only the client of another lock can tell that the server is not new.
func emptyRestart(s *scene) bool {
	s.acquire("other", tenMinutes, lockcore.WithoutWait()) // a renewal or a waiter's subscription would reconnect too
	time.Sleep(100 * time.Millisecond)
	k := s.acquire("job", unrenewed, lockcore.WithoutWait())
	s.nodes[0].restart(noData)
	return s.overlaps(k)
}

// A health check has kept all clients away from the emptied server.
func emptyRestartLongAgo(s *scene) bool {
	s.acquire("other", lockcore.WithoutWait())
	time.Sleep(100 * time.Millisecond)
	k := s.acquire("job", unrenewed, lockcore.WithoutWait())
	s.nodes[0].replaceBy(noData, "")
	return s.overlaps(k)
}

// The INFO of some managed services does not show a promotion.
func hiddenFailover(s *scene) bool {
	old := s.nodes[0].save()
	k := s.acquire("job", unrenewed, lockcore.WithoutWait())
	s.nodes[0].replaceBy(old, "role:master\r\n")
	return s.overlaps(k)
}

func correctedClockProlongs(s *scene) bool {
	s.nodes[0].restart(s.nodes[0].save())
	s.nodes[0].step(2 * time.Hour)
	_, _ = s.process().Holder(background, "job") // begins the quarantine
	time.Sleep(100 * time.Millisecond)
	s.exit()
	s.nodes[0].step(-2 * time.Hour)
	return !s.granted("job", s.plan.ttl+time.Second)
}

func promotedWithoutMarker(s *scene) bool {
	k := s.acquire("job", unrenewed, lockcore.WithoutWait())
	s.nodes[0].replaceBy(noData, promoted)
	return s.overlaps(k)
}

func lossyFailover(s *scene) bool {
	old := s.nodes[0].save()
	k := s.acquire("job", unrenewed, lockcore.WithoutWait())
	s.nodes[0].replaceBy(old, promoted)
	return s.overlaps(k)
}

// A restored copy has been running beside the server whose address it gets.
func olderServerTakesOver(s *scene) bool {
	old := s.nodes[0].save()
	s.acquire("other")
	time.Sleep(100 * time.Millisecond)
	k := s.acquire("job", unrenewed)
	s.nodes[0].replaceBy(old, "")
	time.Sleep(200 * time.Millisecond)
	return s.overlaps(k)
}

func snapshotPredatesTheTTL(s *scene) bool {
	old := s.nodes[0].save()
	k := s.acquire("job", lockcore.WithTTL(20*time.Second))
	time.Sleep(100 * time.Millisecond)
	s.nodes[0].refuseScript("may_return") // a holder that returns records its TTL by itself
	s.nodes[0].restart(old)
	return s.overlaps(k)
}

// The connections to a Redlock node outlive its restart.
func proxyHidesARestart(s *scene) bool {
	old := s.nodes[0].save()
	s.acquireWithout(2)
	l := s.process()
	s.is("another lock", l.Do(background, "other", noWork, lockcore.WithoutWait()), nil)
	time.Sleep(10 * time.Millisecond)
	s.nodes[0].forgetScripts()
	s.nodes[0].start(old)
	return s.grantedTo(l, "job", lockcore.WithWait(0))
}

// delay is how long a new process waits for a lock.
func (s *scene) delay(opts ...lockcore.Option) time.Duration {
	began := time.Now()
	s.is("the lock", s.process().Do(background, "next", noWork, opts...), nil)
	return time.Since(began).Truncate(100 * time.Millisecond)
}

// acquireTestLock does what dlock doctor --probe does, with a longer TTL than the other clients have.
func (s *scene) acquireTestLock() {
	l, err := lockcore.New(s.newClient().nodes, lockcore.WithTTL(10*time.Second), unrenewed)
	s.is("the Locker", err, nil)
	k, err := l.TryAcquire(background, lockcore.ProbeResource)
	if err == nil {
		s.is("the renewal", k.Extend(background), nil)
		s.is("the release", k.Release(background), nil)
	}
	s.is("its Close", l.Close(), nil)
}

func TestTheFirstLockOnMiniredisHasNoPause(t *testing.T) {
	t.Parallel()
	p := restartPlan(1, nil)
	p.identified = false
	p.play(t, func(s *scene) {
		s.nodes[0].redis.FlushAll()
		got := s.delay()
		if got > 0 {
			t.Errorf("the lock took %v", got)
		}
	})
}

func TestWhatASingleServerCosts(t *testing.T) {
	t.Parallel()
	const quarantine = 3 * time.Second // the TTL of restartPlan
	restart := func(s *scene) { s.nodes[0].restart(s.nodes[0].save()) }
	longLease := func(s *scene) {
		s.acquire("job", lockcore.WithTTL(12*time.Hour), unrenewed)
		restart(s)
	}
	for name, c := range map[string]struct {
		option lockcore.Option
		before func(s *scene)
		wait   lockcore.Option
		want   time.Duration
	}{
		"in use":       {before: func(*scene) {}},
		"just started": {before: func(s *scene) { s.nodes[0].restart(noData) }, want: 2 * time.Second},
		"just started, trusted": {
			option: trusting, before: func(s *scene) { s.nodes[0].restart(noData) }, want: 300 * time.Millisecond,
		},
		"started 2 s ago, or only 1 s": {before: func(s *scene) {
			s.nodes[0].restart(noData)
			time.Sleep(2 * time.Second)
		}, want: time.Second},
		"new, but running for a while": {before: func(s *scene) {
			s.nodes[0].restart(noData)
			time.Sleep(3 * time.Second)
		}, want: 300 * time.Millisecond},
		"restarted after a test lock": {want: quarantine, before: func(s *scene) {
			s.acquireTestLock()
			restart(s)
		}},
		"restarted before a test lock": {want: quarantine, before: func(s *scene) {
			restart(s)
			s.acquireTestLock()
		}},
		"restarted":          {before: restart, want: quarantine},
		"restarted, trusted": {option: trusting, before: restart},
		"restarted a while ago": {before: func(s *scene) {
			restart(s)
			time.Sleep(quarantine + 2*time.Second)
		}},
		"emptied, trusted": {option: trusting, want: quarantine, before: func(s *scene) {
			s.acquire("job")
			time.Sleep(100 * time.Millisecond)
			s.nodes[0].restart(noData)
		}},
		"flushed": {before: func(s *scene) {
			s.acquire("job")
			time.Sleep(2 * time.Second)
			s.nodes[0].redis.FlushAll()
		}, want: 300 * time.Millisecond},
		"a promoted cache has evicted its marker": {before: func(s *scene) {
			s.nodes[0].replaceBy(noData, promoted+"evicted_keys:7\r\nmaxmemory_policy:allkeys-lru\r\n")
		}, want: 300 * time.Millisecond},
		"a long lease, the default wait": {before: longLease, want: 30300 * time.Millisecond},
		"a long lease, no wait":          {before: longLease, wait: lockcore.WithoutWait(), want: 30300 * time.Millisecond},
	} {
		playRestarts(t, 1, c.option, func(s *scene) {
			c.before(s)
			// A waiter polls four times a second.
			if got := s.delay(c.wait); got < c.want-c.want/20 || got > c.want+c.want/8 {
				t.Errorf("%s: the lock took %v, want %v", name, got, c.want)
			}
			if got := s.delay(); got > 0 {
				t.Errorf("%s: the second lock took %v", name, got)
			}
		})
	}
}

func TestAHolderLearnsOfARestartAtOnce(t *testing.T) {
	t.Parallel()
	for _, survives := range []bool{false, true} {
		playRestarts(t, 1, nil, func(s *scene) {
			data := s.nodes[0].save()
			k := s.acquire("job", lockcore.WithTTL(time.Hour))
			time.Sleep(2 * time.Second)
			if survives {
				data = s.nodes[0].save()
			}
			s.nodes[0].restart(data)
			time.Sleep(200 * time.Millisecond)
			if !k.Valid() || s.carrying(k) != 1 || survives && k.Renewals() != 1 {
				t.Errorf("the entry survives: %v; after %d renewals: %v", survives, k.Renewals(), k.Err())
			}
		})
	}
}

// The entry may be that of a lock which was released after the snapshot, so it is no reason to skip a job.
func TestAQuarantineIsNeverAHolder(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		k := s.acquire("job", unrenewed)
		s.nodes[0].restart(s.nodes[0].save())
		for _, wait := range []lockcore.Option{lockcore.WithWait(0), lockcore.WithoutWait(), lockcore.WithWait(time.Second)} {
			err := s.process().Do(background, "job", noWork, wait)
			isNamed := errors.As(err, new(*lockcore.QuarantineError)) && strings.Contains(fmt.Sprint(err), "restarted or failed over")
			if !isNamed || errors.Is(err, lockcore.ErrNotAcquired) {
				t.Errorf("got %v", err)
			}
		}
		_, err := s.process().Attach(background, "job", k.Token(), k.Fence())
		s.is("the holder's token", err, nil)
	})
}

// A client that lists one of the nodes alone cannot know what that node has lost of the others' locks.
func TestASingleClientEndsNoQuarantineOfRedlock(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		s.acquireWithout(2, tenMinutes)
		s.nodes[0].restart(noData)
		alone, err := lockcore.New(s.newClient().nodes[:1])
		s.is("the Locker", err, nil)
		s.is("its lock", alone.Do(background, "other", noWork), nil)
		s.is("its Close", alone.Close(), nil)
		if s.granted("job", 0) {
			t.Error("the lock has two holders")
		}
	})
}
