package lockcore_test

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/lockcore"
)

var trusting = lockcore.WithTrustedRestarts()

func TestARestartWhileANodeIsDown(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		option         lockcore.Option
		empty, granted bool
	}{
		"by default":       {},
		"trusted":          {option: trusting, granted: true},
		"trusted, emptied": {option: trusting, empty: true},
	} {
		playRestarts(t, 3, c.option, func(s *scene) {
			before := s.run(s.process())
			s.untilFree("job")
			s.nodes[2].site.crash()
			if c.empty {
				s.forget(0)
			} else {
				s.nodes[0].restart(s.nodes[0].save())
			}
			k, err := s.process().Acquire(background, "job", lockcore.WithWait(20*time.Second))
			if (err == nil) != c.granted || err == nil && k.Fence() <= before {
				t.Errorf("%s: %v", name, err)
			}
			s.is("the release", k.Release(background), nil)
			s.exit()
			time.Sleep(2 * time.Minute)
			s.nodes[1].tick()
			if c.granted && s.nodes[1].redis.Exists(jobCounter) {
				t.Errorf("%s: the counter stays", name)
			}
		})
	}
}

// The price of the option: a node that has lost a grant elects a second holder, with a larger fencing token.
func TestATrustedRestartThatLosesAGrant(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, trusting, func(s *scene) {
		old := s.nodes[0].save()
		first := s.acquireWithout(2)
		s.nodes[0].restart(old)
		second, err := s.process().TryAcquire(background, "job")
		if err != nil || !first.Valid() || second.Fence() <= first.Fence() {
			t.Errorf("the second client: %v", err)
		}
	})
}

func TestTrustedRestartsAreNoOptionOfOneGrant(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		if err := s.process().Do(background, "job", noWork, trusting); err == nil {
			t.Error("the option was accepted")
		}
	})
}

func TestTheFirstClientAfterARestartDecidesForAll(t *testing.T) {
	t.Parallel()
	for _, trustingFirst := range []bool{true, false} {
		playRestarts(t, 3, nil, func(s *scene) {
			s.nodes[2].site.crash()
			s.nodes[0].restart(s.nodes[0].save())
			for _, trusts := range []bool{trustingFirst, !trustingFirst} {
				s.plan.mutation = nil
				if trusts {
					s.plan.mutation = trusting
				}
				if got := s.granted("job", 20*time.Second); got != trustingFirst {
					t.Errorf("the first client trusts: %v, this one: %v, granted: %v", trustingFirst, trusts, got)
				}
			}
		})
	}
}

func TestATrustedRestartEndsNoQuarantine(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, trusting, func(s *scene) {
		s.nodes[2].site.crash()
		s.forget(0)
		for range 2 {
			if s.granted("job", 20*time.Second) {
				t.Error("an emptied node votes without witnesses")
			}
			s.nodes[0].restart(s.nodes[0].save())
		}
	})
}

func TestABorrowedClientRecordsATrustedRestart(t *testing.T) {
	t.Parallel()
	d := deploy(t, lab.Process, 3)
	d.do([]int{0, 1, 2}, "SET", "lock:node", "0 1 earlier")
	d.kill(2)
	clients := d.programClients(t, redis.Options{})
	l, err := lockcore.FromClients(clients, trusting, lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(10*time.Second))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	d.acquire(l, "job")
	for i, c := range clients[:2] {
		m, ok := lockcore.ParseMarker(c.Get(background, "lock:node").Val())
		if !ok || !m.Until.IsZero() || m.Run == "earlier" {
			t.Errorf("node %d has the marker %+v", i, m)
		}
	}
	d.acquire(borrowing(t, clients...), "other")
}
