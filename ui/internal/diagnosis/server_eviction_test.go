package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAnAnswerSaysThatTheServerEvictsKeys(t *testing.T) {
	for name, c := range map[string]struct {
		nodes, quorum, evicting int
		ago                     time.Duration
		want                    string
	}{
		"one server":             {1, 1, 1, time.Second, "The server is evicting keys"},
		"before the run":         {1, 1, 1, time.Minute, "!evict"},
		"a minority of Redlock":  {5, 3, 2, time.Second, "!evict"},
		"a quorum of Redlock":    {5, 3, 3, time.Second, "3 nodes are evicting keys"},
		"one shard of a Cluster": {3, 1, 1, time.Second, "1 node is evicting keys"},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			s.Target.Quorum = c.quorum
			s.Target.Nodes = nil
			for i := range c.nodes {
				n := inspect.NodeStatus{Name: fmt.Sprint("n", i+1), State: inspect.NodeUp}
				if i < c.evicting {
					n.EvictedAt = now.Add(-c.ago)
				}
				s.Target.Nodes = append(s.Target.Nodes, n)
			}
			survey := surveyOf(s, 14*time.Second)
			wantIn(t, string(survey.Headline()), c.want)
			if !survey.IsComplete() || survey.Count() > 0 {
				t.Error("a full cache fails a check")
			}
		})
	}
}

func TestALockWhoseHoldsMayBeEvictedIsNotCalledHealthy(t *testing.T) {
	for mayBeEvicted, want := range map[bool][]string{
		false: {"Refused attempts are unknown", "!evict"},
		true:  {"cannot tell whether they release it", "work was done twice", "!normally", "!longest of"},
	} {
		s := diagnosistest.New()
		l := s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Usual: usual})
		l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: trace.Released, MayBeEvicted: mayBeEvicted}}}
		survey := surveyOf(s, 14*time.Second, untraced, asking("lock:a"))
		wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), want...)
	}
}

func TestAMissingKeyMayHaveBeenEvicted(t *testing.T) {
	s := diagnosistest.New()
	s.Target.Nodes[0].EvictedAt = now
	s.Add("lock:a", assessment{}).State = inspect.Expired
	survey := surveyOf(s, 14*time.Second, untraced, asking("lock:a"))
	wantIn(t, fmt.Sprint(survey.Gaps(survey.writer())), "evicted during this run")
}
