package node

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"
)

// request is one command or one pipeline.
type request struct {
	cmds  []redis.Cmder
	piped bool
}

// sender sends a request, or passes it to the next hook.
type sender func(context.Context, request) error

// processor is a client or a connection.
type processor interface {
	Process(context.Context, redis.Cmder) error
	Pipeline() redis.Pipeliner
}

// sendBy gives the request to a client.
func (r request) sendBy(ctx context.Context, client processor) error {
	if !r.piped {
		return client.Process(ctx, r.cmds[0])
	}
	pipe := client.Pipeline()
	for _, cmd := range r.cmds {
		_ = pipe.Process(ctx, cmd)
	}
	_, err := pipe.Exec(ctx)
	return err
}

// fail gives all commands an error, and returns it.
func (r request) fail(err error) error {
	for _, cmd := range r.cmds {
		cmd.SetErr(err)
	}
	return err
}

// within reports whether other is this request, possibly with further commands that a hook has added. It looks only for
// this request's first command.
func (r request) within(other request) bool { return slices.Contains(other.cmds, r.cmds[0]) }

// dereferenceArgs replaces the pointers among the commands' arguments with their values. The lock core passes pointers,
// which a program's hooks would log as addresses.
func (r request) dereferenceArgs() {
	for _, cmd := range r.cmds {
		args := cmd.Args()
		for i, arg := range args {
			switch p := arg.(type) {
			case *string:
				if p != nil {
					args[i] = *p
				}
			case *int64:
				if p != nil {
					args[i] = *p
				}
			}
		}
	}
}

// once wraps next so that r is sent at most once; later calls for r return the first outcome. This guards against a
// program's hook that retries: dlock would see only the second attempt's result, although the first attempt may also
// have run on the server.
func (r request) once(next sender) sender {
	var sent bool
	var outcome error
	return func(ctx context.Context, got request) error {
		if !r.within(got) {
			return next(ctx, got)
		}
		if !sent {
			sent = true
			outcome = next(ctx, got)
		}
		return outcome
	}
}

// relay is a hook that treats commands and pipelines alike.
type relay func(ctx context.Context, r request, next sender) error

// endingIn returns a hook that gives every request to send instead of passing it on.
func endingIn(send sender) relay {
	return func(ctx context.Context, r request, _ sender) error { return send(ctx, r) }
}

func (relay) DialHook(next redis.DialHook) redis.DialHook { return next }

func (h relay) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	send := func(ctx context.Context, r request) error { return next(ctx, r.cmds[0]) }
	return func(ctx context.Context, cmd redis.Cmder) error {
		return h(ctx, request{cmds: []redis.Cmder{cmd}}, send)
	}
}

func (h relay) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	send := func(ctx context.Context, r request) error { return next(ctx, r.cmds) }
	return func(ctx context.Context, cmds []redis.Cmder) error {
		return h(ctx, request{cmds, true}, send)
	}
}
