package cmdutil

import (
	"context"
	"time"

	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/who"
)

// Nodes is one or more open Redis nodes, all in one database. The package comment says why it is an interface.
type Nodes interface {
	DB() int
	IsCluster() bool
	FollowOutput(ctx context.Context, reader who.Reader, onSample func(output string)) time.Duration
	inspect(config inspect.Config) Inspector
}

// NodeList is the only implementation of [Nodes].
type NodeList []*node.Node

// DB returns the number of their database.
func (l NodeList) DB() int { return l[0].DB() }

// IsCluster reports whether the list is a Redis Cluster, which is always the only node.
func (l NodeList) IsCluster() bool { return l[0].Topology() == node.Cluster }

// FollowOutput runs [who.FollowOutput] on the nodes.
func (l NodeList) FollowOutput(ctx context.Context, reader who.Reader, onSample func(output string)) time.Duration {
	return who.FollowOutput(ctx, l, reader, onSample)
}

func (l NodeList) inspect(config inspect.Config) Inspector { return inspect.New(l, config) }

// ListOf returns the nodes themselves, for a caller that sends its own commands. It is empty if nodes is nil.
func ListOf(nodes Nodes) NodeList {
	list, _ := nodes.(NodeList)
	return list
}

// openNodes makes the configured nodes for inspection. Nothing is sent yet.
func openNodes(f *Factory, readOnly bool) (NodeList, error) {
	nodes, err := WholeSettings(f).Open(readOnly)
	if err != nil {
		return nil, exit.Usagef("%s", err)
	}
	for i, n := range nodes {
		if n.Topology() == node.Cluster && len(nodes) > 1 {
			node.CloseAll(nodes)
			return nil, exit.Usagef("%s: node %d: a cluster cannot be part of a quorum; use it as the only node",
				f.Settings.From("node"), i+1)
		}
	}
	return nodes, nil
}
