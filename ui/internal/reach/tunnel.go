// Package reach has the connection helpers that all stores share: a tunnel through the user's
// command, and a password that is fetched again when it expires or is rejected.
package reach

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"dlock/ui/internal/shell"
)

const (
	// pause is how long a failure is cached before its command is run again. Clients try many times
	// a second, which a bastion or a token service would take for an attack.
	pause = 2 * time.Second
	// mostStarting stays below the ten logins at a time from which sshd drops some.
	mostStarting = 8
)

// Tunnel makes each connection through a command, as OpenSSH's ProxyCommand does.
type Tunnel struct {
	command  shell.Template
	runner   shell.Runner
	starting chan struct{}
	failed   sync.Map // errors by address, for the length of a pause
	hungUp   sync.Map // addresses, for the length of a pause
}

// NewTunnel takes a command line in which %h and %p are the host and the port to reach.
func NewTunnel(line string, r shell.Runner) (*Tunnel, error) {
	command, err := shell.Parse(line, "hp")
	if err != nil {
		return nil, err
	}
	return &Tunnel{command: command, runner: r, starting: make(chan struct{}, mostStarting)}, nil
}

// Line is the command line that reaches host:port.
func (t *Tunnel) Line(addr string) (string, error) {
	host, port, err := net.SplitHostPort(addr)
	// With @ a server could choose the user of ssh.
	if err != nil || strings.Contains(host, "@") || strings.Trim(port, "0123456789") != "" {
		return "", errors.New("the command needs a host and port, which this address does not have")
	}
	return t.command.Expand(map[byte]string{'h': host, 'p': port})
}

// Dial has the form of net.Dialer.DialContext. It returns a [*shell.Conn] as soon as the
// command is started, so a failure to connect comes with the first read. Host names are
// left to the command.
func (t *Tunnel) Dial(ctx context.Context, _, addr string) (net.Conn, error) {
	conn, err := t.dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

func (t *Tunnel) dial(ctx context.Context, addr string) (*shell.Conn, error) {
	line, err := t.Line(addr)
	if err != nil {
		return nil, err
	}
	if err, ok := t.failed.Load(addr); ok {
		return nil, err.(error)
	}
	select {
	case t.starting <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	conn, err := t.runner.Connect(line)
	if err != nil {
		<-t.starting
		return nil, err
	}
	go func() {
		if err := conn.Settled(); err != nil {
			t.failed.Store(addr, err)
			time.AfterFunc(pause, func() { t.failed.Delete(addr) })
		}
		<-t.starting
	}()
	return conn, nil
}
