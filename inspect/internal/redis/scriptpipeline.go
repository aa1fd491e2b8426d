package redis

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// pipelinedScripts is a client for one server whose concurrent EVALSHA commands share a round trip.
// No command waits for an earlier round trip: a release may compare a TTL that was computed just
// before.
type pipelinedScripts struct {
	redis.Scripter // the whole client, if embedded, would compile 1,200 method wrappers
	probe          *probe
}

func (c pipelinedScripts) EvalSha(ctx context.Context, sha1 string, keys []string, args ...any) *redis.Cmd {
	words := append(make([]any, 0, 3+len(keys)+len(args)), "evalsha", sha1, len(keys))
	for _, key := range keys {
		words = append(words, key)
	}
	cmd := redis.NewCmd(ctx, append(words, args...)...)
	c.probe.releases.Do(cmd, func(cmds []*redis.Cmd) struct{} {
		sendOnce(ctx, c.probe.node.Client(), cmds)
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
		_ = pipe.Process(ctx, cmd) // only queues it
	}
	_, err := pipe.Exec(ctx)
	for _, cmd := range cmds {
		if cmd.Err() == nil && cmd.Val() == nil {
			cmd.SetErr(err) // the server rejected the connection, which go-redis reports only once
		}
	}
}
