package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/words"
)

func TestTheAnswerHasTheCommandsOnTheKey(t *testing.T) {
	type commands = []trace.CommandCount
	sent := func(host, name string, n int) trace.CommandCount {
		return trace.CommandCount{Command: trace.Command{Host: host, Name: name, Scripted: name == "GET"}, Count: n}
	}
	for name, c := range map[string]struct {
		exists, suspect  bool
		commands         commands
		sentence, traced string
	}{
		"unused":      {sentence: "no client was seen to use it"},
		"one renewal": {commands: commands{sent("a", "EXPIRE", 1)}, sentence: "Clients use it", traced: "a: 1 EXPIRE"},
		"only reads":  {commands: commands{sent("a", "GET", 9)}, sentence: "Clients use it", traced: "a: 9 GET (script)"},
		"unknown scripts": {
			commands: commands{sent("a", "EVALSHA", 8), sent("b", "EVALSHA", 7)},
			sentence: "2 hosts call a script with it", traced: "a: 8 EVALSHA (ran nothing); b: 7 EVALSHA (ran nothing)",
		},
		"two holders": {
			commands: commands{sent("a", "PEXPIRE", 5), sent("a", "TTL", 1), sent("b", "PEXPIRE", 4)}, suspect: true,
			sentence: "2 hosts keep renewing it", traced: "a: 5 PEXPIRE, 1 TTL; b: 4 PEXPIRE",
		},
		"a quiet lock": {exists: true, sentence: "no new hold", traced: "no command in 14s"},
		"many hosts": {
			exists: true, commands: commands{sent("", "SET", 1), sent("b\x1b", "SET", 1), sent("c", "SET", 1), sent("d", "SET", 1)},
			sentence: "no new hold", traced: `unknown host: 1 SET; b\x1b: 1 SET; c: 1 SET; and 1 more host`,
		},
	} {
		s := diagnosistest.New()
		l := s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy})
		if !c.exists {
			l.State = inspect.Expired
		}
		survey := surveyOf(s, 14*time.Second, asking("lock:a"), func(r *Run) { r.Commands = c.commands })
		answer, traced := survey.writer().Explain(*survey.Asked), survey.TracedCommands(words.Voice{})
		wantIn(t, string(answer.Sentence), c.sentence)
		isSuspect := len(survey.Suspects) == 1 && len(answer.Steps) == 1
		if string(traced) != c.traced || isSuspect != c.suspect || survey.Count() > 0 {
			t.Errorf("%s: %q, %d suspects, %d problems", name, traced, len(survey.Suspects), survey.Count())
		}
	}
}

func TestALockWithoutTTLIsAProblemOnceItIsKnownToLast(t *testing.T) {
	for _, c := range []struct {
		age, earlierTTL time.Duration
		problem         bool
	}{{age: time.Second}, {age: 6 * time.Second, problem: true}, {age: time.Second, earlierTTL: time.Minute, problem: true}} {
		s := diagnosistest.New()
		status := inspect.Status{Name: inspect.StatusNoExpiry}
		l := s.Add("lock:a", assessment{Status: status, Conclusion: inspect.SeemsStuck, Age: inspect.Age{Latest: now.Add(-c.age)}})
		l.Expiry, l.FullTTL = inspect.Expiry{Never: true}, c.earlierTTL
		for _, survey := range []*Survey{surveyOf(s, 14*time.Second), surveyOf(s, 14*time.Second, asking("lock:a"))} {
			if (survey.Count() == 1) != c.problem || !c.problem && survey.IsSettled() {
				t.Errorf("%+v, named %q: %d problems, settled is %v", c, survey.Keys, survey.Count(), survey.IsSettled())
			}
		}
	}
}
