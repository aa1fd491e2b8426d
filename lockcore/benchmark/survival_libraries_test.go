package benchmark

import (
	"context"
	"errors"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
	"github.com/redis/rueidis"
	"github.com/redis/rueidis/rueidislock"

	"dlock/lockcore"
)

// renewingLibrary is a lock library as a long job uses it. A contestant's locks are too short for a renewal.
type renewingLibrary struct {
	name string
	// open takes the prefix of dlock's keys. The peers have no key that their locks share.
	open func(s stage, prefix string) (renewingClient, error)
}

var renewingLibraries = []renewingLibrary{
	{dlock, openRenewingDlock},
	{"redsync", openRenewingRedsync},
	{"rueidislock", openRenewingRueidislock},
}

type renewingClient struct {
	// acquire waits for a lock for a limited time. ctx ends only that wait.
	acquire func(ctx context.Context, name string) (renewedHold, error)
	close   func()
}

type renewedHold struct {
	work    context.Context // ends when the library stops the job
	release func()
}

// keep releases the lock when the job is stopped, or ctx ends.
func (h renewedHold) keep(ctx context.Context) {
	select {
	case <-h.work.Done():
	case <-ctx.Done():
	}
	h.release()
}

func openRenewingDlock(s stage, prefix string) (renewingClient, error) {
	url := "redis://" + s.addr()
	if s.sentinelAddr != "" {
		url = "redis+sentinel://" + s.sentinelAddr + "/" + primaryName
	}
	if s.tlsAddr != "" {
		url = "rediss://" + s.tlsAddr + "?skip_verify=true"
	}
	locks, err := lockcore.Open([]string{url}, lockcore.WithTTL(s.ttl), lockcore.WithPrefix(prefix))
	if err != nil {
		return renewingClient{}, err
	}

	acquire := func(ctx context.Context, name string) (renewedHold, error) {
		lock, err := locks.Acquire(ctx, name)
		if err != nil {
			return renewedHold{}, err
		}
		return renewedHold{work: lock.Context(), release: func() { _ = lock.Release(context.Background()) }}, nil
	}
	return renewingClient{acquire: acquire, close: func() { _ = locks.Close() }}, nil
}

func openRenewingRedsync(s stage, _ string) (renewingClient, error) {
	options := &redis.UniversalOptions{Addrs: []string{s.addr()}}
	if s.sentinelAddr != "" {
		options = &redis.UniversalOptions{Addrs: []string{s.sentinelAddr}, MasterName: primaryName}
	}
	if s.tlsAddr != "" {
		options = &redis.UniversalOptions{Addrs: []string{s.tlsAddr}, TLSConfig: anyCertificate()}
	}
	client := redis.NewUniversalClient(options)
	locks := redsync.New(goredis.NewPool(client))

	acquire := func(ctx context.Context, name string) (renewedHold, error) {
		mutex := locks.NewMutex(name, redsync.WithExpiry(s.ttl))
		if err := mutex.LockContext(ctx); err != nil {
			return renewedHold{}, err
		}

		work, stop := context.WithCancel(context.Background())
		renewalsEnded := make(chan struct{})
		go func() {
			defer close(renewalsEnded)
			renewRedsync(work, stop, mutex, s.ttl)
		}()
		release := func() {
			stop()
			<-renewalsEnded
			_, _ = mutex.Unlock()
		}
		return renewedHold{work: work, release: release}, nil
	}
	return renewingClient{acquire: acquire, close: func() { _ = client.Close() }}, nil
}

// renewRedsync is the watchdog that redsync lacks. Like dlock's, it renews at a third of the TTL,
// and retries after an error until the lease is over.
func renewRedsync(work context.Context, stop context.CancelFunc, mutex *redsync.Mutex, ttl time.Duration) {
	expiry := time.AfterFunc(time.Until(mutex.Until()), stop)
	defer expiry.Stop()

	pause := ttl / 3
	for sleep(work, pause) == nil {
		isExtended, err := mutex.ExtendContext(work)
		_, isLost := errors.AsType[*redsync.ErrTaken](err)
		switch {
		case isExtended:
			expiry.Reset(time.Until(mutex.Until()))
			pause = ttl / 3
		case isLost:
			stop()
		default:
			pause = jobPause
		}
	}
}

// openRenewingRueidislock has the options of openRueidislock.
func openRenewingRueidislock(s stage, _ string) (renewingClient, error) {
	options := rueidis.ClientOption{InitAddress: []string{s.addr()}, ForceSingleClient: true}
	if s.sentinelAddr != "" {
		options = rueidis.ClientOption{InitAddress: []string{s.sentinelAddr}}
		options.Sentinel.MasterSet = primaryName
	}
	if s.tlsAddr != "" {
		options.InitAddress = []string{s.tlsAddr}
		options.TLSConfig = anyCertificate()
	}
	locks, err := rueidislock.NewLocker(rueidislock.LockerOption{
		ClientOption:   options,
		KeyValidity:    s.ttl,
		KeyMajority:    1,
		NoLoopTracking: true,
		TryNextAfter:   commandLimit,
	})
	if err != nil {
		return renewingClient{}, err
	}

	acquire := func(ctx context.Context, name string) (renewedHold, error) {
		// After an error, a waiter may wait for a notification that never comes.
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		g, err := rueidislockClient{locker: locks}.wait(ctx, name)
		if err != nil {
			return renewedHold{}, err
		}
		lock := g.(rueidislockGrant)
		return renewedHold{work: lock.held, release: lock.unlock}, nil
	}
	return renewingClient{acquire: acquire, close: locks.Close}, nil
}
