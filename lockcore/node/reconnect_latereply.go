package node

import (
	"context"
	"os"
	"reflect"
	"time"

	"github.com/redis/go-redis/v9"
)

// A connection whose reply is late is usually closed. A busy TLS server would pay a handshake for its replacement, and
// reply to the other clients later still. So a Locker keeps such a connection, be it dedicated or pooled.

// closeIfLost is called when a request that was sent at the time asked has timed out. It closes the connection. If a
// TLS server is busy, it first waits for a replacement, and keeps the connection if the request returns in that time,
// which ends running.
func (t *DedicatedConn) closeIfLost(running context.Context, asked time.Time) {
	if t.dialer.currentState() == serverBusy {
		t.awaitReplacement(running, asked)
	}
	if running.Err() == nil {
		_ = t.m.conn.Close()
	}
}

// awaitReplacement waits for as long as the dialer does, and then dials for up to 10 s, unless a dial fails with
// another error than a timeout. The new connection becomes a spare for the caller's next dial.
func (t *DedicatedConn) awaitReplacement(running context.Context, asked time.Time) {
	for t.dialer.keepsWaiting(asked) {
		if !pauseDialing(running) {
			return
		}
	}

	endReservation := DriverOf(t.node).reserveDial()
	defer time.AfterFunc(2*dialEvery, endReservation) // so that the spare outlasts the watch's pause before its dial
	ctx, cancel := context.WithTimeout(running, t.dialer.limit)
	defer cancel()
	for {
		conn, err := t.dial(ctx)
		if err == nil {
			_ = conn.Close()
		}
		if Classify(err) != TimedOut || !pauseDialing(ctx) {
			return
		}
	}
}

// pauseDialing sleeps for dialEvery. It returns false if ctx ends first.
func pauseDialing(ctx context.Context) bool {
	select {
	case <-time.After(dialEvery):
		return true
	case <-ctx.Done():
		return false
	}
}

// SparingClient returns the node's client. While [Node.IsBusy], it returns one on the same pool whose requests keep
// their connection when they time out. [Driver.AwaitLogin] waits for their late replies, which are then dropped.
func (d *Driver) SparingClient() redis.UniversalClient {
	if !d.node.IsBusy() {
		return d.client
	}
	client := d.patientClient()
	isPoolFull := int(client.PoolStats().TotalConns) >= client.Options().PoolSize
	if isPoolFull { // a lost connection would leave no room for its replacement
		return d.client
	}
	client.AddHook(relay(d.sendInBackground))
	return client
}

type inBackgroundKey struct{}

// sendInBackground sends copies of the commands, since the caller reuses its own after a timeout.
func (d *Driver) sendInBackground(ctx context.Context, r request, next sender) error {
	if ctx.Value(inBackgroundKey{}) != nil { // the login of a new connection passes through the hooks too
		return next(ctx, r)
	}
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, inBackgroundKey{}, true), d.node.timeout)
	defer cancel()
	r.dereferenceArgs()
	copies := request{piped: r.piped}
	for _, cmd := range r.cmds {
		copies.cmds = append(copies.cmds, cmd.Clone())
	}

	d.background.mu.Lock()
	sent := d.background.begin(d.node.timeout, func() error { return next(hiddenDeadline{ctx}, copies) })
	d.background.mu.Unlock()
	select {
	case <-sent.done:
	case <-ctx.Done():
		return r.fail(os.ErrDeadlineExceeded)
	}

	for i, cmd := range r.cmds {
		reflect.ValueOf(cmd).Elem().Set(reflect.ValueOf(copies.cmds[i]).Elem())
	}
	return sent.err
}

// hiddenDeadline shows the deadline of its context only once that has passed. So go-redis waits for the reply to a
// command that it has sent in time, but sends no command late.
type hiddenDeadline struct{ context.Context }

func (c hiddenDeadline) Deadline() (time.Time, bool) {
	deadline, _ := c.Context.Deadline()
	return deadline, !time.Now().Before(deadline)
}
