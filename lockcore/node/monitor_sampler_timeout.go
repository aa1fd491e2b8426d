package node

import (
	"errors"
	"net"
	"os"
	"time"
)

// timedReader reads with a timeout. If it notices the timeout 100 ms or more after the deadline, this process was
// probably suspended, and the reply may have arrived in time. It then tries once more, with a full timeout.
type timedReader struct {
	conn    net.Conn
	timeout time.Duration
	// deadline is when the timeout expires. Read sets it to zero when it grants the one extra timeout, so that it
	// grants no second one.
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
