package lockcore

import (
	"fmt"
	"time"

	"dlock/lockcore/node"
)

// openTimeout is how long the nodes of Open may take for a connection, and for a command.
const openTimeout = time.Second

// Open builds a Locker over the nodes that the URLs name (see [node.Open]): one
// deployment, or several independent servers that vote. Open does no I/O, and Close
// closes the nodes. For certificates or other [node.Options], use [New].
//
// A program that asks only once must connect within the node timeout. So the default
// of [WithNodeTimeout] is a second here, or a quarter of the TTL if that is less.
func Open(urls []string, opts ...Option) (*Locker, error) {
	return owning(opts, func(timeout time.Duration) ([]*node.Node, error) {
		return node.OpenAll(urls, node.Options{Timeout: timeout, DialTimeout: timeout})
	})
}

// owning builds a Locker that closes the nodes which open makes.
func owning(opts []Option, open func(timeout time.Duration) ([]*node.Node, error)) (*Locker, error) {
	opts = append([]Option{func(c *config) { c.roomy = true }}, opts...)
	timeout := max(openTimeout, defaults().with(opts).nodeTimeout)
	nodes, err := open(timeout)
	if err != nil {
		return nil, fmt.Errorf("lockcore: %w", err)
	}
	l, err := New(nodes, opts...)
	if err != nil {
		node.CloseAll(nodes)
		return nil, err
	}
	l.owned = nodes
	return l, nil
}
