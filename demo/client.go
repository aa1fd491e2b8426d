package demo

import (
	"cmp"
	"context"
	"net"
	"sync"
	"time"

	"dlock/demo/internal/service"
	"dlock/demo/lab"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// connections is how many a client may have to each node. It does one thing at
// a time, and what it does in the background is little.
const connections = 4

// How long a command and a connection may take. On a busy machine, or when
// hundreds of clients start at once, that is a while, and a connection that is
// given up has to be made again.
const (
	commandPatience = 3 * time.Second
	dialPatience    = 10 * time.Second
)

// linked are the options of a client's node. What a worker sends is short, so
// that small buffers do.
func linked(name string, dial dialer) node.Options {
	return node.Options{Name: name, Timeout: commandPatience, DialTimeout: dialPatience, PoolSize: connections, BufferSize: 4 << 10, Dialer: dial}
}

// client is one process of a fleet: connections and lockers of its own, and a
// cable of its own, so that it can be stopped as a whole.
type client struct {
	name    string
	cable   lab.Link
	nodes   []*node.Node
	pair    *node.Node // the Redis with a replica, nil without
	lockers map[Mode]*lockcore.Locker
	// line ends when the client hangs up.
	line    context.Context
	endLine context.CancelFunc

	// kernel is the cable to PostgreSQL, which a stop does not cut: the kernel of a stopped
	// process keeps the connection, and PostgreSQL asks for no more.
	kernel     lab.Link
	session    *service.Session // the last, nil before the first
	endSession context.CancelFunc
	sessions   sync.WaitGroup
}

// connect makes a client that reaches each node over the link to it that all
// workers share, and over its own cable.
func (d *Demo) connect(name string) (*client, error) { return d.connectOver(name, d.links) }

// connectOver makes a client that reaches each node over its entry of links.
func (d *Demo) connectOver(name string, links []lab.Link) (*client, error) {
	k := &client{name: name, lockers: make(map[Mode]*lockcore.Locker)}
	k.line, k.endLine = context.WithCancel(context.Background())
	for i, url := range d.lab.URLs() {
		n, err := node.Open(url, linked(nodeName(i), k.untilHangUp(k.over(&links[i]))))
		if err != nil {
			k.close()
			return nil, err
		}
		k.nodes = append(k.nodes, n)
	}
	return k, nil
}

// locker returns the client's locker for a mode, which it makes when it is
// first asked for. Only the worker whose client it is asks.
func (k *client) locker(mode Mode, d *Demo) (*lockcore.Locker, error) {
	if mode == Fenced {
		mode = Redlock // the difference is in the store
	}
	if l := cmp.Or(d.shared[mode], k.lockers[mode]); l != nil {
		return l, nil
	}
	voters := k.nodes
	switch mode {
	case Single:
		voters = k.nodes[:1]
	case Replica:
		p := d.thePair()
		n, err := node.Open(p.url(), linked("service", k.untilHangUp(p.dialer(&k.cable))))
		if err != nil {
			return nil, err
		}
		k.pair, voters = n, []*node.Node{n}
	}
	options := []lockcore.Option{lockcore.WithOwner(k.name)}
	// A durable client ignores the node list that Redlock has recorded on the same server.
	if !d.config.Quarantine || mode == Single {
		options = append(options, lockcore.WithDurable())
	}
	if mode == Replica { // it shows what a failover does to a lock without a quarantine
		options = append(options, lockcore.WithTrustedRestarts())
	}
	locker, err := lockcore.New(voters, options...)
	if err != nil {
		return nil, err
	}
	k.lockers[mode] = locker
	return locker, nil
}

// shareLockers makes the operator's lockers those of all workers.
func (d *Demo) shareLockers() error {
	for _, mode := range []Mode{Single, Redlock} {
		if _, err := d.operator.locker(mode, d); err != nil {
			return err
		}
	}
	d.shared = d.operator.lockers
	return nil
}

// over is a dialer for a link that also is cut when the client's cable is.
func (k *client) over(link *lab.Link) dialer {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		return k.cable.Over(ctx, func(ctx context.Context) (net.Conn, error) { return link.Dial(ctx, network, addr) })
	}
}

// dialer makes a connection.
type dialer = func(ctx context.Context, network, addr string) (net.Conn, error)

// untilHangUp is a dialer that fails at once when the client has hung up.
func (k *client) untilHangUp(dial dialer) dialer {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		if k.line.Err() != nil {
			return nil, net.ErrClosed
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(k.line, cancel)()
		conn, err := dial(ctx, network, addr)
		if err == nil && k.line.Err() != nil {
			conn.Close()
			return nil, net.ErrClosed
		}
		return conn, err
	}
}

// hangUp breaks the client's connections for good, which ends every wait for a
// node. Any goroutine may call it.
func (k *client) hangUp() {
	k.endLine()
	for _, l := range []*lab.Link{&k.cable, &k.kernel} {
		l.Cut()
		l.Heal() // closes what lived through the cut
	}
}

// close ends what the client does and breaks its connections. Locks that it
// holds end with their TTL.
func (k *client) close() {
	k.hangUp()
	if k.session != nil {
		k.endSession()
		k.sessions.Wait()
	}
	node.CloseAll(k.nodes)
	if k.pair != nil {
		k.pair.Close()
	}
	for _, locker := range k.lockers {
		locker.Close()
	}
}

// markNodes takes a first lock, alone and with patience, which marks all nodes
// as new. Workers that start together on a busy machine would find some nodes
// marked and others not yet, and put these into quarantine for nothing.
func (d *Demo) markNodes(ctx context.Context, u setup) error {
	k, err := d.connect("demo")
	if err != nil {
		return err
	}
	defer k.close()
	locker, err := k.locker(Redlock, d)
	if err != nil {
		return err
	}
	defer locker.Close() // waits for the nodes that the quorum did not need
	lock, err := locker.Acquire(ctx, u.names()[0], lockcore.WithTTL(u.ttl), lockcore.WithNodeTimeout(u.ttl*3/4), lockcore.WithWait(time.Minute))
	if err != nil {
		return err
	}
	_ = lock.Release(ctx) // or the first round sweeps it away
	return nil
}
