package shell

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"time"
)

// Conn is the standard input and output of a command. A command does not report when it has
// connected, so until the first byte the runner's limit replaces read deadlines. When the command
// fails, reading and writing return an [*Error].
type Conn struct {
	stream
	stop            context.CancelFunc
	answered, ended chan struct{}
	err             error // set before ended is closed

	mu       sync.Mutex
	deadline time.Time // of reading
}

// Connect starts a command that carries a connection.
func (r Runner) Connect(line string) (*Conn, error) {
	ours, theirs, err := newStream()
	if err != nil {
		return nil, notStarted(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	c := &Conn{stream: ours, stop: stop, answered: make(chan struct{}), ended: make(chan struct{})}
	go func() {
		c.err = r.run(ctx, job{line: line, stdin: theirs, stdout: theirs, answered: c.answered})
		close(c.ended)
		_ = theirs.Close() // last, so that a reader at EOF finds the cause
	}()
	return c, nil
}

// Pending reports that nothing has come from the other end yet.
func (c *Conn) Pending() bool {
	select {
	case <-c.answered:
		return false
	default:
		return true
	}
}

// Settled waits until the first byte was read or the command has ended, and returns the
// command's failure in the second case.
func (c *Conn) Settled() error {
	select {
	case <-c.answered:
	case <-c.ended:
		if failed, ok := errors.AsType[*Error](c.err); ok && c.Pending() {
			return failed
		}
	}
	return nil
}

func (c *Conn) Read(b []byte) (int, error) {
	n, err := c.stream.Read(b)
	if n > 0 && c.Pending() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.Pending() {
			close(c.answered)
			_ = c.stream.SetReadDeadline(c.deadline)
		}
	}
	return n, c.cause(err)
}

func (c *Conn) Write(b []byte) (int, error) {
	n, err := c.stream.Write(b)
	return n, c.cause(err)
}

// cause puts the command's failure in the place of a broken stream.
func (c *Conn) cause(err error) error {
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, net.ErrClosed) {
		return err
	}
	select {
	case <-c.ended:
		if failed, ok := errors.AsType[*Error](c.err); ok {
			return failed
		}
	case <-time.After(parting): // the command has shut its side and lives on
	}
	return err
}

// SetReadDeadline takes effect once the first byte has come.
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.deadline = t
	if c.Pending() {
		return nil
	}
	return c.stream.SetReadDeadline(t)
}

// SetDeadline sets both deadlines.
func (c *Conn) SetDeadline(t time.Time) error {
	if err := c.SetReadDeadline(t); err != nil {
		return err
	}
	return c.SetWriteDeadline(t)
}

// Close ends the command with all that it started.
func (c *Conn) Close() error {
	c.stop()
	err := c.stream.Close()
	<-c.ended
	return err
}
