package migrating

import (
	"context"
	"errors"
	"time"

	"github.com/bsm/redislock"
	"github.com/go-redsync/redsync/v4"
	syncredis "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
)

func openDlock(urls []string) (*lockcore.Locker, error) {
	return lockcore.Open(urls, lockcore.WithPrefix("orders:"))
}

func withDlock(ctx context.Context, locker *lockcore.Locker, settle func(ctx context.Context, fence int64) error) error {
	return locker.Do(ctx, "42", settle, lockcore.WithTTL(30*time.Second), lockcore.WithWait(time.Minute))
}

func openRedsync(clients []*redis.Client) *redsync.Redsync {
	var pools []syncredis.Pool
	for _, client := range clients {
		pools = append(pools, goredis.NewPool(client))
	}
	return redsync.New(pools...)
}

func withRedsync(ctx context.Context, locker *redsync.Redsync, settle func(context.Context) error) (err error) {
	mutex := locker.NewMutex("orders:42", redsync.WithExpiry(30*time.Second),
		redsync.WithTries(6000), redsync.WithRetryDelay(10*time.Millisecond))
	if err := mutex.LockContext(ctx); err != nil {
		return err
	}
	defer func() {
		_, failed := mutex.Unlock()
		err = errors.Join(err, failed)
	}()
	held, cancel := context.WithDeadline(ctx, mutex.Until())
	defer cancel()
	return settle(held)
}

func withRedislock(ctx context.Context, client *redis.Client, settle func(context.Context) error) (err error) {
	waiting, stop := context.WithTimeout(ctx, time.Minute)
	defer stop()
	lock, err := redislock.Obtain(waiting, client, "orders:42", 30*time.Second,
		&redislock.Options{RetryStrategy: redislock.LinearBackoff(10 * time.Millisecond)})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Release(context.WithoutCancel(ctx))) }()
	held, cancel := context.WithTimeout(ctx, 29*time.Second)
	defer cancel()
	return settle(held)
}
