package node

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

// borrowCluster makes a node of the program's cluster client, which is called the lender.
// A script takes three steps:
//
//  1. It passes the lender's hooks, and is taken out before go-redis routes and retries it (borrow_cluster_hook.go).
//  2. Our own slot map selects its server (cluster_routing.go).
//  3. The lender's client of that server sends it (borrow_cluster_server.go).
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
	d := DriverOf(n)
	d.lender = &lender{client: c}
	n.cluster = newCluster(n)
	o.Dialer = d.lenderDialer()

	client := d.connectCluster(t, o, nil)
	lenderHooks := exitsOf(c).through(c)
	d.borrow(client, lenderHooks)
	client.AddHook(routing{n.cluster})
	return n, nil
}

// lender is shared by a borrowed cluster and the nodes of its servers.
type lender struct {
	client *redis.ClusterClient
	// loadPanicked is set once go-redis has panicked while it loaded the program's slot map. go-redis then regards that
	// load as still running, so any later load would wait for ever.
	loadPanicked atomic.Bool
}

// clientOfKey returns the program's client of the server that owns key. It may load the program's slot map.
func (l *lender) clientOfKey(ctx context.Context, key string) (*redis.Client, error) {
	if l.loadPanicked.Load() {
		return nil, errHugeReply
	}
	var client *redis.Client
	err := CatchHugeReply(func() (err error) {
		client, err = l.client.MasterForKey(ctx, key)
		return err
	})
	if errors.Is(err, errHugeReply) {
		l.loadPanicked.Store(true)
	}
	return client, err
}

// lenderDialer connects as the program's cluster client does.
func (d *Driver) lenderDialer() func(ctx context.Context, network, addr string) (net.Conn, error) {
	theirs := d.lender.client.Options()
	if theirs.Dialer != nil {
		return theirs.Dialer // not wrapped in TLS: go-redis expects a custom dialer to do the handshake itself
	}
	return d.node.dialer(nil, theirs.TLSConfig)
}

// newClient makes the client of one server of a cluster. If the cluster is borrowed,
// the client logs in and reports metrics as the program's clients do.
func (d *Driver) newClient(o *redis.Options) *redis.Client {
	if d.lender == nil {
		return redis.NewClient(o)
	}
	theirs := d.lender.client.Options()
	o.ClientName = theirs.ClientName
	o.OnConnect = theirs.OnConnect
	o.OTelRecorder = theirs.OTelRecorder
	o.AuthEmptyPassword = theirs.AuthEmptyPassword
	o.CredentialsProvider = theirs.CredentialsProvider
	o.CredentialsProviderContext = theirs.CredentialsProviderContext
	o.StreamingCredentialsProvider = theirs.StreamingCredentialsProvider
	return theirs.NewClient(o)
}
