package who

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/store"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

const (
	// A sample lasts at most sampleTime. A server's budget holds burstBytes and refills by
	// refillRate bytes per second, which costs it about 2 % of a core.
	sampleTime, shortestSample = time.Second, 50 * time.Millisecond
	burstBytes, refillRate     = 2 << 20, DefaultBudget
	// The TTLs of up to maxActive locks that are held, or were used within activeTime, are read at
	// the start of each sample.
	maxActive, activeTime = 100, 15 * time.Second
	unixClient            = "unix socket"
)

// DefaultBudget is the least [Request.Budget].
const DefaultBudget = 100_000

// budget is a token bucket of MONITOR bytes.
type budget struct {
	spent float64 // as of at
	at    time.Time
	rate  float64 // bytes per second that the server is expected to send
	// raised is the user's rate of refill, if that is higher.
	raised float64
}

func (b *budget) refill() float64 { return max(refillRate, b.raised) }
func (b *budget) burst() float64  { return max(burstBytes, 2*b.raised) }

func (b *budget) left(now time.Time) float64 {
	return b.burst() - max(0, b.spent-b.refill()*now.Sub(b.at).Seconds())
}

func (b *budget) spend(bytes int64, now time.Time) {
	b.spent = b.burst() - b.left(now) + float64(bytes)
	b.at = now
}

// affords is how long a sample may be now, and full whether waiting would allow no longer one.
func (b *budget) affords(now time.Time) (d time.Duration, full bool) {
	left := b.left(now)
	if left >= max(b.rate, b.refill()/2)*sampleTime.Seconds() {
		return sampleTime, true
	}
	d = time.Duration(max(0, left) / max(b.rate, b.refill()) * float64(time.Second))
	if left >= b.burst() {
		return max(d, shortestSample), true
	}
	return d, false
}

// spares reports whether a sample may start that is to leave a share of the budget. Below that
// share samples use half of the refill, so that they do not stop while the rest is saved.
// Nothing is saved on a server that can be sampled for over half of the time.
func (b *budget) spares(share float64, now time.Time) bool {
	if b.rate < 2*b.refill() || b.left(now) >= share*b.burst() {
		return true
	}
	refilled := now.Sub(b.at).Seconds() * b.refill()
	return refilled/2 >= b.rate*sampleTime.Seconds()
}

// server is the sampling state of one Redis server.
type server struct {
	Server
	node *node.Node
	db   int
	// voter is the index of the session's node, and voterAddr that node's address.
	voter     int
	voterAddr string
	turn      *turn
	// monitors is the session's, and downVoters has its nodes that were down at the start of the round.
	monitors   *monitors
	downVoters nodeSet
	// isLeaving says that the trace moves to another node after the running sample.
	isLeaving bool

	budget  budget
	reserve float64 // see [Polled.keep]
	// unneeded says that other servers have all the requested keys.
	unneeded bool
	// sampledBefore is the part of TracedFor that was sampled for earlier requests.
	sampledBefore time.Duration

	connection
	guards
	knownExpiries
	pause pause
	// next is the stream's first sample that has not been replayed, or nil. readings were taken since it began.
	next     *sample
	readings map[string]trace.Reading
	recent   *Recent   // the session's
	polled   *Polled   // likewise
	tokens   *tokenLog // likewise, or nil

	replay    *trace.Replay
	incidents trace.IncidentReader
	// replayed has the replay's locks that were used recently or are wanted, by key.
	replayed map[string]trace.Lock
	wanted   func() (keys []string)
	stats    trace.Stats // as of the last sample
	// offset is the server's clock minus ours. timed says that TIME gave it.
	offset time.Duration
	timed  bool
	// active has the keys to read at the start of the next sample, the most important first.
	active []string
	// While a slot migrates, moved has the address of the server that already has a key, and that
	// server's imported has the key.
	moved    map[string]string
	imported map[string]bool
	// The last sample lasted from began to sampled, by the server's clock. gapRead is the last reading
	// after a sample, by ours.
	began, sampled, gapRead time.Time
	gapReadings             map[string]trace.Reading // see [server.withoutSameHolds]

	clients   map[string]Client // by address, as of clientsAt
	clientsAt time.Time
	blocked   []string // the addresses of those in BLPOP

	onSample func(output string) // that of the session, or nil
}

func (s *server) index() {
	s.replayed = s.replay.RecentLocks(s.db, MaxPatience, s.wanted())
}

// isContinuous reports whether the running sample continues samples that have left no gap for as long
// as waiters take to retry.
func (s *server) isContinuous() bool {
	const longestRetryPause = 2 * time.Second
	return s.next != nil && s.Err == nil && s.sampled.Sub(s.tracedSince) >= longestRetryPause
}

// isAbandoned reports whether the trace is to move to another node, which each timeout on this one would delay.
func (s *server) isAbandoned() bool { return s.polled.isDownVoter(s.Addr) }

func (s *server) setOffset(d time.Duration) {
	s.offset = d
	s.replay.SetOffset(d)
}

var errReplica = &Refusal{Unsupported, "it is a replica; use its primary", ", to which clients send their commands"}

func monitorError(err error) error {
	staged, ok := errors.AsType[*node.StageError](err)
	switch kind := node.Classify(err); {
	case !ok:
	case staged.Stage == "WAIT" && strings.Contains(staged.Err.Error(), "with replica instances"):
		// Behind a load balancer, the role was checked on another server.
		return errReplica
	case kind == node.Forbidden && staged.Stage == "MONITOR":
		return &Refusal{Denied, "the user is not allowed to run MONITOR",
			"; grant it with ACL SETUSER <user> " + Permissions}
	case kind == node.Forbidden:
		// Only the first denial is known. It may be that of a channel and not of the command, and
		// MONITOR is usually denied too.
		detail := " (the server denied a " + string(staged.Stage) + " that precedes MONITOR); " +
			"grant the permissions with ACL SETUSER <user> "
		return &Refusal{Denied, "the user is not allowed to trace", detail + Permissions}
	case kind == node.Refused && staged.Stage == node.Auth:
		return &Refusal{Unsupported, "the server rejects HELLO 3", ", which time-limited sampling requires"}
	case kind == node.Refused && staged.Stage == "MONITOR":
		return errNoMonitor
	case kind == node.Refused:
		return &Refusal{Unsupported, "the server does not support " + string(staged.Stage), ", which sampling requires"}
	}
	return errors.New(node.Explain(err))
}

// expiries reads the TTLs of keys between two readings of the server's clock. It leaves out those
// that it cannot read. PTTL does not count as a use of the key.
func (s *server) expiries(ctx context.Context, keys []string) map[string]trace.Reading {
	readings := make(map[string]trace.Reading)
	if len(keys) == 0 || s.isAbandoned() {
		return readings
	}

	pipe := s.node.Client().Pipeline()
	ttls := make([]*redis.DurationCmd, len(keys))
	before := pipe.Time(ctx)
	for i, key := range keys {
		if s.imported[key] {
			pipe.Do(ctx, "asking")
		}
		ttls[i] = pipe.PTTL(ctx, key)
	}
	after := pipe.Time(ctx)
	sent := store.Now()           // the offset is applied to times of this clock
	commands, _ := pipe.Exec(ctx) // each has its own error
	for _, c := range commands {
		if c.Name() != "pttl" && node.Classify(c.Err()) == node.Forbidden {
			s.ReadErr = fmt.Errorf("the user is not allowed to run %s; grant it with ACL SETUSER <user> +%s",
				strings.ToUpper(c.Name()), c.Name())
		}
	}

	timed := before.Err() == nil && after.Err() == nil
	if timed {
		s.timed = true
		s.setOffset(before.Val().Sub(sent.Add(store.Now().Sub(sent) / 2)))
	}

	for i, key := range keys {
		const missing = -2
		ttl, err := ttls[i].Result()
		if to, ok := s.node.Redirected(err); ok && to.Once {
			s.moved[key] = to.Addr
		} else if err == nil && timed {
			readings[key] = trace.Reading{
				DB:   s.node.DB(),
				Key:  key,
				From: before.Val(),
				To:   after.Val(),
				Free: ttl == missing,
				TTL:  ttl,
			}
		}
	}
	return readings
}

// listClients reads CLIENT LIST, which costs up to 6 ms per thousand connections, at most
// once per second and thousand connections.
func (s *server) listClients(ctx context.Context) {
	isRecent := store.Now().Sub(s.clientsAt) < time.Duration(len(s.clients))*time.Millisecond
	if isRecent || s.isAbandoned() || node.Classify(s.ClientsErr) == node.Forbidden {
		return
	}
	asked := store.Now()
	recordMonitors := s.monitors.expect(s.voter, true)
	text, err := s.node.Client().ClientList(ctx).Result()
	recordMonitors(text, err)
	s.ClientsErr = err
	if err == nil {
		s.clients, s.blocked = parseClients(text, asked)
		s.clientsAt = asked
	}
}

func parseClients(text string, now time.Time) (clients map[string]Client, blocked []string) {
	clients = make(map[string]Client)
	for fields := range clientLines(text) {
		addr, isIP := clientAddr(fields["addr"])
		if !isIP {
			continue
		}
		c := Client{
			Addr: addr, User: strings.Clone(fields["user"]), Name: strings.Clone(fields["name"]),
			Library: strings.Clone(fields["lib-name"]), Connection: Open,
		}
		if age, err := strconv.ParseUint(fields["age"], 10, 32); err == nil {
			c.Connected = now.Add(-time.Duration(age) * time.Second)
		}
		clients[addr] = c
		if fields["cmd"] == "blpop" && strings.HasPrefix(fields["flags"], "b") {
			blocked = append(blocked, addr)
		}
	}
	return clients, blocked
}

// describe completes a client that was seen at a time. known is the client as last reported.
func (s *server) describe(addr string, seen time.Time, known Client) Client {
	if c, listed := s.clients[addr]; listed && s.ClientsErr == nil {
		return c
	}
	known.Addr = addr
	known.Connection = Unchecked
	if addr != unixClient && s.ClientsErr == nil && s.clientsAt.After(seen) {
		known.Connection = Closed
	}
	return known
}

// sleep waits, or returns early with the context's error.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
