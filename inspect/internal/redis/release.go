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

func (srv *server) Release(ctx context.Context, a evidence.Action) (dialect.Effect, error) {
	return srv.sendAction(ctx, srv.scripter(ctx), a)
}

func (srv *server) scripter(ctx context.Context) redis.Scripter {
	switch {
	case srv.of.topology == evidence.Cluster:
		return srv.of.nodes[0].Client() // the cluster's client, which follows a redirect if the key's slot has moved
	// Concurrent releases share a round trip only if ctx cannot be canceled. The round trip runs with one caller's ctx,
	// so canceling that ctx would make the other callers' releases fail too.
	case ctx.Done() == nil:
		return pipelinedScripts{srv.node.Client(), srv}
	}
	return srv.node.Client()
}

func (srv *server) sendAction(
	ctx context.Context, client redis.Scripter, a evidence.Action,
) (effect dialect.Effect, err error) {
	wasPrimary := srv.known().Role == "master"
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
		if wasPrimary && node.Classify(err) == node.Replica && srv.reachesPrimary(ctx) {
			return 0, fmt.Errorf("%w: %w", store.ErrDemoted, f)
		}
		return 0, f
	}
	return effect, nil
}

// reachesPrimary reports whether the address now leads to a primary. Reading the role makes the node reconnect if its
// connections lead to a demoted server.
func (srv *server) reachesPrimary(ctx context.Context) bool {
	return srv.readFacts(ctx, &cost{answered: true}) == nil && srv.known().Role == "master"
}

// pipelinedScripts is a client for one server whose concurrent EVALSHA commands share a round trip. No command waits
// for an earlier round trip to end: a release script may compare the key's TTL with an expected value, which a delay
// would make out of date.
type pipelinedScripts struct {
	redis.Scripter // embedding the whole client would compile 1,200 method wrappers
	server         *server
}

func (c pipelinedScripts) EvalSha(ctx context.Context, sha1 string, keys []string, args ...any) *redis.Cmd {
	words := append(make([]any, 0, 3+len(keys)+len(args)), "evalsha", sha1, len(keys))
	for _, key := range keys {
		words = append(words, key)
	}
	cmd := redis.NewCmd(ctx, append(words, args...)...)
	c.server.releases.Do(cmd, func(cmds []*redis.Cmd) struct{} {
		sendOnce(ctx, c.server.node.Client(), cmds)
		return struct{}{}
	})
	return cmd
}

// sendOnce sends commands in one round trip, and leaves each with its own reply or an error.
func sendOnce(ctx context.Context, client redis.UniversalClient, cmds []*redis.Cmd) {
	if len(cmds) == 1 {
		_ = client.Process(ctx, cmds[0]) // the command has the error
		return
	}
	pipe := client.Pipeline()
	for _, cmd := range cmds {
		_ = pipe.Process(ctx, cmd) // only queues cmd; Exec sends it
	}
	_, err := pipe.Exec(ctx)
	for _, cmd := range cmds {
		if cmd.Err() == nil && cmd.Val() == nil {
			// go-redis returns an error of the connection's setup only from Exec, so it is copied to each command
			// without a reply.
			cmd.SetErr(err)
		}
	}
}
