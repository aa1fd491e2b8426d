package node

import (
	"context"
	"encoding/binary"
	"net"
	"slices"
	"strings"
	"time"
)

// When a connection stays silent, a holder must tell two cases apart. The server may be busy, and then waiting is best.
// Or the server has restarted without its data, behind a host or proxy that leaves old connections open, and then the
// holder must reconnect at once. A probe shows which: it waits in the server's queue like a handshake, but costs the
// server no key exchange.

const (
	// probeLimit is the longest that a probe's reply may take to count as quick. It allows for a round trip of 300 ms.
	probeLimit = 350 * time.Millisecond
	// acceptTime is the least time that confirmIdle's second probe waits between its TCP connect and its ClientHello,
	// so that Redis has accepted the connection by then.
	acceptTime = 150 * time.Millisecond
)

// hopelessHello returns a ClientHello whose only cipher suite is a reserved one, so that a server rejects it before any
// key exchange. It includes the server's name (SNI), since a proxy that routes by that name would not forward a
// ClientHello without it.
func hopelessHello(serverName string) []byte {
	sized := func(parts ...[]byte) []byte {
		content := slices.Concat(parts...)
		return append(binary.BigEndian.AppendUint16(nil, uint16(len(content))), content...)
	}
	var extensions []byte
	if net.ParseIP(serverName) == nil {
		name := sized([]byte(strings.TrimSuffix(serverName, ".")))
		extensions = append([]byte{0, 0}, sized(sized([]byte{0}, name))...)
	}
	hello := sized(
		[]byte{3, 3},          // TLS 1.2
		make([]byte, 32),      // the client's random
		[]byte{0},             // no session
		sized([]byte{10, 10}), // the reserved cipher suite
		[]byte{1, 0},          // no compression
		sized(extensions),
	)
	handshakeRecord := []byte{22, 3, 1}
	clientHello := []byte{1, 0} // the type, and the first byte of its length
	return append(handshakeRecord, sized(clientHello, hello)...)
}

// probeIfOverdue starts a probe if a connection has had no reply since silentSince, and that is at least a second ago.
// It probes at most once a second, and only if the server may have a queue of handshakes; otherwise a holder simply
// begins another handshake. The caller holds d.mu.
func (d *tlsDialer) probeIfOverdue(silentSince time.Time) {
	isOverdue := time.Since(silentSince) >= urgentHold && time.Since(d.probedAt) >= urgentHold
	if isOverdue && d.state().mayHaveQueue() {
		d.probedAt = time.Now()
		go d.probe(d.latest)
		go d.askSentinels()
	}
}

// probe sends a probe. If the reply shows that the server has no queue, the connections that have been silent since
// before the probe count as lost, and a waiting dial may begin a new setup.
func (d *tlsDialer) probe(c connector) {
	began := time.Now()
	took, hasReply := d.sendProbe(c, 0)
	if !hasReply {
		return
	}
	if d.currentState() != serverBusy || took > urgentHold {
		d.awaitEndOfQueue(took)
	} else if !d.confirmIdle(c, took) {
		return
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if began.After(d.lostBefore) {
		d.lostBefore = began
	}
	d.pausedUntil = time.Time{}
	d.wakeDials()
}

// awaitEndOfQueue waits for the server to work off its queue. took is how long a probe's reply has taken. If that is
// more than a second, say 3 s, it sleeps for another 3 s. Older connections may still get their replies in that time,
// since Redis serves them only once it has accepted all queued connections. Overlapping probes get their replies at
// about the same moment, so they share one wake-up time, d.queueEnd.
func (d *tlsDialer) awaitEndOfQueue(took time.Duration) {
	d.mu.Lock()
	if took > max(urgentHold, time.Until(d.queueEnd)) {
		d.queueEnd = time.Now().Add(took)
	}
	wait := time.Until(d.queueEnd)
	d.mu.Unlock()

	select {
	case <-time.After(wait):
	case <-d.life.Done():
	}
}

// confirmIdle reports whether a server that was busy has worked off its queue. first is how long the first probe
// took. One reply proves little: while Redis accepts a flood of new connections, it replies to those and serves no
// older ones. So the second probe delays its ClientHello until Redis has accepted the connection, and is then served
// like an older connection.
func (d *tlsDialer) confirmIdle(c connector, first time.Duration) bool {
	second, hasReply := d.sendProbe(c, max(acceptTime, 2*first))
	return hasReply && second <= probeLimit
}

// sendProbe dials, waits for delay, and returns how long the server then takes to reply.
func (d *tlsDialer) sendProbe(c connector, delay time.Duration) (took time.Duration, hasReply bool) {
	dialing, cancel := context.WithTimeout(d.life, urgentHold)
	defer cancel()
	raw, err := d.dial(dialing, c)
	if err != nil {
		return 0, false
	}
	defer raw.Close()

	waiting, cancel := context.WithTimeout(d.life, d.limit)
	defer cancel()
	stop := context.AfterFunc(waiting, func() { _ = raw.Close() })
	select {
	case <-time.After(delay):
	case <-waiting.Done():
	}
	sent := time.Now()
	_, _ = raw.Write(hopelessHello(c.serverName))
	_, _ = raw.Read(make([]byte, 1)) // an alert, the end of the stream and a reset are all replies
	return time.Since(sent), stop()
}
