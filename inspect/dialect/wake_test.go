package dialect

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// evict writes a string, and has user release the string as a plan would where the
// scripts of the library ran are known.
func evict(t *testing.T, c *redis.Client, user redis.Scripter, e Entry, ran string) {
	t.Helper()
	c.Set(t.Context(), e.Key, e.Value, 0)
	d, by := Recognise(e)
	by = d.Narrow(func(name string) bool { return name == ran }).Releaser(by)
	r, err := by.Release(e, d.Holders[0])
	if err != nil {
		t.Fatal(err)
	}
	if Repeats(by, e.Value) {
		r, _ = r.Unchanged(-1)
	}
	if effect, err := r.Run(t.Context(), user); effect != Deleted || err != nil {
		t.Fatalf("%+v: %v, %v", e, effect, err)
	}
}

func TestReleaseSignalsWhateverTheID(t *testing.T) {
	labtest.NeedServer(t)
	ctx := t.Context()
	node := labtest.Start(t, lab.Config{Kind: lab.Process, Nodes: 1}).Nodes()[0]
	c := labtest.Client(t, node)
	for _, id := range []string{"owned-by-web-1", vRandomUUID, vRandomHex, vTimeUUID, vSymfony, "web-1_4711_" + vUUID4Hex} {
		evict(t, c, c, Text("lock:mail", id), "")
		if c.DBSize(ctx).Val() != 0 {
			t.Fatalf("%s: nobody waits, and yet a key is left", id)
		}
		woken := make(chan error, 1)
		go func() { woken <- c.BLPop(ctx, time.Minute, "lock-signal:mail").Err() }()
		labtest.Eventually(t, "the waiter sleeps", func() bool { return strings.Contains(c.Info(ctx, "clients").Val(), "blocked_clients:1") })

		c.RPush(ctx, "lock-signal:data", "x")
		evict(t, c, c, Text("lock:data", id), "")
		if c.PTTL(ctx, "lock-signal:data").Val() != -1 || c.LPop(ctx, "lock-signal:data").Val() != "x" {
			t.Errorf("%s: somebody's list was changed", id)
		}

		evict(t, c, c, Text("lock:mail", id), "")
		if err := <-woken; err != nil {
			t.Errorf("%s: %v", id, err)
		}
	}
	for _, rights := range [][]any{{"~lock:*", "+@all"}, {"~*", "+@all", "-info", "-pexpire"}} {
		c.Do(ctx, append([]any{"ACL", "SETUSER", "op", "reset", "on", ">pw"}, rights...)...)
		conn := c.Conn()
		defer conn.Close()
		if err := conn.AuthACL(ctx, "op", "pw").Err(); err != nil {
			t.Fatal(err)
		}
		evict(t, c, conn, Text("lock:mail", "web-1"), "")
		if c.DBSize(ctx).Val() != 0 {
			t.Errorf("%v: a key is left", rights)
		}
	}
}

func TestReleasePublishesWhereSpringIsPossible(t *testing.T) {
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		c := labtest.Client(t, labtest.Start(t, lab.Config{Kind: kind, Nodes: 1}).Nodes()[0])
		for _, registry := range []string{"app", "lock", "mutex", "redlock", "a:b:c:d:e"} {
			waiter := c.PSubscribe(ctx, registry+"-channel:*")
			defer waiter.Close()
			if _, err := waiter.Receive(ctx); err != nil {
				t.Fatal(err)
			}
			for _, ran := range []string{"nothing", "redlock-rb", "spring"} {
				e := Text(registry+":"+ran, vRandomUUID)
				evict(t, c, c, e, ran)
				if m, err := waiter.ReceiveMessage(ctx); err != nil || m.Payload != e.Key {
					t.Fatalf("%s: %v, %v", e.Key, m, err)
				}
			}
		}
	})
}
