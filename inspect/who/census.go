package who

import (
	"cmp"
	"context"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// census reads CLIENT LIST on all nodes of a Redlock. Unlike MONITOR, that is safe on all at once, and so shows which
// nodes a host did not use while it tried a lock on the traced one. It runs beside the samples, which a slow node must
// not delay.
type census struct {
	began, next time.Time
	done        chan struct{} // nil before the first; the other fields are the session's once it is closed
}

// peer is the clients of one host. dlock's own are apart, since most of those only inspect.
type peer struct {
	host    string
	isDlock bool
}

// listing is one node's CLIENT LIST, without the connections that cannot take a lock.
type listing struct {
	// active has the time of each peer's last command.
	active map[peer]time.Time
	// lasting has the connections that are too old to be those of a process which is still connecting, by address.
	lasting map[string]peer
	size    int
}

func parseListing(text string, now time.Time) *listing {
	const lastingAge = 2 // seconds
	l := &listing{active: make(map[peer]time.Time), lasting: make(map[string]peer)}
	for fields := range clientLines(text) {
		l.size++
		failsToLogIn := fields["user"] == "default" && (fields["cmd"] == "auth" || fields["cmd"] == "hello")
		isSample := fields["cmd"] == "wait" && strings.Contains(fields["flags"], "P")
		isReplica := fields["cmd"] == "replconf"
		if failsToLogIn || isSample || isReplica {
			continue
		}
		p := peer{host: unixClient, isDlock: fields["name"] == node.ClientName}
		addr, isIP := clientAddr(fields["addr"])
		if isIP {
			p.host = Client{Addr: addr}.Host()
		}
		idle, _ := strconv.ParseUint(fields["idle"], 10, 32) // a server that omits it shows no host as idle
		keepLatest(l.active, p, now.Add(-time.Duration(idle)*time.Second))
		age, _ := strconv.ParseUint(fields["age"], 10, 32)
		if isIP && age >= lastingAge {
			l.lasting[addr] = p
		}
	}
	return l
}

func keepLatest[K comparable](times map[K]time.Time, key K, at time.Time) {
	if at.After(times[key]) {
		times[key] = at
	}
}

// clientLines yields the fields of each line of CLIENT LIST. It reuses the map.
func clientLines(text string) func(yield func(fields map[string]string) bool) {
	return func(yield func(map[string]string) bool) {
		fields := make(map[string]string)
		for line := range strings.Lines(text) {
			clear(fields)
			for field := range strings.FieldsSeq(line) {
				name, value, _ := strings.Cut(field, "=")
				fields[name] = value
			}
			if !yield(fields) {
				return
			}
		}
	}
}

// clientAddr returns an address of CLIENT LIST as a trace has it.
func clientAddr(field string) (addr string, isIP bool) {
	parsed, err := netip.ParseAddrPort(field)
	if err != nil {
		return "", false
	}
	return netip.AddrPortFrom(parsed.Addr().WithZone(""), parsed.Port()).String(), true
}

func (c *census) wait() {
	if c.done != nil {
		<-c.done
	}
}

// startIfDue lists the clients of some nodes, less often the longer a run has lasted.
func (c *census) startIfDue(ctx context.Context, m *monitors, down nodeSet, log *tokenLog) {
	const shortestPause, longestPause = 500 * time.Millisecond, 15 * time.Second
	now := store.Now()
	if isOpen(c.done) || now.Before(c.next) {
		return
	}
	c.began = cmp.Or(c.began, now)
	done := make(chan struct{})
	c.done = done
	lists := m.listAll(ctx, down)
	go func() {
		defer close(done)
		listings := awaitListings(lists)
		log.addCensus(now, listings)
		pause := min(max(now.Sub(c.began)/4, shortestPause), longestPause)
		for _, l := range listings {
			if l != nil { // as in [server.listClients]
				pause = max(pause, time.Duration(l.size)*time.Millisecond)
			}
		}
		c.next = now.Add(pause)
	}()
}

// awaitListings returns nil for each node that was not listed.
func awaitListings(lists []*clientList) []*listing {
	listings := make([]*listing, len(lists))
	for i, list := range lists {
		if list == nil {
			continue
		}
		<-list.done
		if list.err == nil {
			listings[i] = parseListing(list.text, list.received)
		}
	}
	return listings
}
