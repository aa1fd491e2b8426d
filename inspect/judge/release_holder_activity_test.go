package judge

import (
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestNewHold(t *testing.T) {
	const word, random = "locked", "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	shown := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	end := shown.Add(time.Minute)
	// read is the lock on n1 and n2 of three nodes.
	read := func(token string, at time.Time) *Lock {
		held := Copy{
			Answer: AnswerHeld, Token: token, HasToken: true, SampledAt: at, RTT: time.Millisecond, Expiry: evidence.Expiry{At: end},
			read: evidence.Decode(dialect.Text("lock:a", token), dialect.Libraries{}),
		}
		l := &Lock{
			ID: ID{Key: "lock:a"}, State: Held, Owners: []Owner{{Token: token, Holds: true, Since: shown}},
			Copies: []Copy{held, held, {Answer: AnswerFree, SampledAt: at}},
		}
		l.Copies[0].Node, l.Copies[1].Node, l.Copies[2].Node = "n1", "n2", "n3"
		return l
	}
	ends := func(e evidence.Expiry) func(*Lock) { return func(l *Lock) { l.Copies[1].Expiry = e } }
	event := func(kind EventKind, after time.Duration) func(*Lock) {
		return func(l *Lock) { l.History = []Event{{At: shown.Add(after), Kind: kind, Token: l.Owners[0].Token}} }
	}
	for name, c := range map[string]struct {
		change           func(*Lock)
		ofWord, ofRandom bool
	}{
		"nothing":            {func(*Lock) {}, false, false},
		"jitter":             {ends(evidence.Expiry{At: end.Add(50 * time.Millisecond)}), false, false},
		"longer TTL":         {ends(evidence.Expiry{At: end.Add(time.Second)}), true, false},
		"shorter TTL":        {ends(evidence.Expiry{At: end.Add(-time.Second)}), true, false},
		"no TTL":             {ends(evidence.Expiry{Never: true}), true, false},
		"later grant":        {func(l *Lock) { l.Owners[0].Since = shown.Add(2 * time.Second) }, true, false},
		"another copy":       {func(l *Lock) { l.Copies[2] = l.Copies[0]; l.Copies[2].Node = "n3" }, true, false},
		"node down":          {func(l *Lock) { l.Copies[1].Answer = AnswerUnreachable }, false, false},
		"released meanwhile": {event(Released, time.Second), true, true},
		"released before":    {event(Released, -time.Second), false, false},
		"an older read":      {func(l *Lock) { l.Copies[1].SampledAt, l.Copies[1].Expiry.At = shown.Add(-time.Second), shown }, false, false},
	} {
		for token, want := range map[string]bool{word: c.ofWord, random: c.ofRandom} {
			plan, err := PlanRelease(*read(token, shown), token)
			if err != nil {
				t.Fatal(err)
			}
			later := read(token, shown.Add(3*time.Second))
			c.change(later)
			change := plan.ChangeIn(later)
			suggestsNewHold := change == ChangeReacquired || plan.Weak && changeClauses[change] != ""
			if suggestsNewHold != want {
				t.Errorf("%s, token %s: %v", name, token, change)
			}
		}
	}
}
