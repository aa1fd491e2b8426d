package trace

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"dlock/inspect/dialect"
)

// instant is a time by the server's clock, as the time since 1970. 0 is unknown.
type instant = time.Duration

// never is the expiry of a key without a TTL.
const never instant = 1 << 62

func instantOf(t time.Time) instant { return instant(t.UnixNano()) }
func timeOf(at instant) time.Time   { return time.Unix(0, int64(at)) }

// tokenClass says how well a value identifies a holder.
type tokenClass uint8

const (
	noToken   tokenClass = iota
	filler               // such as 1 or locked
	timestamp            // equal for clients that try at the same time
	short                // a number, or too short to be random
	word                 // such as a hostname
	random
)

// token stands for a value without revealing it.
type token struct {
	hash  uint64
	class tokenClass
	// digest is unknown of a token that was read in its masked form.
	digest digest
}

// is reports whether two tokens stand for one value.
func (t token) is(other token) bool { return t.hash == other.hash && t.class == other.class }

// TokenHash returns the form in which a stored token compares with [Holder.TokenHash]. The token
// may be masked already.
func TokenHash(stored string) string { return storedToken(stored).String() }

func (t token) String() string { return fmt.Sprintf("sha256:%016x", t.hash) }

// storedToken is tokenOf for a token that was read, and so may be masked.
func storedToken(stored string) token {
	if hash, masked := dialect.Masked(stored); masked {
		n, _ := strconv.ParseUint(hash, 16, 64) // Masked has checked the digits
		return token{hash: n, class: random}
	}
	return tokenOf(stored)
}

// tokenOf hashes a value as [dialect.Mask] does. One that is too long for a token gives zero.
func tokenOf(value string) token {
	if len(value) > dialect.MaxToken {
		return token{}
	}
	sum := sha256.Sum256([]byte(value))
	return token{binary.BigEndian.Uint64(sum[:]), classOf(value), digestOf(value)}
}

func classOf(value string) tokenClass {
	const shortestRandom = 8
	switch {
	case len(value) >= 32 && strings.Trim(value, "0123456789abcdef-") == "" && strings.ContainsAny(value, "abcdef"):
		return random // the most common tokens, such as UUIDs, are spared the slow tests
	case value == "" || dialect.Filler(value):
		return filler
	case dialect.IsRandomFraction(value):
		return random
	case dialect.OnlyTime(value):
		return timestamp
	case dialect.Chosen(value) != "":
		return word
	case len(value) < shortestRandom || strings.Trim(value, "0123456789.") == "":
		return short
	}
	return random
}

// client is a connection. It is zero if unknown.
type client struct{ addr, host string }

const unixClient = "unix socket"

// is reports whether two clients are known to be one connection. MONITOR gives all those of a unix
// socket the same name.
func (c client) is(other client) bool { return c == other && c.addr != unixClient }

// onOtherHost reports whether c is known, and not on the other's host.
func (c client) onOtherHost(other client) bool { return c.host != "" && c.host != other.host }

// parseClient returns zero for anything but an address, so no other text passes as one.
func parseClient(source string) client {
	if strings.HasPrefix(source, "unix:") {
		return client{unixClient, unixClient}
	}
	addr, err := netip.ParseAddrPort(source)
	if i := strings.LastIndexByte(source, ':'); err != nil && i > 0 { // Azure writes IPv6 without brackets
		addr, err = netip.ParseAddrPort("[" + source[:i] + "]" + source[i:])
	}
	if err != nil {
		return client{}
	}
	if addr.Addr().Is4() { // it is in its canonical form already
		source = strings.Clone(source)
		return client{source, source[:strings.LastIndexByte(source, ':')]}
	}
	host := addr.Addr().WithZone("")
	return client{netip.AddrPortFrom(host, addr.Port()).String(), host.String()}
}
