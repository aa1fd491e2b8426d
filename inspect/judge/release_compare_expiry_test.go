package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestAConfirmedPlanComparesTheExpiryByTheNodesClock(t *testing.T) {
	const token = "57:5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	shown := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	end := shown.Add(time.Minute)
	read := func(node string, at, end time.Time, ahead time.Duration) *Lock {
		return &Lock{ID: ID{Key: "lock:a"}, State: Held, Owners: []Owner{{Token: token, Holds: true}}, Copies: []Copy{{
			Node: node, Answer: AnswerHeld, Token: token, HasToken: true, SampledAt: at, Expiry: evidence.Expiry{At: end},
			read: evidence.Decode(dialect.Text("lock:a", token), dialect.Libraries{}), clock: clockOf(&NodeStatus{ClockOffset: evidence.Known(ahead)}),
		}}}
	}
	for _, ahead := range []time.Duration{0, time.Hour, -90 * time.Second} {
		plain, err := PlanRelease(*read("n1", shown, end, ahead), token)
		if err != nil || plain.Weak {
			t.Fatal(plain, err)
		}
		p := plain.AsConfirmed()
		if want := fmt.Sprintf(" %d 1 60000", end.Add(ahead).UnixMilli()); !strings.HasSuffix(p.Steps[0].Command, want) {
			t.Errorf("%v ahead: the command does not end with%s: %s", ahead, want, p.Steps[0].Command)
		}
		if again := p.Reconfirmed(); again.Confirmed || again.Steps[0].Command != plain.Steps[0].Command {
			t.Errorf("the second confirmation compares more than the value: %s", again.Steps[0].Command)
		}
		later := shown.Add(time.Second)
		for _, node := range []string{"n1", "n2"} { // its slot may have moved
			renewed := read(node, later, end.Add(time.Second), ahead)
			if p.HolderActive(read(node, later, end, ahead)) || !p.HolderActive(renewed) || plain.HolderActive(renewed) {
				t.Errorf("on %s, a renewal is not told from an untouched lock", node)
			}
		}
	}
}

func TestWhichChangesASecondConfirmationOverrules(t *testing.T) {
	const token = "1"
	plain, err := PlanRelease(Lock{ID: ID{Key: "job:lock"}, State: Held, Owners: []Owner{{Token: token, Holds: true}}, Copies: []Copy{{
		Node: "n1", Answer: AnswerHeld, Token: token, HasToken: true, SampledAt: time.Now(), Expiry: evidence.Expiry{Never: true},
		read: evidence.Decode(dialect.Text("job:lock", token), dialect.Libraries{}),
	}}}, token)
	if err != nil {
		t.Fatal(err)
	}
	overruled := map[Change]bool{
		ChangeNone: false, ChangeUnknown: true, ChangeWritten: true, ChangeRenewed: true, ChangeGainedTTL: false, ChangeReacquired: false,
	}
	for change, want := range overruled {
		for name, p := range map[string]Plan{"unconfirmed": plain, "confirmed": plain.AsConfirmed(), "reconfirmed": plain.AsConfirmed().Reconfirmed()} {
			e, _ := NewExecution(p, 1, false, false, time.Now())
			e.Changed(0, change)
			e.Finish(nil, time.Now())
			if got := e.NeedsReconfirmation(); got != (want && name == "confirmed") {
				t.Errorf("change %d of a plan that is %s: asks again: %v", change, name, got)
			}
		}
	}
	for name, c := range map[string]struct {
		plan        Plan
		comparesTTL bool
	}{
		"confirmed twice":  {plain.AsConfirmed().Reconfirmed(), false},
		"never confirmed":  {plain.Reconfirmed(), true},
		"with a condition": {plain.IfNoExpiry().AsConfirmed().Reconfirmed(), true},
	} {
		if command := c.plan.Steps[0].Command; strings.Contains(command, "PTTL") != c.comparesTTL {
			t.Errorf("%s: %s", name, command)
		}
	}
}
