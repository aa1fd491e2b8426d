package diagnosis

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/words"
)

// releasedRedlock has a free lock whose holds seem to end normally.
func releasedRedlock() (*diagnosistest.Scene, func(*Run)) {
	scene := redlockScene()
	l := scene.Add("lock:a", inspect.Assessment{
		Status: inspect.Status{Name: inspect.StatusReleased}, Conclusion: inspect.SeemsHealthy,
	})
	l.State = inspect.Expired
	l.Owners = nil
	return scene, func(r *Run) {
		r.Samples = map[string]who.Lock{"lock:a": {Acquisitions: 5}}
		for _, n := range scene.Target.Nodes {
			r.Reach.Nodes = append(r.Reach.Nodes, who.SampledNode{Name: n.Name, TracedFor: r.Traced})
		}
	}
}

func skipping(reached, missed string, others ...string) func(*Run) {
	return func(r *Run) {
		r.Reach.Skips = append(r.Reach.Skips, who.Skip{
			Keys: []string{"lock:a"}, Hosts: []string{"10.0.0.7"}, OtherHosts: others,
			Reached: strings.Fields(reached), Missed: strings.Fields(missed),
		})
		r.Reach.OnQuorum = map[string]bool{"lock:a": len(strings.Fields(reached)) > 1}
	}
}

func answerAboutAsked(s *Survey) string {
	answer := s.writer().Explain(*s.Asked)
	return string(answer.Sentence) + " " + flat(answer.Steps...)
}

func TestAClientThatNeedsAFailedNodeIsASuspect(t *testing.T) {
	scene, traced := releasedRedlock()
	scene.Target.Nodes[1].State = inspect.NodeDown
	s := surveyOf(scene, time.Minute, traced, skipping("n1", "n3"), asking("lock:a"))
	wantIn(t, answerAboutAsked(s), "reaches n1, but not n3", "a node that is down", "!One more failure")
	if len(s.Suspects) != 1 || s.IsComplete() {
		t.Errorf("%d suspects; complete: %t", len(s.Suspects), s.IsComplete())
	}
}

func TestClientsThatSkipNodesMakeALockASuspectAtMost(t *testing.T) {
	firstQuorum := func(r *Run) {
		skipping("n1 n2", "n3")(r)
		r.Reach.Skips[0].MayStopAtQuorum = true
	}
	for name, c := range map[string]struct {
		skip      func(*Run)
		isSuspect bool
		want      []string
	}{
		"one node": {skipping("n1", "n2 n3"), true, []string{
			"too few nodes", "10.0.0.7 reaches n1, but not n2 and n3", "acquired nothing", "its login", "plain lock on n1", "!healthy",
		}},
		"a quorum":          {skipping("n2 n3", "n1"), false, []string{"not tried on all nodes", "One more failure", "!at once", "!looks the same"}},
		"the first quorum":  {firstQuorum, false, []string{"not tried on all nodes", "stops at a quorum looks the same"}},
		"different nodes":   {skipping("n2 n3", "n1", "10.0.0.8"), true, []string{"different nodes", "10.0.0.8", "at once", "!healthy"}},
		"one node, and all": {skipping("n3", "n1 n2", "10.0.0.8"), true, []string{"acquired nothing", "at once", "!and works"}},
		"one node untraced": {skipping("n1", "n3"), false, []string{"reaches n1, but not n3", "unless it also reaches", "!One more failure", "!healthy"}},
	} {
		t.Run(name, func(t *testing.T) {
			scene, traced := releasedRedlock()
			scene.Add("lock:0", inspect.Assessment{Conclusion: inspect.SeemsSuspect, LacksTTL: true})
			all := surveyOf(scene, time.Minute, traced, c.skip)
			wantIn(t, nodeWarnings(all), c.want...)
			if isFirst := all.Suspects[0].Lock.ID.Key == "lock:a"; isFirst != c.isSuspect {
				t.Errorf("it is the first suspect: %t", isFirst)
			}

			one := surveyOf(scene, time.Minute, traced, c.skip, asking("lock:a"))
			wantIn(t, answerAboutAsked(one), c.want...)
			wantIn(t, nodeWarnings(one), "!reaches")
			for _, s := range []*Survey{all, one} {
				if s.Count()+len(s.Degraded) > 0 || s.IsComplete() == c.isSuspect {
					t.Errorf("%d problems; complete: %t", s.Count(), s.IsComplete())
				}
			}
			if one.mayStillChange {
				t.Error("the run would take longer")
			}
		})
	}
}

func TestClientsMayNeedAMinuteToReachARestartedNode(t *testing.T) {
	for ago, want := range map[time.Duration]string{20 * time.Second: "!reaches", 2 * time.Minute: "but not n1"} {
		scene, traced := releasedRedlock()
		markStarted(scene, "n1", ago)
		wantIn(t, nodeWarnings(surveyOf(scene, time.Minute, traced, skipping("n2 n3", "n1"))), want)
	}
}

func TestALockTracedOnOneNodeIsHealthyOnlyOnAQuorum(t *testing.T) {
	scene, traced := releasedRedlock()
	onlyFirst := func(r *Run) {
		for i := range r.Reach.Nodes[1:] {
			r.Reach.Nodes[i+1].TracedFor = 0
			r.Reach.Nodes[i+1].Unchecked = true
			r.Reach.Nodes[i+1].Err = &who.Refusal{Cause: who.Risky, Reason: "it is 90% busy"}
		}
	}
	s := surveyOf(scene, time.Minute, traced, asking("lock:a"))
	wantIn(t, answerAboutAsked(s), "is acquired and released, but was not seen on a quorum", "!healthy")

	proven := func(r *Run) { r.Reach.OnQuorum = map[string]bool{"lock:a": true} }
	s = surveyOf(scene, time.Minute, traced, proven, asking("lock:a"))
	wantIn(t, answerAboutAsked(s)+string(s.untracedNodes().What), "changed hands 5 times", "!traced")

	s = surveyOf(scene, time.Minute, traced, onlyFirst, asking("lock:a"))
	wantIn(t, answerAboutAsked(s), "on n1, but was not seen on a quorum", "!healthy")
	wantIn(t, string(s.Gaps(s.writer())[0].What), "reach n2 and n3, since only n1 was traced (n2: it is 90% busy)")
	if !s.IsComplete() {
		t.Error("the exit code has changed")
	}

	scene.Locks[0].History = []inspect.Event{{Kind: inspect.Taken}}
	wantIn(t, answerAboutAsked(surveyOf(scene, time.Minute, traced, onlyFirst, asking("lock:a"))), "changed hands 5 times")
}

func TestALockThatWasNotSeenOnAQuorumNamesTheOtherNodes(t *testing.T) {
	scene, traced := releasedRedlock()
	for isOnQuorum, want := range map[bool]string{false: "whether its clients reach n3 (", true: "!n3"} {
		s := surveyOf(scene, time.Minute, traced, asking("lock:a"), func(r *Run) {
			r.Reach.OnQuorum = map[string]bool{"lock:a": isOnQuorum}
			r.Reach.Unseen = map[string][]string{"lock:a": {"n3"}}
		})
		var said string
		for _, g := range s.Gaps(s.writer()) {
			said += string(g.What)
		}
		wantIn(t, said, want)
		if !s.IsComplete() {
			t.Error("the exit code has changed")
		}
	}
}

func TestANodeThatIsDownIsNotReportedAsUntraced(t *testing.T) {
	scene, traced := releasedRedlock()
	scene.Target.Nodes[2].State = inspect.NodeDown
	s := surveyOf(scene, time.Minute, traced, func(r *Run) { r.Reach.Nodes[2] = who.SampledNode{Name: "n3", Unchecked: true} })
	if said := words.Join(" ", s.untracedNodes().What, s.skippedNodes(words.Voice{})); said != "" {
		t.Error(said)
	}
}

func TestATraceThatIsKeptToANodeWithoutTheLockIsIncomplete(t *testing.T) {
	for name, c := range map[string]struct {
		onTraced     inspect.Answer
		monitored    []string
		acquisitions int
		isComplete   bool
	}{
		"its clients skip the node": {inspect.AnswerFree, []string{"n3"}, 0, false},
		"the node stores it":        {inspect.AnswerHeld, []string{"n3"}, 0, true},
		"clients try it there":      {inspect.AnswerFree, []string{"n3"}, 2, true},
		"no other monitor":          {inspect.AnswerFree, nil, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			scene := redlockScene()
			l := scene.Add("lock:a", inspect.Assessment{Conclusion: inspect.SeemsSuspect})
			l.Copies = []inspect.Copy{{Answer: inspect.AnswerHeld}, {Answer: inspect.AnswerHeld}, {Answer: c.onTraced}}
			joined := func(r *Run) {
				r.Monitored = c.monitored
				r.Samples = map[string]who.Lock{"lock:a": {Acquisitions: c.acquisitions}}
				r.Reach.Nodes = []who.SampledNode{
					{Name: "n1", Unchecked: true}, {Name: "n2", Unchecked: true}, {Name: "n3", TracedFor: r.Traced},
				}
			}
			all := surveyOf(scene, time.Minute, joined)
			one := surveyOf(scene, time.Minute, joined, asking("lock:a"))
			if !c.isComplete {
				quiet := redlockScene()
				quiet.Add("lock:a", inspect.Assessment{}).Copies = l.Copies
				answer := answerAboutAsked(surveyOf(quiet, time.Minute, joined, asking("lock:a")))
				wantIn(t, answer, "cannot see whether clients wait", "!no client was seen")
			}
			for _, s := range []*Survey{all, one} {
				if s.IsComplete() != c.isComplete {
					t.Errorf("complete: %t", s.IsComplete())
				}
				if !c.isComplete {
					wantIn(t, flat(s.untracedNodes().Step), "once MONITOR has ended on n3")
				}
			}
		})
	}
}
