package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/words"
)

func findingOnN3(id string, severity inspect.Severity) func(*scene) {
	f := inspect.NodeFinding{Finding: inspect.Finding{ID: id, Severity: severity}, Nodes: []string{"n3"}}
	return func(s *scene) { s.Findings = append(s.Findings, f) }
}

func otherTokenOnN3(lacksTTL bool) func(*scene) {
	return func(s *scene) {
		s.Locks[0].Copies[2].Answer = inspect.AnswerOther
		s.Locks[0].Copies[2].Expiry.Never = lacksTTL
	}
}

func addManyWithoutN3(s *scene) {
	for _, key := range []string{"lock:b", "lock:c", "lock:d", "lock:e"} {
		addWithoutN3(s, key, inspect.Assessment{})
	}
}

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

		"rejected writes":       {findingOnN3(evidence.FindingOutOfMemory, inspect.High), true},
		"a failover":            {findingOnN3(evidence.FindingFailover, inspect.Medium), true},
		"no persistence":        {findingOnN3(evidence.FindingNoPersistence, inspect.Medium), false},
		"the loser's vote":      {otherTokenOnN3(false), false},
		"a token without a TTL": {otherTokenOnN3(true), true},
		"no lock on one node":   {addManyWithoutN3, true},
		"races among other holds": {func(s *scene) {
			addManyWithoutN3(s)
			s.Locks[1].Copies[2].Answer = inspect.AnswerHeld
		}, false},
	} {
		scene := redlockScene()
		addWithoutN3(scene, "lock:a", inspect.Assessment{})
		c.stage(scene)
		for _, s := range []*Survey{surveyOf(scene, time.Minute), surveyOf(scene, time.Minute, asking("lock:a"))} {
			note := string(s.RaceNote(words.Voice{}))
			if (len(s.Degraded) > 0) != c.alarms || (note == "") != c.alarms {
				t.Errorf("%s: %d degraded locks, note %q", name, len(s.Degraded), note)
			}
		}
	}
}

func TestARaceIsMentionedOnlyIfAnotherClientHasAVote(t *testing.T) {
	s := redlockScene()
	addWithoutN3(s, "lock:a", inspect.Assessment{})
	wantIn(t, string(surveyOf(s, time.Minute).RaceNote(words.Voice{})), "2 of 3 votes", "no cause was seen", "!race")
	otherTokenOnN3(false)(s)
	wantIn(t, string(surveyOf(s, time.Minute).RaceNote(words.Voice{})), "as after a race")
}
