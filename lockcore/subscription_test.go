package lockcore_test

import (
	"sync"
	"testing"
	"time"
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
