package node

// InDatabase returns a node for another database of the same deployment,
// with the same name, credentials, timeouts and restrictions. It has connections of
// its own and none of n's [Driver.OnConnect] hooks. It does no I/O. The caller closes it.
// It fails for a node that was made by [FromClient].
func (n *Node) InDatabase(db int) (*Node, error) {
	if n.borrowed {
		return nil, errBorrowed
	}
	t := n.target
	t.db = db
	other := open(t, n.options)
	other.nameless.Store(n.nameless.Load())
	other.noTouch = n.noTouch
	return other, nil
}

// Duplicate is [Node.InDatabase] for n's own database. It is for a task that ends before n is closed.
// A TLS handshake that is pending when the duplicate is closed goes on, and n or its next duplicate gets the connection.
func (n *Node) Duplicate() (*Node, error) {
	if n.borrowed {
		return nil, errBorrowed
	}
	other := n.duplicate(n.options)
	other.noTouch = n.noTouch
	return other, nil
}

// duplicate returns a node that shares n's pending and spare TLS connections.
func (n *Node) duplicate(o Options) *Node {
	other := open(n.target, o)
	other.handshakes = n.handshakes
	other.nameless.Store(n.nameless.Load())
	return other
}
