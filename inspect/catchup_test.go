package inspect

import (
	"context"
	"os"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

// lossy loses the answers to some pipelines, as a server does that is slower at
// times than the timeout.
type lossy struct {
	every atomic.Int64 // one of so many is lost, none for 0
	asked atomic.Int64
}

func (l *lossy) DialHook(next redis.DialHook) redis.DialHook          { return next }
func (l *lossy) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }
func (l *lossy) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		if every := l.every.Load(); every == 0 || l.asked.Add(1)%every != 0 {
			return next(ctx, cmds)
		}
		for _, cmd := range cmds {
			cmd.SetErr(os.ErrDeadlineExceeded)
		}
		return os.ErrDeadlineExceeded
	}
}
