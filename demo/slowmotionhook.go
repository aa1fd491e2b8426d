package demo

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
	"dlock/lockcore/node"
)

// traceHook times the scripts that the lock core sends to one node. The first script is the
// acquire, and after a failed attempt the other one is the release.
type traceHook struct {
	released chan struct{} // signals the end of a release

	mu               sync.Mutex
	acquireHash      string
	acquire, release roundTrip
	last             *roundTrip
}

// reset ends the warm-up.
func (h *traceHook) reset() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.acquire = roundTrip{}
	h.release = roundTrip{}
	h.last = nil
}

type roundTrip struct {
	sent, done time.Time
	reply      string
	err        error
}

func lastSent(hooks []traceHook) (t time.Time) {
	for i := range hooks {
		if sent := hooks[i].acquire.sent; sent.After(t) {
			t = sent
		}
	}
	return t
}

func (*traceHook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (*traceHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (h *traceHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		script, ok := cmd.(*redis.StringCmd)
		if !ok {
			return next(ctx, cmd)
		}
		h.mu.Lock()
		trip := h.begin(script)
		h.mu.Unlock()

		err := next(ctx, cmd)
		if trip != nil {
			h.end(trip, script.Val(), err)
		}
		return err
	}
}

func (h *traceHook) end(trip *roundTrip, reply string, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	trip.done = time.Now()
	trip.reply = reply
	trip.err = err
	if trip == &h.release && !redis.HasErrorPrefix(err, "NOSCRIPT") {
		select {
		case h.released <- struct{}{}:
		default:
		}
	}
}

// begin returns the round trip that a command belongs to, or nil. h.mu must be held.
func (h *traceHook) begin(cmd *redis.StringCmd) *roundTrip {
	switch cmd.Name() {
	case "eval": // the source of the last script, which the node did not have
		return h.last
	case "evalsha":
	default:
		return nil
	}

	hash, ok := cmd.Args()[1].(*string)
	switch {
	case !ok:
		return nil
	case h.acquireHash == "" || h.acquireHash == *hash:
		h.acquireHash = *hash
		h.acquire.sent = time.Now()
		h.last = &h.acquire
	case h.release.sent.IsZero() && locksKey(cmd):
		h.release.sent = time.Now()
		h.last = &h.release
	default:
		h.last = nil // a retry, or the upkeep of the node's marker
	}
	return h.last
}

// locksKey reports whether a script is about a lock, and not about the node's marker.
func locksKey(cmd *redis.StringCmd) bool {
	return slices.ContainsFunc(cmd.Args(), func(arg any) bool {
		s, ok := arg.(*string)
		if ok {
			_, ok = lockcore.ParseToken(*s)
		}
		return ok
	})
}

const resultTimeout = "timeout"

func (t roundTrip) since(start time.Time, name string) Request {
	if t.sent.IsZero() {
		return Request{Node: name}
	}
	r := Request{Node: name, Sent: max(0, t.sent.Sub(start)), Done: max(0, t.done.Sub(start)), Replied: t.err == nil}
	// The codes are those of acquire.lua and release.lua.
	code, _, _ := strings.Cut(t.reply, " ")
	switch kind := node.Classify(t.err); {
	case kind == node.TimedOut:
		r.Result = resultTimeout
	case kind == node.Unreachable:
		r.Result = "unreachable"
	case t.err != nil:
		r.Result = "error"
	case code == "1" || code == "6":
		r.Result = "OK"
		r.OK = true
	default:
		r.Result = "not holder"
	}
	return r
}
