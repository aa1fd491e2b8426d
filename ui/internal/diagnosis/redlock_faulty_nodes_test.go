package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/words"
)

func redlockScene() *diagnosistest.Scene {
	s := diagnosistest.New()
	s.Target = inspect.Target{Topology: inspect.Redlock, Quorum: 2}
	for n := 1; n <= 3; n++ {
		node := inspect.NodeStatus{Name: fmt.Sprint("n", n), Addr: fmt.Sprintf("10.0.0.%d:6379", n), State: inspect.NodeUp}
		s.Target.Nodes = append(s.Target.Nodes, node)
	}
	return s
}

// addWithoutN3 adds a lock that is degraded, since n3 lacks it.
func addWithoutN3(s *diagnosistest.Scene, key string, a inspect.Assessment) {
	a.Hold = inspect.Status{Name: inspect.StatusHeld}
	a.Copies = inspect.CopiesDegraded
	a.Status = a.Copies.Status()
	l := s.Add(key, a)
	l.Flags = []inspect.Flag{inspect.Degraded}
	l.Votes = inspect.Votes{Need: 2, Agree: 2, Of: 3}
	l.Copies = append(l.Copies, l.Copies[0], inspect.Copy{Node: "n3", Answer: inspect.AnswerFree})
	l.Copies[1].Node = "n2"
}

func markStarted(s *diagnosistest.Scene, node string, ago time.Duration) {
	f := inspect.Finding{ID: evidence.FindingRestarted, Severity: inspect.Low, At: evidence.MomentOf(s.At.Add(-ago))}
	s.Findings = append(s.Findings, inspect.NodeFinding{Finding: f, Nodes: []string{node}})
}

func TestADegradedLockIsRankedAndReleasedByItsHold(t *testing.T) {
	scene := redlockScene()
	markStarted(scene, "n3", 12*time.Second)
	wanted := inspect.Demand{Refused: 3, Sight: inspect.SightAll}
	addWithoutN3(scene, "lock:a-leader", inspect.Assessment{
		Conclusion: inspect.SeemsLeader, Demand: wanted, Holder: inspect.Liveness{Renewal: inspect.RenewalOnTime},
	})
	addWithoutN3(scene, "lock:payroll", inspect.Assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted})
	run := Run{Began: scene.At.Add(-15 * time.Second), Traced: 15 * time.Second}

	s := NewSurvey(scene.Snapshot, run, scene.Assess)
	if s.Count() != 0 || len(s.Degraded) != 2 || len(s.Suspects) != 2 {
		t.Fatalf("%d problems, %d degraded locks, %d suspects", s.Count(), len(s.Degraded), len(s.Suspects))
	}
	if s.Suspects[0].Lock.ID.Key != "lock:payroll" || s.Degraded[0].Status.Name != inspect.StatusDegraded {
		t.Errorf("%s is first, as %s", s.Suspects[0].Lock.ID.Key, s.Degraded[0].Status)
	}

	run.Keys = []string{"lock:payroll"}
	s = NewSurvey(scene.Snapshot, run, scene.Assess)
	answer := s.Writer(words.Voice{}, cmdline.Access{}).Explain(*s.Asked)
	releases := slices.ContainsFunc(answer.Steps, func(s Step) bool { return s.Kind == StepRelease })
	if !releases || !strings.Contains(string(answer.Sentence), "DEGRADED") {
		t.Errorf("%+v", answer)
	}
}

func TestFaultyNodesAreNamed(t *testing.T) {
	for name, c := range map[string]struct {
		stage func(*diagnosistest.Scene)
		want  string // the start of the first paragraph
	}{
		"healthy": {func(*diagnosistest.Scene) {}, ""},
		"down":    {func(s *diagnosistest.Scene) { s.Target.Nodes[2].State = inspect.NodeDown }, "n3 (10.0.0.3:6379) is unreachable."},
		"restarted": {func(s *diagnosistest.Scene) {
			markStarted(s, "n3", 12*time.Second)
			addWithoutN3(s, "lock:a", inspect.Assessment{})
		}, "n3 restarted 12s ago, and lacks 1 lock that other nodes still store. lock:a is DEGRADED"},
		"restarted before the hold": {func(s *diagnosistest.Scene) {
			markStarted(s, "n3", time.Minute)
			addWithoutN3(s, "lock:a", inspect.Assessment{Age: inspect.Age{Earliest: s.At.Add(-20 * time.Second)}})
		}, ""},
		"all started one by one": {func(s *diagnosistest.Scene) {
			for i, n := range s.Target.Nodes {
				markStarted(s, n.Name, time.Minute-time.Duration(i)*1500*time.Millisecond)
			}
			addWithoutN3(s, "lock:a", inspect.Assessment{})
		}, "lock:a is DEGRADED"},
		"another node restarted later with its data": {func(s *diagnosistest.Scene) {
			markStarted(s, "n3", time.Minute)
			markStarted(s, "n2", 12*time.Second)
			addWithoutN3(s, "lock:a", inspect.Assessment{})
		}, "n3 restarted 1m00s ago"},
		"all started together": {func(s *diagnosistest.Scene) {
			for _, n := range s.Target.Nodes {
				markStarted(s, n.Name, time.Minute)
			}
			addWithoutN3(s, "lock:a", inspect.Assessment{})
		}, ""},
	} {
		scene := redlockScene()
		c.stage(scene)
		s := NewSurvey(scene.Snapshot, Run{Began: scene.At.Add(-15 * time.Second), Traced: time.Second}, scene.Assess)
		got := string(words.Join("\n", s.FaultyNodes(words.Voice{})...))
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestLocksOnOneNodeEachMayBeOnShards(t *testing.T) {
	spread := []string{"n1", "n2", "n3"}
	unchanged := func(*scene) {}
	releasedOn := func(nodes ...string) func(*scene) {
		return func(s *scene) {
			l := s.Add("lock:free", assessment{})
			l.State = inspect.Expired
			l.Copies = nil
			for _, node := range nodes {
				l.Copies = append(l.Copies, inspect.Copy{Node: node, Answer: inspect.AnswerFree, Change: inspect.Released})
			}
		}
	}
	for name, c := range map[string]struct {
		nodes []string
		stage func(*scene)
		want  string
	}{
		"spread":      {spread, unchanged, "shards"},
		"too few":     {spread[:2], unchanged, "!shards"},
		"on one node": {[]string{"n1", "n1", "n1"}, unchanged, "!shards"},
		"a quorum":    {spread, func(s *scene) { addWithoutN3(s, "lock:a", assessment{}) }, "!shards"},
		"a restart":   {spread, func(s *scene) { markStarted(s, "n3", time.Minute) }, "!shards"},

		"released on one node": {spread, releasedOn("n1"), "shards"},
		"released by a quorum": {spread, releasedOn("n1", "n2"), "!shards"},
	} {
		t.Run(name, func(t *testing.T) {
			s := redlockScene()
			for i, node := range c.nodes {
				l := s.Add(fmt.Sprint("lock:", i), assessment{Status: inspect.CopiesPartial.Status()})
				l.State = inspect.Partial
				l.Votes = inspect.Votes{Need: 2, Agree: 1, Of: 3}
				l.Copies[0].Node = node
				for _, other := range spread {
					if other != node {
						l.Copies = append(l.Copies, inspect.Copy{Node: other, Answer: inspect.AnswerFree})
					}
				}
			}
			c.stage(s)
			survey := surveyOf(s, 14*time.Second, asking("lock:0"))
			wantIn(t, fmt.Sprint(survey.FaultyNodes(words.Voice{})), c.want)
			wantIn(t, string(survey.writer().ExplainUnasked(*survey.Asked).Steps[0].Short), c.want)
		})
	}
}

func TestAFreeLockOnANodeInQuarantineIsNotCalledAvailable(t *testing.T) {
	const note = "cannot acquire it until the quarantine ends"
	for name, c := range map[string]struct {
		state  inspect.State
		node   string
		quorum int
		want   string
	}{
		"free":          {inspect.Expired, "n1", 1, note},
		"held":          {inspect.Held, "n1", 1, "!" + note},
		"another shard": {inspect.Expired, "n2", 1, "!" + note},
		"a Redlock":     {inspect.Expired, "n1", 2, "!" + note},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			s.Target.Quorum = c.quorum
			s.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: evidence.FindingQuarantine}, Nodes: []string{c.node}}}
			s.Add("lock:a", assessment{}).State = c.state
			survey := surveyOf(s, time.Minute)
			lock := Case{Lock: s.Locks[0]}
			wantIn(t, string(survey.writer().Explain(lock).Sentence), c.want)
		})
	}
}
