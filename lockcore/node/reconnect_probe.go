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
// server no key exchange. If the server replies at once and the older connections stay silent, those are lost.

const (
	// probeLimit is the time for a probe's reply, which is enough for a round trip of 300 ms.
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

// probe takes two replies. Redis gives the first while it accepts connections, and serves no others meanwhile. The
// second hello is sent on a connection that it has accepted already, so that it waits behind those.
func (g *gate) probe(c connector) {
	took, isInTime := g.sendProbe(c, 0)
	if !isInTime {
		return
	}
	_, isInTime = g.sendProbe(c, max(acceptTime, 2*took))
	if isInTime {
		g.pace.noteIdle()
	}
}

// sendProbe dials, waits for delay, and returns how long the server then takes to reply.
func (g *gate) sendProbe(c connector, delay time.Duration) (took time.Duration, isInTime bool) {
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
	_, _ = raw.Write(hopelessHello(c.serverName))
	_, _ = raw.Read(make([]byte, 1)) // an alert, the end of the stream and a reset are all replies
	return time.Since(sent), stop()
}
