// Package embedded is an in-process Redis server that can be killed, paused and emptied,
// and whose keys expire in real time. Tests use it through locktest or the demo's lab.
// Its Go API is for dlock itself, and may change in any release.
package embedded

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/alicebob/miniredis/v2"

	"dlock/lockcore/locktest/port"
)

// agePeriod is how often times to live are brought up to date. The server can
// do it by itself on each command, but then each command walks all keys.
const agePeriod = 10 * time.Millisecond

// State is what a server is at present.
type State string

// The states of a server.
const (
	Up     State = "up"
	Down   State = "down"
	Paused State = "paused"
)

// Config describes a server.
type Config struct {
	Port int
	// Precision is by how much the times to live that a command sees may be off; 0 means
	// 10 ms. A busy server walks all its keys that often.
	Precision time.Duration
	// Scripts are sources by their SHA-1, which EVALSHA finds without having been sent them.
	Scripts map[string]string
}

// Server is a server inside this process. It has a listener of its own
// instead of miniredis': so it can get ready before the first client reaches
// it, and break connections whose replies are held back.
//
// Call the methods one after the other. Only State may be called at any time.
type Server struct {
	config Config

	// redis has the data and outlives the runs. Only the calls that change
	// the node touch it and run.
	redis   *miniredis.Miniredis
	run     *run
	emptied bool // Empty was called during this pause

	ageing sync.Mutex
	aged   time.Time     // until when times to live have been counted down
	ahead  time.Duration // how far the server's clock is ahead of the machine's

	mu  sync.Mutex
	now State
}

// New returns a server that is down.
func New(c Config) *Server {
	c.Precision = cmp.Or(c.Precision, agePeriod)
	return &Server{config: c, now: Down}
}

// Start brings up a server that is down, with the data it had or, with wipe, empty.
func (e *Server) Start(ctx context.Context, wipe bool) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	listener, err := net.Listen("tcp4", port.Addr(e.config.Port))
	if err != nil {
		return fmt.Errorf("%w: %w", port.ErrTaken, err)
	}

	if wipe || e.redis == nil {
		e.redis = miniredis.NewMiniRedis()
		e.aged = time.Now()
	} else {
		// The kill has ended this context, with which blocking commands
		// wait.
		e.redis.Lock()
		e.redis.Ctx, e.redis.CtxCancel = context.WithCancel(context.Background())
		e.redis.Unlock()
	}
	if err := flushScripts(e.redis); err != nil {
		e.redis.Close()
		listener.Close()
		return err
	}
	e.age(e.redis)

	r := &run{
		listener: listener,
		server:   e.redis.Server(),
		scripts:  e.config.Scripts,
		commands: newGate(),
		replies:  newGate(),
		over:     make(chan struct{}),
		conns:    make(map[*heldConn]struct{}),
	}
	redis := e.redis
	r.age = func() { e.ageIfDue(redis) }
	r.server.SetPreHook(r.holdCommand)
	r.wg.Go(r.accept)
	r.wg.Go(func() { e.keepAgeing(redis, r) })
	e.run = r
	e.become(Up)
	return nil
}

// Kill takes the server down from any state.
func (e *Server) Kill() {
	r := e.run
	if r == nil {
		return
	}
	e.run = nil
	r.kill()
	// Commands that are running must end first: Close takes away the server, which they use.
	e.redis.Lock()
	e.redis.CtxCancel()
	e.redis.Unlock()
	r.server.Close()
	e.redis.Close()
	e.flush()
	e.become(Down)
}

// Pause makes a server that is up hold back commands and replies.
func (e *Server) Pause() {
	e.run.commands.close()
	e.run.replies.close()
	e.become(Paused)
}

// Resume ends a pause.
func (e *Server) Resume() {
	// A command that the pause caught in the middle may be waiting, inside
	// the lock that ageing needs, to hand a message to a subscriber; so
	// replies go first. Commands wait until the keys have got their age.
	e.run.replies.reopen()
	e.flush()
	e.age(e.redis)
	e.run.commands.reopen()
	e.become(Up)
}

// Empty deletes all keys of a server that was started once, and leaves its state as it is.
func (e *Server) Empty() {
	e.emptied = true
	if e.State() != Paused { // a command that the pause caught may have the data locked
		e.flush()
	}
}

// flush carries out an Empty that is due.
func (e *Server) flush() {
	if e.emptied {
		e.redis.FlushAll()
		e.emptied = false
	}
}

// State tells what the server is at present.
func (e *Server) State() State {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.now
}

func (e *Server) become(s State) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.now = s
}

// age counts times to live down by what has passed since the last call,
// whether or not the node was up.
func (e *Server) age(redis *miniredis.Miniredis) {
	e.ageing.Lock()
	defer e.ageing.Unlock()
	e.ageNow(redis)
}

// ageIfDue calls age before a command if a busy machine has delayed the ticker. Otherwise a new key
// would be charged with the time before the command, so that a lock would expire before its holder
// expects it. And a key that the command reads would seem to have been renewed.
func (e *Server) ageIfDue(redis *miniredis.Miniredis) {
	e.ageing.Lock()
	defer e.ageing.Unlock()
	if time.Since(e.aged) > e.config.Precision {
		e.ageNow(redis)
	}
}

// ageNow is age for a caller who has locked ageing.
func (e *Server) ageNow(redis *miniredis.Miniredis) {
	now := time.Now()
	redis.FastForward(now.Sub(e.aged))
	e.aged = now
	if e.ahead != 0 {
		redis.SetTime(now.Add(e.ahead).UTC())
	}
}

// Jump moves the clock of a server that is up. Expiry is kept as the time left,
// so a jump is taken from it or added to it.
func (e *Server) Jump(d time.Duration) {
	e.age(e.redis)
	e.ageing.Lock()
	defer e.ageing.Unlock()

	if d > 0 {
		e.redis.FastForward(d)
	} else {
		for i := range 16 { // as many databases as a server has
			db := e.redis.DB(i)
			for _, key := range db.Keys() {
				if left := db.TTL(key); left > 0 {
					db.SetTTL(key, left-d)
				}
			}
		}
	}

	e.ahead += d
	if e.ahead == 0 {
		e.redis.SetTime(time.Time{})
	} else {
		e.redis.SetTime(time.Now().Add(e.ahead).UTC())
	}
}

func (e *Server) keepAgeing(redis *miniredis.Miniredis, r *run) {
	tick := time.NewTicker(agePeriod)
	defer tick.Stop()
	for {
		select {
		case <-r.over:
			return
		case <-tick.C:
			if e.State() == Up {
				e.age(redis)
			}
		}
	}
}

// flushScripts starts the server, which no client can reach yet, and empties
// its script cache, since that of a real server does not survive a restart.
func flushScripts(redis *miniredis.Miniredis) error {
	conn, err := redis.Dial()
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, "*2\r\n$6\r\nSCRIPT\r\n$5\r\nFLUSH\r\n"); err != nil {
		return err
	}
	reply, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return err
	}
	if reply != "+OK\r\n" {
		return fmt.Errorf("SCRIPT FLUSH returned %q", strings.TrimSpace(reply))
	}
	return nil
}
