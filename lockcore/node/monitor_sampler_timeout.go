package node

import (
	"errors"
	"net"
	"os"
	"time"
)

// timedReader reads with a timeout. If this process was suspended when the timeout expired, it starts the timeout once
// more. The reply may have arrived in time, so the first timeout says nothing about the server.
type timedReader struct {
	conn    net.Conn
	timeout time.Duration
	// deadline is zero if the timeout may not start again.
	deadline time.Time
}

func (r *timedReader) setTimeout(d time.Duration) error {
	r.timeout = d
	r.deadline = time.Now().Add(d)
	return r.conn.SetReadDeadline(r.deadline)
}

func (r *timedReader) Read(p []byte) (int, error) {
	const longestWakeUp = 100 * time.Millisecond
	n, err := r.conn.Read(p)
	timedOut := n == 0 && errors.Is(err, os.ErrDeadlineExceeded)
	if !timedOut || r.deadline.IsZero() || time.Since(r.deadline) < longestWakeUp {
		return n, err
	}
	r.deadline = time.Time{}
	if err := r.conn.SetReadDeadline(time.Now().Add(r.timeout)); err != nil {
		return 0, err
	}
	return r.conn.Read(p)
}
