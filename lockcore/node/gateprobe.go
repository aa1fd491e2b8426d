package node

import (
	"context"
	"time"
)

// A holder waits long for a busy server, but the connection that it waits for may have been lost in an empty restart,
// behind a host or proxy that closes nothing. A probe tells the two apart: it queues like a handshake, but costs the
// server no key exchange. If the server replies at once and the older connections stay silent, those are lost.

const (
	// probeLimit is the time for a probe's reply, which is enough for a round trip of 300 ms.
	probeLimit = 350 * time.Millisecond
	// acceptTime is the least time that a server gets to accept a connection.
	acceptTime = 150 * time.Millisecond
)

// closeNotify is the alert with which a TLS client leaves. In place of a handshake, it makes a server hang up.
var closeNotify = []byte{21, 3, 1, 0, 2, 1, 0}

// probe takes two replies. Redis gives the first while it accepts connections, and serves no others meanwhile. The
// second alert is sent on a connection that it has accepted already, so that it waits behind those.
func (g *gate) probe(c connector) {
	took, isInTime := g.sendAlert(c, 0)
	if !isInTime {
		return
	}
	_, isInTime = g.sendAlert(c, max(acceptTime, 2*took))
	if isInTime {
		g.pace.noteIdle()
	}
}

// sendAlert dials, waits for delay, and returns how long the server then takes to reply.
func (g *gate) sendAlert(c connector, delay time.Duration) (took time.Duration, isInTime bool) {
	dialing, cancel := context.WithTimeout(g.life, urgentHold)
	defer cancel()
	raw, err := c.dial(dialing)
	if err != nil {
		g.pace.noteTrouble(err)
		return 0, false
	}
	defer raw.Close()

	waiting, cancel := context.WithTimeout(g.life, delay+probeLimit)
	defer cancel()
	stop := context.AfterFunc(waiting, func() { _ = raw.Close() })
	select {
	case <-time.After(delay):
	case <-waiting.Done():
	}
	sent := time.Now()
	_, _ = raw.Write(closeNotify)
	_, _ = raw.Read(make([]byte, 1)) // an alert, the end of the stream and a reset are all replies
	return time.Since(sent), stop()
}
