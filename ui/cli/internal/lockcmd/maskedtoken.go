package lockcmd

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/lockcore"
	"dlock/ui/cli/internal/cmdutil"
)

// resolve finds the resource and the token of a claim that has only their hashes, and reports a failure as the command
// would. A list masks dlock's own token if the key is declared data, or if another node has a value that may be a secret.
func (l *Locker) resolve(ctx context.Context, f *cmdutil.Factory, by *claim) error {
	// The role of a holder need not allow a scan, and its resource may only look masked.
	key, _ := f.FindKey(ctx, lockcore.Key(l.prefix, by.resource))
	if key != "" {
		by.resource = strings.TrimPrefix(key, l.prefix)
	}
	if by.hash == "" {
		return nil
	}
	value, err := l.valueWithHash(ctx, by.resource, by.hash)
	if err != nil {
		return l.reportFailure(ctx, f, by.resource, l.why(by.resource, err))
	}
	token, ok := lockcore.ParseToken(value)
	if !ok {
		return by.notOwnToken("the value with that hash")
	}
	by.token = token
	return nil
}

// valueWithHash returns as soon as one node has the value. The servers still compare it in the step that follows.
func (l *Locker) valueWithHash(ctx context.Context, resource, hash string) (string, error) {
	type reply struct {
		node, value string
		err         error
	}
	replies := make(chan reply, len(l.nodes))
	for _, n := range l.nodes {
		go func() { // Close ends the reads that are not needed
			value, err := n.Client().Get(ctx, lockcore.Key(l.prefix, resource)).Result()
			replies <- reply{n.Name(), value, err}
		}()
	}

	few := &lockcore.NoQuorumError{Resource: resource, Need: l.Quorum(), Of: len(l.nodes)}
	for range l.nodes {
		r := <-replies
		switch {
		case r.err == nil && dialect.Mask(r.value) == hash:
			return r.value, nil
		case r.err == nil, errors.Is(r.err, redis.Nil), redis.HasErrorPrefix(r.err, "WRONGTYPE"):
			few.Reached++
		default:
			few.Nodes = append(few.Nodes, lockcore.NodeError{Node: r.node, Err: r.err})
		}
	}
	if few.Reached >= few.Need {
		return "", &lockcore.LostError{Resource: resource, Reason: lockcore.LossGone}
	}
	slices.SortFunc(few.Nodes, func(a, b lockcore.NodeError) int { return strings.Compare(a.Node, b.Node) })
	return "", few
}
