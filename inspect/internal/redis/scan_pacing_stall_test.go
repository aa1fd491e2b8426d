package redis

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// pageDelay is what lengthens the round trip of one SCAN page.
type pageDelay struct{ server, stall time.Duration }

// delayedPages replies to SCAN in place of a server, with one empty page for each delay.
// A stall moves the clock without running any timer.
type delayedPages struct {
	delays  []pageDelay
	network time.Duration // of every round trip
	wakeup  time.Duration // of the next round trip only
	stalled atomic.Int64
}

func (d *delayedPages) now() time.Time { return time.Now().Add(time.Duration(d.stalled.Load())) }

func (*delayedPages) DialHook(next redis.DialHook) redis.DialHook          { return next }
func (*delayedPages) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (d *delayedPages) ProcessPipelineHook(redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(_ context.Context, cmds []redis.Cmder) error {
		time.Sleep(d.network + d.wakeup)
		d.wakeup = 0
		if cmds[len(cmds)-1].Name() != "scan" {
			return nil
		}
		delay, cursor := d.delays[0], "1"
		d.delays = d.delays[1:]
		if len(d.delays) == 0 {
			cursor = "0"
		}
		time.Sleep(delay.server)
		d.stalled.Add(int64(delay.stall))
		cmds[len(cmds)-1].(*redis.Cmd).SetVal([]any{cursor, []any{}})
		return nil
	}
}

func (d *delayedPages) open(t *testing.T) *server {
	n, err := node.Open("redis://127.0.0.1:1", node.Options{Dialer: func(context.Context, string, string) (net.Conn, error) {
		return nil, net.ErrClosed
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	n.Client().AddHook(d)
	return Open([]*node.Node{n}, Options{Prefix: "lock:", ScanCount: 500, MaxKeys: 1, Now: d.now}).Layout().Servers[0].(*server)
}

func TestPagesAreChargedWhenAPollSendsNothingElse(t *testing.T) {
	const budget, work = 0.02, 10 * time.Millisecond
	slow := pageDelay{server: work}
	for _, tt := range []struct {
		name    string
		limit   store.Limit
		passes  [][]pageDelay
		charged time.Duration // for the last pass
	}{
		{"equal pages in one poll", store.Limit{}, [][]pageDelay{{slow, slow, slow}}, 3 * work},
		{"one page in each poll", store.Limit{Wall: 1}, [][]pageDelay{{slow, slow, slow}}, 3 * work},
		{"a single page that stays slow", store.Limit{}, [][]pageDelay{{slow}, {slow}}, work},
		{"a single page that is late once", store.Limit{}, [][]pageDelay{{{}}, {slow}}, 0},
		{"only the network is slow", store.Limit{}, [][]pageDelay{{{}, {}, {}}}, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &delayedPages{network: 30 * time.Millisecond}
				srv := d.open(t)
				s := newScan(srv, []string{"lock:*"}, budget)
				for _, d.delays = range tt.passes {
					for len(d.delays) > 0 {
						if _, err := srv.scan(t.Context(), &cost{answered: true}, &s, tt.limit); err != nil {
							t.Fatal(err)
						}
					}
				}
				if charged := time.Duration(float64(s.Every) * budget); (charged - tt.charged).Abs() > time.Millisecond {
					t.Errorf("%v counts against the budget, want %v", charged, tt.charged)
				}
			})
		})
	}
}

func TestASlowFirstRoundTripIsNotTakenForTheNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := pageDelay{server: 10 * time.Millisecond}
		d := &delayedPages{delays: []pageDelay{slow, slow, slow}, wakeup: time.Second}
		srv := d.open(t)
		s := newScan(srv, []string{"lock:*"}, 0.02)
		if _, err := srv.scan(t.Context(), &cost{answered: true}, &s, store.Limit{}); err != nil {
			t.Fatal(err)
		}
		if s.spent < 2*slow.server {
			t.Errorf("%v counts against the budget, want at least the last two pages", s.spent)
		}
	})
}

func TestOwnStallsDoNotDelayTheNextScan(t *testing.T) {
	const budget = 0.02
	slow, stall := pageDelay{server: time.Second}, pageDelay{stall: time.Second}
	both := pageDelay{server: time.Second, stall: time.Minute}
	for _, tt := range []struct {
		name    string
		delays  []pageDelay // after a first page without any
		charged time.Duration
	}{
		{"a stall", []pageDelay{stall}, 0},
		{"separate stalls", []pageDelay{stall, {}, stall}, 0},
		{"a slow server", []pageDelay{slow}, time.Second},
		{"a slow server after a stall", []pageDelay{stall, slow}, time.Second},
		{"a slow server and a stall in one page", []pageDelay{both}, time.Second},
		{"a stall in every page", []pageDelay{stall, stall, stall}, 2 * time.Second},
	} {
		for name, rest := range map[string]func(*testing.T, *server, *delayedPages) time.Duration{
			"inspected database": func(t *testing.T, srv *server, _ *delayedPages) time.Duration {
				s := newScan(srv, []string{"lock:*"}, budget)
				if _, err := srv.scan(t.Context(), new(cost), &s, store.Limit{}); err != nil {
					t.Fatal(err)
				}
				return s.Every
			},
			"other database": func(t *testing.T, srv *server, d *delayedPages) time.Duration {
				srv.counter.node, srv.counter.done = srv.node, t.Context().Done()
				var one databaseScan
				for !one.complete {
					srv.counter.rtt = 1 // 0 would be measured again
					if _, err := srv.countPage(t.Context(), newScan(srv, nil, budget).pacer, &store.Find{Budget: budget}, 1, &one); err != nil {
						t.Fatal(err)
					}
				}
				return one.due.Sub(d.now())
			},
		} {
			t.Run(tt.name+"/"+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					d := &delayedPages{delays: append([]pageDelay{{}}, tt.delays...)}
					charged := time.Duration(float64(rest(t, d.open(t), d)) * budget)
					if (charged - tt.charged).Abs() > 20*time.Millisecond {
						t.Errorf("%v counts against the budget, want %v", charged, tt.charged)
					}
				})
			})
		}
	}
}
