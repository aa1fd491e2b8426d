package diagnosis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

const leftoverAdvice = "Its client may still be running."

func fiveNodeScene() *diagnosistest.Scene {
	s := redlockScene()
	s.Target.Quorum = 3
	for _, name := range []string{"n4", "n5"} {
		s.Target.Nodes = append(s.Target.Nodes, inspect.NodeStatus{Name: name, State: inspect.NodeUp})
	}
	return s
}

// addVoted adds a young hold with one letter for each node: H is the holder's token, a and b are other tokens, ? is a
// value that is no token, and - is free.
func addVoted(s *diagnosistest.Scene, key, votes string) *inspect.Lock {
	agree := strings.Count(votes, "H")
	a := inspect.Assessment{Hold: inspect.Status{Name: inspect.StatusHeld}}
	a.Age.Earliest = s.At.Add(-20 * time.Second)
	var flags []inspect.Flag
	if agree == s.Target.Quorum {
		a.Copies = inspect.CopiesDegraded
		a.Status = a.Copies.Status()
		flags = []inspect.Flag{inspect.Degraded}
	}
	l := s.Add(key, a)
	l.Flags = flags
	l.Votes = inspect.Votes{Need: s.Target.Quorum, Agree: agree, Of: len(votes)}
	held := l.Copies[0]
	l.Copies = nil
	for n, vote := range votes {
		c := inspect.Copy{Answer: inspect.AnswerOther, Token: string(vote), HasToken: vote != '?'}
		switch vote {
		case 'H':
			c = held
		case '-':
			c = inspect.Copy{Answer: inspect.AnswerFree}
		}
		c.Node = fmt.Sprint("n", n+1)
		l.Copies = append(l.Copies, c)
	}
	if strings.ContainsAny(votes, "ab?") {
		l.Findings = []inspect.Finding{{ID: evidence.FindingLeftover, Advice: leftoverAdvice}}
	}
	return l
}

func nodeWarnings(s *Survey) string { return string(text.Join(s.FaultyNodes(words.Voice{}), " ")) }

func TestTwoHoldersNeedRestartsThatCompleteOneTokensQuorum(t *testing.T) {
	const race = "as after a race"
	for name, c := range map[string]struct {
		votes, started string
		warning, note  string
	}{
		"one restart":  {"aaHHH", "n3", "n3 restarted 30s ago, and n1 and n2 store another", "!votes"},
		"two restarts": {"a-HHH", "n3 n4", "n3 restarted 30s ago, n4 restarted 30s ago, and n1 stores", "!votes"},
		"a spare vote": {"aHHHH", "n2 n3", "n2 restarted 30s ago, n3 restarted 30s ago, and n1 stores", "!votes"},

		"no restart":              {"aaHHH", "", "", race},
		"too few votes":           {"a-HHH", "n3", "", race},
		"two other tokens":        {"abHHH", "n3", "", race},
		"values without a token":  {"??HHH", "n3", "", race},
		"the loser's node":        {"aaHHH", "n1", "", race},
		"all started together":    {"aaHHH", "n1 n2 n3 n4 n5", "", race},
		"no other client's token": {"--HHH", "n3 n4 n5", "", "no cause was seen"},
	} {
		t.Run(name, func(t *testing.T) {
			scene := fiveNodeScene()
			l := addVoted(scene, "lock:a", c.votes)
			for node := range strings.FieldsSeq(c.started) {
				markStarted(scene, node, 30*time.Second)
			}
			for _, s := range []*Survey{surveyOf(scene, time.Minute), surveyOf(scene, time.Minute, asking("lock:a"))} {
				wantIn(t, string(s.RaceNote(words.Voice{})), c.note)
				if s.Count()+len(s.Degraded) > 0 {
					t.Errorf("%d problems, %d degraded locks", s.Count(), len(s.Degraded))
				}
				if (s.CountVoteProblems() > 0) != (c.warning != "") {
					t.Errorf("%d problems of votes", s.CountVoteProblems())
				}
				said := nodeWarnings(s)
				if s.Asked != nil {
					said = string(s.TwoHoldersWarning(l, words.Voice{}))
				}
				if c.warning == "" {
					wantIn(t, said, "!two holders")
				} else {
					wantIn(t, said, "lock:a may have two holders: "+c.warning, leftoverAdvice, "!same applies")
				}
			}
		})
	}
}

func TestTwoHoldersAreReportedOnlyForTheLocksOfTheAnswer(t *testing.T) {
	scene := fiveNodeScene()
	markStarted(scene, "n3", time.Minute)
	addVoted(scene, "lock:b", "aaHHH")
	addVoted(scene, "lock:a", "aaHHH")
	addVoted(scene, "lock:raced", "a-HHH")
	addVoted(scene, "setting", "aaHHH").Flags = []inspect.Flag{inspect.Data}

	all := surveyOf(scene, time.Minute)
	wantIn(t, nodeWarnings(all), "lock:a may have two holders", "The same applies to 1 other lock.")
	wantIn(t, string(all.RaceNote(words.Voice{})), "lock:raced is DEGRADED, with 3 of 5 votes", "!lock:a", "!lock:b")
	wantIn(t, nodeWarnings(surveyOf(scene, time.Minute, asking("lock:raced"))), "!two holders")
}

func TestTwoHoldersAreReportedForEachLockThatHasTheName(t *testing.T) {
	scene := fiveNodeScene()
	markStarted(scene, "n3", time.Minute)
	scene.Add("orders", inspect.Assessment{}).State = inspect.Expired
	for _, key := range []string{"lock:mail", "lock:orders:1", "lock:orders:2"} {
		addVoted(scene, key, "aaHHH")
	}
	s := surveyOf(scene, time.Minute, asking("orders")).ByName(func(string) time.Time { return time.Time{} })
	wantIn(t, nodeWarnings(s), "lock:orders:1 may have two holders", "The same applies to 1 other lock.")
}

func TestATokenThatAppearedAfterARestartIsNoSecondHolder(t *testing.T) {
	for name, c := range map[string]struct {
		absentAgo [2]time.Duration
		want      string
	}{
		"after it":            {[2]time.Duration{5 * time.Second, 5 * time.Second}, "!two holders"},
		"before it":           {[2]time.Duration{40 * time.Second, 40 * time.Second}, "two holders"},
		"at the same time":    {[2]time.Duration{30 * time.Second, 30 * time.Second}, "two holders"},
		"only one copy after": {[2]time.Duration{5 * time.Second, 40 * time.Second}, "two holders"},
	} {
		t.Run(name, func(t *testing.T) {
			scene := fiveNodeScene()
			markStarted(scene, "n3", 30*time.Second)
			l := addVoted(scene, "lock:a", "aaHHH")
			for i, ago := range c.absentAgo {
				l.Copies[i].AbsentAt = evidence.MomentOf(scene.At.Add(-ago))
			}
			wantIn(t, nodeWarnings(surveyOf(scene, time.Minute)), c.want)
		})
	}
}

func TestALockWithTwoHoldersIsListedOnce(t *testing.T) {
	scene := fiveNodeScene()
	markStarted(scene, "n3", 30*time.Second)
	l := addVoted(scene, "lock:a", "aaHHH")
	addVoted(scene, "lock:raced", "a-HHH")
	s := surveyOf(scene, time.Minute)
	s.Suspects = nil
	unlisted := s.UnlistedRivals()
	if len(unlisted) != 1 || unlisted[0].Lock != l || unlisted[0].Kind() != "unusual" {
		t.Fatalf("%+v", unlisted)
	}
	s.Suspects = []*Case{&unlisted[0]}
	if len(s.UnlistedRivals()) > 0 {
		t.Error("a suspect is listed again")
	}
}
