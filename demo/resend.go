package demo

import (
	"os"

	"dlock/lockcore/node"
)

// resend calls send until it gets a working connection to the node, so its commands must be safe to repeat.
// A node's client does not retry, and after a restart each connection in its pool fails one command.
func resend(n *node.Node, send func() error) error {
	mayBeBroken := n.Client().PoolStats().TotalConns
	err := send()
	for range mayBeBroken {
		if err == nil || os.IsTimeout(err) {
			break
		}
		err = send()
	}
	return err
}
