package judge

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestADenialDoesNotChangeWhetherAKeyIsALock(t *testing.T) {
	const key, token = "app:mutex:a", "8b96f639-6691-4c0e-9d5a-7360539580e5"
	held := evidence.Sample{Presence: evidence.Present, Reading: evidence.Decode(dialect.Text(key, token), dialect.Libraries{}), Life: time.Minute}
	denied := evidence.Sample{Presence: evidence.Forbidden, Reading: hidden("NOPERM")}
	for name, c := range map[string]struct {
		samples []evidence.Sample
		listed  bool
	}{
		"a lock that was read before": {[]evidence.Sample{held, denied, denied, held}, true},
		"a key that was never read":   {[]evidence.Sample{denied, denied}, false},
	} {
		history := NewHistory(usual(Rules{Libraries: &dialect.Libraries{}, Sought: func(string) bool { return false }}, 1))
		track, node, now := &Track{}, &NodeStatus{Name: "n1", State: NodeUp}, time.Now()
		for i, sample := range c.samples {
			now = now.Add(time.Second)
			sample.Asked = when(now)
			history.Begin(now, time.Second)
			ruling := history.Step(track, ID{Key: key}, Ballots{{Node: node, Answers: true, Sampled: true, Sample: sample}})
			history.End()
			if ruling.Unwanted == c.listed {
				t.Errorf("%s, sample %d: listed is %v", name, i, !ruling.Unwanted)
			}
		}
	}
}

func TestAPossibleLockSaysThatItIsRenewed(t *testing.T) {
	const key = "scheduler:leader"
	reading := evidence.Decode(dialect.Text(key, "sched-2:30734"), dialect.Libraries{})
	history := NewHistory(usual(Rules{Libraries: &dialect.Libraries{}, Mask: true}, 1))
	track := &Track{}
	node := &NodeStatus{Name: "n1", State: NodeUp}
	now := time.Now()
	for second := range 8 {
		now = now.Add(time.Second)
		ttl := time.Duration(9-second%3) * time.Second
		sample := evidence.Sample{Presence: evidence.Present, Reading: reading, Life: ttl, Asked: when(now)}
		history.Begin(now, time.Second)
		l := history.Step(track, ID{Key: key}, Ballots{{Node: node, Answers: true, Sampled: true, Sample: sample}}).Lock
		history.End()

		text := textOfFinding(*l, evidence.FindingPerhaps)
		wasRenewed := second >= 3
		if strings.Contains(text, "has seen it renewed") != wasRenewed || strings.Contains(text, "its name") == wasRenewed {
			t.Errorf("after %ds the finding says %q", second, text)
		}
		if _, isMasked := dialect.Masked(l.Owners[0].Token); !isMasked || l.Status().Name != StatusPerhaps {
			t.Errorf("after %ds: value %q, status %s", second, l.Owners[0].Token, l.Status())
		}
	}
}
