package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"dlock/inspect/internal/ensemble"
	"dlock/lockcore/consensus"
)

const (
	fewNodes = 200     // so many may be walked in every poll
	maxNodes = 200_000 // a tree may have millions, and each is a request
)

// Search walks the tree below the URL's path level by level, as far as the prefixes lead.
func (s *server) Search(ctx context.Context, prefixes []string) (found ensemble.Found, err error) {
	walked := 0
	for level := []string{s.client.Root()}; len(level) > 0; {
		walked += len(level)
		if walked > maxNodes {
			found.Lacks = fmt.Sprintf("has more than %d nodes to search (specify the lock path, as in zk://host/locks)",
				maxNodes)
			break
		}

		nodes := make([]consensus.ZNode, len(level))
		children := make([][]string, len(level))
		closed := make([]bool, len(level))
		err := ensemble.Each(len(level), width, func(n int) (err error) {
			nodes[n], children[n], err = s.client.List(ctx, level[n])
			closed[n] = ensemble.Forbidden(err)
			if closed[n] || errors.Is(err, consensus.ErrGone) {
				return nil
			}
			return err
		})
		if err != nil {
			return found, err
		}
		if n := slices.Index(closed, true); n >= 0 && found.Lacks == "" {
			found.Lacks = "does not let this user read " + level[n] +
				" (check the user, password and path in zk://user:password@host/path)"
		}

		var next []string
		for n, dir := range level {
			found.Names = append(found.Names, candidates(dir, nodes[n], children[n])...)
			for _, child := range children[n] {
				if below := path.Join(dir, child); !recipeNode().MatchString(child) && wanted(below, prefixes) {
					next = append(next, below)
				}
			}
		}
		slices.Sort(next)
		level = next
	}

	found.Costly = walked > fewNodes
	return found, nil
}

// wanted reports whether a name with one of the prefixes can be at or below a path.
func wanted(dir string, prefixes []string) bool {
	if dir == "/zookeeper/quota" || dir == "/zookeeper/config" {
		return false
	}
	return slices.ContainsFunc(prefixes, func(p string) bool {
		return strings.HasPrefix(dir, p) || strings.HasPrefix(p, dir+"/")
	})
}

// candidates returns the paths that may be locks, judging by one node and its children.
func candidates(dir string, node consensus.ZNode, children []string) (names []string) {
	if node.Czxid == 0 && len(children) == 0 { // gone, or not readable
		return nil
	}
	if sequential().MatchString(path.Base(dir)) {
		if _, ok := queueKind(dir, node.EphemeralOwner != 0); ok {
			names = append(names, path.Dir(dir))
		}
	} else if len(children) == 0 && mayBeSingle(dir, node) {
		return []string{dir}
	}

	isContender := func(c string) bool { return recipeNode().MatchString(c) || kazooLease().MatchString(c) }
	if !slices.ContainsFunc(children, isContender) {
		return names
	}
	if whole, ok := semaphoreOf(dir); ok {
		return append(names, dir, whole)
	}
	return append(names, dir)
}
