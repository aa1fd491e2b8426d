package service

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"dlock/lockcore/consensus"
	"dlock/lockcore/node"
)

// Postgres takes advisory locks on hashes of Space and a name. The fencing tokens come from
// a sequence in Schema, which its owner drops.
type Postgres struct{ URL, Space, Schema string }

func (p Postgres) sequence() string { return pgx.Identifier{p.Schema, "fencing_token"}.Sanitize() }

func (p Postgres) dial(ctx context.Context, o Options) (*pgx.Conn, error) {
	config, err := pgx.ParseConfig(p.URL)
	if err != nil { // the driver's error repeats parts of the URL
		return nil, errors.New("invalid PostgreSQL URL; use postgres://user@host:port/database")
	}

	config.ConnectTimeout = 10 * time.Second
	config.RuntimeParams["application_name"] = "dlock demo " + o.Owner
	if o.Dial != nil {
		config.DialFunc = o.Dial
	}
	c, err := pgx.ConnectConfig(ctx, config)
	return c, brief(err)
}

// brief leaves out the user and the addresses that the driver lists.
func brief(err error) error {
	if err == nil {
		return nil
	}
	if said, ok := errors.AsType[*pgconn.PgError](err); ok {
		return errors.New("PostgreSQL error: " + said.Message)
	}
	return errors.New(node.Explain(err))
}

func (p Postgres) operate(ctx context.Context, statement string, args ...any) error {
	c, err := p.dial(ctx, Options{Owner: "operator"})
	if err != nil {
		return err
	}
	defer func() { _ = c.Close(ctx) }()
	_, err = c.Exec(ctx, statement, args...)
	return brief(err)
}

// Prepare makes the sequence.
func (p Postgres) Prepare(ctx context.Context) error {
	return p.operate(ctx, "CREATE SEQUENCE IF NOT EXISTS "+p.sequence())
}

// Evict ends the holder's session: nothing else frees an advisory lock.
func (p Postgres) Evict(ctx context.Context, h Hold) error {
	return p.operate(ctx, `SELECT pg_terminate_backend(pid) FROM pg_locks
WHERE locktype = 'advisory' AND granted AND objsubid = 1 AND (classid::int8 << 32) | objid::int8 = hashtextextended($1, 0)`, h.Key)
}

// Clean has nothing to do: locks end with their connections.
func (Postgres) Clean(context.Context) error { return nil }

// postgresConn is one connection. A pool would hide the loss of a lock behind a new connection.
type postgresConn struct {
	Postgres
	mu   sync.Mutex
	conn *pgx.Conn
}

func (p Postgres) connect(ctx context.Context, o Options) (conn, error) {
	c, err := p.dial(ctx, o)
	if err != nil {
		return nil, err
	}
	return &postgresConn{Postgres: p, conn: c}, nil
}

func (*postgresConn) lease() time.Duration { return 0 }

// renew only finds out whether the connection is still there.
func (c *postgresConn) renew(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn.Ping(ctx) != nil {
		return consensus.ErrGone
	}
	return nil
}

func (c *postgresConn) lock(ctx context.Context, name string, patience time.Duration) (Hold, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	h := Hold{Key: c.Space + "/" + name}
	var b pgx.Batch
	// The server ends the wait: a context would end the connection, with the locks that it has.
	b.Queue("SELECT set_config('lock_timeout', $1, true)", strconv.FormatInt(patience.Milliseconds(), 10))
	b.Queue("SELECT pg_advisory_lock(hashtextextended($1, 0))", h.Key)
	// A statement of its own, so that the token is drawn under the lock.
	b.Queue(fmt.Sprintf("SELECT nextval('%s')", c.sequence())).QueryRow(func(r pgx.Row) error {
		return r.Scan(&h.Fence)
	})
	err := c.conn.SendBatch(ctx, &b).Close()
	return h, brief(err)
}

func (c *postgresConn) unlock(ctx context.Context, h Hold) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var had bool
	err := c.conn.QueryRow(ctx, "SELECT pg_advisory_unlock(hashtextextended($1, 0))", h.Key).Scan(&had)
	if err != nil || !had {
		return consensus.ErrGone
	}
	return nil
}

func (c *postgresConn) close(ctx context.Context) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.conn.Close(ctx)
}
