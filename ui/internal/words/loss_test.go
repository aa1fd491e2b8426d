package words

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

func TestALossEndsWithItsLastRow(t *testing.T) {
	s := inspect.Snapshot{At: now}
	for _, key := range []string{"lock:a", "lock:b"} {
		s.Events = append(s.Events, inspect.Event{
			At: ago(time.Minute), Kind: inspect.Released, Key: key, Reason: &inspect.Reason{Cause: judge.CauseLost | inspect.CauseFailover},
		})
		s.Locks = append(s.Locks, &inspect.Lock{ID: inspect.ID{Key: key}, State: inspect.Expired, Findings: []inspect.Finding{{ID: evidence.FindingLost}}})
	}
	for i, want := range []string{"2 locks lost", "1 lock lost"} {
		if got := LossOf(&s).Text(now); !strings.HasPrefix(string(got), want) {
			t.Errorf("got %q, want %q", got, want)
		}
		s.Locks[i] = &inspect.Lock{ID: s.Locks[i].ID, State: inspect.Held}
	}
	if got := LossOf(&s).Text(now); got != "" {
		t.Errorf("no row reports a loss, but the text is %q", got)
	}
}

func TestALossWithoutAnEventNamesNoCause(t *testing.T) {
	flushed := inspect.Finding{ID: evidence.FindingLost, Severity: inspect.High, Text: "The database was flushed."}
	l := &inspect.Lock{State: inspect.Held, Findings: []inspect.Finding{flushed}}
	const want = "lost before its holder released it; the holder may still be running"
	if got := (Voice{Live: true}).Why(&inspect.Snapshot{}, l, now); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
