package node

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

// SlotRange is a run of hash slots of a cluster, both ends included.
type SlotRange struct{ From, To int }

// SlotCount is how many hash slots a cluster has.
const SlotCount = 16384

// informant is a cluster server that reports the addresses of other servers. If it omits a part of an address, that
// part is taken from the address at which the informant was reached.
type informant struct {
	host, port string
	loopback   bool // it is on this machine
	tls        bool // it was reached over TLS
}

// informant describes this server, so that the addresses in its replies can be completed.
func (n *Node) informant() informant {
	i := informant{tls: n.target.tls != nil || n.options.TLS}
	i.host, i.port, _ = net.SplitHostPort(n.addr)
	if ip := net.ParseIP(i.host); ip != nil {
		i.loopback = ip.IsLoopback()
	} else {
		i.loopback = isLoopback(i.host) || n.nearby.Load()
	}
	return i
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback() || strings.EqualFold(host, "localhost")
}

// locate completes the host and port that the informant has reported for a server, and returns the address, or "" if it
// is unknown. dlock sends the password to this address, so it applies only these rules and never guesses:
//
//   - No host means the informant's own (cluster-preferred-endpoint-type
//     unknown-endpoint, or a server that does not know its address yet).
//   - "?" is a server whose name was not configured.
//   - A loopback address means the informant's machine. If that is not this
//     machine, the informant's host replaces it.
//   - Some servers that accept only TLS report port 0. They all use the same
//     port as the informant.
func (i informant) locate(host string, port int) string {
	ip := net.ParseIP(host)
	switch {
	case host == "":
		host = i.host
	case host == "?", ip != nil && ip.IsUnspecified():
		return ""
	case isLoopback(host) && !i.loopback:
		host = i.host
	}
	at := strconv.Itoa(port)
	if port == 0 && i.tls {
		at = i.port
	}
	if host == "" || at == "" || at == "0" {
		return ""
	}
	return net.JoinHostPort(host, at)
}

// shard is a range of slots with the addresses of its servers, the primary first. An unknown address is "".
type shard struct {
	SlotRange
	servers []string
}

// slotMap is a cluster's reply to CLUSTER SLOTS. It is immutable.
type slotMap struct {
	shards []shard // sorted by their slots
}

var errBadSlots = errors.New("invalid reply to CLUSTER SLOTS")

// readSlots parses the reply to CLUSTER SLOTS.
func readSlots(reply any, from informant) (*slotMap, error) {
	ranges, ok := reply.([]any)
	if !ok || len(ranges) > SlotCount {
		return nil, errBadSlots
	}

	m := new(slotMap)
	primaries := make(map[string]bool)
	for _, r := range ranges {
		s, ok := readShard(r, from)
		if !ok {
			return nil, errBadSlots
		}
		primaries[s.servers[0]] = true
		m.shards = append(m.shards, s)
	}

	slices.SortStableFunc(m.shards, func(a, b shard) int { return cmp.Compare(a.From, b.From) })
	for i := range m.shards[min(1, len(m.shards)):] {
		if m.shards[i].To >= m.shards[i+1].From {
			return nil, errBadSlots
		}
	}
	switch {
	case len(m.shards) == 0:
		return nil, errors.New("no cluster node serves any slot; " +
			"the cluster is not set up, or the URL names a server that has left it")
	case len(primaries) == 1 && primaries[""]:
		return nil, errNoAddress
	case len(primaries) > maxServers:
		return nil, fmt.Errorf("the deployment reports more than %d servers", maxServers)
	}
	return m, nil
}

// readShard parses one element of the reply to CLUSTER SLOTS, and reports whether it is valid.
func readShard(element any, from informant) (shard, bool) {
	parts, ok := element.([]any)
	if !ok || len(parts) < 3 {
		return shard{}, false
	}
	first, ok1 := parts[0].(int64)
	last, ok2 := parts[1].(int64)
	isRange := 0 <= first && first <= last && last < SlotCount
	if !ok1 || !ok2 || !isRange {
		return shard{}, false
	}

	s := shard{SlotRange: SlotRange{int(first), int(last)}}
	for _, p := range parts[2:] {
		server, ok := p.([]any)
		if !ok || len(server) < 2 {
			return shard{}, false
		}
		host, named := server[0].(string)
		port, ok := server[1].(int64)
		validHost := named || server[0] == nil
		validPort := ok && 0 <= port && port <= 65535
		if !validHost || !validPort {
			return shard{}, false
		}
		s.servers = append(s.servers, from.locate(host, int(port)))
	}
	return s, true
}

// owner returns the address of the primary of a slot.
func (m *slotMap) owner(slot int) (string, error) {
	i, _ := slices.BinarySearchFunc(m.shards, slot, func(s shard, slot int) int { return cmp.Compare(s.To, slot) })
	switch {
	case i == len(m.shards) || m.shards[i].From > slot:
		return "", errNoOwner
	case m.shards[i].servers[0] == "":
		return "", errNoAddress
	}
	return m.shards[i].servers[0], nil
}

// primaries lists the primaries with their slots. It omits a primary whose address is unknown.
func (m *slotMap) primaries() []Primary {
	var out []Primary
	at := make(map[string]int)
	for _, s := range m.shards {
		addr := s.servers[0]
		if addr == "" {
			continue
		}
		n, known := at[addr]
		if !known {
			n = len(out)
			at[addr] = n
			out = append(out, Primary{Addr: addr})
		}
		out[n].Slots = append(out[n].Slots, s.SlotRange)
	}
	return out
}

// servers lists the addresses of all servers, each once.
func (m *slotMap) servers() []string {
	var out []string
	if m != nil {
		for _, s := range m.shards {
			out = append(out, s.servers...)
		}
	}
	slices.Sort(out)
	out = slices.Compact(out)
	return slices.DeleteFunc(out, func(addr string) bool { return addr == "" })
}

// text returns a string that is equal for two maps if they give the slots to the same primaries.
func (m *slotMap) text() string {
	var b strings.Builder
	for i, s := range m.shards {
		if i > 0 && m.shards[i-1].servers[0] == s.servers[0] && m.shards[i-1].To+1 == s.From {
			continue // merge adjacent ranges of one primary, so that 0-5 and 6-9 give the same text as 0-9
		}
		fmt.Fprintf(&b, "%d %q ", s.From, s.servers[0])
		if i+1 == len(m.shards) || m.shards[i+1].From != s.To+1 {
			fmt.Fprintf(&b, "%d ", s.To)
		}
	}
	return b.String()
}

// Slot returns the hash slot of a key. If the key has a hash tag, only the tag is hashed.
func Slot(key string) int {
	if _, after, found := strings.Cut(key, "{"); found {
		if tag, _, found := strings.Cut(after, "}"); found && tag != "" {
			key = tag
		}
	}
	// Compute CRC-16/XMODEM bit by bit. A lookup table would be faster, but dlock hashes only a few short keys.
	var crc uint16
	for i := range len(key) {
		crc ^= uint16(key[i]) << 8
		for range 8 {
			if crc&0x8000 != 0 {
				crc = crc<<1 ^ 0x1021
			} else {
				crc <<= 1
			}
		}
	}
	return int(crc % SlotCount)
}

// Redirect is a MOVED or ASK reply, which says that another server has the key.
type Redirect struct {
	// Addr is host:port. If the reply has no host, [Redirected] leaves the host empty, which means the replying
	// server's. [Node.Redirected] completes the address, or leaves Addr empty if it cannot.
	Addr string
	// Once marks an ASK, which a server sends while the slot is migrating. It applies only to this command, which must
	// be preceded by ASKING.
	Once bool
}

// Redirected parses a MOVED or ASK error, and returns the host as the server wrote it.
func Redirected(err error) (Redirect, bool) {
	host, port, once, ok := redirection(err)
	if !ok {
		return Redirect{}, false
	}
	return Redirect{Addr: net.JoinHostPort(host, strconv.Itoa(port)), Once: once}, true
}

// Redirected parses a MOVED or ASK error from this server. It completes the address by the same rules as one in CLUSTER
// SLOTS.
func (n *Node) Redirected(err error) (Redirect, bool) {
	host, port, once, ok := redirection(err)
	if !ok {
		return Redirect{}, false
	}
	return Redirect{Addr: n.informant().locate(host, port), Once: once}, true
}

// redirection parses an error such as MOVED 3999 10.0.0.1:6381. Servers write IPv6 addresses without brackets.
func redirection(err error) (host string, port int, once, ok bool) {
	reply, isReply := errors.AsType[redis.Error](err)
	if !isReply || Classify(err) != Moved {
		return "", 0, false, false
	}
	words := strings.Fields(strings.TrimPrefix(reply.Error(), scriptError))
	if len(words) != 3 {
		return "", 0, false, false
	}
	host, portText, hasPort := strings.CutLast(words[2], ":")
	port, bad := strconv.Atoi(portText)
	validPort := bad == nil && 0 <= port && port <= 65535
	if !hasPort || !validPort {
		return "", 0, false, false
	}
	return strings.Trim(host, "[]"), port, words[0] == "ASK", true
}
