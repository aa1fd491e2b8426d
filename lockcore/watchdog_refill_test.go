package lockcore_test

import (
	"testing"
	"time"

	"dlock/lockcore"
)

var rarelyRenewed = lockcore.WithTTL(3 * time.Minute)

func TestAHolderTakesANodeThatBecomesFree(t *testing.T) {
	t.Parallel()
	for _, queued := range []bool{false, true} {
		for _, occupied := range []time.Duration{400 * time.Millisecond, 2 * time.Second, 30 * time.Second} {
			playRestarts(t, 3, nil, func(s *scene) {
				s.leave(2, time.Hour)
				if queued {
					last := s.acquire("job")
					time.AfterFunc(time.Second, func() { s.is("the last release", last.Release(background), nil) })
				}
				k := s.acquire("job", rarelyRenewed)
				time.Sleep(occupied)
				s.nodes[2].redis.Del(k.Key())
				time.Sleep(min(occupied, 5*time.Second) + 200*time.Millisecond)
				if nodes := s.carrying(k); nodes != 3 || k.Renewals() > 1 {
					t.Errorf("queued: %v, occupied for %v: on %d nodes after %d renewals", queued, occupied, nodes, k.Renewals())
				}
				s.nodes[0].site.crash()
				s.is("a renewal with a node down", k.Extend(background), nil)
				s.is("the release", k.Release(background), nil)
			})
		}
	}
}

func TestALockThatHasEndedTakesNoFreeNode(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*scene, *lockcore.Lock){
		"released":       func(s *scene, k *lockcore.Lock) { s.is("the release", k.Release(background), nil) },
		"force-released": func(s *scene, k *lockcore.Lock) { s.evict(k, 0, 1) },
		"below a quorum": func(s *scene, k *lockcore.Lock) { s.evict(k, 0) },
	} {
		playRestarts(t, 3, nil, func(s *scene) {
			s.leave(2, time.Hour)
			k := s.acquire("job", rarelyRenewed)
			time.Sleep(time.Second)
			end(s, k)
			s.nodes[2].redis.Del(k.Key())
			time.Sleep(20 * time.Second)
			if got := s.stored(2, k.Key()); got != "" {
				t.Errorf("%s: the free node has %q", name, got)
			}
		})
	}
}
