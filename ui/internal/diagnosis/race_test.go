package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/words"
)

func TestABareQuorumIsAProblemOnlyIfANodeMayBeItsCause(t *testing.T) {
	lostVote := []inspect.Event{{Kind: inspect.LostNode, Token: diagnosistest.Token}}
	for name, c := range map[string]struct {
		stage  func(*scene)
		alarms bool
	}{
		"a race":      {func(*scene) {}, false},
		"a restart":   {func(s *scene) { markStarted(s, "n3", time.Minute) }, true},
		"an outage":   {func(s *scene) { s.Target.Nodes[2].State = inspect.NodeDown }, true},
		"a lost vote": {func(s *scene) { s.Locks[0].History = lostVote }, true},
	} {
		scene := redlockScene()
		addWithoutN3(scene, "lock:a", inspect.Assessment{})
		c.stage(scene)
		for _, s := range []*Survey{surveyOf(scene, time.Minute), surveyOf(scene, time.Minute, asking("lock:a"))} {
			note := string(s.RaceNote(words.Voice{}))
			if (len(s.Degraded) == 1) != c.alarms || (note == "") != c.alarms {
				t.Errorf("%s: %d degraded locks, note %q", name, len(s.Degraded), note)
			}
		}
	}
}
