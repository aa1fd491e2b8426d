package lockcore_test

import (
	"testing"
	"time"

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
