package redis

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

func TestAnIdleTimeThatHasWrappedAroundIsNoAge(t *testing.T) {
	t.Parallel()
	const wrap = (1 << 24) * time.Second
	for idle, isAge := range map[time.Duration]bool{
		0:                    true,
		190 * 24 * time.Hour: true,
		wrap - 23*time.Hour:  false,
		wrap - 5*time.Second: false,
	} {
		q := &question{Question: new(store.Question), idle: redis.NewCmdResult(int64(idle.Seconds()), nil)}
		now := time.Now()
		new(server).readIdle(q, &evidence.Trip{Sent: now, Received: now})
		if q.Sample.IdleAsked != isAge || q.Sample.TouchedAt().IsZero() == isAge {
			t.Errorf("%v: last used at %v", idle, q.Sample.TouchedAt())
		}
	}
}
