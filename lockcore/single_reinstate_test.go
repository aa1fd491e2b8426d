package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"dlock/lockcore"
)

// jobHolder holds "job", and renews it only when told to.
type jobHolder struct {
	*lockcore.Lock
	client *client
}

func (s *scene) holdJob(opts ...lockcore.Option) jobHolder {
	k := s.acquire("job", append(opts, unrenewed)...)
	return jobHolder{k, s.clients[len(s.clients)-1]}
}

// reconnect uses up the connections that a restart has broken, and lets the review begin a quarantine.
func (h jobHolder) reconnect() {
	for range 3 {
		_, _ = h.client.locker.Holder(background, "job")
	}
	time.Sleep(20 * time.Millisecond)
}

func (h jobHolder) goesOn() bool {
	h.reconnect()
	return h.Extend(background) == nil
}

// loseJob has the server restart from before the grant of "job".
func (s *scene) loseJob(opts ...lockcore.Option) jobHolder {
	old := s.nodes[0].save()
	h := s.holdJob(opts...)
	s.nodes[0].restart(old)
	h.reconnect()
	return h
}

func holderIsStopped(s *scene) bool { return !s.loseJob().goesOn() }

func releaseReportsALoss(s *scene) bool { return s.loseJob().Release(background) != nil }

func deletionIsHidden(s *scene) bool {
	h := s.holdJob()
	s.nodes[0].redis.Del(h.Key())
	lockcore.ReinstateLate(h.Lock)
	return h.Release(background) == nil
}

func deletionInQuarantineIsUndone(s *scene) bool {
	h := s.loseJob()
	s.is("the renewal", h.Extend(background), nil)
	s.nodes[0].redis.Del(h.Key())
	lockcore.ReinstateLate(h.Lock)
	return h.goesOn()
}

// deleteJob deletes the keys that match *job*, and so the server's record of what it has confirmed.
func (s *scene) deleteJob() {
	for _, key := range s.nodes[0].redis.Keys() {
		if strings.Contains(key, "job") {
			s.nodes[0].redis.Del(key)
		}
	}
}

func deletionByPatternIsUndone(s *scene) bool {
	h := s.loseJob()
	s.is("the renewal", h.Extend(background), nil)
	s.deleteJob()
	return h.goesOn()
}

func TestNoEntryReturnsToARunThatHasConfirmedIt(t *testing.T) {
	t.Parallel()
	// A new client takes a promoted server without a marker for one that has lost its data.
	flush := func(s *scene) {
		s.nodes[0].setInfo(promoted)
		s.nodes[0].redis.FlushAll()
		if s.granted("other", 0) {
			t.Error("the flush has started no quarantine")
		}
	}
	for name, confirmAndDelete := range map[string]func(s *scene) jobHolder{
		"by a put-back": func(s *scene) jobHolder {
			h := s.loseJob()
			s.is("the renewal", h.Extend(background), nil)
			s.deleteJob()
			return h
		},
		"by a renewal in quarantine": func(s *scene) jobHolder {
			h := s.holdJob()
			s.nodes[0].restart(s.nodes[0].save())
			h.reconnect()
			s.is("the renewal", h.Extend(background), nil)
			s.deleteJob()
			return h
		},
		"by the grant": func(s *scene) jobHolder {
			h := s.holdJob()
			flush(s)
			return h
		},
		"by a renewal after a quarantine": func(s *scene) jobHolder {
			h := s.holdJob(tenMinutes)
			s.nodes[0].restart(s.nodes[0].save())
			h.reconnect()
			time.Sleep(time.Minute)
			s.is("the renewal", h.Extend(background), nil)
			flush(s)
			return h
		},
	} {
		for _, end := range []func(*lockcore.Lock, context.Context) error{(*lockcore.Lock).Extend, (*lockcore.Lock).Release} {
			playRestarts(t, 1, nil, func(s *scene) {
				h := confirmAndDelete(s)
				s.is("the request after a confirmation "+name, end(h.Lock, background), lockcore.ErrLost)
				if s.carrying(h.Lock) > 0 {
					t.Errorf("confirmed %s: the entry is back", name)
				}
			})
		}
	}
}

func forceReleaseIsUndone(s *scene) bool {
	h := s.holdJob()
	s.nodes[0].redis.Del(h.Key())
	s.is("the counter", s.nodes[0].redis.Set(jobCounter, fmt.Sprint(h.Fence()+1, " 0")), nil)
	s.nodes[0].restart(s.nodes[0].save())
	return h.goesOn()
}

// A client with WithDurable obeys no quarantine, and counts from 1.
func durableHolderIsReplaced(s *scene) bool {
	h := s.loseJob()
	time.Sleep(100 * time.Millisecond)
	durable, err := lockcore.New(s.newClient().nodes, lockcore.WithDurable())
	s.is("the Locker", err, nil)
	defer durable.Close()
	_, err = durable.TryAcquire(background, "job")
	s.is("its lock", err, nil)
	return h.goesOn()
}

func foreignValueIsReplaced(s *scene) bool {
	s.is("an earlier hold", s.try("job"), nil)
	h := s.loseJob()
	s.is("the value", s.nodes[0].redis.Set(h.Key(), "another library"), nil)
	return h.goesOn()
}

func bothHoldersReturn(s *scene) bool {
	old := s.nodes[0].save()
	first := s.holdJob()
	s.nodes[0].redis.Del(first.Key())
	second := s.holdJob()
	s.nodes[0].restart(old)
	return first.goesOn() && second.goesOn()
}

func releasedTokenReturns(s *scene) bool {
	old := s.nodes[0].save()
	h := s.holdJob()
	s.is("the release", h.Release(background), nil)
	s.nodes[0].restart(old)
	_, err := s.process().Attach(background, "job", h.Token(), 0)
	return err == nil
}

// The lease ends while the release is on its way.
func expiredLeaseReturns(s *scene) bool {
	old := s.nodes[0].save()
	h := s.holdJob()
	time.Sleep(time.Second)
	s.nodes[0].restart(old)
	h.reconnect()
	time.Sleep(h.Remaining() - time.Millisecond)
	h.client.links[0].frozen.close()
	time.AfterFunc(5*time.Millisecond, h.client.links[0].frozen.open)
	return h.Release(background) == nil
}

// The holder's own review would record its TTL too, but only at its next turn.
func leaseIsUnrecorded(s *scene) bool {
	const ttl = 20 * time.Second
	h := s.loseJob(lockcore.WithTTL(ttl))
	shortened := strings.Replace(s.stored(0, singleMarker), " 20000 ", " 3000 ", 1)
	s.is("the marker", s.nodes[0].redis.Set(singleMarker, shortened), nil)
	s.is("the renewal", h.Extend(background), nil)
	marker, _ := lockcore.ParseMarker(s.stored(0, singleMarker))
	return marker.Longest < ttl
}

// The snapshot has the entry of an earlier holder, and the record that an earlier quarantine has confirmed it.
func snapshotStopsItsSuccessor(s *scene) bool {
	earlier := s.loseJob()
	time.Sleep(2500 * time.Millisecond)
	s.is("the renewal", earlier.Extend(background), nil)
	old := s.nodes[0].save()
	s.is("the release", earlier.Release(background), nil)
	h := s.holdJob()
	s.nodes[0].restart(old)
	return !h.goesOn()
}

// The replica does not return, since it has been promoted.
func replacedPrimaryTakesTheEntry(s *scene) bool {
	s.nodes[0].setInfo("connected_slaves:1\r\n")
	k := s.acquire("job")
	time.Sleep(100 * time.Millisecond)
	s.nodes[0].setInfo("connected_slaves:0\r\n")
	s.nodes[0].restart(noData)
	time.Sleep(s.plan.ttl)
	return k.Valid()
}

func TestAMinimumHoldSurvivesARestart(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		h := s.loseJob(lockcore.WithMinHold(time.Minute))
		s.is("the release", h.Release(background), nil)
		lockcore.ReinstateLate(h.Lock)
		time.Sleep(50 * time.Second)
		s.is("the next host", s.try("job"), lockcore.ErrNotAcquired)
	})
}

func TestALateRequestBringsNoReleasedLockBack(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		h := s.loseJob()
		s.is("the release", h.Release(background), nil)
		lockcore.ReinstateLate(h.Lock)
		if s.carrying(h.Lock) > 0 {
			t.Error("the entry is back")
		}
	})
}

func TestAReleaseDuringAnOutageReportsNoLoss(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		k := s.acquire("job")
		s.nodes[0].site.crash()
		s.nodes[0].forgetScripts()
		time.AfterFunc(500*time.Millisecond, func() { s.nodes[0].start(noData) })
		s.is("the release", k.AwaitRelease(background), nil)
		if s.carrying(k) > 0 {
			t.Error("the entry has stayed")
		}
	})
}

func TestATrustedRestartRestoresNothing(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, trusting, func(s *scene) {
		s.is("the renewal", s.loseJob().Extend(background), lockcore.ErrLost)
	})
}

// Each fault is shorter than a lease. Some follow the last one within its quarantine.
func TestNoFaultOfASingleServerStopsAHealthyHolder(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*seeds) {
		playRestarts(t, 1, nil, func(s *scene) {
			rng := rand.New(rand.NewPCG(seed, 0))
			server := s.nodes[0]
			snapshots := []snapshot{noData, server.save()}
			var locks []*lockcore.Lock
			var rivals []chan *lockcore.Lock
			for i := range 3 {
				name := fmt.Sprint("job", i)
				earlier := s.acquire(name)
				snapshots = append(snapshots, server.save())
				s.is("an earlier hold", earlier.Release(background), nil)
				locks = append(locks, s.acquire(name))

				rival := s.process()
				granted := make(chan *lockcore.Lock, 1)
				rivals = append(rivals, granted)
				go func() {
					k, _ := rival.Acquire(background, name, lockcore.WithWait(2*time.Minute))
					granted <- k
				}()
			}

			for range 6 {
				time.Sleep(1200*time.Millisecond + time.Duration(rng.Int64N(int64(3*time.Second))))
				snapshots = append(snapshots, server.save())
				data := snapshots[rng.IntN(len(snapshots))]
				switch rng.IntN(4) {
				case 0:
					server.site.cutAll()
				case 1:
					server.replaceBy(data, promoted)
				default:
					server.restart(data)
				}
			}
			time.Sleep(time.Second)

			for i, k := range locks {
				if !k.Valid() || len(rivals[i]) > 0 {
					t.Errorf("seed %d: the holder has ended with %v; a rival has returned: %v", seed, k.Err(), len(rivals[i]) > 0)
				}
				// A pool sees that a socket is closed before it uses it. On these pipes the first attempt may find that out.
				s.is(fmt.Sprint("the release with seed ", seed), k.AwaitRelease(background), nil)
			}
			for i, k := range locks {
				next := <-rivals[i]
				if next == nil || next.Fence() <= k.Fence() || errors.Is(next.Err(), lockcore.ErrLost) {
					t.Errorf("seed %d: the rival has no lock with a larger fencing token", seed)
				}
			}
		})
	}
}
