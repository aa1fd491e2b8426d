package redis

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/lockcore/node"
)

// The first round finds a server that does not know the script yet.
func TestConcurrentReleasesGetTheirOwnReplies(t *testing.T) {
	t.Parallel()
	srv, _, client := startServer(t, lab.Config{Kind: lab.Process}, 0)
	ctx := context.WithoutCancel(t.Context())
	for range 2 {
		var calls sync.WaitGroup
		start := make(chan struct{})
		for n := range 15 {
			key, want := "lock:"+strconv.Itoa(n), []dialect.Effect{dialect.Deleted, dialect.Other, dialect.Gone}[n%3]
			if want != dialect.Gone {
				client.Set(ctx, key, []string{"token-a", "token-b"}[n%3], 0)
			}
			action, err := text("token-a").Release(key, "token-a", 0)
			if err != nil {
				t.Fatal(err)
			}
			calls.Go(func() {
				<-start
				got, err := srv.Release(ctx, action)
				if stays := client.Exists(ctx, key).Val() == 1; got != want || err != nil || stays != (want == dialect.Other) {
					t.Errorf("%s: effect %d, want %d; %v; still there: %v", key, got, want, err, stays)
				}
			})
		}
		close(start)
		calls.Wait()
	}
}

func TestAPipelineWithoutAConnectionFailsEachCommandAsUnsent(t *testing.T) {
	t.Parallel()
	_, server, client := startServer(t, lab.Config{Kind: lab.Process}, 0)
	if err := client.ConfigSet(t.Context(), "requirepass", "secret").Err(); err != nil {
		t.Fatal(err)
	}
	n, err := node.Open("redis://:wrong@"+client.Options().Addr, node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = n.Close() }()
	check := func() {
		t.Helper()
		cmds := []*redis.Cmd{redis.NewCmd(t.Context(), "dbsize"), redis.NewCmd(t.Context(), "dbsize")}
		sendOnce(t.Context(), n.Client(), cmds)
		for _, cmd := range cmds {
			if cmd.Err() == nil {
				t.Fatalf("%v has no error", cmd)
			}
			if f, ok := errors.AsType[*evidence.Failure](failure(cmd.Err())); !ok || !f.Unsent {
				t.Errorf("%v may have been sent", cmd)
			}
		}
	}
	check()
	if err := server.Kill(); err != nil {
		t.Fatal(err)
	}
	check()
}
