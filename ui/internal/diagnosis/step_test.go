package diagnosis

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/text"
)

// restarted is the age of a constant value whose TTL has just been set again: neither old nor known to be young.
var restarted = inspect.Age{Latest: now}

// assessments yields each status with the conclusions that it can have, and with each kind of holder, demand and age.
func assessments(yield func(assessment) bool) {
	holders := []inspect.Liveness{
		{}, renews, renewedByWaiters, {Renewal: inspect.RenewalStopped}, {Connected: true}, {Idle: true}, {Active: true}, {WaitsFor: "lock:b"},
	}
	rest := []assessment{{}, {Demand: wanted}, {Demand: wanted, Age: young}, {Demand: wanted, FreesItself: true}, {Usual: exceeded, Due: now.Add(time.Minute)}}
	rest = append(rest, assessment{Demand: wanted, Age: restarted})
	for _, status := range inspect.Statuses() {
		for conclusion := range conclusionsOf(status) {
			for _, holder := range holders {
				for _, a := range rest {
					a.Status, a.Conclusion, a.Holder = status, conclusion, holder
					if !yield(a) {
						return
					}
				}
			}
		}
	}
}

func conclusionsOf(s inspect.Status) iter.Seq[judge.Conclusion] {
	switch {
	case !s.Problem():
		return slices.Values([]judge.Conclusion{inspect.SeemsUndecided, inspect.SeemsLeader, inspect.SeemsSuspect})
	case s.Name == inspect.StatusBlocking || s.Name == inspect.StatusOverdue || s.Name == inspect.StatusNoExpiry:
		return slices.Values([]judge.Conclusion{inspect.SeemsHung, inspect.SeemsStuck, inspect.SeemsAbandoned, judge.SeemsFaulty})
	}
	return slices.Values([]judge.Conclusion{judge.SeemsFaulty})
}

func withoutTTL(l *inspect.Lock) {
	never := inspect.Expiry{Never: true}
	l.Expiry, l.Copies[0].Expiry = never, never
	for i := range l.Owners {
		l.Owners[i].Expiry, l.Owners[i].Loss = never, never
	}
}

func inStore(store dialect.Store) func(*inspect.Lock) {
	return func(l *inspect.Lock) { l.Habits.Store, l.Habits.Session = store, true }
}

var lockForms = map[string][]func(*inspect.Lock){
	"plain":            nil,
	"no TTL":           {withoutTTL},
	"a bug":            {withForeignRenewal},
	"five holders":     {withHolders(5)},
	"no token":         {withHolders(0)},
	"no token, no TTL": {withHolders(0), withoutTTL},
	"a possible lock":  {func(l *inspect.Lock) { l.Flags = []inspect.Flag{inspect.Perhaps} }},
	"named like data":  {func(l *inspect.Lock) { l.Flags, l.ID.Key = []inspect.Flag{inspect.Perhaps}, "cache:a" }},
	"free":             {func(l *inspect.Lock) { l.State = inspect.Expired }},
	"PostgreSQL":       {inStore(dialect.Postgres)},
	"shared in etcd":   {inStore(dialect.Etcd), withHolders(2)},
	"behind a pooler": {inStore(dialect.Postgres), func(l *inspect.Lock) {
		l.Findings = []inspect.Finding{{ID: evidence.FindingPoolerLeak, Advice: "Have the pooler reconnect."}}
	}},
}

// isAction reports whether a step is a release, a process to stop, a change, or a time to wait, and says which.
func isAction(s Step) bool {
	has := func(part string) bool {
		return slices.ContainsFunc(s.Commands, func(c text.Safe) bool { return strings.Contains(string(c), part) })
	}
	switch advice := strings.ToLower(string(s.Advice)); s.Kind {
	case StepRelease, StepReleaseLeak:
		return has("dlock release ")
	case StepCheck:
		return strings.Contains(advice, "stop")
	case StepFix:
		return advice != ""
	case StepWait:
		return has(" --for ") || strings.Contains(advice, "expires in ")
	}
	return false
}

// outlivesAFix reports whether waiters keep a lock whose holder may be dead. A change to the code does not restart that
// work.
func outlivesAFix(form string, a assessment) bool {
	return form == "a bug" && a.Holder.RenewedByWaiters && a.Demand.Any() && a.Age != young
}

func TestEveryPathEndsInAnActionWithinTwoCommands(t *testing.T) {
	labtest.NotQuick(t)
	deadEnds, paths := make(map[string]string), 0
	for form, changes := range lockForms {
		for a := range assessments {
			s := diagnosistest.New()
			l := s.Add("lock:a", a)
			for _, change := range changes {
				change(l)
			}
			if a.Status.Problem() {
				l.Findings = append(l.Findings, inspect.Finding{ID: string(a.Status.Name), Advice: "Stop it, or fix the cause. It expires in 40m."})
			}
			key := l.ID.Key
			all := surveyOf(s, 14*time.Second)
			listed := slices.Concat(all.Problems, all.Suspects)
			if len(listed) == 0 {
				continue
			}
			paths++
			steps := all.writer().Explain(*listed[0]).Steps
			if strings.Contains(flat(steps...), "dlock why "+key) {
				named := surveyOf(s, 14*time.Second, asking(key), func(r *Run) {
					r.Samples = map[string]who.Lock{key: {FailedAttempts: 1}}
				})
				steps = named.writer().Explain(*named.Cause).Steps
			}
			helps := func(s Step) bool { return isAction(s) && (s.Kind != StepFix || !outlivesAFix(form, a)) }
			if !slices.ContainsFunc(steps, helps) || strings.Contains(flat(steps...), "dlock get") {
				deadEnds[form+": "+flat(steps...)] = fmt.Sprintf("%+v", a)
			}
		}
	}
	for steps, a := range deadEnds {
		t.Errorf("%s\n\tfor %s", steps, a)
	}
	if paths < 10_000 {
		t.Errorf("only %d paths", paths)
	}
}

func TestAQueueGetsTimeToDrainAfterABlockingHold(t *testing.T) {
	for ago, want := range map[time.Duration]string{
		time.Second: "Wait for the queue to drain",
		time.Hour:   "A release does not help",
	} {
		s := diagnosistest.New()
		acquired := s.At.Add(-time.Second)
		l := s.Add("lock:a", assessment{
			Conclusion: inspect.SeemsSuspect,
			Demand:     wanted,
			Age:        inspect.Age{Earliest: acquired, Latest: acquired},
		})
		reason := &inspect.Reason{Cause: inspect.CauseBlocking}
		l.History = []inspect.Event{{At: s.At.Add(-ago), Kind: inspect.AlarmEnded, Reason: reason}}
		survey := surveyOf(s, 14*time.Second, asking("lock:a"))
		wantIn(t, flat(survey.writer().Explain(*survey.Asked).Steps...), want)
	}
}
