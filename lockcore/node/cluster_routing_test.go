package node_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// network is a set of mock servers with scripted replies, at made-up addresses.
type network struct {
	t        *testing.T
	mu       sync.Mutex
	servers  map[string]string   // where each really listens
	dialed   map[string]bool     // every address that a client connected to
	received map[string][]string // commands by server, without those that set a connection up
}

func newNetwork(t *testing.T) *network {
	return &network{t: t, servers: make(map[string]string), dialed: make(map[string]bool), received: make(map[string][]string)}
}

// serve adds a server that replies with raw RESP. An empty reply closes the connection.
func (w *network) serve(addr string, answer func(words []string) string) {
	at := labtest.Answering(w.t, func(words []string) (string, bool) {
		switch strings.ToLower(words[0]) {
		case "hello":
			return "%0\r\n", true
		case "client":
			return "+OK\r\n", true
		case "command":
			return "*0\r\n", true
		case "cluster":
		default:
			w.mu.Lock()
			w.received[addr] = append(w.received[addr], strings.ToLower(words[0]))
			w.mu.Unlock()
		}
		reply := answer(words)
		return reply, reply != ""
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.servers[addr] = at
}

func (w *network) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	w.mu.Lock()
	w.dialed[addr] = true
	at, ok := w.servers[addr]
	w.mu.Unlock()
	if !ok {
		return nil, &net.OpError{Op: "dial", Err: errors.New("no such server")}
	}
	return new(net.Dialer).DialContext(ctx, network, at)
}

func (w *network) open(url string) *node.Node {
	n, err := node.Open(url, node.Options{Timeout: 5 * time.Second, DialTimeout: 5 * time.Second, Dialer: w.dial})
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = n.Close() })
	return n
}

// commands returns the commands that a server has received.
func (w *network) commands(addr string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.received[addr])
}

func (w *network) addresses() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var all []string
	for addr := range w.dialed {
		all = append(all, addr)
	}
	slices.Sort(all)
	return all
}

// slots returns a reply to CLUSTER SLOTS that divides the slots evenly among the servers, each given as host:port. The
// host "none" is sent as NULL.
func slots(servers ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "*%d\r\n", len(servers))
	for i, s := range servers {
		colon := strings.LastIndexByte(s, ':')
		host := strings.Trim(s[:colon], "[]") // servers write IPv6 addresses without brackets
		host = fmt.Sprintf("$%d\r\n%s", len(host), host)
		if s[:colon] == "none" {
			host = "$-1"
		}
		fmt.Fprintf(&b, "*3\r\n:%d\r\n:%d\r\n*3\r\n%s\r\n:%s\r\n$1\r\nx\r\n",
			i*node.SlotCount/len(servers), (i+1)*node.SlotCount/len(servers)-1, host, s[colon+1:])
	}
	return b.String()
}

// always replies to CLUSTER SLOTS with a fixed map, and to any other command with a fixed line.
func always(slots, reply string) func(words []string) string {
	return func(words []string) string {
		if strings.EqualFold(words[0], "cluster") {
			return slots
		}
		return reply
	}
}

const done = "$2\r\nok\r\n"

// script runs a script on a key. The key "bar" is in the first half of the slots, and "foo" in the second.
func script(n *node.Node, key string) error {
	return n.Client().Eval(context.Background(), "return 'ok'", []string{key}).Err()
}

// However a server writes an address, only the server that is meant gets a connection. Any other would be sent the
// password.
func TestAddressesThatServersTell(t *testing.T) {
	const asked, other = "10.0.0.5:7000", "10.0.0.5:7001"
	for _, c := range []struct{ name, own, others string }{
		{"addresses", "10.0.0.5:7000", "10.0.0.5:7001"},
		{"none", "none:7000", "none:7001"},
		{"empty", ":7000", ":7001"},
		{"loopback", "127.0.0.1:7000", "127.0.0.1:7001"},
	} {
		redirected := strings.TrimPrefix(c.others, "none")
		for _, code := range []string{"MOVED", "ASK"} {
			t.Run(c.name+" "+code, func(t *testing.T) {
				w := newNetwork(t)
				w.serve(asked, always(slots(c.own), fmt.Sprintf("-%s 5061 %s\r\n", code, redirected)))
				w.serve(other, always(slots(c.own), done))
				n := w.open("redis+cluster://:pw@" + asked)
				if err := script(n, "bar"); err != nil {
					t.Error(err)
				}
				pipe := n.Client().Pipeline()
				both := []*redis.Cmd{pipe.Eval(t.Context(), "x", []string{"bar"}), pipe.Eval(t.Context(), "x", []string{"foo"})}
				if _, err := pipe.Exec(t.Context()); err != nil || both[0].Val() != "ok" || both[1].Val() != "ok" {
					t.Errorf("%v: %v", err, both)
				}
				if got := w.commands(other); (code == "ASK") != slices.Contains(got, "asking") {
					t.Errorf("after %s it was sent %v", code, got)
				}
				// A command that go-redis routes may fail, but must not reach another address.
				_ = n.Client().Get(t.Context(), "bar").Err()
				if got := w.addresses(); !slices.Equal(got, []string{asked, other}) {
					t.Errorf("connected to %v", got)
				}
			})
		}
	}
}

// Commands that go-redis routes use the same slot map, although go-redis has its own rules for some addresses.
func TestTheClientHasTheSameMap(t *testing.T) {
	for _, addr := range []string{"10.0.0.5:7000", "127.0.0.2:7000", "[::1]:7000", "[2001:db8::1]:7000", "localhost:7000", "h:7000"} {
		w := newNetwork(t)
		w.serve(addr, always(slots(addr), done))
		client := w.open("redis+cluster://:pw@" + addr).Client().(*redis.ClusterClient)
		if got, err := client.Get(t.Context(), "bar").Result(); got != "ok" || err != nil {
			t.Errorf("%s: %q, %v", addr, got, err)
		}
		if err := client.ForEachMaster(t.Context(), func(_ context.Context, master *redis.Client) error {
			if got := master.Options().Addr; got != addr {
				t.Errorf("%s is called %s", addr, got)
			}
			return nil
		}); err != nil {
			t.Error(err)
		}
		if got := w.addresses(); !slices.Equal(got, []string{addr}) {
			t.Errorf("%s: connected to %v", addr, got)
		}
	}
}

// A slot that no server has is not routed: the script goes to no server at all.
func TestASlotWithoutAServer(t *testing.T) {
	half := strings.Replace(slots("10.0.0.5:7000"), ":16383", ":8191", 1)
	w := newNetwork(t)
	w.serve("10.0.0.5:7000", always(half, done))
	n := w.open("redis+cluster://10.0.0.5:7000")
	if err := script(n, "bar"); err != nil {
		t.Error(err)
	}
	if err := script(n, "foo"); node.Classify(err) != node.NotServing || !strings.Contains(err.Error(), "no cluster node currently serves") {
		t.Errorf("got %v", err)
	}
	if got := w.commands("10.0.0.5:7000"); len(got) != 1 {
		t.Errorf("it was sent %v", got)
	}

	w.serve("10.0.0.6:7000", always(slots("10.0.0.6:7000", "?:7001"), done))
	n = w.open("redis+cluster://10.0.0.6:7000")
	if err := script(n, "bar"); err != nil {
		t.Error(err)
	}
	if err := script(n, "foo"); !strings.Contains(fmt.Sprint(err), "cluster-announce-hostname") {
		t.Errorf("got %v", err)
	}
	if got := w.addresses(); !slices.Equal(got, []string{"10.0.0.5:7000", "10.0.0.6:7000"}) {
		t.Errorf("connected to %v", got)
	}
}

// A script whose reply was lost may have run, and is not sent again.
func TestALostAnswerIsNotAskedForAgain(t *testing.T) {
	w := newNetwork(t)
	w.serve("10.0.0.5:7000", always(slots("10.0.0.5:7000"), ""))
	n := w.open("redis+cluster://10.0.0.5:7000")
	err := script(n, "bar")
	if node.Classify(err) != node.Unreachable || node.ServerOf(err) != "10.0.0.5:7000" {
		t.Errorf("got %v", err)
	}
	if got := w.commands("10.0.0.5:7000"); len(got) != 1 {
		t.Errorf("it was sent %v", got)
	}
}

// A command ends with an error if the servers keep redirecting it to each other.
func TestServersThatSendUsAround(t *testing.T) {
	w := newNetwork(t)
	w.serve("10.0.0.5:7000", always(slots("10.0.0.5:7000"), "-MOVED 5061 10.0.0.6:7000\r\n"))
	w.serve("10.0.0.6:7000", always(slots("10.0.0.5:7000"), "-MOVED 5061 10.0.0.5:7000\r\n"))
	if err := script(w.open("redis+cluster://10.0.0.5:7000"), "bar"); !node.Classify(err).Transient() {
		t.Errorf("got %v", err)
	}
}

// While most servers agree on the slot map, it does not matter that a host in the URL is down, or that a cut-off server
// reports an old map.
func TestWhatMostServersTellCounts(t *testing.T) {
	w := newNetwork(t)
	const old, now = "10.0.0.1:1", "10.0.0.2:1"
	w.serve(old, always(slots(old), "-CLUSTERDOWN The cluster is down\r\n"))
	w.serve(now, always(slots(now), done))
	w.serve("10.0.0.3:1", always(slots(now), "-MOVED 5061 "+now+"\r\n"))
	n := w.open("redis+cluster://10.0.0.9:1,10.0.0.1:1,10.0.0.2:1,10.0.0.3:1")
	labtest.Eventually(t, "the script to be run where most say", func() bool { return script(n, "bar") == nil })
	all, err := n.Primaries(t.Context())
	if err != nil || len(all) != 1 || all[0].Addr != now {
		t.Errorf("%v, %v", all, err)
	}
}

// The slot map is read again when a server is gone or has become a replica. The servers of the old map are queried,
// since the URL's only host is the one that is gone.
func TestAServerThatIsNoPrimaryAnyMore(t *testing.T) {
	const first, second = "10.0.0.1:1", "10.0.0.2:1"
	replica := strings.Replace(slots(first), "*3\r\n:0\r\n", "*4\r\n:0\r\n", 1) + "*3\r\n$8\r\n10.0.0.2\r\n:1\r\n$1\r\ny\r\n"
	for name, refuse := range map[string]string{
		"gone":      "",
		"a replica": "-READONLY You can't write against a read only replica.\r\n",
		"cut off":   "-ERR Script attempted to execute a write command while the cluster is down and readonly\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			var mu sync.Mutex
			over := false
			w := newNetwork(t)
			w.serve(first, func(words []string) string {
				mu.Lock()
				defer mu.Unlock()
				if over {
					return always(slots(second), refuse)(words)
				}
				return always(replica, done)(words)
			})
			w.serve(second, func(words []string) string {
				mu.Lock()
				defer mu.Unlock()
				if over {
					return always(slots(second), done)(words)
				}
				return always(replica, "-MOVED 5061 "+first+"\r\n")(words)
			})
			n := w.open("redis+cluster://" + first)
			if err := script(n, "bar"); err != nil {
				t.Fatal(err)
			}
			shards, changed, err := n.Shards(t.Context())
			if err != nil || len(shards) != 1 || shards[0].Addr() != first {
				t.Fatalf("%v, %v", shards, err)
			}
			mu.Lock()
			over = true
			mu.Unlock()
			if refuse == "" {
				w.mu.Lock()
				delete(w.servers, first)
				w.mu.Unlock()
			}
			labtest.Eventually(t, "the script to be run by the other one", func() bool { return script(n, "bar") == nil })
			<-changed
			if s, err := n.ServerFor(t.Context(), "bar"); err != nil || s.Addr() != second {
				t.Errorf("%v, %v", s, err)
			}
		})
	}
}
