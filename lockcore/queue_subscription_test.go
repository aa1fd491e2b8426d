package lockcore_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"
)

func TestHandOversResumeAfterASubscriptionFailed(t *testing.T) {
	for name, fail := range map[string]func(b *bubble, waiter *client){
		"died silently": func(_ *bubble, waiter *client) {
			waiter.take("warm", 0).release()
			time.Sleep(time.Second)
			waiter.links[0].kill()
		},
		"was refused": func(b *bubble, waiter *client) {
			var once sync.Once
			waiter.links[0].holdsUp = func(request []byte) bool {
				if isSubscribe(request) {
					once.Do(func() {
						b.nodes[0].redis.SetError("BUSY Redis is busy running a script")
						time.AfterFunc(10*time.Millisecond, func() { b.nodes[0].redis.SetError("") })
					})
				}
				return false
			}
			waiter.take("warm", 0).release()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			played(t, 1, time.Minute, func(t *testing.T, b *bubble) {
				holder, waiter := b.actor(0), b.actor(1)
				defer holder.close()
				defer waiter.close()
				fail(b, waiter)
				time.Sleep(replacedWithin)
				for range 5 {
					h := holder.take("job", 0)
					next := waiter.willTake("job")
					time.Sleep(3 * time.Second)
					start := time.Now()
					h.release()
					h = <-next
					if took := time.Since(start); took > 10*time.Millisecond {
						t.Errorf("the lock was found by polling, after %v", took)
					}
					h.release()
				}
			})
		})
	}
}

func TestAnIdleSubscriptionIsKept(t *testing.T) {
	played(t, 1, time.Minute, func(t *testing.T, b *bubble) {
		c := b.actor(0)
		defer c.close()
		c.take("warm", 0).release()
		time.Sleep(time.Second)
		before := b.nodes[0].redis.TotalConnectionCount()
		time.Sleep(time.Minute)
		if after := b.nodes[0].redis.TotalConnectionCount(); after != before {
			t.Errorf("%d new connections", after-before)
		}
	})
}

// An idle Locker pauses for seconds after an outage. A reply that it read only afterwards would
// pass for a sign of life of a connection that has died meanwhile.
func TestASubscriptionThatDiesAfterAnOutageIsReplacedInTime(t *testing.T) {
	for outage := 4 * time.Second; outage < 10*time.Second; outage += time.Second {
		t.Run(fmt.Sprint(outage), func(t *testing.T) {
			t.Parallel()
			played(t, 3, time.Minute, func(t *testing.T, b *bubble) {
				c, site := b.actor(0), b.nodes[0].site
				defer c.close()
				var requests atomic.Int32
				resubscribed := make(chan struct{})
				c.links[0].holdsUp = func(request []byte) bool {
					if !isSubscribe(request) {
						return false
					}
					switch requests.Add(1) {
					case 2: // the first after the outage
						site.cutAll()
					case 3:
						close(resubscribed)
					}
					return false
				}
				c.take("warm", 0).release()
				time.Sleep(time.Second)

				site.crash()
				time.Sleep(outage)
				site.recover()
				<-resubscribed
				time.Sleep(50 * time.Millisecond)
				c.dropSilently(0, nil)
			})
		})
	}
}

// Since Redis 7, a new user may not subscribe to any channel.
func TestARejectedSubscriptionKeepsItsConnection(t *testing.T) {
	played(t, 3, time.Minute, func(t *testing.T, b *bubble) {
		n := b.nodes[0]
		n.identify()
		c := b.actor(0)
		defer c.close()
		var rejected atomic.Int32
		n.intercept(func(peer *server.Peer, command string, _ ...string) bool {
			if command != "SUBSCRIBE" {
				return false
			}
			rejected.Add(1)
			peer.WriteError("NOPERM No permissions to access a channel")
			return true
		})
		c.take("warm", 0).release()
		time.Sleep(time.Second)
		before := n.redis.TotalConnectionCount()
		time.Sleep(time.Minute)
		if after := n.redis.TotalConnectionCount(); after != before {
			t.Errorf("%d new connections", after-before)
		}
		if got := rejected.Load(); got < 15 || got > 25 {
			t.Errorf("%d requests to subscribe in a minute, want about 20", got)
		}
	})
}
