package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

// CLIENT NO-TOUCH keeps a read from resetting a key's idle time. In that mode some versions crash when they look up a
// key outside a command (redis/redis#14415, valkey-io/valkey#2347): in a migrating slot, and after a write that wakes a
// blocked client. There are three independent safeguards. This file checks the version and rules out cluster mode,
// and read.go limits the mode to reads.

// NoTouch says whether [Node.Peek] uses CLIENT NO-TOUCH on a server, or why not.
type NoTouch int32

// A node's state only moves down this list, and never back. Even if a later connection reaches a safe server, the pool
// may still have a connection to the server on which CLIENT NO-TOUCH was found unsafe.
const (
	NoTouchUnknown       NoTouch = iota // the server has not replied
	noTouchUntried                      // the server is safe, and has not replied to the command yet
	NoTouchAccepted                     // reads keep idle times
	NoTouchDenied                       // an ACL denies the command
	NoTouchRemoved                      // the server or a proxy lacks the command
	NoTouchUnsafeVersion                // the version lacks the command, may crash, or is unknown
	NoTouchInCluster                    // the server is in cluster mode
)

// noTouchOf decides from a reply to HELLO whether CLIENT NO-TOUCH is safe. HELLO is sent on every new connection, so it
// covers each server that the address leads to. INFO would describe only one connection's server, and needs a
// permission.
func noTouchOf(hello map[string]any) NoTouch {
	switch {
	case hello["mode"] == "cluster":
		return NoTouchInCluster
	case hello["mode"] == "standalone" && survivesNoTouch(hello):
		return noTouchUntried
	}
	return NoTouchUnsafeVersion
}

func survivesNoTouch(hello map[string]any) bool {
	for field := range hello {
		if strings.HasSuffix(field, "_version") {
			return false // a field such as dragonfly_version marks another product, which may not be safe
		}
	}
	version := parseRelease(fmt.Sprint(hello["version"]))
	atLeast := func(other ...int) bool { return slices.Compare(version, other) >= 0 }

	switch hello["server"] {
	case "redis":
		// Redis 7.4 does not have the crash yet, and 8.4 has the fix. Redis 7.2 is safe too, but cannot be trusted: any
		// Valkey with extended-redis-compatibility also reports that version.
		predatesBug := atLeast(7, 4, 0) && !atLeast(7, 5, 0)
		return predatesBug || atLeast(8, 4, 0)
	case "valkey":
		return atLeast(8, 1, 4)
	}
	return false
}

// parseRelease returns the three numbers of a released version, and nil for anything else.
func parseRelease(version string) []int {
	const unreleased = 200 // a release candidate is 7.9.240, for example, and a development build 255.255.255
	var major, minor, patch int
	_, _ = fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch) // after an error, version differs from the text below
	if version != fmt.Sprintf("%d.%d.%d", major, minor, patch) || patch >= unreleased {
		return nil
	}
	return []int{major, minor, patch}
}

// noTouchSupport records whether CLIENT NO-TOUCH can be used on one server. Nodes for different databases of that
// server share one noTouchSupport.
type noTouchSupport struct {
	state        atomic.Int32 // a NoTouch
	hasBeenTried atomic.Bool
	firstTryDone chan struct{}
}

func newNoTouchSupport() *noTouchSupport { return &noTouchSupport{firstTryDone: make(chan struct{})} }

func (s *noTouchSupport) get() NoTouch { return NoTouch(s.state.Load()) }

func (s *noTouchSupport) advance(to NoTouch) {
	for from := s.get(); from < to; from = s.get() {
		s.state.CompareAndSwap(int32(from), int32(to))
	}
}

func (s *noTouchSupport) isAllowed() bool {
	state := s.get()
	return state == noTouchUntried || state == NoTouchAccepted
}

// MarshalBinary lets s itself be the argument of CLIENT NO-TOUCH: it encodes as "on" if the mode is still allowed, and
// otherwise as "off". This puts off the choice until go-redis writes the command. If go-redis has just opened a new
// connection for the pipeline, and its HELLO has shown an unsafe server, that server gets "off".
func (s *noTouchSupport) MarshalBinary() ([]byte, error) {
	if s.isAllowed() {
		return []byte("on"), nil
	}
	return []byte("off"), nil
}

// handshakeHook checks on each new connection of a node whether CLIENT NO-TOUCH is safe. It is not a [relay], since
// that would allocate for each command.
type handshakeHook struct{ node *Node }

func (handshakeHook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (handshakeHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (h handshakeHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		err := next(ctx, cmd)
		hello, isTyped := cmd.(*redis.MapStringInterfaceCmd) // only go-redis's own HELLO has this type
		switch {
		case err == nil && cmd.Name() == "auth": // go-redis sends AUTH only if HELLO failed, so the version is unknown
			h.node.noTouch.advance(NoTouchUnsafeVersion)
		case !isTyped || cmd.Name() != "hello":
		case err == nil:
			h.node.noTouch.advance(noTouchOf(hello.Val()))
		case connectsWithoutHello(err):
			h.node.noTouch.advance(NoTouchUnsafeVersion)
		}
		return err
	}
}

// connectsWithoutHello reports whether go-redis goes on to use a connection whose HELLO has failed with err, so that
// the server's version stays unknown. It is false for a server at maxclients and for a wrong password, which are
// temporary and must not turn CLIENT NO-TOUCH off for the rest of the process. If go-redis then logs in with AUTH after
// all, [handshakeHook] sees that command.
func connectsWithoutHello(err error) bool {
	_, isFatal := errors.AsType[*StageError](helloFailure(err))
	return !isFatal && !redis.HasErrorPrefix(err, "WRONGPASS")
}
