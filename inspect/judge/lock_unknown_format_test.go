package judge

import (
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestOnlyDifferingHashesLeaveTheStateUnknown(t *testing.T) {
	hash := func(heartbeat string) says {
		return func(now time.Time) evidence.Sample {
			e := dialect.Entry{Key: "lock:x", Type: "hash", Items: []dialect.Item{{Name: "beat", Value: heartbeat}, {Name: "step", Value: "load"}}}
			return evidence.Sample{Presence: evidence.Present, Reading: evidence.Decode(e, dialect.Libraries{}), Life: time.Minute, Asked: when(now)}
		}
	}
	token := has(firstToken, time.Minute)
	for name, c := range map[string]struct {
		nodes []says
		want  State
	}{
		"equal hashes":                         {all(3, hash("a")), Held},
		"differing hashes":                     {[]says{hash("a"), hash("b"), hash("c")}, Unknown},
		"differing hashes and a token":         {[]says{hash("a"), hash("b"), token}, Split},
		"a quorum of equal hashes and a token": {[]says{hash("a"), hash("a"), hash("a"), hash("b"), token}, Held},
	} {
		l, _ := newStage(t, len(c.nodes), Rules{}).step(c.nodes...)
		if l.State != c.want {
			t.Errorf("%s: %s, want %s", name, l.State, c.want)
		}
	}
}
