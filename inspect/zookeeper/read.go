package zookeeper

import (
	"bytes"
	"context"
	"errors"
	"path"
	"slices"
	"strconv"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/ensemble"
	"dlock/inspect/internal/recipe"
	"dlock/lockcore/consensus"
)

func (s *server) Read(ctx context.Context, names []string, _ time.Time) ([]evidence.Sample, error) {
	samples := make([]evidence.Sample, len(names))
	return samples, ensemble.Each(len(names), width, func(n int) (err error) {
		samples[n], err = s.sample(ctx, names[n])
		return err
	})
}

func (s *server) sample(ctx context.Context, name string) (none evidence.Sample, err error) {
	switch {
	case !path.IsAbs(name):
		return ensemble.Unknown("a lock's name is its full path, such as " + path.Join(s.client.Root(), name)), nil
	case path.Clean(name) != name:
		return ensemble.Unknown("write the path as " + path.Clean(name)), nil
	case recipeNode().MatchString(path.Base(name)):
		return ensemble.Unknown("this node is a queue entry of the lock " + path.Dir(name)), nil
	}
	if whole, ok := semaphoreOf(name); ok {
		if l, err := s.read(ctx, whole); err == nil && l.Kind == dialect.Semaphore {
			return recipe.Unrecognised("this node is part of the semaphore " + whole), nil
		}
	}

	l, err := s.read(ctx, name)
	switch {
	case ensemble.Forbidden(err):
		return ensemble.Unknown(err.Error()), nil
	case err == nil && l.unrecognised != "":
		return recipe.Unrecognised(l.unrecognised), nil
	case err != nil || len(l.holders) == 0:
		return none, err
	}
	sessionOf := func(id int64) consensus.Session { return s.sessions.find(ctx, id) }
	return l.listing(sessionOf).Sample(name), nil
}

// read tries the recipes on a path in turn: a library's queue, a semaphore, one node, any sequential queue.
func (s *server) read(ctx context.Context, name string) (l lock, err error) {
	node, children, err := s.client.List(ctx, name)
	if errors.Is(err, consensus.ErrGone) {
		return l, nil
	} else if err != nil {
		return l, err
	}

	if queue := recipeQueue(name, children); len(queue) > 0 {
		return s.readContenders(ctx, name, queue)
	}
	switch {
	case slices.Contains(children, curatorLeases[1:]): // ZooKeeper deletes the other container while it is empty
		l, err = s.readCuratorSemaphore(ctx, name)
	case slices.ContainsFunc(children, kazooLease().MatchString):
		l, err = s.readKazooSemaphore(ctx, name, children)
	case len(children) == 0 && mayBeSingle(name, node) && !sequential().MatchString(path.Base(name)):
		l, err = s.readSingle(ctx, name)
	}
	if err == nil && len(l.holders) == 0 {
		l, err = s.readQueue(ctx, name, queueOf(name, children))
	}
	if err == nil && len(l.holders) == 0 {
		l.unrecognised, err = s.unrecognised(ctx, name, node, children)
	}
	return l, err
}

func (s *server) children(ctx context.Context, dir string) ([]string, error) {
	children, err := s.client.Children(ctx, dir)
	if errors.Is(err, consensus.ErrGone) {
		return nil, nil
	}
	return children, err
}

// load reads the nodes of the first front contenders and of the last one. It drops those that have
// left meanwhile.
func (s *server) load(ctx context.Context, queue []contender, front int) ([]contender, error) {
	err := ensemble.Each(len(queue), 8, func(n int) (err error) {
		if c := &queue[n]; n < front || n == len(queue)-1 {
			switch c.ZNode, err = s.client.Get(ctx, c.path); {
			case errors.Is(err, consensus.ErrGone):
				c.path = ""
				err = nil
			case ensemble.Forbidden(err):
				c.Hidden = true
				err = nil
			}
		}
		return err
	})
	return slices.DeleteFunc(queue, func(c contender) bool { return c.path == "" }), err
}

func ephemeral(nodes []contender) []contender {
	return slices.DeleteFunc(nodes, contender.persistent)
}

func (s *server) loadQueue(ctx context.Context, dir string) ([]contender, error) {
	children, err := s.children(ctx, dir)
	if err != nil {
		return nil, err
	}
	queue := recipeQueue(dir, children)
	return s.load(ctx, queue, countHolders(queue)+ensemble.WaitersNamed)
}

func (s *server) readContenders(ctx context.Context, dir string, queue []contender) (lock, error) {
	listed := slices.Clone(queue)
	queue, err := s.load(ctx, queue, countHolders(queue)+ensemble.WaitersNamed)
	if err != nil {
		return lock{}, err
	}
	if len(queue) == 0 { // the lock changes hands faster than it is read, which does not make it free
		queue = listed
	}

	holding := countHolders(queue)
	l := lock{Decoded: recipeOf(queue), holders: queue[:holding], waiters: queue[holding:]}
	if l.Library == hive { // a client that does not get the lock deletes its node and retries
		l.noQueue = true
		l.waiters = nil
	}

	// If the queue's last change was an arrival, no client has left since, so the holders already held then.
	parent, err := s.client.Get(ctx, dir)
	if last := queue[len(queue)-1]; err == nil && parent.Pzxid == last.Czxid {
		l.heldBy = last.arrived()
	}
	return l, nil
}

func (s *server) readCuratorSemaphore(ctx context.Context, name string) (l lock, err error) {
	l.holders, err = s.loadQueue(ctx, name+curatorLeases)
	if err != nil || len(l.holders) == 0 || l.holders[0].word != "lease-" {
		return lock{}, err
	}
	l.Decoded = recipeOf(l.holders)
	l.waiters, err = s.loadQueue(ctx, name+curatorQueue)
	// The first waiter writes its lease before there is room for it.
	if last := len(l.holders) - 1; len(l.waiters) > 0 && l.holders[last].Czxid > l.waiters[0].Czxid {
		if last == 0 {
			l.waiters = l.waiters[1:]
		} else {
			l.holders = l.holders[:last]
		}
	}
	return l, err
}

func (s *server) readKazooSemaphore(ctx context.Context, name string, children []string) (l lock, err error) {
	parent, err := s.client.Get(ctx, name)
	if err != nil && !errors.Is(err, consensus.ErrGone) {
		return l, err
	}
	l.permits, _ = strconv.Atoi(string(parent.Data))
	if l.permits < len(children) {
		return lock{}, nil
	}

	slices.Sort(children)
	for _, child := range children {
		l.holders = append(l.holders, contender{path: path.Join(name, child)})
	}
	if l.holders, err = s.load(ctx, l.holders, len(l.holders)); err != nil {
		return l, err
	}
	l.Decoded = dialect.Decoded{Library: "kazoo", Confidence: dialect.Likely, Kind: dialect.Semaphore}
	l.holders = ephemeral(l.holders)

	l.waiters, err = s.loadQueue(ctx, name+kazooQueue)
	for n, w := range l.waiters {
		// kazoo writes these names as Python prints bytes.
		if inner, ok := bytes.CutPrefix(w.Data, []byte("b'")); ok {
			l.waiters[n].Data = bytes.TrimSuffix(inner, []byte("'"))
		}
	}
	return l, err
}
