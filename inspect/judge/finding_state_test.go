package judge

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestNodesWithoutAMajorityOfKeysAreNamed(t *testing.T) {
	a := has("aaaa", time.Minute)
	b := has("bbbb", time.Minute)
	for want, nodes := range map[string][][]says{
		"No token is in a majority of the lock's keys on n1; none has":        {{a, b, free}},
		"No token is in a majority of the lock's keys on n1. An acquire":      {{free, free, a}},
		"No token is in a majority of the lock's keys on n1 and n2; none has": {{a, b, free}, {a, b, free}},
		"The nodes disagree: one token on n1, no token in a majority of the lock's keys on n2; none has": {
			{a, a, a}, {a, b, free},
		},
	} {
		s := newStage(t, len(nodes), Rules{})
		var ballots Ballots
		for n, keys := range nodes {
			var samples []evidence.Sample
			for _, answer := range keys {
				samples = append(samples, answer(s.now))
			}
			sum, parts := SumParts([]string{"lock:x", "lock:x1", "lock:x2"}, samples)
			ballots = append(ballots, &Ballot{Node: &s.nodes[n], Answers: true, Sampled: true, Sample: sum, Parts: parts})
		}
		s.track.Begin(s.now, time.Second)
		findings := s.track.Step(s.lock, ID{Key: "lock:x"}, ballots).Lock.Findings
		if !slices.ContainsFunc(findings, func(f Finding) bool { return strings.HasPrefix(f.Text, want) }) {
			t.Errorf("findings %+v, want %q", findings, want)
		}
	}
}
