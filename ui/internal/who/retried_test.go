package who

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
)

func TestWhichKeysAreRetried(t *testing.T) {
	tries := func(value string) string {
		return strings.ReplaceAll("0 2 SET k V NX EX 900; 400 2 SET k V NX EX 900; 800 2 SET k V NX EX 900", "V", value)
	}
	for _, c := range []struct {
		name, rows string
		want       bool
	}{
		{"one token", tries("$B"), true},
		{"a host name", tries("web-2"), true},
		{"a token for each attempt", "0 2 SETNX k $B; 5000 2 SETNX k $C; 10000 2 SETNX k $1", true},
		{"the stored value", tries("$A"), false},
		{"a counter", tries("0"), false},
		{"a flag", tries("1"), false},
		{"a repeated request", "0 2 SET k $A NX; 900 2 SET k $B NX", false},
		{"a cache miss in several clients", "0 1 SET k $A NX; 1 2 SET k $B NX; 2 3 SET k $C NX", false},
		{"deleted in between", "0 2 SET k $B NX; 400 2 SET k $C NX; 500 2 DEL k; 800 2 SET k $A NX", false},
		{"expired in between", "0 2 SET k $B NX PX 99; 400 2 SET k $C NX PX 99; 800 2 SET k $A NX PX 99", false},
	} {
		p, r := parser{wanted: func(string) bool { return true }}, make(retries)
		if err := p.read(strings.NewReader(monitorLines(c.rows))); err != nil {
			t.Fatal(err)
		}
		if r.observe("k", p.ops["k"], epoch); r.contends("k", []string{TokenHash(tokenA)}) != c.want {
			t.Errorf("%s: want %v", c.name, c.want)
		}
	}
}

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
		if cancel(); err != nil || len(r.Locks) != 1 || r.Locks[0].Key != key || !r.Locks[0].State.Has(inspect.Data) {
			t.Errorf("%+v: %v: %+v", request, err, r)
		}
	}
}
