package lockcore_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// leave gives node i the entry of an earlier holder of "job", whose release missed the node.
func (s *scene) leave(i int, ttl time.Duration) lockcore.Token {
	token := lockcore.Token{Ticket: int64(i + 1), Owner: "earlier:1"}
	s.nodes[i].tick()
	s.is("the leftover", s.nodes[i].redis.Set("lock:job", token.String()), nil)
	s.nodes[i].redis.SetTTL("lock:job", ttl)
	if !s.nodes[i].redis.Exists("lock:fence:{lock:job}") {
		s.is("its counter", s.nodes[i].redis.Set("lock:fence:{lock:job}", "1 0"), nil)
	}
	return token
}

// placeholders counts the nodes on which "job" is in doubt.
func (s *scene) placeholders() (nodes int) {
	for i := range s.nodes {
		if strings.HasSuffix(s.stored(i, "lock:job"), "/"+lockcore.DoubtOwner) {
			nodes++
		}
	}
	return nodes
}

func (s *scene) restartAll() {
	for _, n := range s.nodes {
		n.restart(nil)
	}
}

// renewAfterRestart renews as the watchdog would, whose first round may find dead connections.
func renewAfterRestart(k *lockcore.Lock) (err error) {
	for range 3 {
		if err = k.Extend(background); !errors.Is(err, lockcore.ErrNoQuorum) {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	return err
}

// twoLeftovers is what a quick rolling restart leaves of two runs of a job.
func (s *scene) twoLeftovers() {
	s.is("a run", s.acquire("job", tenMinutes).Release(background), nil)
	s.exit()
	s.leave(0, 10*time.Minute)
	s.leave(1, 5*time.Minute)
	s.restartAll()
}

// A lease on nodes 0 and 1 stands beside a leftover on node 2, and all restart with their data.
func (s *scene) heldInDoubt() (*lockcore.Lock, lockcore.Token) {
	k, leftover := s.acquireWithout(2, tenMinutes), s.leave(2, 5*time.Minute)
	s.restartAll()
	if !s.granted("other", 15*time.Second) {
		s.t.Error("other locks are not granted")
	}
	time.Sleep(2 * time.Second)
	if s.placeholders() != 3 {
		s.t.Errorf("the lock is in doubt on %d nodes", s.placeholders())
	}
	return k, leftover
}

func doubtFails(s *scene) bool {
	s.twoLeftovers()
	return !s.granted("other", 13*time.Second)
}

func longerDoubt(s *scene) bool {
	s.twoLeftovers()
	s.granted("other", 13*time.Second)
	s.exit()
	time.Sleep(9 * time.Minute)
	if err := s.try("job"); !errors.Is(err, lockcore.ErrNotAcquired) || !strings.Contains(err.Error(), "in doubt since a restart") {
		s.t.Errorf("while a lease may be valid: %v", err)
	}
	time.Sleep(time.Minute)
	return s.try("job") != nil
}

// Both other nodes vote, and neither has the placeholder of node 0. The leftover is released later.
func placeholderDenies(s *scene) bool {
	s.acquireWithout(2, tenMinutes)
	leftover := s.leave(2, 10*time.Minute)
	s.forget(0)
	s.granted("other", time.Second)
	time.Sleep(4 * time.Second)
	_ = s.process().ReleaseToken(background, "job", leftover) // it has no quorum
	return s.granted("job", 15*time.Second)
}

func anyReclaim(s *scene) bool {
	k, leftover := s.heldInDoubt()
	_, err := s.process().Attach(background, "job", leftover, k.Fence(), unrenewed)
	return err == nil && k.Valid()
}

func oldCursor(s *scene) bool {
	return s.witnessRestarts(func() int64 { return time.Now().UnixMilli() })
}

// Another client has admitted the witness since, so only its run ID shows the restart.
func anyRun(s *scene) bool { return s.witnessRestarts(func() int64 { return 0 }) }

// Node 1, the only witness of the lease, restarts with its data during the scan. The key is
// missing while the scan runs, as it is when an old cursor skips it.
func (s *scene) witnessRestarts(birth func() int64) bool {
	k := s.acquireWithout(2, tenMinutes)
	s.forget(0)
	c := s.newClient()
	data, scanned, restarted := s.nodes[1].save(), make(chan struct{}), make(chan struct{})
	skip := sync.OnceFunc(func() {
		s.nodes[1].redis.Del(k.Key())
		close(scanned)
	})
	restart := sync.OnceFunc(func() {
		s.nodes[1].start(data)
		s.is("the check-in", s.nodes[1].redis.Set("lock:node", fmt.Sprint(birth(), " 600000 2")), nil)
		close(restarted)
	})
	c.links[1].holdsUp = func(request []byte) bool {
		select {
		case <-scanned:
			restart() // the next request is the first of a new run
		default:
			if bytes.Contains(request, []byte("\r\nscan\r\n")) {
				skip()
			}
		}
		return false
	}
	s.is("another lock", c.locker.Do(background, "other", noWork), nil)
	// A cursor hides the key only from the scan, so no attempt may find it missing.
	select {
	case <-restarted:
	case <-time.After(20 * time.Second):
		s.t.Error("the client has not scanned the witness")
	}
	return s.granted("job", 20*time.Second)
}

// A waiter's entry on node 0 is judged to be over. Before it is deleted, the waiter wins on
// the other nodes, and renews on nodes 0 and 2.
func lateDiscard(s *scene) bool {
	s.is("a run", s.acquire("job", tenMinutes).Release(background), nil)
	token := s.leave(0, time.Minute).String()
	s.nodes[0].restart(nil)
	c := s.newClient()
	win := sync.OnceFunc(func() {
		for i, ttl := range []time.Duration{10 * time.Minute, time.Second, 10 * time.Minute} {
			s.nodes[i].tick()
			s.is("the entry", s.nodes[i].redis.Set("lock:job", token), nil)
			s.nodes[i].redis.SetTTL("lock:job", ttl)
		}
	})
	c.links[0].holdsUp = func(request []byte) bool {
		if bytes.Contains(request, []byte(token)) {
			win()
		}
		return false
	}
	s.is("another lock", c.locker.Do(background, "other", noWork), nil)
	time.Sleep(15 * time.Second)
	return s.granted("job", time.Second)
}

// A replacement that was started from a backup long ago takes over the address of node 0.
func uptimeCredit(s *scene) bool {
	backup := s.nodes[0].save()
	k := s.acquireWithout(2)
	s.nodes[0].restart(backup)
	s.nodes[0].runMu.Lock()
	s.nodes[0].started = time.Now().Add(-time.Hour)
	s.nodes[0].runMu.Unlock()
	return s.granted("job", time.Second) && k.Valid()
}

func alwaysNew(s *scene) bool {
	l, k := s.process(), s.acquire("job", unrenewed)
	s.is("another lock", l.Do(background, "other", noWork), nil)
	time.Sleep(10 * time.Millisecond)
	for i := range s.nodes {
		s.forget(i)
	}
	return s.grantedTo(l, "job", lockcore.WithWait(time.Second)) && k.Valid()
}

// The only client is a holder.
func quietRenewals(s *scene) bool {
	s.acquire("job")
	s.nodes[0].restart(nil)
	time.Sleep(s.plan.ttl * 2)
	_, votes := s.nodes[0].marked()
	return !votes
}

// A witness is down at the only request.
func oneTry(s *scene) bool {
	s.nodes[0].restart(nil)
	s.nodes[1].site.crash()
	_, _ = s.process().TryAcquire(background, "job") // it has no quorum
	time.Sleep(5 * time.Second)
	s.nodes[1].site.recover()
	time.Sleep(3 * time.Second)
	_, votes := s.nodes[0].marked()
	return !votes
}

func TestARunningHolderTakesThePlaceOfPlaceholders(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		k, _ := s.heldInDoubt()
		s.is("the token alone", s.attach(k), lockcore.ErrNoQuorum)
		s.is("the renewal", renewAfterRestart(k), nil)
		time.Sleep(50 * time.Millisecond)
		s.is("the release", k.Release(background), nil)
		s.is("the next client", s.try("job"), nil)
	})
}

// Nothing shows that a token alone is the lease that the placeholders stand for.
func TestAReleaseInDoubtIsNoLoss(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		_, leftover := s.heldInDoubt()
		s.is("the release", s.process().ReleaseToken(background, "job", leftover), lockcore.ErrNotReleased)
		if s.placeholders() != 3 {
			t.Errorf("the lock is in doubt on %d nodes", s.placeholders())
		}
	})
}

// doubtOwnLease gives all nodes a placeholder in place of the holder's entry.
func (s *scene) doubtOwnLease(opts ...lockcore.Option) *lockcore.Lock {
	k := s.acquire("job", append(opts, tenMinutes, unrenewed)...)
	for i := range s.nodes {
		s.doubt(i)
	}
	return k
}

func (s *scene) doubt(i int) {
	s.nodes[i].tick()
	s.is("the placeholder", s.nodes[i].redis.Set("lock:job", lockcore.Token{Ticket: int64(i + 1), Owner: lockcore.DoubtOwner}.String()), nil)
	s.nodes[i].redis.SetTTL("lock:job", 10*time.Minute)
}

func releaseKeepsDoubt(s *scene) bool {
	err := s.doubtOwnLease().Release(background)
	time.Sleep(10 * time.Millisecond)
	return err != nil || s.placeholders() > 0 || s.try("job") != nil
}

// While the release is on its way to node 0, that node may lose a later grant and be recovered.
func slowRelease(s *scene) bool {
	c := s.newClient()
	k := c.take("job", 0, tenMinutes, unrenewed)
	time.Sleep(10 * time.Millisecond)
	c.links[0].frozen.close()
	k.release()
	time.Sleep(700 * time.Millisecond)
	s.doubt(0)
	c.links[0].frozen.open()
	time.Sleep(50 * time.Millisecond)
	return s.placeholders() == 0
}

func TestAMinimumHoldTakesThePlaceOfPlaceholders(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		s.is("the release", s.doubtOwnLease(lockcore.WithMinHold(time.Minute)).Release(background), nil)
		s.is("during the hold", s.try("job"), lockcore.ErrNotAcquired)
		s.exit()
		time.Sleep(time.Minute)
		s.is("after the hold", s.try("job"), nil)
	})
}

func TestAnEvictedHolderReplacesNoPlaceholder(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		evicted := s.acquire("job", tenMinutes, unrenewed)
		s.remove("job")
		k, _ := s.heldInDoubt()
		s.is("the evicted holder", renewAfterRestart(evicted), lockcore.ErrNoQuorum)
		s.is("the holder", renewAfterRestart(k), nil)
	})
}

// Each node that had the lease loses its data in turn, so only placeholders are left of it.
func TestDoubtSurvivesFurtherLosses(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		s.acquireWithout(2, tenMinutes)
		s.leave(2, 20*time.Second)
		for i := range s.nodes {
			s.forget(i)
			if s.granted("job", 14*time.Second) || s.carrying(s.acquire("other", unrenewed)) != 3 {
				t.Errorf("after node %d lost its data, the lock is granted or the node does not vote", i)
			}
		}
	})
}

func TestAStandbyAdmitsANode(t *testing.T) {
	playRestarts(t, 3, nil, func(s *scene) {
		s.acquire("job", unrenewed)
		s.nodes[0].restart(nil)
		c := s.newClient()
		c.links[0].latency *= 5 // its reply is not needed for the result
		if h, err := c.locker.Holder(background, "job"); err != nil || !h.Held {
			t.Errorf("%+v, %v", h, err)
		}
		time.Sleep(s.plan.ttl + time.Second)
		if _, votes := s.nodes[0].marked(); !votes {
			t.Error("the node does not vote")
		}
	})
}

func TestForeignKeysDoNotProlongAQuarantine(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		s.is("the release", s.acquire("nightly", lockcore.WithTTL(12*time.Hour)).Release(background), nil)
		for i := range 10_001 {
			key := fmt.Sprint("lock:foreign:", i)
			s.is("a foreign key", s.nodes[2].redis.Set(key, strange), nil)
			s.nodes[2].redis.SetTTL(key, 12*time.Hour)
		}
		s.nodes[0].restart(nil)
		s.nodes[1].restart(nil)
		if !s.granted("job", 14*time.Second) {
			t.Error("no lock is granted")
		}
	})
}

func TestALastingQuarantineNamesItsCause(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		k := s.acquire("job", tenMinutes, unrenewed)
		for _, n := range s.nodes[:2] {
			s.is("the foreign value", n.redis.Set(k.Key(), strange), nil)
			n.restart(nil)
		}
		for range 2 { // the second client finds the first one's recovery running
			err := s.process().Do(background, "other", noWork, lockcore.WithWait(3*time.Second))
			if !errors.Is(err, lockcore.ErrNoQuorum) ||
				!strings.Contains(err.Error(), `another library's value under ["lock:job"]; delete that with dlock release`) {
				t.Errorf("got %v", err)
			}
		}
		s.nodes[0].redis.Del(k.Key())
		if !s.granted("other", 15*time.Second) || s.nodes[0].redis.Exists(lockcore.ObstacleKey("lock:")) {
			t.Error("the quarantine or its cause outlasts the foreign value")
		}
	})
}
