package embedded

import (
	"net"
	"sync"
	"time"

	redisserver "github.com/alicebob/miniredis/v2/server"

	"dlock/lockcore/locktest/port"
)

// run is the time from a start to the next kill.
type run struct {
	listener net.Listener
	server   *redisserver.Server
	commands *gate
	replies  *gate
	clients  sync.Map          // *watches by the *redisserver.Peer of each connection; those of scripts are left out
	over     chan struct{}     // closed by the kill
	age      func()            // updates the TTLs if that is due
	scripts  map[string]string // see Config
	wg       sync.WaitGroup

	mu     sync.Mutex
	killed bool
	conns  map[*heldConn]struct{}
}

// kill ends the run and returns when none of its connections is left.
func (r *run) kill() {
	close(r.over)
	port.CloseListener(r.listener)
	r.commands.breakDown()
	r.replies.breakDown()

	r.mu.Lock()
	r.killed = true
	var conns []*heldConn
	for c := range r.conns {
		conns = append(conns, c)
	}
	r.mu.Unlock()
	for _, c := range conns {
		c.Close()
	}
	r.wg.Wait()
}

func (r *run) accept() {
	for {
		conn, err := r.listener.Accept()
		if err != nil {
			select {
			case <-r.over:
				return
			case <-time.After(agePeriod): // out of file descriptors, most likely
				continue
			}
		}
		held := &heldConn{Conn: conn, run: r}
		if !r.add(held) {
			conn.Close()
			continue
		}
		r.server.ServeConn(held)
	}
}

func (r *run) add(c *heldConn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.killed {
		return false
	}
	r.conns[c] = struct{}{}
	return true
}

// holdCommand runs before each command. It tells the server to skip it when
// the node was killed, or when the command has been run here.
func (r *run) holdCommand(p *redisserver.Peer, command string, args ...string) (skip bool) {
	// The commands inside a script come through here too. They must run to
	// the end, because the script holds the lock that ageing needs. Their
	// peers are born with a context; that of a connection has none before
	// its first command.
	client, known := r.clients.Load(p)
	if !known {
		if p.Ctx != nil {
			return false
		}
		client = newWatches()
		r.clients.Store(p, client)
		p.OnDisconnect(func() { r.clients.Delete(p) })
	}

	if r.commands.pass() {
		if command == "EVALSHA" && len(args) > 0 && r.scripts[args[0]] != "" {
			// SCRIPT LOAD would parse each script again for each server.
			r.server.Dispatch(p, append([]string{"EVAL", r.scripts[args[0]]}, args[1:]...))
			return true
		}
		r.age()
		return r.skipRepeatedWatch(p, client.(*watches), command, args)
	}
	p.Close()
	return true
}

// skipRepeatedWatch runs a WATCH that repeats keys without those keys, and reports whether it has done so.
func (r *run) skipRepeatedWatch(p *redisserver.Peer, w *watches, command string, args []string) (skip bool) {
	rest := w.withoutRepeats(command, args)
	switch len(rest) {
	case len(args):
		w.follow(command, args)
		return false
	case 0:
		p.WriteOK()
	default:
		r.server.Dispatch(p, append([]string{command}, rest...))
	}
	return true
}

// heldConn is a client's connection that sends nothing during a pause.
type heldConn struct {
	net.Conn
	run *run
}

func (c *heldConn) Write(b []byte) (int, error) {
	if !c.run.replies.pass() {
		return 0, net.ErrClosed
	}
	return c.Conn.Write(b)
}

func (c *heldConn) Close() error {
	c.run.mu.Lock()
	delete(c.run.conns, c)
	c.run.mu.Unlock()
	return c.Conn.Close()
}
