package screen_test

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/tuitest"
)

func TestTheActionAsksForTheSameInEveryWidth(t *testing.T) {
	const release, mute = ", then press X.", "If it is a long job, press I to mute it."
	finding := func(id string, severity inspect.Severity) []inspect.Finding {
		return []inspect.Finding{{ID: id, Severity: severity, Advice: "The root blocker is writer."}}
	}
	for name, c := range map[string]struct {
		change   func(*inspect.Lock)
		want     []string
		unwanted string
		// background is what only the details add.
		background string
	}{
		"a long job looks the same": {
			change: func(l *inspect.Lock) { l.Findings = finding(evidence.FindingUnrenewed, inspect.Medium) },
			want:   []string{"not running" + release}, unwanted: "may be", background: mute,
		},
		"its renewals have stopped": {
			change: func(l *inspect.Lock) {
				l.Renewals, l.LastRenewal, l.RenewalPeriod, l.Waiters = 5, tuitest.Ago(9*time.Second), 2*time.Second, inspect.Known(1)
			},
			want: []string{"it counts as a problem in"}, unwanted: "press X",
		},
		"its waiters reset the TTL": {
			change: func(l *inspect.Lock) {
				l.Renewals, l.LastRenewal, l.Findings = 60, tuitest.Now, finding(evidence.FindingForeignRenewal, inspect.High)
				*l = *l.WithTraceResult(inspect.TraceResult{At: tuitest.Now, Waiters: []inspect.TracedClient{{Certain: true, Count: 1}}})
			},
			want: []string{"is not running" + release},
		},
		"a deadlock": {
			change: func(l *inspect.Lock) { l.Findings = finding(evidence.FindingDeadlock, inspect.High) },
			want:   []string{"Stop one holder"}, unwanted: "press X",
		},
		"a leak": {
			change: func(l *inspect.Lock) { l.Findings = finding(evidence.FindingLeak, inspect.Medium) },
			want:   []string{"then type :release held 1m."},
		},
		"several sessions": {
			change: func(l *inspect.Lock) {
				l.Habits.Store, l.Told = dialect.Postgres, &inspect.Told{Does: "terminates the session of backend PID 7"}
				l.Owners, l.Waiters = append(l.Owners, inspect.Owner{Token: "other", Holds: true}), inspect.Known(1)
				l.Findings = finding(evidence.FindingBlocking, inspect.High)
			},
			want: []string{"The root blocker is writer."}, unwanted: "PID 7",
		},
	} {
		l := tuitest.PlainLock("lock:a", "hhhhh", time.Hour)
		l.HeldSince = tuitest.Ago(time.Minute)
		c.change(l)
		s := tuitest.Fresh(5, *l)
		s.At = tuitest.Now
		verdict := tuitest.ContextOf(&s, 80, 24).Verdict(s.Locks[0])
		action := verdict.Action
		if !strings.Contains(string(verdict.Background), c.background) {
			t.Errorf("%s: want %q in: %s", name, c.background, verdict.Background)
		}
		for _, message := range []text.Safe{action.Text, cmp.Or(action.Short, action.Text)} {
			for _, want := range c.want {
				if !strings.Contains(string(message), want) || c.unwanted != "" && strings.Contains(string(message), c.unwanted) {
					t.Errorf("%s: want %q and not %q in: %s", name, want, c.unwanted, message)
				}
			}
		}
	}
}
