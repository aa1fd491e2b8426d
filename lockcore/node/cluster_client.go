package node

import (
	"context"
	"net"
	"slices"

	"github.com/redis/go-redis/v9"
)

// connectCluster makes the client that [Node.Client] returns for a cluster. Scripts are routed by [routing]. go-redis
// routes all other commands itself, with the same slot map.
func (d *Driver) connectCluster(
	t target, o Options, connected func(context.Context, *redis.Conn) error,
) *redis.ClusterClient {
	c := d.node.cluster
	client := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs:                      t.addrs,
		Username:                   t.username,
		Password:                   t.password,
		CredentialsProviderContext: t.credentials(),
		TLSConfig:                  t.tls,
		Protocol:                   2,

		DialTimeout:  o.DialTimeout,
		ReadTimeout:  o.Timeout,
		WriteTimeout: o.Timeout,
		PoolTimeout:  o.Timeout + o.DialTimeout,

		PoolSize:         o.PoolSize,
		PipelinePoolSize: noPipelinePool,
		ReadBufferSize:   o.BufferSize,
		WriteBufferSize:  o.BufferSize,

		// Retries are off, but MaxRedirects keeps its default, so that go-redis still follows MOVED and ASK replies.
		ContextTimeoutEnabled: true, MaxRetries: -1, DialerRetries: 1, DisableIdentity: true,
		MaintNotificationsConfig: noMaintenance(),
		OnConnect:                connected,
		ClusterSlots:             c.mirror,
		NewClient: func(opt *redis.Options) *redis.Client {
			opt.DB = t.db
			return d.newClient(opt)
		},
		Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
			if !c.names(ctx, addr) {
				return nil, &StageError{Dial, errOutsideCluster}
			}
			return o.Dialer(ctx, network, addr)
		},
	})
	c.client = client
	return client
}

// mirror returns the node's slot map in the form of go-redis, which calls it instead of sending CLUSTER SLOTS itself.
func (c *cluster) mirror(ctx context.Context) ([]redis.ClusterSlot, error) {
	m, _, err := c.present(ctx)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	c.mirrored = true
	c.mu.Unlock()

	var all []redis.ClusterSlot
	for _, s := range m.shards {
		if s.servers[0] == "" {
			continue
		}
		slot := redis.ClusterSlot{Start: s.From, End: s.To}
		for _, addr := range s.servers {
			if _, _, err := net.SplitHostPort(addr); err == nil {
				slot.Nodes = append(slot.Nodes, redis.ClusterNode{Addr: addr})
			}
		}
		all = append(all, slot)
	}
	return all, nil
}

// names reports whether addr is in the URL or in the slot map, which it reloads if addr is missing. The dialer refuses
// other addresses, since go-redis follows a redirect to any address and would send the password there.
func (c *cluster) names(ctx context.Context, addr string) bool {
	if slices.Contains(c.node.target.addrs, addr) {
		return true
	}
	m, _, err := c.present(ctx)
	return err == nil && (slices.Contains(m.servers(), addr) || slices.Contains(c.newer(ctx, m).servers(), addr))
}
