package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/who"
	"dlock/ui/internal/words"
)

// addMinority adds a lock of five nodes that only one stores.
func addMinority(s *scene, key string, node int, copies inspect.CopyVerdict) *inspect.Lock {
	votes := []byte("-----")
	votes[node-1] = 'H'
	voted := addVoted(s, key, string(votes))
	s.Locks = s.Locks[:len(s.Locks)-1]

	l := s.Add(key, inspect.Assessment{Status: copies.Status(), Hold: copies.Status(), Copies: copies})
	l.State = inspect.Partial
	l.Votes = voted.Votes
	l.Copies = voted.Copies
	l.Findings = []inspect.Finding{{ID: evidence.FindingPartial, Text: "One node has it.", Advice: "Let it expire."}}
	if copies == inspect.CopiesStray {
		l.Findings[0].Stray = true
	}
	return l
}

func TestAStrayCopyIsAProblemOnlyOnShardsOrWithoutAQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		stage     func(*scene, *Run)
		isProblem bool
	}{
		"alone": {func(*scene, *Run) {}, false},
		"on shards": {func(s *scene, _ *Run) {
			addMinority(s, "lock:b", 2, inspect.CopiesStray)
			addMinority(s, "lock:c", 3, inspect.CopiesStray)
		}, true},
		"its clients reach one node": {func(_ *scene, r *Run) {
			r.Reach.Skips = []who.Skip{{Keys: []string{"lock:a"}, Reached: []string{"n1"}, Missed: []string{"n2", "n3", "n4"}}}
		}, true},
		"a refused client tries no other node": {func(_ *scene, r *Run) { r.Reach.Confined = map[string]int{"lock:a": 1} }, true},
		"tokens follow each other on one node": {func(s *scene, _ *Run) { s.Locks[0].Copies[0].Change = inspect.HandedOver }, true},
	} {
		t.Run(name, func(t *testing.T) {
			scene := fiveNodeScene()
			addMinority(scene, "lock:a", 1, inspect.CopiesStray)
			run := Run{Began: now.Add(-time.Minute), Traced: time.Minute}
			c.stage(scene, &run)
			all := NewSurvey(scene.Snapshot, run, scene.Assess)
			run.Keys = []string{"lock:a"}
			one := NewSurvey(scene.Snapshot, run, scene.Assess)
			if (all.Count() > 0) != c.isProblem || (one.Count() > 0) != c.isProblem || one.Asked.Status.Name != inspect.StatusStray {
				t.Errorf("%d and %d problems, %s", all.Count(), one.Count(), one.Asked.Status)
			}

			answer := one.writer().Explain(*one.Asked)
			if c.isProblem {
				wantIn(t, string(answer.Sentence+all.StrayNote(words.Voice{})), "too few nodes for a quorum", "!STRAY")
				wantIn(t, fmt.Sprint(answer), "keeps out each client that tries no other node", "!Let it expire.")
				return
			}
			wantIn(t, fmt.Sprint(answer), "lock:a is STRAY", "Let it expire.", "!running")
			wantIn(t, string(all.StrayNote(words.Voice{})), "lock:a is STRAY")
		})
	}
}

func TestARestartIsNamedOnlyIfItCanExplainTheVotes(t *testing.T) {
	for name, c := range map[string]struct {
		started []string
		asked   string
		want    string
	}{
		"too few for a quorum": {[]string{"n2"}, "lock:a", "!restarted"},
		"enough":               {[]string{"n2", "n3"}, "lock:a", "n2 restarted 1m00s ago, and lacks 1 lock"},
		"of another lock":      {[]string{"n2", "n3"}, "lock:whole", "!restarted"},
	} {
		t.Run(name, func(t *testing.T) {
			scene := fiveNodeScene()
			addMinority(scene, "lock:a", 1, inspect.CopiesPartial)
			addVoted(scene, "lock:whole", "HHHHH")
			for _, node := range c.started {
				markStarted(scene, node, time.Minute)
			}
			wantIn(t, nodeWarnings(surveyOf(scene, time.Minute, asking(c.asked))), c.want)
		})
	}
}

func TestASplitNamesTheRestartsThatCompleteOneTokensQuorum(t *testing.T) {
	for node, want := range map[string]string{"n3": "n3 restarted 1m00s ago, and lacks 1 lock", "n1": "!restarted"} {
		scene := fiveNodeScene()
		l := addMinority(scene, "lock:a", 1, inspect.CopiesPartial)
		l.State = inspect.Split
		l.Owners = []inspect.Owner{
			{Token: "a", Votes: []string{"n1", "n2"}}, {Token: "b", Votes: []string{"n3"}},
			{Token: "c", Votes: []string{"n4"}}, {Token: "d", Votes: []string{"n5"}},
		}
		for n, token := range "aabcd" {
			l.Copies[n] = inspect.Copy{Node: l.Copies[n].Node, Answer: inspect.AnswerOther, Token: string(token), HasToken: true}
		}
		markStarted(scene, node, time.Minute)
		wantIn(t, nodeWarnings(surveyOf(scene, time.Minute, asking("lock:a"))), want)
	}
}

func TestACountOfLostCopiesIsALowerBoundWhileVotesAreUnread(t *testing.T) {
	scene := fiveNodeScene()
	addMinority(scene, "lock:a", 1, inspect.CopiesPartial)
	addVoted(scene, "lock:b", "HHHHH").Copies[1].Answer = inspect.AnswerPending
	markStarted(scene, "n2", time.Minute)
	markStarted(scene, "n3", time.Minute)
	wantIn(t, nodeWarnings(surveyOf(scene, time.Minute)),
		"n2 restarted 1m00s ago, and lacks at least 1 lock", "n3 restarted 1m00s ago, and lacks 1 lock")
}
