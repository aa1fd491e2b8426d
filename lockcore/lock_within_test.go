package lockcore_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/lockcore"
)

type valueKey struct{}

// Work under a lock must end with the lock and with the request that it is for.
func TestWithinEndsWithTheLockAndWithTheRequest(t *testing.T) {
	d := deploy(t, lab.Embedded, 1)
	l := d.locker()
	request, cancel := context.WithTimeout(context.WithValue(background, valueKey{}, "trace"), time.Hour)
	defer cancel()

	k := d.acquire(l, "job")
	work := k.Within(request)
	end, limited := work.Deadline()
	if want, _ := request.Deadline(); !limited || !end.Equal(want) || work.Value(valueKey{}) != "trace" || work.Err() != nil {
		t.Errorf("deadline %v, value %v, error %v; want those of the request", end, work.Value(valueKey{}), work.Err())
	}
	if err := k.Release(background); err != nil {
		t.Fatal(err)
	}
	if work.Err() == nil || !errors.Is(context.Cause(work), lockcore.ErrReleased) {
		t.Errorf("after the release: %v", context.Cause(work))
	}
	if late := k.Within(request); !errors.Is(context.Cause(late), lockcore.ErrReleased) {
		t.Errorf("of a lock that is over: %v", context.Cause(late))
	}

	k = d.acquire(l, "job")
	gone := errors.New("the client has gone away")
	request, hangUp := context.WithCancelCause(request)
	work = k.Within(request)
	hangUp(gone)
	if !errors.Is(context.Cause(work), gone) || k.Context().Err() != nil || !k.Valid() {
		t.Errorf("the request is over: work %v, lock %v", context.Cause(work), k.Err())
	}

	work = k.Within(background)
	d.do([]int{0}, "SET", k.Key(), "somebody else")
	if err := k.Extend(background); !errors.Is(err, lockcore.ErrLost) || !errors.Is(context.Cause(work), lockcore.ErrLost) {
		t.Errorf("the lock is lost: %v, work %v", err, context.Cause(work))
	}
}

// spans notes what a hook of go-redis sees of the callers' contexts.
type spans struct {
	mu   sync.Mutex
	seen []any
}

func (s *spans) record(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen = append(s.seen, ctx.Value(valueKey{}))
}

func (s *spans) take() []any {
	s.mu.Lock()
	defer s.mu.Unlock()
	seen := s.seen
	s.seen = nil
	return seen
}

func (s *spans) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) { return next(ctx, network, addr) }
}

func (s *spans) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		if runsScript(cmd) {
			s.record(ctx)
		}
		return next(ctx, cmd)
	}
}

func (s *spans) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		if slices.ContainsFunc(cmds, runsScript) {
			s.record(ctx)
		}
		return next(ctx, cmds)
	}
}

// runsScript leaves out the set-up of a subscription's connection, which has no caller.
func runsScript(cmd redis.Cmder) bool { return cmd.Name() == "evalsha" || cmd.Name() == "eval" }

func TestHooksSeeTheCallersValues(t *testing.T) {
	d := deploy(t, lab.Embedded, 1)
	l := d.locker(lockcore.WithWatchdog(false))
	d.acquire(l, "first") // the scripts are known to the node from here on
	var s spans
	d.nodes[0].Client().AddHook(&s)
	named := func(name string) context.Context { return context.WithValue(background, valueKey{}, name) }
	sent := func(step string, want any) {
		t.Helper()
		seen := s.take()
		if len(seen) == 0 {
			t.Errorf("%s: nothing was sent", step)
		}
		for _, got := range seen {
			if got != want {
				t.Errorf("%s: a hook sees %v, want %v", step, got, want)
			}
		}
	}
	k, err := l.TryAcquire(named("acquire"), "job")
	if err != nil {
		t.Fatal(err)
	}
	sent("TryAcquire", "acquire")
	if err := k.Extend(named("extend")); err != nil {
		t.Fatal(err)
	}
	sent("Extend", "extend")
	if err := k.Extend(background); err != nil {
		t.Fatal(err)
	}
	sent("Extend without values", "acquire")
	over, cancel := context.WithCancel(named("release"))
	cancel()
	if err := k.Release(over); err != nil {
		t.Fatalf("the end of the caller's context ended the release: %v", err)
	}
	sent("Release", "release")
	if _, err := l.TryAcquire(background, "other"); err != nil {
		t.Fatal(err)
	}
	sent("TryAcquire without values", nil)
}
