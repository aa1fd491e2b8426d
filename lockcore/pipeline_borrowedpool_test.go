package lockcore

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// borrowedEndpoint is a Locker whose first node is a program's client of a primary with a replica.
type borrowedEndpoint struct {
	*labtest.Endpoint
	t       *testing.T
	program *redis.Client
	locker  *Locker
}

// borrowEndpoint starts only the first node's servers. Tests send nothing to the other nodes.
func borrowEndpoint(t *testing.T, nodes int, mutation Option) *borrowedEndpoint {
	t.Helper()
	e := &borrowedEndpoint{Endpoint: labtest.StartEndpoint(t), t: t}
	for _, server := range []*redis.Client{e.Old, e.New} {
		e.must(server.Do(t.Context(), "acl", "setuser", "app", "on", ">secret", "~lock:*", "allchannels", "+@all").Err())
	}
	var clients []*redis.Client
	for range nodes {
		client := redis.NewClient(&redis.Options{
			Addr: labtest.FreeAddr(t), Dialer: e.Dial, Username: "app", Password: "secret",
			PoolSize: 80, PoolFIFO: true, DialTimeout: labtest.Patience, ReadTimeout: labtest.Patience,
		})
		t.Cleanup(func() { _ = client.Close() })
		clients = append(clients, client)
	}
	options := []Option{WithTTL(time.Hour), WithNodeTimeout(labtest.Patience)}
	if mutation != nil {
		options = append(options, mutation)
	}
	l, err := FromClients(clients, options...)
	e.must(err)
	t.Cleanup(func() { l.Close() })
	e.program = clients[0]
	e.locker = l
	e.markAs(e.Old)
	return e
}

func (e *borrowedEndpoint) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

// markAs stores the marker of a voting node, with the run ID of server.
func (e *borrowedEndpoint) markAs(server *redis.Client) {
	run := node.InfoField(server.Info(e.t.Context(), "server").Val(), "run_id")
	e.must(e.Old.Set(e.t.Context(), e.locker.marker, "0 3600000 "+run, 0).Err())
}

func (e *borrowedEndpoint) fillPool() {
	for range e.program.Options().PoolSize {
		conn := e.program.Conn()
		defer conn.Close()
		e.must(conn.Ping(e.t.Context()).Err())
	}
}

func (e *borrowedEndpoint) entry(name string) *entry {
	return newEntry(&e.locker.cfg, e.locker.marker, "lock:"+name, Token{UUID: uuid.New(), Ticket: 2, Owner: "a"})
}

func (e *borrowedEndpoint) acquireCall(of *entry) *call {
	return of.call(acquireScript, e.locker.cfg.seed())
}

func (e *borrowedEndpoint) hold(name string) *entry {
	held := e.entry(name)
	e.must(e.send(e.acquireCall(held)))
	return held
}

// send sends the calls to the first node in one pipeline.
func (e *borrowedEndpoint) send(calls ...*call) (failures error) {
	for _, c := range calls {
		c.queued = time.Now()
		c.done = func(_ string, _ bool, err error) { failures = errors.Join(failures, err) }
	}
	e.locker.voters[0].pipeliner.flush(&pipeline{calls: calls}, labtest.Patience)
	return failures
}

// scriptPipelineHook is a program's hook for the pipelines that have a script.
type scriptPipelineHook func(cmds []redis.Cmder, send func() error) error

func (scriptPipelineHook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (scriptPipelineHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (h scriptPipelineHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		if !slices.Contains([]string{"eval", "evalsha"}, cmds[0].Name()) {
			return next(ctx, cmds)
		}
		return h(cmds, func() error { return next(ctx, cmds) })
	}
}

func TestServersBorrowedPoolFollowsAFailover(t *testing.T) {
	t.Parallel()
	for _, mutation := range Variants(t, "no drain") {
		for _, nodes := range []int{1, 3} {
			e := borrowEndpoint(t, nodes, mutation)
			held := e.hold("job")
			e.fillPool()
			e.SwapRoles(t)
			e.MoveAddress()
			e.must(e.New.ScriptFlush(t.Context()).Err())

			// The renewals share a run, in which the first only reads.
			err := e.send(e.entry("missing").call(extendScript), held.call(extendScript))
			isMutated := mutation != nil
			if (err != nil) != isMutated {
				t.Errorf("%d nodes, mutated: %v, renewals: %v", nodes, isMutated, err)
			}
		}
	}
}

func TestServersBorrowedPoolIsKeptUntilTheAddressFollows(t *testing.T) {
	t.Parallel()
	e := borrowEndpoint(t, 1, nil)
	lock, err := e.locker.TryAcquire(t.Context(), "job")
	e.must(err)
	e.fillPool()
	e.SwapRoles(t)

	for range 3 {
		if lock.Extend(t.Context()) == nil {
			t.Fatal("a replica has renewed the lock")
		}
	}
	idle := e.program.PoolStats().IdleConns
	if idle < 70 {
		t.Errorf("%d of 80 connections are left", idle)
	}

	e.MoveAddress()
	labtest.Eventually(t, "the last no-op write", func() bool {
		pool := e.locker.voters[0].pipeliner.borrowedPool
		pool.mu.Lock()
		defer pool.mu.Unlock()
		return pool.current == nil
	})
	e.must(lock.Extend(t.Context()))
	e.must(lock.Release(t.Context()))
	if e.New.Exists(t.Context(), lock.Key()).Val() != 0 {
		t.Error("the lock is left")
	}
}

func TestBorrowedPoolDoesNotResendWhatMayHaveRun(t *testing.T) {
	t.Parallel()
	for _, mutation := range Variants(t, "any resend") {
		// A quarantine would refuse what is resent.
		e := borrowEndpoint(t, 1, func(c *config) { *c = c.with([]Option{mutation, WithTrustedRestarts()}) })
		held := e.hold("job")
		e.must(e.send(held.call(extendScript))) // The server now has both scripts.
		e.SwapRoles(t)
		e.MoveAddress()
		isLost := false
		e.program.AddHook(scriptPipelineHook(func(cmds []redis.Cmder, send func() error) error {
			err := send()
			if !isLost {
				isLost = true
				cmds[len(cmds)-1].SetErr(io.ErrUnexpectedEOF)
			}
			return err
		}))

		err := e.send(held.call(extendScript), e.acquireCall(e.entry("other")))
		if node.Classify(err) == node.Replica {
			t.Errorf("the rejected renewal was not resent: %v", err)
		}
		wasResent := e.New.Exists(t.Context(), "lock:other").Val() == 1
		isMutated := mutation != nil
		if wasResent != isMutated {
			t.Errorf("mutated: %v, the call without a reply was resent: %v", isMutated, wasResent)
		}
	}
}

func TestBorrowedPoolBacksOffWhileTheAddressCannotBeChecked(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		client := redis.NewClient(&redis.Options{
			Dialer: func(context.Context, string, string) (net.Conn, error) { return nil, io.ErrClosedPipe },
		})
		defer client.Close()
		moves := new(background)
		moves.idle.L = &moves.mu
		pool := &borrowedPool{client: client, timeout: time.Second, background: moves}

		began := time.Now()
		drains := 0
		for range 51 {
			if pool.leaveReplica(t.Context(), "lock:job") {
				drains++
			}
		}
		if drains != 3 || time.Since(began) != 5*time.Second {
			t.Errorf("%d drains in %v of fake time, want 3 in 5s", drains, time.Since(began))
		}
	})
}
