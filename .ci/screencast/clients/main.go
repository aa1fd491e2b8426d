// Clients competes for plain Redlock locks until it is stopped, for the screenshot of the live view.
//
//	go run ./clients HOST:PORT...
//
// Each client connects from its own loopback address, acquires with SET key UUID NX EX, and releases with a script.
package main

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"log"
	mathrand "math/rand/v2"
	"net"
	"os"
	"time"
)

const release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"

// A workload is some clients that take turns at one lock.
type workload struct {
	key              string
	clients          int
	ttl, hold, pause time.Duration
}

var workloads = []workload{
	{"lock:stock:phone", 3, 10 * time.Second, 1600 * time.Millisecond, 200 * time.Millisecond},
	{"lock:invoices", 2, 10 * time.Second, 3 * time.Second, time.Second},
	{"lock:cron:daily", 2, 15 * time.Second, 6 * time.Second, 300 * time.Millisecond},
	{"lock:mail:digest", 1, 10 * time.Second, 4 * time.Second, 1500 * time.Millisecond},
	{"lock:reindex", 1, 30 * time.Second, 14 * time.Second, time.Second},
}

func main() {
	log.SetFlags(0)
	host := byte(11)
	for _, w := range workloads {
		for range w.clients {
			c, err := connect(net.IPv4(127, 0, 0, host), os.Args[1:])
			if err != nil {
				log.Fatal(err)
			}
			host++
			go c.work(w)
		}
	}
	select {}
}

// A client has a connection to each node.
type client []*bufio.ReadWriter

func connect(from net.IP, nodes []string) (c client, err error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: from}}
	for _, addr := range nodes {
		conn, err := dialer.Dial("tcp", addr)
		if err != nil {
			return nil, err
		}
		c = append(c, bufio.NewReadWriter(bufio.NewReader(conn), bufio.NewWriter(conn)))
	}
	return c, nil
}

// send sends an inline command to all nodes, and counts those that reply OK. One that is down does not.
func (c client) send(format string, args ...any) (granted int) {
	for _, node := range c {
		fmt.Fprintf(node, format+"\r\n", args...)
		_ = node.Flush()
		reply, _ := node.ReadString('\n')
		if reply == "+OK\r\n" {
			granted++
		}
	}
	return granted
}

func (c client) work(w workload) {
	for {
		token := newUUID()
		for c.send("SET %s %s NX EX %.0f", w.key, token, w.ttl.Seconds()) <= len(c)/2 {
			c.send("EVAL %q 1 %s %s", release, w.key, token)
			sleepAbout(70 * time.Millisecond)
		}
		sleepAbout(w.hold)
		c.send("EVAL %q 1 %s %s", release, w.key, token)
		sleepAbout(w.pause)
	}
}

func sleepAbout(d time.Duration) { time.Sleep(d*3/4 + mathrand.N(d/2)) }

func newUUID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // it never fails
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
