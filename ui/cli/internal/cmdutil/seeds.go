package cmdutil

import (
	"dlock/lockcore/node"
	"dlock/ui/internal/settings"
)

// joinSeeds makes a connection to several servers of one cluster inspect that cluster. Applications list such seeds
// just as they list the nodes of a Redlock. It must precede any other use of the connection's nodes.
func (f *Factory) joinSeeds(c *Connection) {
	if c.databases == nil {
		return
	}
	whole := node.CommonCluster(f.Context, c.Nodes)
	if whole == nil {
		return
	}
	node.CloseAll(c.Nodes)
	c.Nodes = []*node.Node{whole}
	c.databases.nodes = c.Nodes
	c.innermost.Inspector = c.databases.inspect(c.Nodes, c.Holds)
}

// joinDirectSeeds is [Factory.joinSeeds] for the deployments that need no tunnel or password command.
func (f *Factory) joinDirectSeeds(all Connections) {
	f.ForEach(func(i int, d *Factory) error {
		if d.Settings.Tunnel == nil && d.Settings.From("password-command").Kind == settings.FromDefault {
			d.joinSeeds(all[i])
		}
		return nil
	})
}
