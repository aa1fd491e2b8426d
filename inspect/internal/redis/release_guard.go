package redis

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// keyWatch sends a release in MULTI, on the connection that has sent WATCH.
type keyWatch struct {
	listWatch // watches only the key of the release

	begun atomic.Bool
}

func (srv *server) WatchKey(ctx context.Context, key string) (store.KeyWatch, error) {
	if srv.broken != nil {
		return nil, failure(srv.broken)
	}
	conn, err := node.DriverOf(srv.node).WatchKey(ctx, key)
	if err != nil {
		return nil, failure(err)
	}
	return &keyWatch{listWatch: listWatch{srv, conn, []string{key}, srv.Now()}}, nil
}

func (srv *server) MaxWatches() int {
	if srv.broken != nil {
		return 0
	}
	return srv.node.MaxWatches()
}

func (srv *server) FreeConnections(ctx context.Context) (free evidence.Maybe[int]) {
	if srv.broken != nil {
		return free
	}
	info := redis.NewInfoCmd(ctx, "info", "clients")
	_ = srv.node.Client().Process(ctx, info) // a failure leaves no fields
	limit, _ := strconv.Atoi(info.Item("Clients", "maxclients"))
	connected, err := strconv.Atoi(info.Item("Clients", "connected_clients"))
	if err != nil || limit <= 0 {
		return free
	}
	return evidence.Known(max(0, limit-connected))
}

// listWatch is a connection that has sent WATCH for several keys.
type listWatch struct {
	server *server
	conn   *redis.Conn
	keys   []string
	since  time.Time
}

// isOnOldPrimary reports whether a failover has happened since the WATCH. The connection may then still lead to the
// demoted server, which gets writes late or never.
func (w listWatch) isOnOldPrimary() bool { return w.server.failedOverSince(w.since) }

func (srv *server) WatchList(ctx context.Context, keys []string) (store.ListWatch, error) {
	if srv.broken != nil {
		return nil, failure(srv.broken)
	}
	conn, err := node.DriverOf(srv.node).WatchKeys(ctx, keys)
	if redis.HasErrorPrefix(err, "CROSSSLOT") { // as on ElastiCache Serverless
		return nil, &store.OneSlotError{Failure: failure(err), SlotOf: node.Slot}
	}
	if err != nil {
		return nil, failure(err)
	}
	return listWatch{srv, conn, keys, srv.Now()}, nil
}

func (w listWatch) Check(ctx context.Context) error {
	switch written, err := node.Rewatch(ctx, w.conn, w.keys); {
	case written:
		return store.ErrWritten
	case err != nil, w.isOnOldPrimary():
		return store.ErrWatchLost
	}
	return nil
}

// Begin sends MULTI and awaits the reply. If MULTI were rejected unnoticed, the server would run the script at once,
// without the protection of WATCH.
func (w *keyWatch) Begin(ctx context.Context) error {
	if w.begun.Swap(true) || w.isOnOldPrimary() || w.conn.Do(ctx, "multi").Err() != nil {
		return store.ErrWatchLost
	}
	return nil
}

func (w *keyWatch) Release(ctx context.Context, a evidence.Action) (dialect.Effect, error) {
	tx := &transaction{Scripter: w.server.scripter(ctx), conn: w.conn}
	effect, err := w.server.sendAction(ctx, tx, a)
	if tx.aborted != nil {
		return 0, tx.aborted
	}
	return effect, err
}

// transaction runs the first Lua script of a release inside the MULTI that was already sent on conn. A release sends
// further scripts only if the first has run and failed. Those scripts go to the embedded client, outside MULTI.
type transaction struct {
	redis.Scripter
	conn    *redis.Conn
	ended   bool
	aborted error
}

// For the first script, EvalSha fails with NOSCRIPT without sending anything, so that the caller falls back to Eval.
// The server would report a missing script only in the reply to EXEC, and by then the WATCH would have ended.
func (t *transaction) EvalSha(ctx context.Context, sha1 string, keys []string, args ...any) *redis.Cmd {
	if t.ended {
		return t.Scripter.EvalSha(ctx, sha1, keys, args...)
	}
	return redis.NewCmdResult(nil, redis.ErrNoScript)
}

func (t *transaction) Eval(ctx context.Context, script string, keys []string, args ...any) *redis.Cmd {
	if t.ended {
		return t.Scripter.Eval(ctx, script, keys, args...)
	}
	t.ended = true
	pipe := t.conn.Pipeline()
	queued := pipe.Eval(ctx, script, keys, args...)
	exec := pipe.Do(ctx, "exec")
	_, _ = pipe.Exec(ctx) // each command has its error
	replies, err := exec.Slice()
	switch kind := node.Classify(err); {
	case errors.Is(err, redis.Nil):
		t.aborted = store.ErrWritten
	case kind.Unanswered():
		return redis.NewCmdResult(nil, err)
	case node.Classify(queued.Err()) == node.Forbidden:
		return queued
	case err != nil || len(replies) != 1:
		// The slot is moving, or the server is out of memory. A release outside MULTI may still work.
		t.aborted = store.ErrWatchLost
	default:
		scriptErr, _ := replies[0].(error)
		return redis.NewCmdResult(replies[0], scriptErr)
	}
	return redis.NewCmdResult(nil, t.aborted)
}
