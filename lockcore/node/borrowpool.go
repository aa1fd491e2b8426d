package node

import (
	"context"
	"net"
	"sync"

	"github.com/redis/go-redis/v9"
)

// A client that shares a program's pools starts with the program's hooks, and no hook can be
// put before those. So the node's first hooks are on a client of their own (frontClient), and
// each request is then sent by a new view of the program's client (borrowedPool).

// borrowedPool sends on the connections of a program's client.
type borrowedPool struct {
	node   *Node
	client *redis.Client
	guard  relay

	mu    sync.Mutex
	added []redis.Hook // by callers of [Node.Client]
}

func (n *Node) borrowPool(c *redis.Client) *borrowedPool {
	return &borrowedPool{node: n, client: c, guard: guardWire(c.Options())}
}

// view returns a client that shares the pools, and has the node's timeout and no retries; see
// connect for the reasons. Its hooks are those that the program's client has at that moment,
// then first, then ours. The setup of a connection passes them too.
// WithTimeout copies the options and the hooks, so the program's client keeps its own.
func (p *borrowedPool) view(first redis.Hook) *redis.Client {
	view := p.client.WithTimeout(p.node.timeout)
	o := view.Options()
	o.ContextTimeoutEnabled = true
	o.MaxRetries = 0

	view.AddHook(first)
	p.node.watchStages(view, Single, o.TLSConfig)
	view.AddHook(p.guard)
	p.mu.Lock()
	added := p.added
	p.mu.Unlock()
	for _, hook := range added {
		view.AddHook(hook)
	}
	return view
}

// send leads a request through the program's hooks, and sends it at most once.
func (p *borrowedPool) send(ctx context.Context, r request) error {
	if body, ok := r.transaction(); ok {
		return body.execBy(ctx, p.view(body.once()).TxPipeline())
	}
	return r.sendBy(ctx, p.view(r.once()))
}

// sendWithoutHooks sends a request that has passed the hooks of another client.
func (p *borrowedPool) sendWithoutHooks(ctx context.Context, r request) error {
	var end chainEnd
	p.view(p.node.redaction()).AddHook(&end)
	return p.guard(ctx, r, end.send)
}

// chainEnd is a last hook that keeps the functions behind it, which have no hooks. It keeps
// the first of each kind: later ones are for transactions, or for the setup of a connection.
type chainEnd struct {
	process  redis.ProcessHook
	pipeline redis.ProcessPipelineHook
}

func (*chainEnd) DialHook(next redis.DialHook) redis.DialHook { return next }

func (e *chainEnd) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	if e.process == nil {
		e.process = next
	}
	return next
}

func (e *chainEnd) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	if e.pipeline == nil {
		e.pipeline = next
	}
	return next
}

func (e *chainEnd) send(ctx context.Context, r request) error {
	if r.piped {
		return e.pipeline(ctx, r.cmds)
	}
	return e.process(ctx, r.cmds[0])
}

// frontClient is the [Node.Client] of a borrowed server. The embedded client only runs the
// node's hooks and never connects, so methods that bypass hooks go to the pool instead.
type frontClient struct {
	*redis.Client
	pool *borrowedPool
}

// borrowFront gives the node a client whose commands end up in send, and whose subscriptions use pool.
func (n *Node) borrowFront(pool *borrowedPool, send sender) {
	front := redis.NewClient(&redis.Options{
		Addr:                     pool.client.Options().Addr,
		Dialer:                   func(context.Context, string, string) (net.Conn, error) { return nil, errBorrowed },
		Protocol:                 2,
		PoolSize:                 1,
		PipelinePoolSize:         -1,
		MaintNotificationsConfig: noMaintenance(),
	})
	n.borrow(front, endingIn(send))
	n.client = frontClient{front, pool}
}

func (c frontClient) view() *redis.Client { return c.pool.view(c.pool.node.redaction()) }

func (c frontClient) Subscribe(ctx context.Context, channels ...string) *redis.PubSub {
	return c.view().Subscribe(ctx, channels...)
}

func (c frontClient) PSubscribe(ctx context.Context, patterns ...string) *redis.PubSub {
	return c.view().PSubscribe(ctx, patterns...)
}

func (c frontClient) SSubscribe(ctx context.Context, channels ...string) *redis.PubSub {
	return c.view().SSubscribe(ctx, channels...)
}

func (c frontClient) Watch(ctx context.Context, do func(*redis.Tx) error, keys ...string) error {
	return c.view().Watch(ctx, do, keys...)
}

func (c frontClient) PoolStats() *redis.PoolStats { return c.pool.client.PoolStats() }

// AddHook adds to the views, since no command gets past the last hook of the embedded client.
func (c frontClient) AddHook(hook redis.Hook) {
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	c.pool.added = append(c.pool.added, hook)
}

// Close leaves the program's client open. The spare client of a cluster's server is ours.
func (c frontClient) Close() error {
	_ = c.Client.Close() // it has no connections, and fails only if it is closed already
	if c.pool.node.lender == nil {
		return nil
	}
	return c.pool.client.Close()
}
