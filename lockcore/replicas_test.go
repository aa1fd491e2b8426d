package lockcore_test

import (
	"context"
	"errors"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// beforeWait is a hook that runs before each pipeline that ends with WAIT.
type beforeWait func()

func (beforeWait) DialHook(next redis.DialHook) redis.DialHook          { return next }
func (beforeWait) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (run beforeWait) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		if cmds[len(cmds)-1].Name() == "wait" {
			run()
		}
		return next(ctx, cmds)
	}
}

func TestReplicasConfirmNoLostLock(t *testing.T) {
	t.Parallel()
	e := labtest.StartEndpoint(t)
	for name, loss := range map[string][]any{
		"missing": {"DEL", "lock:job"},
		"taken":   {"SET", "lock:job", "another holder"},
	} {
		for want, mutation := range lockcore.Outcomes(t, "lost entry confirmed", lockcore.ErrExpiredDuringAcquire, nil) {
			d := openOneWithTimeout(t, e.URL, stallTimeout)
			d.do([]int{0}, "FLUSHALL")
			d.nodes[0].Client().AddHook(beforeWait(func() { e.Old.Do(t.Context(), loss...) }))
			l := d.stallProofLocker(lockcore.WithReplicas(1, stallTimeout), mutation)
			if _, err := l.TryAcquire(t.Context(), "job"); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", name, err, want)
			}
			_ = l.Close()
		}
	}
}
