package lockcore

import (
	"context"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

// scriptedPeer replies to SUBSCRIBE and PING with fixed bytes, as a proxy might.
type scriptedPeer struct {
	subscribe, ping string
	closesAfter     string // a command
	acceptsOnce     bool
}

func (p scriptedPeer) serve(conn net.Conn) {
	defer conn.Close()
	request := make([]byte, 1024)
	for {
		n, err := conn.Read(request)
		if err != nil {
			return
		}
		command := strings.Fields(string(request[:n]))[2]
		reply := "-ERR unknown command\r\n"
		switch command {
		case "subscribe":
			reply = p.subscribe
		case "ping":
			reply = p.ping
		}
		if _, err := io.WriteString(conn, reply); err != nil || command == p.closesAfter {
			return
		}
	}
}

// listenFor returns the number of dials, and whether the subscription counted as confirmed in the end.
func (p scriptedPeer) listenFor(ctx context.Context, d time.Duration) (dialCount int, isSubscribed bool) {
	var dials atomic.Int32
	dial := func(context.Context, string, string) (net.Conn, error) {
		// The limit ends a loop without pauses, in which fake time would stand still.
		n := dials.Add(1)
		if n > 1000 || p.acceptsOnce && n > 1 {
			return nil, io.ErrClosedPipe
		}
		client, server := net.Pipe()
		go p.serve(server)
		return client, nil
	}
	client := redis.NewClient(&redis.Options{
		Addr: "127.0.0.1:1", Dialer: dial, Protocol: 2, DisableIdentity: true, DialerRetries: 1,
	})
	defer client.Close()

	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	pause := func(ctx context.Context, _ time.Duration) error {
		time.Sleep(resubscribePause)
		return ctx.Err()
	}
	s := subscription{server: client, channel: "c", pingTimeout: minPingTimeout, awaitRedial: pause}
	for delivered := range s.deliveries(ctx) {
		if ctx.Err() == nil {
			isSubscribed = delivered.subscribed
		}
	}
	return int(dials.Load()), isSubscribed
}

func TestASubscriptionPacesItsDialsAndReportsItsEnd(t *testing.T) {
	const (
		confirmation = "*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n"
		rejection    = "-ERR unsupported\r\n"
		pauses       = 100
	)
	for name, c := range map[string]struct {
		peer     scriptedPeer
		maxDials int
	}{
		"closes":              {scriptedPeer{closesAfter: "subscribe"}, pauses + 5},
		"rejects and closes":  {scriptedPeer{subscribe: rejection, closesAfter: "subscribe"}, pauses + 5},
		"confirms and closes": {scriptedPeer{subscribe: confirmation, closesAfter: "subscribe"}, 3*pauses/2 + 5},
		"goes down after two errors": {
			scriptedPeer{subscribe: confirmation, ping: rejection + rejection, closesAfter: "ping", acceptsOnce: true}, pauses,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dials, isSubscribed := c.peer.listenFor(t.Context(), pauses*resubscribePause+resubscribePause/2)
				if dials > c.maxDials {
					t.Errorf("%d dials, want at most %d", dials, c.maxDials)
				}
				if isSubscribed {
					t.Error("the subscription still counts as confirmed")
				}
			})
		})
	}
}
