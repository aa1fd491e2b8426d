package lockcore

import (
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// FromClient builds a Locker over a client that the program has already, with its
// pool, TLS and hooks: one server, a master behind sentinels, or a cluster. See
// [node.FromClient]. It does no I/O, and has the timeouts of [Open]. Close leaves
// the client open; close the Locker first.
func FromClient(client redis.UniversalClient, opts ...Option) (*Locker, error) {
	return FromClients([]redis.UniversalClient{client}, opts...)
}

// FromClients is [FromClient] for independent servers that vote. Errors call them
// n1, n2, … in order.
func FromClients[C redis.UniversalClient](clients []C, opts ...Option) (*Locker, error) {
	return owning(opts, func(timeout time.Duration) (nodes []*node.Node, err error) {
		for i, c := range clients {
			n, err := node.FromClient(c, node.ClientOptions{Name: fmt.Sprint("n", i+1), Timeout: timeout, DialTimeout: timeout})
			if err != nil {
				node.CloseAll(nodes)
				return nil, fmt.Errorf("client %d: %w", i+1, err)
			}
			nodes = append(nodes, n)
		}
		return nodes, nil
	})
}
