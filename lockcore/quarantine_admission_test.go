package lockcore_test

import (
	"errors"
	"testing"
	"time"

	"dlock/lockcore"
)

// runAfterRestart restarts node 0, and has a program take one lock and exit.
func (s *scene) runAfterRestart(ttl time.Duration) {
	s.is("the run before", s.acquire("job", lockcore.WithTTL(ttl)).Release(background), nil)
	s.exit()
	s.nodes[0].restart(nil)
	s.is("the run", s.acquire("job", lockcore.WithTTL(ttl)).Release(background), nil)
	s.exit()
}

func witnessesAgain(s *scene) bool {
	s.runAfterRestart(time.Hour)
	time.Sleep(time.Minute)
	s.nodes[2].site.crash()
	defer s.nodes[2].site.recover()
	return s.try("job") != nil
}

// Node 0 comes back with a marker that needed no more witnesses, and without a long lease.
func stillWitnessed(s *scene) bool {
	s.runAfterRestart(s.plan.ttl)
	old := s.nodes[0].save()
	time.Sleep(s.plan.ttl)
	s.is("the admission", s.try("other"), nil)
	time.Sleep(time.Second)
	s.acquireWithout(2, tenMinutes)
	s.exit()
	s.nodes[0].restart(old)
	s.nodes[1].site.crash()
	defer s.nodes[1].site.recover()
	return s.granted("job", 15*time.Second)
}

func TestANodeVotesOnTimeWithoutTheWitnessesThatItHasHad(t *testing.T) {
	t.Parallel()
	for _, ttl := range []time.Duration{lockcore.DefaultTTL, time.Hour} {
		playRestarts(t, 3, nil, func(s *scene) {
			s.runAfterRestart(ttl)
			s.nodes[2].site.crash()
			defer s.nodes[2].site.recover()
			err := s.process().Do(background, "job", noWork, lockcore.WithWait(2*time.Second))
			if few, ok := errors.AsType[*lockcore.NoQuorumError](err); !ok || few.LacksWitnesses() {
				t.Errorf("TTL %v, during the quarantine: %v", ttl, err)
			}
			s.is("a client that waits only for quarantines", s.try("job"), nil)
		})
	}
}
