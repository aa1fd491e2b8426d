package node

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// borrowCluster makes a node whose scripts pass the hooks of the program's cluster
// client, are routed by our own map, and leave by the program's client of that server.
func borrowCluster(c *redis.ClusterClient, o Options) (*Node, error) {
	if c == nil {
		return nil, errNilClient
	}
	theirs := c.Options()
	switch {
	case theirs.ClusterSlots != nil:
		return nil, errOwnSlots
	case len(theirs.Addrs) == 0:
		return nil, errNoSeeds
	case theirs.ReadTimeout < 0 || theirs.WriteTimeout < 0:
		return nil, errNoDeadlines
	}

	t := target{
		topology: Cluster,
		network:  "tcp",
		addrs:    slices.Clone(theirs.Addrs),
		username: theirs.Username,
		password: theirs.Password,
		tls:      theirs.TLSConfig,
	}
	n := newNode(t, o)
	n.lender = c
	n.cluster = newCluster(n)
	o.Dialer = n.lentDialer()
	n.borrow(n.cluster.connect(t, o, nil), exitsOf(c).through(c))
	n.client.AddHook(routing{n.cluster})
	return n, nil
}

// lentDialer connects as the program's cluster client does.
func (n *Node) lentDialer() func(ctx context.Context, network, addr string) (net.Conn, error) {
	theirs := n.lender.Options()
	if theirs.Dialer != nil {
		return theirs.Dialer // which speaks TLS itself
	}
	return Options{}.dialer(theirs.TLSConfig)
}

// newClient makes the client of one server of a cluster. Of a borrowed cluster it logs
// in as the program does.
func (n *Node) newClient(o *redis.Options) *redis.Client {
	if n.lender == nil {
		return redis.NewClient(o)
	}
	theirs := n.lender.Options()
	o.ClientName = theirs.ClientName
	o.OnConnect = theirs.OnConnect
	o.CredentialsProvider = theirs.CredentialsProvider
	o.CredentialsProviderContext = theirs.CredentialsProviderContext
	o.StreamingCredentialsProvider = theirs.StreamingCredentialsProvider
	return theirs.NewClient(o)
}

// borrowServer makes the node of one server of a borrowed cluster. Our map cannot wait
// for the program's, so the server has a spare client: for reading the map, for
// subscriptions, and for scripts while the program's client does not know the server.
func (n *Node) borrowServer(t target, o Options) *Node {
	s := newNode(t, o)
	s.lender = n.lender
	o.Dialer = s.noting(s.lentDialer())
	spare := s.borrowPool(s.newClient(serverOptions(t, o, nil)))
	l := &loan{server: s, spare: spare, pause: shortestPause}
	s.borrowFront(spare, l.send)
	return s
}

// loan finds the program's client of one server of a cluster.
type loan struct {
	server *Node
	spare  *borrowedPool

	mu      sync.Mutex
	found   sender        // nil while the program's client does not know the server
	looking chan struct{} // closed when the search that is under way is over
	began   time.Time     // of the last search
	pause   time.Duration // from one search to the next
}

func (l *loan) send(ctx context.Context, r request) error {
	for _, cmd := range r.cmds {
		key, ok := scriptKey(cmd)
		if !ok {
			continue
		}
		err := l.way(ctx, key)(ctx, r)
		if !errors.Is(err, redis.ErrClosed) {
			return err
		}
		// go-redis closes the client of a server that has left its map for a while.
		// Nothing was sent.
		l.mu.Lock()
		l.found = nil
		l.began = time.Time{}
		l.mu.Unlock()
		return l.way(ctx, key)(ctx, r)
	}
	return l.spare.send(ctx, r)
}

// way returns how to send a script on a key that this server has. The program's client may
// have to read its map first, from a server that hangs, so the wait is short.
func (l *loan) way(ctx context.Context, key string) sender {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.found == nil && l.looking == nil && time.Since(l.began) >= l.pause {
		l.looking = make(chan struct{})
		l.began = time.Now()
		go l.search(key)
	}

	if over := l.looking; over != nil {
		ctx, cancel := context.WithDeadline(ctx, l.began.Add(l.server.options.DialTimeout/2))
		defer cancel()
		l.mu.Unlock()
		select {
		case <-over:
		case <-ctx.Done():
		}
		l.mu.Lock()
	}

	if l.found == nil {
		return l.spare.send
	}
	return l.found
}

// search asks the program's client for the server of a key.
func (l *loan) search(key string) {
	s := l.server
	var found sender
	var c *redis.Client
	err := CatchHugeReply(func() (err error) {
		c, err = s.lender.MasterForKey(s.life, key)
		return err
	})

	switch {
	case errors.Is(err, redis.ErrClosed):
		found = func(context.Context, request) error { return err }
	case err != nil:
	case c.Options().Addr == s.addr || c.NodeAddress() == s.addr:
		found = s.borrowPool(c).send
	case strings.HasPrefix(c.Options().Addr, ":"):
		// The cluster announced no host, so that pool leads to this machine.
		found = throughHooks(c, l.spare.sendWithoutHooks)
	default:
		s.lender.ReloadState(s.life)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.looking)
	l.found = found
	l.looking = nil
	l.pause = min(2*l.pause, longestPause)
}

// throughHooks leads requests through the hooks that c has at that moment, and then to send.
// A redis.Conn starts with a copy of them, and takes no connection as long as no command gets past them.
func throughHooks(c *redis.Client, send sender) sender {
	return func(ctx context.Context, r request) error {
		hooks := c.Conn()
		defer func() { _ = hooks.Close() }()
		hooks.AddHook(endingIn(r.once().before(send)))
		return r.sendBy(ctx, hooks)
	}
}
