package redis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// server is the [store.Server] for one Redis server. It sends the scans, reads and releases, and remembers what
// they showed about the server, such as its round-trip time and the commands that it rejects.
//
// Its name and node are fixed once it is in use. When another server becomes the primary, the [deployment] creates a
// new server value. Concurrent requests share a server value, and mu guards the fields declared after mu.
type server struct {
	others atomic.Pointer[otherLocks] // in a Watch for one key, limits how many other locks are kept; otherwise nil

	name string
	node *node.Node
	of   *deployment
	Options
	companions companionCache // keys that were recently confirmed to be companions
	// broken is why the node has no server yet, nil if it has one.
	broken error
	// unreached is the error of a failed attempt to reach the server just before the first request, see
	// [endpoint.LookUp]. The first request returns this error at once, instead of waiting for a second timeout.
	unreached atomic.Pointer[error]
	// redirected says that this server was reached by following a MOVED or ASK reply. If it redirects again, dlock
	// follows an ASK but not a MOVED. asking says that it was reached by an ASK, so ASKING must precede each command.
	redirected, asking bool

	tracking trackingPolicy
	counter  databaseCounter
	pacer    atomic.Pointer[pacer] // the pacer of a Watch's latest scan
	releases store.Batcher[*redis.Cmd, struct{}]
	// firstReads has an evidence.Sample by key, see [server.keepFirstRead].
	firstReads sync.Map

	mu           sync.Mutex
	refused      map[string]string // the server's error for each rejected command
	sizes        map[string]replySize
	facts        evidence.Facts
	scripts      scripts
	errors       errorLog
	rtt          time.Duration // the shortest round trip on an open connection, or 0 before the first
	connectedAt  time.Time     // the start of the last round trip that opened a connection
	repliedAt    time.Time     // when the last round trip succeeded
	outageBegan  time.Time     // when the current outage was first noticed; zero while the server replies
	redirectedAt time.Time     // when a key was last read on the server that a redirect named
}

// cost is what a request has used so far.
type cost struct {
	answered bool // the node has replied, in this request or the previous one
	commands int
	trips    int
	wire     time.Duration
	rtt      evidence.Maybe[time.Duration] // the shortest round trip so far

	awaitsReconnect bool // after a lost connection, the request keeps retrying for up to reconnectFor
}

func (c *cost) add(commands int, took time.Duration) {
	c.commands += commands
	c.trips++
	c.wire += took
	if !c.rtt.Known || took < c.rtt.Value {
		c.rtt = evidence.Known(took)
	}
}

// allowed reports whether the server has not rejected a command.
func (srv *server) allowed(command string) bool {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	_, no := srv.refused[command]
	return !no
}

// refusal returns the error with which the server rejected a command, "" if it did not.
func (srv *server) refusal(command string) string {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	return srv.refused[command]
}

// permit clears a command's rejection.
func (srv *server) permit(command string) {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	delete(srv.refused, command)
}

// resetRejections makes the next request try all commands again: the ACL or the server may have
// changed.
func (srv *server) resetRejections() {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	srv.refused = nil
	// The old facts are kept, so that the next facts can be compared with them. Only these two times are cleared, so
	// that CONFIG GET and SCRIPT EXISTS are sent again.
	srv.facts.SetAt = time.Time{}
	srv.scripts.asked = time.Time{}
}

// denied lists the rejected commands, and those among them that the server does not have.
func (srv *server) denied() (all, removed []string) {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	for _, command := range slices.Sorted(maps.Keys(srv.refused)) {
		if !strings.Contains(srv.refused[command], unknownCommand) {
			all = append(all, command)
			// A missing HPTTL is not reported. Such a server has no TTLs on hash fields, so dlock misses nothing.
		} else if command != "HPTTL" {
			all = append(all, command)
			removed = append(removed, command)
		}
	}
	return all, removed
}

// unknownCommand is in the error for a command that was removed or renamed.
const unknownCommand = "unknown command"

// recordRejection remembers a command as rejected if err says so, and the command is then not sent again. It ignores
// errors about one key, such as WRONGTYPE.
func (srv *server) recordRejection(command string, err error) {
	switch node.Classify(err) {
	case node.Forbidden:
		if !refusesCommand(err) {
			return
		}
	case node.Refused:
	default:
		return
	}
	srv.mu.Lock()
	defer srv.mu.Unlock()
	if srv.refused == nil {
		srv.refused = make(map[string]string)
	}
	srv.refused[command] = node.Explain(err)
}

// refusesCommand reports whether a NOPERM error is about a command rather than a key. It ignores the
// quoted name, which can be any text.
func refusesCommand(err error) bool {
	text, _, _ := strings.Cut(err.Error(), " '")
	return strings.Contains(text, " run ")
}

// nodeError wraps an error that concerns the whole node, and returns nil for one about a command or
// key.
func nodeError(err error) error {
	// go-redis gives each command the error of the connection's setup, such as a missing database.
	_, inSetup := errors.AsType[*node.StageError](err)
	if inSetup {
		return failure(err)
	}
	switch node.Classify(err) {
	case node.Unreachable, node.TimedOut, node.Unauthorized, node.NotServing, node.Canceled:
		return failure(err)
	}
	return nil
}

// batch collects commands for one round trip.
type batch struct {
	cmds   []redis.Cmder
	asking bool
	peeked node.Peeked // set by [server.send]
	// pubsub has the batch's PUBSUB commands by their last argument, so that locks which need the same command share
	// it.
	pubsub map[string]*answer
}

// ask adds a command and returns it. Its result is set by [server.send].
func (b *batch) ask(ctx context.Context, args ...any) *redis.Cmd {
	cmd := redis.NewCmd(ctx, args...)
	b.add(cmd)
	return cmd
}

// queryWords is like [batch.ask], but takes the command and its arguments as strings, as the library formats provide
// them.
func (b *batch) queryWords(ctx context.Context, words []string) *redis.Cmd {
	args := make([]any, len(words))
	for n, w := range words {
		args[n] = w
	}
	return b.ask(ctx, args...)
}

func (b *batch) add(cmd redis.Cmder) {
	if b.asking {
		b.cmds = append(b.cmds, redis.NewCmd(context.Background(), "asking"))
	}
	b.cmds = append(b.cmds, cmd)
}

// trip describes the round trip in which the batch was sent.
func (b *batch) trip(sent, received time.Time) *evidence.Trip {
	return &evidence.Trip{Sent: sent, Received: received, KeptIdleTimes: b.peeked.KeptIdleTimes}
}

func (srv *server) batch() *batch {
	return &batch{asking: srv.asking}
}

// send runs the batch in one round trip, and returns the times at which the round trip began and ended. If a node that
// has been replying times out or closes the connection, send retries once, so that a glitch is not reported as an
// outage. The error is an [evidence.Failure] of the whole node. A single command's error is left in that command.
func (srv *server) send(ctx context.Context, c *cost, b *batch) (sent, received time.Time, err error) {
	if len(b.cmds) == 0 {
		now := srv.Now()
		return now, now, ctx.Err()
	}
	if err := ctx.Err(); err != nil {
		return time.Time{}, time.Time{}, failure(err)
	}
	rtt := c.rtt
	resend := func() {
		// The failed attempt must not count as the shortest round trip: through a tunnel that is down, it fails faster
		// than any real reply arrives.
		c.rtt = rtt
		for _, cmd := range b.cmds {
			cmd.SetErr(nil)
		}
		sent, received, err = srv.exchange(ctx, c, b)
	}
	sent, received, err = srv.exchange(ctx, c, b)
	mayRetry := c.answered && ctx.Err() == nil
	if mayRetry && err != nil && mayBeOneConnection(evidence.FailureOf(err)) {
		resend()
	}
	for err != nil && srv.awaitReconnect(ctx, c, err) {
		resend()
	}
	if err == nil {
		c.answered = true
		srv.endOutage()
	}
	return sent, received, err
}

// mayBeOneConnection reports whether a failure may have hit just one connection while the server is fine, so that a
// retry can succeed. CLIENT KILL and proxies close connections of a running server.
func mayBeOneConnection(f *evidence.Failure) bool {
	return f.Cause == evidence.TimedOut || f.Cause == evidence.Unreachable && !f.Unsent
}

// exchange is one attempt of [server.send].
func (srv *server) exchange(ctx context.Context, c *cost, b *batch) (sent, received time.Time, err error) {
	sent = srv.Now()
	made := srv.node.Connections()
	peeked, whole := srv.node.Peek(ctx, b.cmds)
	b.peeked = peeked
	received = srv.Now()
	c.add(peeked.Commands, received.Sub(sent))

	connected := srv.node.Connections() != made
	if connected {
		srv.mu.Lock()
		srv.connectedAt = sent
		srv.mu.Unlock()
	}

	commandFailed := false
	for _, cmd := range b.cmds {
		commandFailed = commandFailed || cmd.Err() != nil
		if err := nodeError(cmd.Err()); err != nil {
			return sent, received, err
		}
	}
	if whole != nil && !commandFailed {
		return sent, received, failure(whole)
	}
	if !connected {
		srv.recordRTT(received.Sub(sent))
	}
	srv.mu.Lock()
	defer srv.mu.Unlock()
	srv.repliedAt = received
	if commandFailed {
		srv.errors.countOwn(b.cmds)
	}
	return sent, received, nil
}

func (srv *server) lastReply() time.Time {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	return srv.repliedAt
}

// sendAll is [server.send] for a list of commands.
func (srv *server) sendAll(ctx context.Context, c *cost, commands [][]any) ([]*redis.Cmd, time.Duration, error) {
	b := srv.batch()
	replies := make([]*redis.Cmd, len(commands))
	for n, args := range commands {
		replies[n] = b.ask(ctx, args...)
	}
	sent, received, err := srv.send(ctx, c, b)
	return replies, received.Sub(sent), err
}

func (srv *server) recordRTT(took time.Duration) {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	if srv.rtt == 0 || took < srv.rtt {
		srv.rtt = max(1, took)
	}
}

// shortestRTT is the shortest round trip on an open connection, or 0 before the first.
func (srv *server) shortestRTT() time.Duration {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	return srv.rtt
}

func nilReply(err error) bool { return errors.Is(err, redis.Nil) }

func commandError(command string, err error) string {
	return fmt.Sprintf("%s: %s", command, node.Explain(err))
}

// failure converts a client's error to an [evidence.Failure].
func failure(err error) error {
	f := &evidence.Failure{Cause: evidence.OtherCause, Text: node.Explain(err)}
	setup, inSetup := errors.AsType[*node.StageError](err)
	f.Unsent = inSetup
	f.Unconnected = inSetup && slices.Contains([]node.Stage{node.Dial, node.Via, node.TLS}, setup.Stage)
	f.InTunnel = inSetup && setup.Stage == node.Via
	f.Connect = connectFailureOf(err)
	f.RejectsLogin = node.Classify(err) == node.Unauthorized
	switch node.Classify(err) {
	case node.Unreachable:
		f.Cause = evidence.Unreachable
	case node.TimedOut:
		f.Cause = evidence.TimedOut
	case node.NotServing:
		f.Cause = evidence.NotServing
	case node.Unauthorized, node.Forbidden, node.Refused:
		f.Cause = evidence.Denied
	}
	return f
}

// since returns the time that a request has spent on reading the given number of keys. before is a copy of c from
// before those reads.
func (c *cost) since(before cost, keys int) store.Spending {
	trips := c.trips - before.trips
	wire := c.wire - before.wire
	if trips == 0 {
		return store.Spending{}
	}
	server := wire - time.Duration(trips)*c.rtt.Value
	return store.Spending{Keys: keys, Wall: wire, Server: max(server, time.Duration(trips)*pageFloor)}
}

// readTime estimates the server time of the small reads since before, an earlier copy of c. It allows readCost for each
// command, so that the delays of a slow link do not count.
func (c *cost) readTime(before cost) time.Duration {
	return min(c.since(before, 0).Server, time.Duration(c.commands-before.commands)*readCost)
}
