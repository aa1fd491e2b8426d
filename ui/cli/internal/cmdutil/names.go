package cmdutil

import (
	"context"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// Narrow tables and dlock run show a lock's name without its prefix, so such a name is often given for a key.

// KeysFor lists the keys that a name may mean, in the order of their precedence.
func KeysFor(prefix, name string) []string {
	return slices.Compact([]string{name, prefix + name, lockcore.DefaultPrefix + name})
}

// ResolveName returns the first key that a name may mean and that fits, or else the name. The exact key wins.
func ResolveName(prefix, name string, fits func(key string) bool) string {
	for _, key := range KeysFor(prefix, name) {
		if fits(key) {
			return key
		}
	}
	return name
}

// ResolveNames returns for each name the existing key that it means, or else the name. A name that has the prefix
// costs no query, and is never taken for another key.
func (f *Factory) ResolveNames(ctx context.Context, in Connections, names []string) []string {
	prefix := f.Settings.Prefix()
	var short, candidates []string
	for _, name := range names {
		if !strings.HasPrefix(name, prefix) && !strings.HasPrefix(name, lockcore.DefaultPrefix) {
			short = append(short, name)
			candidates = append(candidates, KeysFor(prefix, name)...)
		}
	}
	keys := slices.Clone(names)
	if len(short) == 0 || f.Settings.Store() != dialect.Redis {
		return keys
	}

	exists := make(map[string]bool)
	for _, c := range in {
		c.markExisting(ctx, candidates, short, exists)
	}
	for i, name := range names {
		keys[i] = ResolveName(prefix, name, func(key string) bool { return exists[key] })
	}
	return keys
}

// markExisting marks the keys that some node has. Once it has found all of the exact ones, it waits for no other node.
func (c *Connection) markExisting(ctx context.Context, keys, exact []string, exists map[string]bool) {
	if c.Nodes == nil {
		recorded, _ := c.Get(ctx, keys...) // the read that follows reports a failure
		for _, l := range recorded.Locks {
			exists[l.ID.Key] = exists[l.ID.Key] || IsStored(l)
		}
		return
	}

	replies := make(chan []string, len(c.Nodes))
	for _, n := range c.Nodes {
		go func() { replies <- existingOn(ctx, n, keys) }() // it ends with the node's timeout, or when the node is closed
	}
	for range c.Nodes {
		for _, key := range <-replies {
			exists[key] = true
		}
		if !slices.ContainsFunc(exact, func(key string) bool { return !exists[key] }) {
			return
		}
	}
}

// existingOn uses PTTL, since a read would reset the idle time that shows a lock's age.
func existingOn(ctx context.Context, n *node.Node, keys []string) (found []string) {
	const missing = -2
	pipeline := n.Client().Pipeline()
	ttls := make([]*redis.Cmd, len(keys))
	for i, key := range keys {
		ttls[i] = pipeline.Do(ctx, "pttl", key)
	}
	_, _ = pipeline.Exec(ctx) // each command has its own error
	for i, reply := range ttls {
		ttl, err := reply.Int64()
		if err == nil && ttl != missing {
			found = append(found, keys[i])
		}
	}
	return found
}

// WithoutFileMarks removes what a list of keys has from a file that was saved on Windows: the byte order mark
// before its first key, and the carriage return after each.
func WithoutFileMarks(key string) string {
	return strings.TrimSuffix(strings.TrimPrefix(key, "\ufeff"), "\r")
}

// Distinct returns the keys in their order, each once.
func Distinct(keys []string) (distinct []string) {
	seen := make(map[string]bool, len(keys))
	for _, key := range keys {
		if !seen[key] {
			distinct = append(distinct, key)
		}
		seen[key] = true
	}
	return distinct
}
