package lockcore_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
	"dlock/lockcore/node"
)

// distantRoundTrip is the longest that the manual supports.
const distantRoundTrip = 300 * time.Millisecond

// The server starts late in a second, so INFO shows an uptime of 1 at once. On fake time a handshake is
// instant, so the holder's dial stands for all round trips up to its check-in.
func emptyRestartOvertakesADistantHolder(s *scene) bool {
	var connectTime atomic.Int64
	link := s.newClient().links[0]
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		select {
		case <-time.After(time.Duration(connectTime.Load())):
			return link.connect(ctx)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	n, err := node.Open("redis://127.0.0.1:1", node.Options{Timeout: time.Second, DialTimeout: 2 * time.Second, Dialer: dial})
	s.is("the node", err, nil)
	defer n.Close()
	l, err := lockcore.New([]*node.Node{n}, s.plan.mutation, tenMinutes)
	s.is("the Locker", err, nil)
	defer l.Close()
	k, err := l.TryAcquire(background, "job")
	s.is("the lock", err, nil)
	time.Sleep(2 * time.Second)

	connectTime.Store(int64(6 * distantRoundTrip))
	s.nodes[0].restart(noData)
	s.nodes[0].addUptime(time.Second)
	return s.grantedTo(s.process(), "job", lockcore.WithWait(time.Second)) && k.Valid()
}

func TestEveryCallWaitsForAServerThatHasJustStarted(t *testing.T) {
	t.Parallel()
	do := func(opts ...lockcore.Option) func(*lockcore.Locker) error {
		return func(l *lockcore.Locker) error { return l.Do(background, "job", noWork, opts...) }
	}
	for name, call := range map[string]func(*lockcore.Locker) error{
		"Do":           do(),
		"WithoutWait":  do(lockcore.WithoutWait()),
		"a short wait": do(lockcore.WithWait(100 * time.Millisecond)),
		"a short TTL":  do(lockcore.WithTTL(500 * time.Millisecond)),
		"DoAll": func(l *lockcore.Locker) error {
			work := func(context.Context, []*lockcore.Lock) error { return nil }
			return l.DoLocks(background, []string{"a", "b"}, work, lockcore.WithWait(time.Second))
		},
		"TryAcquire": func(l *lockcore.Locker) error {
			_, err := l.TryAcquire(background, "job")
			return err
		},
	} {
		playRestarts(t, 1, nil, func(s *scene) {
			s.nodes[0].restart(noData)
			began := time.Now()
			s.is(name, call(s.process()), nil)
			if took := time.Since(began).Truncate(100 * time.Millisecond); took != 2*time.Second {
				t.Errorf("%s took %v", name, took)
			}
		})
	}
}

// The wait limit passes during the pause, when the last refusal is that of a server which was down.
func TestAWaiterGetsTheLockOfAServerThatStartsLateInItsWait(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		s.nodes[0].site.crash()
		time.AfterFunc(500*time.Millisecond, func() { s.nodes[0].start(noData) })
		s.is("the lock", s.process().Do(background, "job", noWork, lockcore.WithWait(2*time.Second)), nil)
	})
}

func TestAServerWithoutAnUptimeHasTheShortPause(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		s.nodes[0].restart(noData)
		s.nodes[0].intercept(func(peer *server.Peer, command string, _ ...string) bool {
			if command == "INFO" {
				peer.WriteBulk("# Server\r\nrun_id:1\r\n")
			}
			return command == "INFO"
		})
		if got := s.delay(); got != 300*time.Millisecond {
			t.Errorf("the lock took %v", got)
		}
	})
}

func TestAContextThatEndsInThePauseNamesItsCause(t *testing.T) {
	t.Parallel()
	for uptime, want := range map[time.Duration]string{0: "has just started", time.Minute: "no earlier use"} {
		playRestarts(t, 1, nil, func(s *scene) {
			s.nodes[0].restart(noData)
			time.Sleep(uptime)
			l := s.process()
			for name, call := range map[string]func(context.Context) error{
				"Do":          func(ctx context.Context) error { return l.Do(ctx, "job", noWork) },
				"WithoutWait": func(ctx context.Context) error { return l.Do(ctx, "job", noWork, lockcore.WithoutWait()) },
				"TryAcquire": func(ctx context.Context) error {
					_, err := l.TryAcquire(ctx, "job")
					return err
				},
			} {
				ctx, cancel := context.WithTimeout(background, 60*time.Millisecond)
				err := call(ctx)
				cancel()
				s.is(name, err, context.DeadlineExceeded)
				s.is(name, err, lockcore.ErrNoQuorum)
				q, isQuarantine := errors.AsType[*lockcore.QuarantineError](err)
				if !isQuarantine || q.JustStarted != (uptime == 0) || !strings.Contains(err.Error(), want) {
					t.Errorf("%s after %v: %v", name, uptime, err)
				}
			}

			// The pause has gone on, so callers with short deadlines do not fail for ever.
			time.Sleep(2 * time.Second)
			if got := s.delay(); got > 0 {
				t.Errorf("a later lock took %v", got)
			}
		})
	}
}

// The first server of a lab cannot have lost locks, so neither the demo nor a test waits for its holders.
func TestServersAwaitDistantHoldersOnlyAfterARestart(t *testing.T) {
	onOwnAndBorrowed(t, func(t *testing.T, open func(*redis.Options) *lockcore.Locker) {
		first, _ := startOneServer(t)
		hasJustStarted := func() bool {
			l := open(&redis.Options{Addr: first.Addr()})
			defer l.Close()
			ctx, cancel := context.WithTimeout(background, time.Second)
			defer cancel()
			q, isQuarantine := errors.AsType[*lockcore.QuarantineError](l.Do(ctx, "job", noWork))
			return isQuarantine && q.JustStarted
		}
		if hasJustStarted() {
			t.Error("a lab's first server waits for holders")
		}

		// On a busy machine, the server may be too old by the time of the request.
		eventually(t, "the pause of a restarted server", func() bool {
			must(t, first.Restart(background, true))
			return hasJustStarted()
		})
		must(t, open(&redis.Options{Addr: first.Addr()}).Do(background, "job", noWork, lockcore.WithWait(0)))
	})
}
