package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// printed includes what the pointers of a snapshot lead to.
func printed(s Snapshot) string {
	text := fmt.Sprint(s.Events)
	for _, e := range s.Events {
		text += fmt.Sprint(e.Why())
	}
	for _, l := range s.Locks {
		text += fmt.Sprint(l.Owners, l.Copies, l.Findings, l.History, l.Traced, l.TraceResult)
	}
	return text
}

func TestOnlyGuessableHashesAreHidden(t *testing.T) {
	for isGuessable, values := range map[bool][2]string{
		true:  {"hunter2", "hunter3"},
		false: {"7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d", "77bebbbb-93aa-4c1e-8e0b-55d1c02f0142"},
	} {
		s := newStage(t, 1, Rules{Mask: true})
		s.step(free)
		s.lock.valueForm = opaqueValue
		s.step(has(values[0], time.Minute))
		l, _ := s.step(has(values[1], time.Minute))
		traced := l
		traced.Traced = &Traced{Holds: []TracedHold{{TokenHash: trace.TokenHash(values[1])}}}
		traced.TraceResult = &TraceResult{Holders: []TracedClient{{Token: l.Owners[0].Token}}}
		snapshot := Snapshot{Locks: []*Lock{&traced}, Events: l.History}
		before := printed(snapshot)

		shared := snapshot.WithoutGuessableHashes()
		for _, value := range values {
			hash := dialect.Mask(value)
			if !strings.Contains(before, hash) || strings.Contains(printed(shared), hash) == isGuessable {
				t.Errorf("%s, masked as %s:\n%s", value, hash, printed(shared))
			}
		}
		out := shared.Locks[0]
		token := out.Owners[0].Token
		if !out.Copies[0].Stores(token) || out.Traced.Holds[0].TokenHash != trace.TokenHash(token) {
			t.Errorf("the holder %s no longer matches its copy or its traced hold", token)
		}
		if printed(snapshot) != before {
			t.Error("the original was changed")
		}
	}
}
