// Package port reserves a TCP port for a node that is killed and restarted, so that tests
// in other processes cannot take it meanwhile.
// Its Go API is for dlock itself, and may change in any release.
package port

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"runtime"
	"strconv"
	"time"

	"dlock/lockcore/internal/rig"
)

// Host is where all nodes listen. An address, not a name: what "localhost"
// resolves to differs between machines.
const Host = "127.0.0.1"

// The ports of nodes lie below the range from which systems pick the ports of
// outgoing connections, and so do those on which the nodes of a cluster speak to
// each other, which are higher by 10000. Otherwise a client's connection could
// take the port of a node that is down, and the node could not come back. For the
// same reason the range ends where the cluster bus ports begin.
const (
	firstPort = 11000
	lastPort  = 20999
)

const (
	// Tries is how many ports are tried for a node before giving up.
	Tries = 20
	// lingering is how long the port of a node that was killed may stay taken.
	// A process that was just being started has a copy of the listener until
	// it runs: of an embedded node, any program that this one starts, and of a
	// redis-server the child that was to write a file for it.
	lingering = 3 * time.Second
)

// ErrTaken is why a server could not start when another program listens
// on its port.
var ErrTaken = errors.New("its port is in use by another process")

// Addr is the address of a port.
func Addr(number int) string { return net.JoinHostPort(Host, strconv.Itoa(number)) }

// Port is a TCP port that belongs to one node while the node is up and while
// it is down.
type Port struct {
	Number int
	mark   io.Closer
	forget func() // undoes RegisterFirstServer; may be nil
}

// Reserve finds a port that nothing uses. A node that is down does not
// listen, so other labs, in this process or another one, could take its port
// for free; the UDP port of the same number is held to tell them otherwise.
// The system gives it back when the process ends, however it ends.
func Reserve() (*Port, error) {
	var last error
	for range 1000 {
		number := firstPort + rand.IntN(lastPort-firstPort+1)
		addr := Addr(number)
		mark, err := net.ListenPacket("udp4", addr)
		if err != nil {
			last = err
			continue
		}
		listener, err := net.Listen("tcp4", addr)
		if err != nil {
			mark.Close()
			last = err
			continue
		}
		CloseListener(listener)
		return &Port{Number: number, mark: mark}, nil
	}
	return nil, fmt.Errorf("no free port between %d and %d on %s: %w", firstPort, lastPort, Host, last)
}

// RegisterFirstServer tells this program's Lockers that a process is the first server on the port. It has lost
// no locks, so they do not wait for the holders of an earlier one. Call it before the port is shared.
func (p *Port) RegisterFirstServer(pid int) { p.forget = rig.AddFirstServer(p.Number, pid) }

// Release gives the port back. It may be called more than once.
func (p *Port) Release() {
	if p.forget != nil {
		p.forget()
	}
	p.mark.Close()
}

// CloseListener closes a TCP listener, and waits up to a few seconds until its port refuses connections
// and can be bound again. Close alone does not ensure that: if another goroutine is starting a program,
// the child process has a copy of the listener between fork and exec.
func CloseListener(l net.Listener) {
	_ = l.Close()
	if runtime.GOOS == "windows" { // which does not fork, and takes seconds to refuse a connection
		return
	}
	conn, err := net.DialTimeout("tcp", l.Addr().String(), lingering)
	if err != nil {
		return
	}
	// Nobody accepts this connection. It is reset when the last copy of the listener is closed.
	_ = conn.SetReadDeadline(time.Now().Add(lingering))
	_, _ = conn.Read(make([]byte, 1))
	_ = conn.Close()
}

// Take reserves a port and has start listen there. It tries another port after [ErrTaken].
func Take(start func(number int) error) (p *Port, err error) {
	for range Tries {
		if p, err = Reserve(); err != nil {
			break
		}
		if err = start(p.Number); err == nil {
			return p, nil
		}
		p.Release()
		if !errors.Is(err, ErrTaken) {
			break
		}
	}
	return nil, err
}

// WhenFree starts a server that is down, as soon as its port is free.
func WhenFree(ctx context.Context, start func() error) error {
	for killed := time.Now(); ; {
		err := start()
		if !errors.Is(err, ErrTaken) || time.Since(killed) > lingering {
			return err
		}
		select {
		case <-time.After(lingering / 300):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
