package who

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

// Commands are sent while a sample is evaluated, which is where a gap would be. An overloaded
// machine may open the next sample too late, so only rounds with a successor count.
func TestServersSendEachCommandOnceAcrossSamples(t *testing.T) {
	t.Parallel()
	l := startServers(t, 1)
	client, s := labtest.Client(t, l.Nodes()[0]), openSession(t, node.Options{}, l.URLs()...)
	client.Set(t.Context(), testKey, tokenA, time.Hour)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	want, checked := -1, 0
	_, err := s.Follow(ctx, Request{Keys: []string{testKey}, Force: true, Persistent: true}, func(r Report) {
		got, _ := r.Lock(testKey)
		srv := s.locks[testKey].server
		if want >= 0 && srv.next != nil {
			if got.FailedAttempts != want {
				t.Errorf("%d attempts, want %d", got.FailedAttempts, want)
			}
			checked++
			if checked == 2 {
				cancel()
			}
		}
		want = -1
		if srv.next != nil {
			want = got.FailedAttempts + 3
			for range 3 {
				client.SetNX(t.Context(), testKey, tokenB, time.Hour)
			}
		}
	})
	if err != nil || checked < 2 {
		t.Errorf("%d continued samples: %v", checked, err)
	}
}

func TestAContinuedSampleKeepsStatesAndTransactions(t *testing.T) {
	for _, c := range []struct{ name, first, second, want string }{
		{"a loser deletes", "0 1 DEL k; 10 1 SET k $A NX PX 9000; 990 2 SET k $B NX PX 9000", "1001 2 DEL k", "[foreign-release]"},
		{"a transaction", "0 1 DEL k; 990 1 MULTI", "1001 1 SETNX k $A; 1002 1 EXPIRE k 9; 1003 1 EXEC", "[]"},
	} {
		r := newReplay()
		for i, rows := range []string{c.first, c.second} {
			r.Continued = i > 0
			if _, _, err := r.ReadSample(strings.NewReader(strings.ReplaceAll(monitorLines(rows), `"MULTI" ""`, `"MULTI"`))); err != nil {
				t.Fatal(err)
			}
			r.EndSample(second(float64(i)), second(float64(i+1)), nil)
		}
		findings, _ := r.Findings()
		var ids []string
		for _, f := range findings {
			ids = append(ids, f.ID)
		}
		if fmt.Sprint(ids) != c.want {
			t.Errorf("%s: %v, want %s", c.name, ids, c.want)
		}
	}
}

func TestOnlyOwnPollingIsDiscounted(t *testing.T) {
	clients := map[string]Client{"10.0.0.1:5000": {Name: node.ClientName}, "10.0.0.2:5000": {Name: "app"}}
	polls := strings.TrimSuffix(monitorLines("0 1 pttl k; 1 1 object idletime k"), ":0\r\n")
	if got := discount(polls+monitorLines("2 2 pttl k; 3 1 set k pttl; 4 lua pttl k"), clients); got != int64(len(polls))*2/3 {
		t.Errorf("%d of %d bytes", got, len(polls))
	}
}

func TestARestartLosesTheHoldThatWasStoredLast(t *testing.T) {
	hold := func(host, token string, start, end float64, ending trace.Ending) trace.Hold {
		h := trace.Hold{Addr: host, TokenHash: trace.TokenHash(token), Start: second(start), StartSeen: true, Ending: ending}
		if ending != trace.StillHeld {
			h.End = second(end)
		}
		return h
	}
	// The last poll is at 4.8 s, the server stops at 5 s, and the next poll is at 7 s.
	released, afterRestart := hold("a", tokenA, 1, 4.9, trace.Released), hold("c", tokenC, 6.9, 0, trace.StillHeld)
	for _, c := range []struct {
		name    string
		sampled []trace.Hold
		want    string
	}{
		{"the polled hold", []trace.Hold{hold("a", tokenA, 1, 5, trace.Unknown)}, "[[a]] [lost]"},
		{"a later hold", []trace.Hold{released, hold("b", tokenB, 4.95, 5, trace.Unknown), afterRestart}, "[[b]] [released lost ]"},
		{"before sampling has resumed", []trace.Hold{released, hold("b", tokenB, 4.95, 0, trace.StillHeld)}, "[[b]] [released lost]"},
		{"no hold", []trace.Hold{released, afterRestart}, "[] [released ]"},
	} {
		p := newPolled()
		observe(p, 4.8, polledLock("k", tokenA, 1.2, 31))
		source := p.log.NewTrace()
		for _, h := range c.sampled {
			source.Observe("k", nil, h, second(5))
		}
		source.Interrupted(second(5))
		ended(p, "k", 1.2, 7, trace.Lost)
		observe(p, 7, &inspect.Lock{ID: inspect.ID{Key: "k"}, State: inspect.Expired},
			inspect.Event{Kind: inspect.Released, Reason: &inspect.Reason{Cause: judge.CauseLost}})
		for range 2 {
			r := p.Join(sampledReport(), nil)
			var clients [][]string
			var endings []trace.Ending
			for _, f := range r.Findings {
				clients = append(clients, f.Clients)
			}
			for _, h := range r.Locks[0].Holds {
				endings = append(endings, h.Ending)
			}
			if got := fmt.Sprint(clients, endings); got != c.want {
				t.Errorf("%s: %s, want %s", c.name, got, c.want)
			}
		}
	}
}
