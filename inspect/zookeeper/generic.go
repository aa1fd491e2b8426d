package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/ensemble"
	"dlock/inspect/internal/recipe"
	"dlock/lockcore/consensus"
)

// Locks that follow no library's recipe: a queue of sequential nodes with any prefix, or one node.

// sequential matches the counter that ZooKeeper appends. The leading zeros distinguish it from a
// timestamp or an ID.
var sequential = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(^|\D)0\d{9}$|0000\d{6}$`) })

// queueOf picks the sequential children, the oldest first.
func queueOf(dir string, children []string) (queue []contender) {
	for _, child := range children {
		if at := len(child) - 10; sequential().MatchString(child) {
			queue = append(queue, contender{path: path.Join(dir, child), word: child[:at], number: child[at:]})
		}
	}
	slices.SortFunc(queue, inOrder)
	return queue
}

// queueKind decides by its first node whether a queue is a lock.
func queueKind(node string, ephemeral bool) (l lock, ok bool) {
	kind := recipe.Kind(path.Dir(node))
	saysLock := recipe.SaysLock(path.Base(node))
	if kind == "" || saysLock {
		kind = recipe.Kind(path.Base(node))
	}

	l.Decoded = recipe.Unnamed(kind)
	switch {
	case saysLock, ephemeral && kind != "":
		return l, true
	case ephemeral:
		l.doubt = "its sequential nodes are ephemeral, as in a lock or a membership list"
		return l, !recipe.Registry(node)
	}
	l.doubt = "it is named like a lock, but its sequential nodes are persistent"
	return l, recipe.MayBeLock(node)
}

func (s *server) readQueue(ctx context.Context, dir string, queue []contender) (lock, error) {
	if len(queue) == 0 {
		return lock{}, nil
	}

	// One node decides, so that a long queue of data costs one request. If it has just gone, it may
	// have been a holder's.
	first, err := s.load(ctx, []contender{queue[0]}, 1)
	kind, ok := queueKind(queue[0].path, !slices.ContainsFunc(first, contender.persistent))
	if err != nil || !ok {
		return lock{}, err
	}

	l, err := s.readContenders(ctx, dir, queue)
	if l.Kind == dialect.ReadWrite || l.Kind == dialect.Semaphore {
		kind.Kind = l.Kind
	}
	l.Decoded = kind.Decoded
	l.doubt = kind.doubt
	return l, err
}

// mayBeSingle reports whether a childless node may be a lock by itself.
func mayBeSingle(name string, node consensus.ZNode) bool {
	if node.EphemeralOwner != 0 {
		// Hadoop's parent node has the cluster's name, which may look like that of a membership list.
		return recipe.Kind(name) != "" || path.Base(name) == hadoopLock
	}
	// A node that had children is the parent of a free lock's queue.
	return node.Cversion == 0 && (recipe.MayBeLock(name) || path.Base(name) == "controller")
}

// readSingle reads a lock that is one node, for which clients do not queue.
func (s *server) readSingle(ctx context.Context, name string) (l lock, err error) {
	l.holders, err = s.load(ctx, []contender{{path: name}}, 1)
	if err != nil || len(l.holders) == 0 {
		return lock{}, err
	}

	c := l.holders[0]
	base := path.Base(name)
	l.Decoded = recipe.Unnamed(recipe.Kind(name))
	l.noQueue = true
	_, namesBroker := brokerOf(c.Data)
	isAtKafkaPath := name == "/controller" && !c.persistent()
	switch {
	case base == "controller" && (namesBroker || isAtKafkaPath):
		l.Library = kafka
		l.Kind = dialect.Election
	case c.persistent() && !recipe.MayBeLock(name):
		return lock{}, nil
	case c.persistent():
		l.doubt = "it is named like a lock, but it is not ephemeral"
	case base == hadoopLock:
		l.Library = hadoop
		l.Confidence = dialect.Certain
		l.Kind = dialect.Election
	case base == "leader":
		siblings, err := s.children(ctx, path.Dir(name))
		if err != nil && !ensemble.Forbidden(err) {
			return lock{}, err
		}
		_, usual := ensemble.Patroni(name)
		if usual || slices.Contains(siblings, "members") || slices.Contains(siblings, "initialize") {
			l.Decoded = recipe.Patroni()
		}
	}
	return l, nil
}

func (s *server) describeSession(ctx context.Context, id int64) string {
	name := fmt.Sprintf("session %#x", uint64(id))
	addr := s.sessions.find(ctx, id).Addr
	if addr == "" {
		return name
	}
	return name + " from " + addr
}

// unrecognised describes a node that is no held lock. It returns "" for what a free lock leaves behind.
func (s *server) unrecognised(
	ctx context.Context, name string, node consensus.ZNode, children []string,
) (string, error) {
	if len(children) == 0 {
		return s.unrecognisedLeaf(ctx, name, node)
	}
	for _, child := range children {
		if part := "/" + child; part == curatorLeases || part == curatorQueue {
			if below, err := s.children(ctx, path.Join(name, child)); err != nil {
				return "", err
			} else if len(below) == 0 {
				continue
			}
		}
		glob := recipe.ShellWord(strings.TrimSuffix(name, "/")+"/*", "'PATH/*'")
		return fmt.Sprintf("this node has children that match no known lock recipe, such as %s; "+
			"dlock ls %s lists the locks under it", child, glob), nil
	}
	return "", nil
}

// unrecognisedLeaf is unrecognised for a node without children.
func (s *server) unrecognisedLeaf(ctx context.Context, name string, node consensus.ZNode) (string, error) {
	if node.EphemeralOwner != 0 {
		session := s.describeSession(ctx, node.EphemeralOwner)
		return "this node belongs to " + session + ", but matches no known lock recipe", nil
	}

	node, err := s.client.Get(ctx, name)
	if errors.Is(err, consensus.ErrGone) {
		return "", nil
	}
	// kazoo's semaphore keeps the number of its permits.
	_, notNumber := strconv.Atoi(string(node.Data))
	isLeftBehind := node.Cversion > 0 && (len(node.Data) == 0 || notNumber == nil)
	if isLeftBehind {
		return "", err
	}
	return "this node exists, but matches no known lock recipe", err
}
