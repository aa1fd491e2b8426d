package main

import (
	"context"
	"errors"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// The scenarios cancel the context of an acquire while its lock is held, and count a
// release only once the key is deleted.
func TestRueidislockHoldsUntilReleased(t *testing.T) {
	t.Parallel()
	n := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).Nodes()[0]
	server := labtest.Client(t, n)
	l, err := openRueidislock(false)(connect{addrs: []string{n.Addr()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.close() })
	client := l.(rueidislockClient)
	for name, acquire := range map[string]func(context.Context, string) (grant, error){"acquire": client.acquire, "wait": client.wait} {
		ctx, cancel := context.WithCancel(t.Context())
		g, err := acquire(ctx, name)
		cancel()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := acquire(ctx, name); !errors.Is(err, context.Canceled) {
			t.Fatalf("%s of a held lock with a cancelled context: %v", name, err)
		}
		if keys, err := server.DBSize(t.Context()).Result(); err != nil || keys != 1 {
			t.Errorf("%s: %d keys while held, %v", name, keys, err)
		}
		if err := g.release(t.Context()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if keys, err := server.DBSize(t.Context()).Result(); err != nil || keys != 0 {
			t.Errorf("%s: %d keys after the release, %v", name, keys, err)
		}
	}
}
