package redis

import "time"

// This file estimates the cost of the network link to a server. Each estimate grows steadily with the round-trip time,
// so that no threshold separates near servers from far ones.

const (
	// A link is assumed to deliver bytesPerTrip in each round trip, as a new TCP connection does. The slowest link that
	// is assumed, called a slow link in this package, takes slowLinkPerByte for each byte (1 MB/s). The constants for
	// the sizes of pages and batches suit a slow link, and [link.scale] raises them for a faster link.
	bytesPerTrip, slowLinkPerByte = 10_000, time.Microsecond
	// bytesPerName is the usual size of a key's name in a reply.
	bytesPerName = 40
	// The transfer of fewer than measurableBytes is hidden by jitter.
	measurableBytes = 8 << 10
	// The measured speed of a link is that of its fastest page, and is used only after measurablePages pages. With
	// fewer, a busy machine may have delayed all of them.
	measurablePages = 4
)

// link is the cost of the network between dlock and a server.
type link struct {
	rtt, perByte time.Duration
}

func assumedLink(rtt time.Duration) link {
	return link{rtt: rtt, perByte: min(max(1, rtt/bytesPerTrip), slowLinkPerByte)}
}

func (l link) transferTime(bytes int64) time.Duration { return time.Duration(bytes) * l.perByte }

// scale converts a number of bytes or names that suits a slow link to the larger number that this link transfers in the
// same time.
func (l link) scale(amount int64) int64 { return amount * int64(slowLinkPerByte) / int64(l.perByte) }

// linkMeter finds out from the pages of a scan that a link is slower than its round trip suggests.
type linkMeter struct {
	pages   int
	fastest transfer
}

// transfer is a reply, with the part of its round trip that was not the server's work.
type transfer struct {
	bytes int64
	took  time.Duration
}

func (t transfer) perByte(rtt time.Duration) time.Duration {
	return (t.took - rtt) / time.Duration(t.bytes)
}

func (m *linkMeter) add(one *page, rtt time.Duration) {
	if one.bytes < measurableBytes {
		return
	}
	work := one.server
	if !one.timed {
		work = time.Duration(one.count) * scanCost
	}
	latest := transfer{bytes: one.bytes, took: one.roundTrip - work}
	if m.pages == 0 || latest.perByte(rtt) < m.fastest.perByte(rtt) {
		m.fastest = latest
	}
	m.pages++
}

func (m *linkMeter) link(rtt time.Duration) link {
	l := assumedLink(rtt)
	if m.pages >= measurablePages {
		l.perByte = min(max(l.perByte, m.fastest.perByte(rtt)), slowLinkPerByte)
	}
	return l
}
