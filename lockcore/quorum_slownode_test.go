package lockcore_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// The bubble's time is not the machine's, so the counts do not depend on the machine's speed.
func TestALaggardCostsNoMoreThanADeadNode(t *testing.T) {
	if labtest.UnderRace {
		t.Skip("the histories have laggards under the race detector; counting them takes a minute there")
	}
	if labtest.Quick() {
		t.Skip("the comparison needs hundreds of simulated grants; set DLOCK_LONG_TESTS=1")
	}
	t.Parallel()
	for name, wait := range map[string]time.Duration{"asking once": 0, "waiting": time.Second} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			grants := func(fault string) int64 {
				var grants atomic.Int64
				played(t, 5, 2*time.Second, func(t *testing.T, b *bubble) {
					var clients []*client
					for i := range 4 {
						c := b.actor(i)
						defer c.close()
						if fault == "slow" {
							c.links[0].latency = 40 * time.Millisecond
						}
						c.take("warm", time.Second).release()
						clients = append(clients, c)
					}
					switch site := b.net.sites[0]; fault {
					case "dead":
						site.crash()
					case "hung":
						site.hung.close()
						defer site.hung.open()
					}
					var all sync.WaitGroup
					// The counts vary with the random pauses. Among under 100 grants, chance alone reaches the limit below.
					end := time.Now().Add(2 * time.Second)
					for _, c := range clients {
						all.Go(func() {
							for time.Now().Before(end) {
								if k, err := c.locker.Acquire(background, "job", lockcore.WithWait(wait)); err == nil {
									grants.Add(1)
									_ = k.Release(background)
								}
								time.Sleep(b.net.upTo(30 * time.Millisecond))
							}
						})
					}
					all.Wait()
				})
				return grants.Load()
			}
			dead := grants("dead")
			for _, fault := range []string{"hung", "slow"} {
				if got := grants(fault); got < dead*7/10 {
					t.Errorf("%d grants with a %s node, %d with a dead node", got, fault, dead)
				}
			}
		})
	}
}

func TestEqualTicketsDoNotKeepEachOtherOut(t *testing.T) {
	played(t, 4, time.Minute, func(t *testing.T, b *bubble) {
		clients := []*client{b.actor(0), b.actor(1)}
		for i, c := range clients {
			defer c.close()
			c.links[i].latency, c.links[i+2].latency = 10*time.Millisecond, 10*time.Millisecond
			c.take("warm", time.Second).release()
		}
		time.Sleep(time.Second)
		var both sync.WaitGroup
		for _, c := range clients {
			both.Go(func() { // at the same moment, and each is first on two nodes
				k, err := c.locker.Acquire(background, "job", lockcore.WithWait(10*time.Second))
				if err == nil {
					err = k.Release(background)
				}
				if err != nil {
					t.Error(err)
				}
			})
		}
		both.Wait()
	})
}
