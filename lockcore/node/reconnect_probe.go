package node

import (
	"context"
	"encoding/binary"
	"net"
	"slices"
	"strings"
	"time"
)

// A holder waits long for a busy server, but the connection that it waits for may have been lost in an empty restart,
// behind a host or proxy that closes nothing. A probe tells the two apart: it queues like a handshake, but costs the
// server no key exchange.

const (
	// probeLimit is the time for a quick reply, which is enough for a round trip of 300 ms.
	probeLimit = 350 * time.Millisecond
	// acceptTime is the least time that a server gets to accept a connection.
	acceptTime = 150 * time.Millisecond
)

// hopelessHello is a ClientHello whose only cipher suite is a reserved one, so that a server rejects it before any key
// exchange. It names the server as a handshake would, since a proxy that routes by SNI passes nothing else on.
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

// probeIfOverdue sends a holder's probe in place of the handshake that it would begin each second. It requires d.mu.
func (d *tlsDialer) probeIfOverdue(silentSince time.Time) {
	isOverdue := time.Since(silentSince) >= urgentHold && time.Since(d.probedAt) >= urgentHold
	if isOverdue && d.node.hasLeases() && d.state().mayHaveQueue() {
		d.probedAt = time.Now()
		go d.probe(d.latest)
	}
}

// probe allows one more handshake if the server replies while older connections stay silent.
func (d *tlsDialer) probe(c connector) {
	began := time.Now()
	took, hasReply := d.sendProbe(c, 0)
	if !hasReply {
		return
	}
	if d.currentState() != serverBusy {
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

// awaitEndOfQueue gives older connections as long again as a late probe has taken, since Redis serves them only
// when no more connections queue. Later probes leave the queue at the same time, and so wait for that too.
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

// confirmIdle requires two quick replies of a busy server. Redis gives the first while it accepts connections, and
// serves no others meanwhile. The second hello is sent on a connection that it has accepted, so that it waits behind those.
func (d *tlsDialer) confirmIdle(c connector, first time.Duration) bool {
	if first > probeLimit {
		return false
	}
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
