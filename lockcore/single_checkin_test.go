package lockcore_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
	"dlock/lockcore/node"
)

// intercept has a function reply to the commands for which it returns true.
func (n *bubbleNode) intercept(hook server.Hook) {
	n.runMu.Lock()
	defer n.runMu.Unlock()
	n.hook = hook
}

// refuseScript has the node refuse the scripts whose source has one of these texts.
func (n *bubbleNode) refuseScript(texts ...string) {
	n.intercept(func(peer *server.Peer, command string, args ...string) bool {
		isInSource := func(text string) bool { return strings.Contains(args[0], text) }
		isRefused := command == "EVAL" && slices.ContainsFunc(texts, isInSource)
		if isRefused {
			peer.WriteError(outOfMemory)
		}
		return isRefused
	})
}

const (
	inCheckIn = "the key of the marker has another value"
	inReview  = "redis.pcall('INFO')"
)

func refusedCheckInStopsAHolder(s *scene) bool {
	k := s.acquire("job")
	s.nodes[0].refuseScript(inCheckIn)
	s.nodes[0].restart(s.nodes[0].save())
	time.Sleep(2 * s.plan.ttl)
	return k.Release(background) != nil
}

// The entry can return only in a quarantine, which no client can begin at first.
func lateCheckInStopsAHolder(s *scene) bool {
	old := s.nodes[0].save()
	k := s.acquire("job")
	s.nodes[0].refuseScript(inCheckIn, inReview)
	s.nodes[0].restart(old)
	time.Sleep(s.plan.ttl / 2)
	s.nodes[0].intercept(nil)
	time.Sleep(s.plan.ttl)
	return !k.Valid()
}

// As with min-replicas-to-write, the server refuses the watch's check-in at first. No renewal is due for minutes.
func refusedWatchMissesARestart(s *scene) bool {
	old := s.nodes[0].save()
	k := s.acquire("job", tenMinutes, lockcore.WithoutWait())
	time.Sleep(100 * time.Millisecond)
	s.nodes[0].refuseScript(inCheckIn, inReview)
	s.nodes[0].restart(old)
	time.Sleep(500 * time.Millisecond)
	s.nodes[0].intercept(nil)
	return s.granted("job", time.Minute) && k.Valid()
}

func refusedCheckInGrants(s *scene) bool {
	old := s.nodes[0].save()
	s.acquire("job", unrenewed)
	s.nodes[0].refuseScript(inCheckIn)
	s.nodes[0].restartWithScripts(old)
	return s.granted("job", 0)
}

// The check-in's script gets no run ID, and the server is still loading when the client connects.
func checkInWithoutRunGrants(s *scene) bool {
	old := s.nodes[0].save()
	s.acquire("job", unrenewed, lockcore.WithoutWait())
	var hasLoaded atomic.Bool
	s.nodes[0].intercept(func(peer *server.Peer, command string, args ...string) bool {
		switch {
		case command == "INFO" && len(args) > 0:
			peer.WriteError("ERR This Redis command is not allowed from script")
		case command == "EVAL" && !hasLoaded.Swap(true):
			peer.WriteError("LOADING Redis is loading the dataset in memory")
		default:
			return false
		}
		return true
	})
	s.nodes[0].restartWithScripts(old)

	l := s.process()
	for range 3 {
		_, err := l.TryAcquire(background, "job", unrenewed)
		if err == nil {
			return true
		}
	}
	return false
}

// The snapshot has an earlier holder and a waiter, but not the present holder.
func refusedCheckInHandsOver(s *scene) bool {
	earlier := s.acquire("job", unrenewed)
	waiter := s.newClient()
	s.is("its connections", waiter.locker.Do(background, "other", noWork), nil)
	time.Sleep(100 * time.Millisecond)
	granted := make(chan bool)
	go func() { granted <- s.grantedTo(waiter.locker, "job", lockcore.WithWait(time.Second)) }()
	time.Sleep(10 * time.Millisecond)
	old := s.nodes[0].save()

	s.nodes[0].redis.Del(earlier.Key())
	s.nodes[0].redis.Del("lock:queue:{lock:job}")
	s.acquire("job", unrenewed)
	s.nodes[0].refuseScript(inCheckIn, inReview)
	s.nodes[0].forgetScripts() // or the review would not send its source
	s.nodes[0].restartWithScripts(old)
	time.Sleep(140 * time.Millisecond) // the waiter has subscribed again, and not polled yet
	s.is("the earlier release", s.process().ReleaseToken(background, "job", earlier.Token()), nil)
	return <-granted
}

// The review needs the pool, which may not dial for a second after an outage.
func emptiedServerAwaitsAReview(s *scene) bool {
	s.acquire("job", tenMinutes, lockcore.WithoutWait())
	time.Sleep(100 * time.Millisecond)
	s.nodes[0].refuseScript(inReview)
	s.nodes[0].restart(noData)
	time.Sleep(200 * time.Millisecond)
	marker, _ := lockcore.ParseMarker(s.stored(0, singleMarker))
	return marker.Until.IsZero()
}

// Each script without keys reaches another shard.
func TestTheShardsOfAProxyCauseNoRenewals(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		client := s.nodes[0].admin()
		defer func() { _ = client.Close() }()
		n, err := node.FromClient(client, node.ClientOptions{})
		s.is("the node", err, nil)
		defer func() { _ = n.Close() }()
		l, err := lockcore.New([]*node.Node{n}, tenMinutes, lockcore.WithoutWait())
		s.is("the Locker", err, nil)
		defer l.Close()

		s.is("the marker", s.nodes[0].redis.Set(singleMarker, "another value"), nil)
		k, err := l.Acquire(background, "job")
		s.is("the lock", err, nil)
		time.Sleep(100 * time.Millisecond)
		var shard atomic.Int64
		s.nodes[0].intercept(func(peer *server.Peer, command string, args ...string) bool {
			hasNoKeys := command == "EVAL" && args[1] == "0"
			if hasNoKeys {
				peer.WriteBulk(fmt.Sprint("shard", min(shard.Add(1), 20)))
			}
			return hasNoKeys
		})

		s.is("the renewal", k.Extend(background), nil)
		time.Sleep(time.Second)
		if k.Renewals() != 1 {
			t.Errorf("%d renewals, want 1", k.Renewals())
		}
	})
}

func TestServersThatAreFullKeepTheirHoldersThroughARestart(t *testing.T) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		for _, wipe := range []bool{false, true} {
			server, admin := startOneServer(t)
			k, err := open(&redis.Options{Addr: server.Addr()}).Acquire(background, "job", unrenewed, lockcore.WithoutWait())
			must(t, err)
			must(t, server.Restart(background, wipe))
			eventually(t, "the limit", func() bool { return admin.ConfigSet(background, "maxmemory", "1").Err() == nil })

			eventually(t, "a renewal", func() bool { return k.Extend(background) == nil || k.Err() != nil })
			must(t, k.Release(background))
			if strings.HasPrefix(admin.Get(background, singleMarker).Val(), "0 ") {
				t.Errorf("wiped: %v; the server is not in quarantine", wipe)
			}
		}
	})
}

func TestServersFollowAChangeOfTheMarkersPermission(t *testing.T) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		server, admin := startOneServer(t)
		allow := func(keys string) {
			must(t, admin.ACLSetUser(background, "app", strings.Fields("on >example &* +@all resetkeys "+keys)...).Err())
		}
		allow("~*")
		l := open(&redis.Options{Addr: server.Addr(), Username: "app", Password: "example"})
		k, err := l.TryAcquire(background, "job", unrenewed)
		must(t, err)
		must(t, k.Extend(background))

		allow("~lock:job ~lock:*:{lock:job}")
		must(t, k.Extend(background))
		if len(l.Unprotected()) == 0 {
			t.Error("the server counts as protected without the marker")
		}

		allow("~*")
		eventually(t, "the protection", func() bool {
			must(t, k.Extend(background))
			return len(l.Unprotected()) == 0
		})
	})
}
