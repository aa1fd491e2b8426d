package node

import (
	"context"
	"errors"
	"net"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

// teardown is how long a canceled dial takes to return. Without it, the scheduler would decide whether
// a dial that is abandoned and one that begins at the same instant are both in flight.
const teardown = time.Microsecond

// droppingLink drops the first packet of each dial until back, and never repeats one.
type droppingLink struct {
	back      time.Time
	roundTrip time.Duration

	mu                         sync.Mutex
	inFlight, most, handshakes int
}

func (l *droppingLink) count(dials, handshakes int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.inFlight += dials
	l.most = max(l.most, l.inFlight)
	l.handshakes += handshakes
}

func (l *droppingLink) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	l.count(1, 0)
	defer l.count(-1, 0)
	var reply <-chan time.Time
	if !time.Now().Before(l.back) {
		reply = time.After(l.roundTrip)
	}
	select {
	case <-reply:
		httptrace.ContextClientTrace(ctx).ConnectDone(network, addr, nil)
	case <-ctx.Done():
		time.Sleep(teardown)
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}

	l.count(0, 1)
	time.Sleep(2 * l.roundTrip)
	conn, _ := net.Pipe()
	return conn, nil
}

func dialingNode(o Options) *Node {
	o.Timeout = time.Second
	o.DialTimeout = time.Second
	return newNode(target{topology: Single, addrs: []string{"server:6379"}}, o)
}

func always() bool { return true }

func TestDialsOverlapUntilOneConnects(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		outage, roundTrip time.Duration
		isCalm, hasTunnel bool
		connected         time.Duration // 0 for never
		mostInFlight      int
	}{
		"healthy":        {roundTrip: 80 * ms, connected: 80 * ms, mostInFlight: 1},
		"short outage":   {outage: 250 * ms, roundTrip: ms, connected: 301 * ms, mostInFlight: 4},
		"long outage":    {outage: 20050 * ms, roundTrip: ms, connected: 20101 * ms, mostInFlight: maxDials},
		"distant server": {outage: 20050 * ms, roundTrip: 310 * ms, connected: 20410 * ms, mostInFlight: maxDials},
		"very slow link": {roundTrip: 950 * ms, connected: 950 * ms, mostInFlight: maxDials},
		"no valid lease": {outage: 250 * ms, isCalm: true, mostInFlight: 1},
		"tunnel":         {outage: 250 * ms, hasTunnel: true, mostInFlight: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			link := &droppingLink{back: began.Add(c.outage), roundTrip: c.roundTrip}
			var o Options
			if c.hasTunnel {
				o.Via = link.dial
			}
			_, err := dialOverlapping(t.Context(), dialingNode(o), &redis.Options{Dialer: link.dial}, func() bool { return !c.isCalm })
			connected := time.Since(began) - 2*c.roundTrip
			synctest.Sleep(teardown)

			if link.most != c.mostInFlight || link.inFlight != 0 {
				t.Errorf("%s: at most %d dials in flight, and %d are left", name, link.most, link.inFlight)
			}
			if c.connected == 0 {
				if !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("%s: %v, want a timeout", name, err)
				}
			} else if err != nil || connected != c.connected || link.handshakes != 1 {
				t.Errorf("%s: %v, connected after %v, %d handshakes", name, err, connected, link.handshakes)
			}
		})
	}
}

func TestOnlyOneDialAsksTheSentinelsAtATime(t *testing.T) {
	const ms = time.Millisecond
	for lookup, want := range map[time.Duration]time.Duration{ms: 2102 * ms, 250 * ms: 2051 * ms, 2500 * ms: 2501 * ms} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			link := &droppingLink{back: began.Add(2020 * ms), roundTrip: ms}
			var sentinels droppingLink // only counts
			dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
				sentinels.count(1, 0)
				time.Sleep(lookup)
				sentinels.count(-1, 0)
				httptrace.ContextClientTrace(ctx).ConnectStart(network, addr)
				return link.dial(ctx, network, addr)
			}
			n := dialingNode(Options{})
			n.topology = Sentinel
			_, err := dialOverlapping(t.Context(), n, &redis.Options{Dialer: dial}, always)
			connected := time.Since(began) - 2*link.roundTrip
			synctest.Sleep(lookup + teardown) // for the other lookups, which heed no context

			if err != nil || connected != want || sentinels.most != 1 {
				t.Errorf("lookups of %v: %v, connected after %v, at most %d at a time", lookup, err, connected, sentinels.most)
			}
		})
	}
}

func TestARejectionEndsAllDials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		full := func(context.Context, string, string) (net.Conn, error) {
			time.Sleep(250 * time.Millisecond)
			return nil, farewell(tooManyClients)
		}
		_, err := dialOverlapping(t.Context(), dialingNode(Options{}), &redis.Options{Dialer: full}, always)
		if !IsFull(err) {
			t.Errorf("got %v", err)
		}
		time.Sleep(time.Second) // for the other dials, which heed no context
	})
}

// The first two dials connect on real sockets, and only then may either go on.
func TestOnlyOneDialOfANetDialerGoesOn(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	var dials, handshakes atomic.Int32
	var begun, connected sync.WaitGroup
	begun.Add(2)
	connected.Add(2)
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		if dials.Add(1) > 2 {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		begun.Done()
		begun.Wait()
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", listener.Addr().String())
		if err == nil && ctx.Err() == nil {
			handshakes.Add(1)
		}
		connected.Done()
		connected.Wait()
		return conn, err
	}

	n := dialingNode(Options{})
	n.timeout = time.Minute
	conn, err := dialOverlapping(t.Context(), n, &redis.Options{Dialer: dial}, always)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if handshakes.Load() != 1 {
		t.Errorf("%d handshakes", handshakes.Load())
	}
}
