package node

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"
)

// routing is a hook that sends each script to the primary of its key's slot, and follows redirects itself.
// go-redis's routing is unsafe for a lock. It picks any server for a slot without an owner, and resends a script whose
// reply was lost. It also connects to this machine if an address has no host.
// go-redis still routes all other commands, which only inspection and tests send.
type routing struct{ cluster *cluster }

// maxRedirects is how many redirects one command follows.
const maxRedirects = 4

func (routing) DialHook(next redis.DialHook) redis.DialHook { return next }

func (r routing) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		slot, ok := scriptSlot(cmd)
		if !ok {
			err := next(ctx, cmd)
			r.watch(err)
			return err
		}
		server, m, err := r.cluster.server(ctx, slot)
		if err == nil {
			err = server.Client().Process(ctx, cmd)
		}
		return r.follow(ctx, cmd, slot, server, m, err)
	}
}

func (r routing) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		slots := make([]int, len(cmds))
		for i, cmd := range cmds {
			var ok bool
			slots[i], ok = scriptSlot(cmd)
			if !ok {
				err := next(ctx, cmds)
				r.watch(err)
				return err
			}
		}
		return r.pipeline(ctx, cmds, slots)
	}
}

// pipeline splits the commands by server, and sends the parts concurrently.
func (r routing) pipeline(ctx context.Context, cmds []redis.Cmder, slots []int) error {
	type part struct {
		m    *slotMap
		cmds []int
	}
	parts := make(map[*Node]*part)
	for i, slot := range slots {
		server, m, err := r.cluster.server(ctx, slot)
		if err != nil {
			cmds[i].SetErr(err)
		}
		if parts[server] == nil {
			parts[server] = &part{m: m}
		}
		parts[server].cmds = append(parts[server].cmds, i)
	}

	var sent sync.WaitGroup
	for server, p := range parts {
		sent.Go(func() {
			var failure error
			if server != nil {
				pipe := server.Client().Pipeline()
				for _, i := range p.cmds {
					_ = pipe.Process(ctx, cmds[i])
				}
				_, failure = pipe.Exec(ctx)
			}
			// If connecting has failed, go-redis may return that error only for the pipeline, and not in each command.
			var unsent *StageError
			for _, i := range p.cmds {
				err := cmds[i].Err()
				if err == nil && errors.As(failure, &unsent) {
					err = failure
				}
				cmds[i].SetErr(r.follow(ctx, cmds[i], slots[i], server, p.m, err))
			}
		})
	}
	sent.Wait()

	for _, cmd := range cmds {
		if err := cmd.Err(); err != nil {
			return err
		}
	}
	return nil
}

// follow handles the result err of a command that was sent to server, according to the slot map m. After a redirect, it
// sends the command to the named server. If the command cannot have run, it tries the slot's owner in a newer map.
// A command that may have run is never sent again.
func (r routing) follow(ctx context.Context, cmd redis.Cmder, slot int, server *Node, m *slotMap, err error) error {
	asking := false
	for range maxRedirects {
		if err == nil || server == nil || ctx.Err() != nil {
			break
		}
		r.watch(err)
		to, moved := server.Redirected(err)
		var next *Node
		switch {
		case moved && to.Addr == "":
			return &ServerError{server.addr, errNoAddress}
		case moved:
			var bad error
			next, bad = r.cluster.node.Server(to.Addr)
			if bad != nil {
				return &ServerError{server.addr, bad}
			}
			asking = to.Once
		case isUnsent(err):
			m = r.cluster.newer(ctx, m)
			if m != nil {
				next, _ = r.cluster.ownerIn(m, slot)
			}
			if next == nil || next == server {
				return &ServerError{server.addr, err}
			}
			asking = false
		default:
			return serverError(server, err)
		}

		server = next
		if asking {
			err = request{[]redis.Cmder{redis.NewStatusCmd(ctx, "asking"), cmd}, true}.sendBy(ctx, server.Client())
		} else {
			err = server.Client().Process(ctx, cmd)
		}
	}

	if _, moved := Redirected(err); moved {
		err = ErrSentAround
	}
	return serverError(server, err)
}

// isUnsent reports whether a command cannot have run, because connecting failed or a replica rejected it.
func isUnsent(err error) bool {
	var s *StageError
	return errors.As(err, &s) && Classify(err).Unanswered() || Classify(err) == Replica
}

// watch schedules a new reading of the slot map if an error suggests that the map is outdated.
func (r routing) watch(err error) {
	switch Classify(err) {
	case Unreachable, TimedOut, Replica:
		r.cluster.markStale()
	case Moved:
		if to, _ := Redirected(err); !to.Once { // after an ASK, the slot has not moved yet
			r.cluster.markStale()
		}
	case NotServing:
		if text := err.Error(); isClusterDown(text) || strings.HasPrefix(text, "MASTERDOWN") {
			r.cluster.markStale()
		}
	}
}

// server returns the primary of a slot, and the map that says so.
func (c *cluster) server(ctx context.Context, slot int) (*Node, *slotMap, error) {
	m, _, err := c.present(ctx)
	if err != nil {
		return nil, nil, err
	}
	s, err := c.ownerIn(m, slot)
	if err != nil {
		c.markStale()
	}
	return s, m, err
}

func (c *cluster) ownerIn(m *slotMap, slot int) (*Node, error) {
	addr, err := m.owner(slot)
	if err != nil {
		return nil, err
	}
	return c.node.Server(addr)
}

// scriptSlot returns the slot of a script's keys. It returns false for any other command, and for a script without
// keys.
func scriptSlot(cmd redis.Cmder) (int, bool) {
	key, ok := scriptKey(cmd)
	return Slot(key), ok
}

// scriptKey returns the first key of a script.
func scriptKey(cmd redis.Cmder) (string, bool) {
	switch strings.ToLower(cmd.Name()) {
	case "eval", "evalsha", "eval_ro", "evalsha_ro":
	default:
		return "", false
	}
	args := cmd.Args()
	if len(args) < 4 || args[2] == 0 || args[2] == "0" {
		return "", false
	}
	switch key := args[3].(type) {
	case string:
		return key, true
	case *string:
		return *key, true
	case []byte:
		return string(key), true
	}
	return "", false
}
