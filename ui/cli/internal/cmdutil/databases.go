package cmdutil

import (
	"sync"

	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/agecache"
)

// databases makes inspectors of a deployment's databases, and owns their nodes.
type databases struct {
	nodes  []*node.Node // as configured
	config inspect.Config
	ages   *agecache.Cache // nil for none

	mu     sync.Mutex
	opened []*node.Node
	all    []interface{ Suspend() } // the inspectors; their type would make each command compile its generic fields
}

// inspect makes an inspector of nodes that are all in one database.
func (d *databases) inspect(nodes []*node.Node) Inspector {
	in := inspect.New(nodes, d.config)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.all, d.opened = append(d.all, in), append(d.opened, nodes...)
	if d.ages == nil {
		return in
	}
	return &cachingInspector{in, d.ages}
}

// OpenDatabase returns a connection to another database of c's nodes. It does no I/O.
// Closing c closes it.
func (f *Factory) OpenDatabase(c *Connection, db int) (*Connection, error) {
	var nodes []*node.Node
	for _, n := range c.databases.nodes {
		other, err := n.InDatabase(db)
		if err != nil {
			node.CloseAll(nodes)
			return nil, err
		}
		nodes = append(nodes, other)
	}
	in := &redactingInspector{Inspector: c.databases.inspect(nodes), redactor: f.redactor(), debug: f.Debug}
	return &Connection{Inspector: in, Addrs: c.Addrs, Nodes: nodes, Close: func() {}}, nil
}

// Suspend prepares all inspectors for a stop of the process.
func (c *Connection) Suspend() {
	d := c.databases
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, in := range d.all {
		in.Suspend()
	}
}

func (d *databases) close() {
	if d.ages != nil {
		_ = d.ages.Save() // a folder that cannot be written to costs only this
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	node.CloseAll(d.opened)
}
