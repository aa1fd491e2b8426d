package consensus

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"dlock/lockcore/node"
)

// ZooKeeper is one session at a time, which the first request begins and which moves to
// another member when its member fails. It is safe for concurrent use.
type ZooKeeper struct {
	access
	timeout time.Duration // of a session
	work    sync.WaitGroup

	mu      sync.Mutex
	session *zkSession
	closed  bool
}

// OpenZooKeeper makes a client. A session that is silent for sessionTimeout loses its
// locks; servers keep that time within their own bounds.
func OpenZooKeeper(rawURL string, o node.Options, sessionTimeout time.Duration) (*ZooKeeper, error) {
	a, err := newAccess("zk", rawURL, o)
	if err != nil {
		return nil, err
	}
	return &ZooKeeper{access: a, timeout: sessionTimeout}, nil
}

// Root is the URL's path. Paths of requests are whole paths all the same.
func (c *ZooKeeper) Root() string { return c.url.Root }

// Close ends the session, and with it all its locks.
func (c *ZooKeeper) Close() error {
	c.mu.Lock()
	c.closed = true
	s := c.session
	c.mu.Unlock()
	c.drop(s)
	c.work.Wait()
	return nil
}

// current returns the session, and begins a session if there is none.
func (c *ZooKeeper) current() (s *zkSession, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, &Error{Kind: node.Refused, Text: "the ZooKeeper client is closed"}
	}
	if c.session == nil {
		c.session, err = newZKSession(&c.access, c.timeout)
	}
	return c.session, err
}

// drop ends a session, so that the next request begins another.
func (c *ZooKeeper) drop(s *zkSession) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s != nil && c.session == s {
		c.session = nil
		c.work.Go(s.close)
	}
}

// ask sends a request of the library, which knows no contexts.
func (c *ZooKeeper) ask[T any](ctx context.Context, request func(*zk.Conn) (T, error)) (none T, err error) {
	if ctx.Err() != nil {
		return none, c.broken(ctx.Err())
	}
	s, err := c.current()
	if err != nil {
		return none, err
	}

	patience := c.Patience() + c.options.Timeout
	wire := s.wire.Load()
	if s.conn.State() == zk.StateHasSession {
		patience = c.options.Timeout
	}
	limit := time.NewTimer(patience)
	defer limit.Stop()

	c.requests.Add(1)
	var answer T
	done := make(chan error, 1)
	go func() { // ends with the connection at the latest
		err := s.login()
		if err == nil {
			answer, err = request(s.conn)
		}
		done <- err
	}()

	select {
	case err := <-done:
		if err != nil {
			return none, c.failure(s, err)
		}
		return answer, nil
	case <-limit.C:
		wire.cut() // the session moves to the next member
		return none, c.broken(node.ErrTimeout)
	case <-ctx.Done():
		return none, c.broken(ctx.Err())
	}
}

func (c *ZooKeeper) failure(s *zkSession, err error) error {
	switch {
	case errors.Is(err, zk.ErrNoNode), errors.Is(err, zk.ErrInvalidPath):
		return ErrGone
	case errors.Is(err, zk.ErrNoAuth):
		return &Error{
			Kind: node.Forbidden,
			Text: "the node's ACL does not permit this; check the user and password in zk://user:password@host",
		}
	case errors.Is(err, zk.ErrAuthFailed):
		c.drop(s)
		return &Error{
			Kind: node.Unauthorized,
			Text: "ZooKeeper rejected the digest login, and dlock does not support SASL",
		}
	case errors.Is(err, zk.ErrNoServer):
		// Servers that have lost their data permanently reject a session that has seen newer data.
		if c.options.ReadOnly || s.lapsed(c.timeout) {
			c.drop(s)
		}
		if why := s.why.Load(); why != nil {
			err = *why
		}
	}
	return c.broken(err)
}

// Sync returns when the member has all that the leader had.
func (c *ZooKeeper) Sync(ctx context.Context) error {
	_, err := c.ask(ctx, func(conn *zk.Conn) (string, error) { return conn.Sync("/") })
	return err
}

// Children lists the names below a path, or returns [ErrGone].
func (c *ZooKeeper) Children(ctx context.Context, path string) ([]string, error) {
	_, names, err := c.List(ctx, path)
	return names, err
}

// List is [ZooKeeper.Children] with the node itself, without its data.
func (c *ZooKeeper) List(ctx context.Context, path string) (ZNode, []string, error) {
	type listed struct {
		node  ZNode
		names []string
	}
	l, err := c.ask(ctx, func(conn *zk.Conn) (listed, error) {
		names, stat, err := conn.Children(path)
		if err != nil {
			return listed{}, err
		}
		return listed{ZNode{Stat: *stat}, names}, nil
	})
	return l.node, l.names, err
}

// ZNode is a node of ZooKeeper's tree.
type ZNode struct {
	zk.Stat
	Data   []byte
	Hidden bool // the access list keeps Data from us
}

// Get reads a node, or returns [ErrGone].
func (c *ZooKeeper) Get(ctx context.Context, path string) (ZNode, error) {
	return c.ask(ctx, func(conn *zk.Conn) (ZNode, error) {
		data, stat, err := conn.Get(path)
		hidden := errors.Is(err, zk.ErrNoAuth)
		if hidden {
			var there bool
			if there, stat, err = conn.Exists(path); err == nil && !there {
				err = zk.ErrNoNode
			}
		}
		if err != nil {
			return ZNode{}, err
		}
		return ZNode{*stat, data, hidden}, nil
	})
}
