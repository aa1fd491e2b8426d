package lockcmd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
	"dlock/lockcore/node"
)

// timeLeft returns the longest TTL that a token has on the first quorum to reply, or 0 if it has none there.
// Any quorum includes a node of the last renewal. [lockcore.Locker.Holder] would report no TTL unless a whole quorum
// has the token, although a renewal that then fails still changes the copies that it reaches.
func (l *Locker) timeLeft(ctx context.Context, by claim) (time.Duration, error) {
	type reply struct {
		node string
		left time.Duration
		err  error
	}
	replies := make(chan reply, len(l.nodes))
	for _, n := range l.nodes {
		go func() { // Close ends the reads beyond the quorum
			left, err := timeLeftOn(ctx, n, lockcore.Key(l.prefix, by.resource), by.token)
			replies <- reply{n.Name(), left, err}
		}()
	}

	var longest time.Duration
	few := &lockcore.NoQuorumError{Resource: by.resource, Need: l.Quorum(), Of: len(l.nodes)}
	for range l.nodes {
		r := <-replies
		if r.err != nil {
			few.Nodes = append(few.Nodes, lockcore.NodeError{Node: r.node, Err: r.err})
			continue
		}
		longest = max(longest, r.left)
		few.Reached++
		if few.Reached == few.Need {
			return longest, nil
		}
	}
	slices.SortFunc(few.Nodes, func(a, b lockcore.NodeError) int { return strings.Compare(a.Node, b.Node) })
	return 0, few
}

// timeLeftOn reads the TTL first, so that it cannot be that of the next holder.
func timeLeftOn(ctx context.Context, n *node.Node, key string, token lockcore.Token) (time.Duration, error) {
	pipe := n.Client().Pipeline()
	ttl := pipe.PTTL(ctx, key)
	value := pipe.Get(ctx, key)
	_, err := pipe.Exec(ctx)
	switch {
	case errors.Is(err, redis.Nil), redis.HasErrorPrefix(err, "WRONGTYPE"):
		return 0, nil
	case err != nil:
		return 0, err
	case value.Val() != token.String():
		return 0, nil
	}
	return ttl.Val(), nil
}
