package judge

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/lockcore/testdata/seedtest"
)

// assessTraced is the assessment of the last poll with the traced holds, as dlock why has it.
func (s *server) assessTraced() Assessment {
	l := s.last
	g := s.log.Group(l.ID.Key)
	l.Traced = new(Traced)
	for _, h := range s.log.History(l.ID.Key) {
		l.Traced.Holds = append(l.Traced.Holds, NewTracedHold(h, g))
	}
	return l.Assess(g, s.now)
}

func TestHostsThatTakeTurnsAreNoLeaderWheneverARunEnds(t *testing.T) {
	const ttl = 10 * time.Second
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	for range 5 {
		turn := time.Duration(2+random.IntN(14)) * 3 * time.Second
		s := newServer(t, true, true)
		s.tries(tick, ttl)
		s.terms(1, turn)
		s.afterTick = func() {
			a := s.assessTraced()
			if a.Conclusion == SeemsLeader || !a.JustReleased || a.Status.Problem() {
				t.Fatalf("turns of %v: %+v", turn, a)
			}
		}
		s.terms(2, turn)
	}
}

func TestANewLeaderIsOneAMinuteAfterTheRelease(t *testing.T) {
	const ttl = 10 * time.Second
	s := newServer(t, true, true)
	s.terms(1, 30*time.Second)
	token := uuid.NewString()
	s.attempt(1, token, ttl)
	s.tries(tick, ttl)
	s.leads(token, 63*time.Second)
	a := s.assessTraced()
	if a.Conclusion != SeemsLeader || a.JustReleased {
		t.Errorf("%+v", a)
	}
}
