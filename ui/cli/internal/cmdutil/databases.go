package cmdutil

import (
	"context"
	"slices"
	"strings"
	"sync"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/lockcore/node"
)

// databases makes inspectors of a deployment's databases, and owns their nodes.
type databases struct {
	nodes  []*node.Node // as configured
	config inspect.Config
	ages   *agecache.Cache // nil for none
	// exporter is for the configured database only. It is nil for none.
	exporter *exporterLink
	leaders  func() []inspect.Leadership // see [Factory.EarlierLeaders]

	mu     sync.Mutex
	opened []*node.Node
}

// inspect makes an inspector of nodes that are all in one database, whose holds it keeps in log.
func (d *databases) inspect(nodes []*node.Node, log *inspect.HoldLog) Inspector {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.opened = append(d.opened, nodes...)
	config := d.config
	config.Holds = log
	return d.inspectWithAges(nodes, config)
}

func (d *databases) inspectWithAges(nodes []*node.Node, config inspect.Config) Inspector {
	link := d.exporter
	if nodes[0].DB() != d.nodes[0].DB() {
		link = nil
	}
	return recalling(link, d.ages, nodes[0].DB(), nodes, config, func(c inspect.Config) Inspector {
		return inspect.New(nodes, withLeaders(c, d.leaders))
	})
}

// OnlyKeys returns an inspector of these keys on c's nodes, which does not scan. It is nil without
// keys or Redis nodes.
func (f *Factory) OnlyKeys(c *Connection, keys []string) Inspector {
	var globs []string
	for _, key := range keys {
		globs = append(globs, QuoteGlob(key))
	}
	return f.OnlyGlobs(c, globs)
}

// OnlyGlobs is [Factory.OnlyKeys] for the keys that match some globs.
func (f *Factory) OnlyGlobs(c *Connection, globs []string) Inspector {
	d := c.databases
	if d == nil || len(globs) == 0 {
		return nil
	}
	config := narrowedTo(globs, d.config)
	config.ReadAfterCancel = 0
	config.Holds = c.Holds
	// A saved access would hide waiters while another dlock is watching.
	config.Memory = withoutAccesses{judge.MemoryOrNone(config.Memory)}
	return f.presenting(d.inspectWithAges(d.nodes, config))
}

// Unhurried returns an inspector of c's nodes that waits for all names, see [inspect.Config.Hurried]. It is nil
// without Redis nodes.
func (f *Factory) Unhurried(c *Connection) Inspector {
	d := c.databases
	if d == nil {
		return nil
	}
	config := d.config
	config.Hurried = false
	config.Holds = c.Holds
	return f.presenting(d.inspectWithAges(d.nodes, config))
}

// GetRaw reads the entries of one key on c's nodes. It returns nil after a failure, and without Redis nodes.
func (f *Factory) GetRaw(ctx context.Context, c *Connection, r dialect.RawRequest) *inspect.Lock {
	d := c.databases
	if d == nil {
		return nil
	}
	config := inspect.Config{Raw: &r, Prefix: d.config.Prefix, Data: d.config.Data}
	s, err := f.presenting(inspect.New(d.nodes, config)).Get(ctx, r.Key)
	if err != nil {
		return nil
	}
	return LocksByKey(s.Locks)[r.Key]
}

// GetOnce reads Redis keys that a scan has passed. It masks their values, and saves no ages of data.
func (f *Factory) GetOnce(ctx context.Context, c *Connection, keys []string) (inspect.Snapshot, error) {
	d := c.databases
	config := inspect.Config{Prefix: d.config.Prefix, Locks: d.config.Locks, Data: d.config.Data, MaskNamed: true}
	// Spot checks have saved the ages whose idle times the scan's read may have reset.
	keepsAges := d.ages != nil && d.config.SampleForms
	if keepsAges {
		config.Memory = d.config.Memory
	}
	s, err := f.presenting(inspect.New(d.nodes, config)).Get(ctx, keys...)
	if keepsAges {
		isData := func(l *inspect.Lock) bool { return l.Has(inspect.Data) }
		d.ages.Record(s.At, slices.DeleteFunc(slices.Clone(s.Locks), isData))
	}
	return s, err
}

// GetUnmasked is [Factory.GetOnce] for a caller that checks the form of the values, and prints none of them.
func (c *Connection) GetUnmasked(ctx context.Context, keys []string) (inspect.Snapshot, error) {
	return inspect.New(c.databases.nodes, inspect.Config{}).Get(ctx, keys...)
}

// QuoteGlob returns the glob that matches only this key.
func QuoteGlob(key string) string { return globQuoter.Replace(key) }

var globQuoter = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

// presenting redacts and mutes what an inspector returns.
func (f *Factory) presenting(in Inspector) Inspector {
	hint := f.Settings.Spaced.Hint()
	return f.muting(&redactingInspector{Inspector: in, redactor: f.redactor(), loginHint: hint, debug: f.Debug})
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
	log := new(inspect.HoldLog)
	in := f.presenting(c.databases.inspect(nodes, log))
	return &Connection{Inspector: in, Addrs: c.Addrs, Nodes: nodes, Holds: log, Close: func() {}}, nil
}

func (d *databases) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	node.CloseAll(d.opened)
}
