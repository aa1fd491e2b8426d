package node

import (
	"context"
	"errors"
	"runtime"
	"slices"

	"github.com/redis/go-redis/v9"
)

// Peeked describes a pipeline that [Node.Peek] has sent.
type Peeked struct {
	KeptIdleTimes bool // the node's reads do not reset idle times
	Commands      int  // the number of commands sent, including those that Peek has added
}

// Peek sends commands as one pipeline, and returns the first error. If all of them only read, it keeps their keys' idle
// times with CLIENT NO-TOUCH where that is safe. That takes no further round trip.
// Idle times are not kept for a node of [FromClient], or for a whole deployment; see [Node.Server].
//
// On Windows, reads are repeated if they fail on a connection that the server may have closed while it was idle. Each
// failure discards one connection, so the reads are repeated at most once for each idle connection.
func (n *Node) Peek(ctx context.Context, cmds []redis.Cmder) (Peeked, error) {
	for left := n.uncheckedConnections(); ; left-- {
		mayRepeat := left > 0 && !slices.ContainsFunc(cmds, isWriteOrScript)
		peeked, err := n.peekOnce(ctx, cmds)
		if !mayRepeat || !failedOnStaleConnection(err) {
			return peeked, err
		}
		for _, cmd := range cmds {
			cmd.SetErr(nil)
		}
	}
}

// uncheckedConnections returns how many idle connections go-redis might hand to a request although they are closed or
// retired. That happens only on Windows, where go-redis does not check a connection before it reuses it; elsewhere the
// result is 0. It is also 0 for a whole cluster, whose count would include the connections to unrelated servers.
func (n *Node) uncheckedConnections() uint32 {
	if runtime.GOOS != "windows" || n.topology == Cluster {
		return 0
	}
	return n.Client().PoolStats().IdleConns
}

func failedOnStaleConnection(err error) bool {
	_, inSetup := errors.AsType[*StageError](err)
	return !inSetup && (ClosedByPeer(err) || errors.Is(err, errRetired))
}

func (n *Node) peekOnce(ctx context.Context, cmds []redis.Cmder) (Peeked, error) {
	if !n.mayUseNoTouch() || slices.ContainsFunc(cmds, isWriteOrScript) {
		return n.sendPlain(ctx, cmds)
	}
	if slices.ContainsFunc(cmds, mayTouch) {
		return n.sendWithNoTouch(ctx, cmds)
	}
	peeked, err := n.sendPlain(ctx, cmds)
	peeked.KeptIdleTimes = n.noTouch.get() == NoTouchAccepted
	return peeked, err
}

// CheckNoTouch reports whether [Node.Peek] keeps idle times. It queries the server unless that is known already.
func (n *Node) CheckNoTouch(ctx context.Context) NoTouch {
	if n.topology == Cluster || n.whole != nil {
		return NoTouchInCluster
	}
	if n.noTouch.get() == NoTouchUnknown {
		_ = n.Ping(ctx) // the PING opens a connection, whose HELLO shows the version
	}
	if n.noTouch.get() == noTouchUntried {
		_, _ = n.sendWithNoTouch(ctx, nil) // sends only ON and OFF; after a failure, the state stays noTouchUntried
	}
	state := n.noTouch.get()
	if state == noTouchUntried {
		return NoTouchUnknown
	}
	return state
}

// mayUseNoTouch reports whether CLIENT NO-TOUCH is known to be safe and has not been rejected. It is false for a server
// of a cluster, whatever its HELLO says. It is also false for a borrowed node and for a sentinel or cluster URL: those
// have no [handshakeHook] to check the server's version.
func (n *Node) mayUseNoTouch() bool { return n.whole == nil && n.noTouch.isAllowed() }

func isWriteOrScript(cmd redis.Cmder) bool {
	name := cmd.Name()
	return name == "eval" || name == "evalsha" || onlyReads(cmd) != nil
}

// mayTouch reports whether a command may reset an idle time. Most polls have no such command, and so need no CLIENT
// NO-TOUCH.
func mayTouch(cmd redis.Cmder) bool {
	switch cmd.Name() {
	case "pttl", "object", "type", "exists", "scan", "dbsize",
		"hello", "info", "time", "role", "ping", "config", "command", "client", "pubsub", "script", "cluster":
		return false
	}
	return true
}

func (n *Node) sendPlain(ctx context.Context, cmds []redis.Cmder) (Peeked, error) {
	pipe := n.Client().Pipeline()
	_ = pipe.BatchProcess(ctx, cmds...) // only queues them
	_, err := pipe.Exec(ctx)
	return Peeked{Commands: len(cmds)}, err
}

// sendWithNoTouch sends reads between CLIENT NO-TOUCH ON and OFF. The mode must end within the pipeline: the release of
// a lock may use the same connection next, and a write in that mode can crash some servers.
func (n *Node) sendWithNoTouch(ctx context.Context, reads []redis.Cmder) (Peeked, error) {
	support := n.noTouch
	if support.hasBeenTried.Swap(true) {
		// Wait for the first attempt, so that a server that denies the command gets it only once.
		select {
		case <-support.firstTryDone:
		case <-ctx.Done():
		}
	} else {
		defer close(support.firstTryDone)
	}
	if !support.isAllowed() {
		return n.sendPlain(ctx, reads)
	}

	on := redis.NewCmd(ctx, "client", "no-touch", support)
	off := redis.NewCmd(ctx, "client", "no-touch", "off")
	peeked, err := n.sendPlain(ctx, slices.Concat([]redis.Cmder{on}, reads, []redis.Cmder{off}))
	_, inSetup := errors.AsType[*StageError](err)
	isOffRejected := off.Err() != nil && !Classify(off.Err()).Unanswered()
	switch {
	case inSetup:
		return peeked, err
	case on.Err() == nil && isOffRejected:
		// The server has accepted CLIENT NO-TOUCH ON but rejected OFF, because it was busy with a script or its ACL had
		// changed. A write on that connection could crash the server. go-redis does not say which connection it was, so
		// all are retired.
		n.endpoint.demotion.generation.Add(1)
	case ClosedByPeer(err) && support.get() != NoTouchAccepted: // a proxy may hang up on an unknown command
		support.advance(NoTouchRemoved)
		for _, cmd := range reads {
			cmd.SetErr(nil)
		}
		return n.sendPlain(ctx, reads)
	case Classify(err).Unanswered():
		return peeked, err
	}

	support.advance(noTouchAfter(on.Err()))
	peeked.KeptIdleTimes = on.Err() == nil && support.isAllowed()
	for _, cmd := range reads {
		if err := cmd.Err(); err != nil {
			return peeked, err
		}
	}
	return peeked, nil
}

// noTouchAfter turns the result of CLIENT NO-TOUCH ON, nil or an error, into a [NoTouch] state.
func noTouchAfter(reply error) NoTouch {
	switch Classify(reply) {
	case OK:
		return NoTouchAccepted
	case Forbidden:
		return NoTouchDenied
	case Refused:
		return NoTouchRemoved
	}
	return NoTouchUnknown
}

// Existing returns those of the keys that exist, and the first error. The result is valid for the keys that had no
// error.
// It uses PTTL, which all of dlock's ACL roles allow. A read of the value would reset the idle time, which shows a
// lock's age.
func (n *Node) Existing(ctx context.Context, keys ...string) (found []string, firstErr error) {
	const missing = -2
	pipeline := n.Client().Pipeline()
	ttls := make([]*redis.Cmd, len(keys))
	for i, key := range keys {
		ttls[i] = pipeline.Do(ctx, "pttl", key)
	}
	_, firstErr = pipeline.Exec(ctx)
	for i, reply := range ttls {
		ttl, err := reply.Int64()
		if err == nil && ttl != missing {
			found = append(found, keys[i])
		}
	}
	return found, firstErr
}
