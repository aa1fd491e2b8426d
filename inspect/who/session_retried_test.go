package who

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
)

func TestWaitersRevealALockThatLooksLikeData(t *testing.T) {
	t.Parallel()
	const key, excluded = "billing:invoices", "billing:reports"
	l := startServers(t, 1)
	client := labtest.Client(t, l.Nodes()[0])
	client.Set(t.Context(), key, tokenA, time.Hour)
	client.Set(t.Context(), excluded, tokenA, time.Hour)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for i := 0; sleep(t.Context(), 20*time.Millisecond) == nil; i++ {
			for _, name := range []string{excluded, key, fmt.Sprint("request:", i)} {
				client.SetNX(t.Context(), name, tokenB, time.Hour)
			}
		}
	})
	for _, request := range []Request{{Any: true}, {Globs: []string{"*"}}} {
		request.Retried, request.Data, request.Force = true, []string{excluded}, true
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		r, err := openSession(t, node.Options{}, l.URLs()...).Follow(ctx, request, func(r Report) {
			if got, _ := r.Lock(key); len(got.Waiters) > 0 {
				cancel()
			}
		})
		cancel()
		if err != nil || len(r.Locks) != 1 || r.Locks[0].Key != key || !r.Locks[0].State.Has(inspect.Data) {
			t.Errorf("%+v: %v: %+v", request, err, r)
		}
	}
}
