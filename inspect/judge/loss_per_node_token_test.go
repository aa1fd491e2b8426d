package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// lockedBy is the copy of a Redisson lock that a thread of a client has written.
func lockedBy(client, thread int) says {
	field := fmt.Sprintf("%08d-6d7e-4a07-9a5e-1f6b0c2d3c0d:%d", client, thread)
	return func(now time.Time) evidence.Sample {
		entry := dialect.Entry{Key: "lock:x", Type: "hash", Items: []dialect.Item{{Name: field, Value: "1"}}}
		return evidence.Sample{Presence: evidence.Present, Reading: evidence.Decode(entry, dialect.Libraries{}), Life: time.Minute, Asked: when(now)}
	}
}

func TestARedissonLockIsLostLikeAnyOther(t *testing.T) {
	// Each word is one read of three nodes. a is the holder, b another process with the same thread ID, and
	// c another thread. - is a node without the key, x one that is down, and f one that was just flushed.
	for name, c := range map[string]struct{ reads, want string }{
		"restarts":                       {"aaa xxa --a", "lost"},
		"nodes return one by one":        {"aaa xxa -xa --a", "lost"},
		"one restart after the other":    {"aaa xaa -aa -xa --a", "lost"},
		"flushes":                        {"aaa aaa ffa", "lost"},
		"then acquired":                  {"aaa xxa --a bba", "two-holders?"},
		"acquired between two reads":     {"aaa xxa cca", "two-holders?"},
		"then a failed attempt":          {"aaa xxa --a b-a --a", "lost"},
		"acquired again by its thread":   {"aaa xxa --a aaa", ""},
		"released, then acquired again":  {"aaa xxa --a --- aaa", ""},
		"released, then another holder":  {"aaa xxa --a --- bbb", ""},
		"one restart":                    {"aaa xaa -aa", ""},
		"an unfinished release":          {"aaa --a", "partial"},
		"a release after a restart":      {"aaa xaa -aa --a", "partial"},
		"released in the outage, trying": {"aaa xxa xx- xxa --a", "partial"},
		"two threads without a quorum":   {"c-a x-a --a", "partial"},
	} {
		for _, clientPerNode := range []int{0, 1} {
			s := newStage(t, 3, Rules{})
			var l Lock
			for read := range strings.FieldsSeq(c.reads) {
				answers := make([]says, len(read))
				for n, mark := range read {
					client := n * clientPerNode
					answers[n] = map[rune]says{'a': lockedBy(client, 57), 'b': lockedBy(10+client, 57), 'c': lockedBy(20+client, 3), '-': free, 'f': free}[mark]
					switch mark {
					case 'x':
						s.track.Away(s.nodes[n].Name, s.now.Add(time.Second))
					case 'f':
						s.track.Counted(s.nodes[n].Name, &evidence.Facts{FlushedAfter: s.now, FlushedBy: s.now.Add(900 * time.Millisecond)})
					}
				}
				l, _ = s.step(answers...)
			}
			got := l.Status().String()
			if (got == "held" || got == "degraded" || got == "unknown") && !l.Retaken() && !l.hasFinding(evidence.FindingLost) {
				got = ""
			}
			guesses := strings.Contains(fmt.Sprint(l.Findings), "did not finish")
			if got != c.want || guesses != (c.want == "partial") {
				t.Errorf("%s, %d clients: status %q, want %q; findings %v", name, 1+2*clientPerNode, got, c.want, l.Findings)
			}
		}
	}
}
