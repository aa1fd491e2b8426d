package inspect

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// rareScans makes a pass over the keys of crowd take several polls, and allows
// 100 notifications a second.
var rareScans = Config{Interval: MinInterval, ScanBudget: 0.001}

// crowd adds enough other keys for a scan to take longer than a poll.
func crowd(t *testing.T, c *redis.Client) {
	t.Helper()
	pipe := c.Pipeline()
	for n := range 3000 {
		pipe.Set(t.Context(), fmt.Sprint("session:", n), "x", 0)
	}
	_, _ = pipe.Exec(t.Context()) // a shard rejects the keys of other shards
}

// trackers returns the lines of CLIENT LIST for connections that track keys.
func trackers(t *testing.T, c *redis.Client) (lines []string) {
	t.Helper()
	for line := range strings.Lines(c.ClientList(t.Context()).Val()) {
		_, flags, _ := strings.Cut(line, " flags=")
		flags, _, _ = strings.Cut(flags, " ")
		if strings.Contains(flags, "t") {
			lines = append(lines, line)
		}
	}
	return lines
}

func (w *watching) untilTracking() Snapshot {
	w.t.Helper()
	return w.until("tracking after a scan", func(s Snapshot) bool { return s.Scan.Tracking && s.Scan.Passes > 0 })
}

func (w *watching) untilUntracked(why string) Snapshot {
	w.t.Helper()
	return w.until("a scan's age, and that "+why, func(s Snapshot) bool {
		return strings.Contains(s.Scan.Untracked, why) && !s.Scan.AsOf.IsZero() && s.Scan.Misses > 0
	})
}

// hiddenFromScans opens nodes on whose connections SCAN matches no lock, so that only
// tracking can find one.
func hiddenFromScans(t *testing.T, urls ...string) []*node.Node {
	return open(t, urls, node.Options{ReadOnly: true, Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		return blindConn{conn}, err
	}})
}

type blindConn struct{ net.Conn }

func (c blindConn) Write(b []byte) (int, error) {
	return c.Conn.Write([]byte(strings.ReplaceAll(string(b), "\r\nlock:*\r\n", "\r\nnone:*\r\n")))
}

func TestTrackingFindsNewLocks(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 3, Config{})
	for _, c := range f.clients {
		crowd(t, c)
	}
	w := watchOf(t, New(hiddenFromScans(t, f.lab.URLs()...), rareScans))
	w.untilTracking()
	labtest.Eventually(t, "one subscribed connection that tracks", func() bool {
		lines := trackers(t, f.clients[0])
		return len(lines) == 1 && strings.Contains(lines[0], " sub=1 ")
	})
	// Neither a flush nor a key of another database is a lock, or ends tracking.
	other := redis.NewClient(&redis.Options{Addr: f.nodes[0].Addr(), DB: 1})
	defer func() { _ = other.Close() }()
	other.FlushDB(t.Context())
	other.Set(t.Context(), "lock:elsewhere", "a", time.Minute)
	other.Set(t.Context(), "lock:fence:elsewhere", "7", time.Minute)
	f.set("lock:new", "a", time.Minute, 1, 2, 3)
	s := w.until("the new lock", func(s Snapshot) bool { return len(s.Locks) > 0 && s.Locks[0].Votes.Agree == 3 })
	if len(s.Locks) != 1 || s.Locks[0].ID.Key != "lock:new" || !s.Scan.Tracking {
		t.Errorf("%+v, %+v", s.Locks, s.Scan)
	}
}

func TestTrackingBehindSentinelsAndOnShards(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(t *testing.T) labtest.Deployment{
		"sentinel": func(t *testing.T) labtest.Deployment { return labtest.StartSentinel(t) },
		"cluster":  func(t *testing.T) labtest.Deployment { return labtest.StartCluster(t, 3) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := start(t)
			writer := open(t, []string{d.URL}, node.Options{})[0]
			primaries, err := writer.Primaries(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range primaries {
				crowd(t, labtest.ClientAt(t, p.Addr))
			}
			w := watchOf(t, New(hiddenFromScans(t, d.URL), rareScans))
			w.untilTracking()
			for n := range 10 {
				if err := writer.Client().Set(t.Context(), fmt.Sprint("lock:", n), "a", time.Minute).Err(); err != nil {
					t.Fatal(err)
				}
			}
			w.until("ten locks", func(s Snapshot) bool { return len(s.Locks) == 10 })
		})
	}
}

func TestNoTrackingOfASmallKeyspace(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Interval: MinInterval, ScanBudget: 1})
	s := f.watch().until("three scans", func(s Snapshot) bool { return s.Scan.Passes >= 3 })
	if s.Scan.Tracking || len(trackers(t, f.clients[0])) > 0 {
		t.Errorf("%+v", s.Scan)
	}
}

func TestTrackingEndsWhereItCouldHarm(t *testing.T) {
	t.Parallel()
	for why, cause := range map[string]func(f *field){
		"suspended": func(f *field) { f.Suspend() },
		"maxmemory": func(f *field) {
			f.exec(1, "config", "set", "maxmemory", "32mb")
			f.Refresh()
		},
		"scan budget": func(f *field) {
			const flood = "for n = 1, 2000 do redis.call('set', 'lock:' .. n, 'a') redis.call('del', 'lock:' .. n) end return 0"
			f.exec(1, "eval", flood, 0)
		},
	} {
		t.Run(why, func(t *testing.T) {
			t.Parallel()
			f := newField(t, lab.Process, 1, rareScans)
			crowd(t, f.clients[0])
			w := f.watch()
			w.untilTracking()
			cause(f)
			w.until("that tracking is off", func(s Snapshot) bool { return !s.Scan.Tracking && strings.Contains(s.Scan.Untracked, why) })
			// The Watch waits for its reader, so it cannot connect again meanwhile.
			labtest.Eventually(t, "the connection is closed", func() bool { return len(trackers(t, f.clients[0])) == 0 })
			f.exec(1, "config", "set", "maxmemory", "0")
			f.Refresh()
			w.untilTracking()
		})
	}
}

func TestWithoutTrackingTheScanHasAnAge(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{})
	crowd(t, f.clients[0])
	as := func(user string, rules ...any) []*node.Node {
		f.exec(1, append([]any{"acl", "setuser", user, "on", ">pw", "~*", "resetchannels", "+scan", "+pttl", "+info"}, rules...)...)
		return open(t, []string{"redis://" + user + ":pw@" + f.nodes[0].Addr()}, node.Options{ReadOnly: true})
	}
	watchOf(t, New(as("plain", "+wait"), rareScans)).untilUntracked("rejects CLIENT TRACKING")
	watchOf(t, New(as("unlimited", "+client|tracking"), rareScans)).untilUntracked("rejects WAIT")
	suffix := rareScans
	suffix.Match = []string{"*.lck"}
	watchOf(t, New(f.nodes, suffix)).untilUntracked("no fixed prefix")
	labtest.Eventually(t, "no connection tracks", func() bool { return len(trackers(t, f.clients[0])) == 0 })
	watchOf(t, New(as("least", "+client|tracking", "+wait"), rareScans)).untilTracking()
}

func TestNoKeyspaceSubscriptionNearMaxmemory(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Interval: MinInterval})
	f.exec(1, "config", "set", "notify-keyspace-events", "KA")
	f.set("lock:a", "a", time.Hour, 1)
	w := f.watch()
	subscribed := func() bool { return f.clients[0].PubSubNumPat(t.Context()).Val() > 0 }
	w.until("a subscription", func(Snapshot) bool { return subscribed() })
	f.exec(1, "config", "set", "maxmemory", "32mb")
	f.Refresh()
	w.until("no subscription", func(Snapshot) bool { return !subscribed() })
}

// stallingConn stops reading while its gate is locked, once it has subscribed.
type stallingConn struct {
	net.Conn
	gate       *sync.RWMutex
	subscribed bool
}

func (c *stallingConn) Write(b []byte) (int, error) {
	c.subscribed = c.subscribed || strings.Contains(string(b), "SUBSCRIBE")
	return c.Conn.Write(b)
}

func (c *stallingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.subscribed {
		c.gate.RLock()
		defer c.gate.RUnlock()
	}
	return n, err
}

// A process that is stopped by SIGSTOP or cut off cannot close its connection. The server stops sending.
func TestAStalledTrackerLeavesAKnownGap(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{})
	c := f.clients[0]
	crowd(t, c)
	var gate sync.RWMutex
	nodes := open(t, f.lab.URLs(), node.Options{ReadOnly: true, Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		return &stallingConn{Conn: conn, gate: &gate}, err
	}})
	var ahead atomic.Int64
	w := watchOf(t, onRedis(nodes, rareScans, func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }))
	w.untilTracking()

	gate.Lock()
	resume := sync.OnceFunc(gate.Unlock)
	defer resume()
	labtest.Eventually(t, "the last lease ends", func() bool { return c.InfoMap(t.Context(), "clients").Item("Clients", "blocked_clients") == "0" })
	f.set("lock:missed", "a", 24*time.Hour, 1)
	resume()
	w.until("that locks may be missing", func(s Snapshot) bool { return !s.Scan.AsOf.IsZero() })
	ahead.Add(int64(time.Hour)) // the next scan is due after a thousand times the duration of the first
	w.untilLock("the lock that was not reported", "lock:missed", func(l Lock) bool { return l.State == Held })
}

func TestSecondWatchBeginsWithTheLocksOfTheFirst(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{})
	crowd(t, f.clients[0])
	i := New(hiddenFromScans(t, f.lab.URLs()...), rareScans)
	t.Run("first", func(t *testing.T) {
		w := watchOf(t, i)
		w.untilTracking()
		f.set("lock:stays", "a", time.Hour, 1)
		f.set("lock:goes", "a", time.Hour, 1)
		w.until("both locks", func(s Snapshot) bool { return len(s.Locks) == 2 })
	})
	f.del("lock:goes", 1)
	if s := watchOf(t, i).until("a lock", func(s Snapshot) bool { return len(s.Locks) > 0 }); len(s.Locks) != 1 || s.Locks[0].ID.Key != "lock:stays" {
		t.Errorf("%+v", s.Locks)
	}
}
