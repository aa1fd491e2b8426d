package redis

import (
	"context"
	"fmt"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

func (p *probe) Release(ctx context.Context, a evidence.Action) (dialect.Effect, error) {
	return p.sendAction(ctx, p.scripter(ctx), a)
}

func (p *probe) scripter(ctx context.Context) redis.Scripter {
	switch {
	case p.of.topology == evidence.Cluster:
		return p.of.nodes[0].Client() // follows the slot if it has moved
	case ctx.Done() == nil: // a shared round trip must not end with one caller
		return pipelinedScripts{p.node.Client(), p}
	}
	return p.node.Client()
}

func (p *probe) sendAction(
	ctx context.Context, client redis.Scripter, a evidence.Action,
) (effect dialect.Effect, err error) {
	wasPrimary := p.known().Role == "master"
	switch {
	case a.Undo != nil:
		effect, err = a.Undo.Run(ctx, client, store.Now)
	case a.Script != nil:
		effect, err = a.Script.Run(ctx, client)
	default:
		return 0, &evidence.Failure{
			Cause: evidence.OtherCause,
			Text:  "the release plan is for a different type of store",
		}
	}
	if err != nil {
		f := evidence.FailureOf(failure(err))
		if strings.Contains(err.Error(), "can't run this command") { // the error text before Redis 7.2
			f.Text += " (ACL LOG names it; dlock doctor --acl release prints the rules)"
		}
		if wasPrimary && node.Classify(err) == node.Replica && p.reachesPrimary(ctx) {
			return 0, fmt.Errorf("%w: %w", store.ErrDemoted, f)
		}
		return 0, f
	}
	return effect, nil
}

// reachesPrimary reads the role again, which makes the node follow its address.
func (p *probe) reachesPrimary(ctx context.Context) bool {
	return p.readFacts(ctx, &cost{answered: true}) == nil && p.known().Role == "master"
}
