package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/text"
)

type assessment = inspect.Assessment

const release = "dlock release lock:a --token " + diagnosistest.Token

func adviseRelease(l *inspect.Lock) {
	l.Findings = []inspect.Finding{{ID: evidence.FindingSplit, Advice: "To release it now, stop its holders."}}
}

func withForeignRenewal(l *inspect.Lock) {
	l.Findings = []inspect.Finding{{ID: evidence.FindingForeignRenewal, Advice: "Compare the token."}}
}

// withHolders replaces the lock's holder with several, the last of which is the oldest.
func withHolders(n int) func(*inspect.Lock) {
	return func(l *inspect.Lock) {
		one := l.Owners[0]
		l.Owners = nil
		for i := range n {
			one.Token, one.Since = fmt.Sprint("h", i), now.Add(-time.Duration(i)*time.Minute)
			l.Owners = append(l.Owners, one)
		}
	}
}

var answerCases = []struct {
	name string
	assessment
	change   func(*inspect.Lock)
	sentence string
	// kinds and steps are for the named lock. inList is what a list of all problems says, by default nothing about a
	// release.
	kinds         []StepKind
	steps, inList []string
}{
	{
		name:       "probably abandoned",
		assessment: assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Demand: wanted, Usual: usual, Age: longAgo},
		sentence:   "is probably abandoned. It blocks 3 clients.",
		kinds:      []StepKind{StepRelease},
		steps:      []string{"Check that its holder (probably the job from 03:00) is not running. Then: " + release, "!still working"},
		inList:     []string{release},
	},
	{
		name: "abandoned and renewed by its waiters",
		assessment: assessment{
			Status: mayBlock, Conclusion: inspect.SeemsAbandoned, Holder: inspect.Liveness{Renewal: inspect.RenewalOnTime, RenewedByWaiters: true},
		},
		sentence: "is probably abandoned, and its waiters keep renewing it.", kinds: []StepKind{StepRelease}, inList: []string{release},
	},
	{
		name: "stuck without history", assessment: assessment{Status: mayBlock, Conclusion: inspect.SeemsStuck, Demand: triedOnce},
		sentence: "may be abandoned. It has refused 1 attempt.", kinds: []StepKind{StepRelease}, steps: []string{"a daily key", release},
		inList: []string{"dlock why lock:a", "!release", "!--for"},
	},
	{
		name: "stuck, and a renewal is due", assessment: assessment{Status: blocking, Conclusion: inspect.SeemsStuck, Demand: wanted, FreesItself: true},
		sentence: "is held for too long, and expires soon unless its holder renews it.",
		kinds:    []StepKind{StepWait}, steps: []string{"dlock why lock:a --for 1m", "!dlock release"},
	},
	{
		name: "no TTL", assessment: assessment{Status: inspect.Status{Name: inspect.StatusNoExpiry}, Conclusion: inspect.SeemsStuck},
		change:   func(l *inspect.Lock) { l.Expiry = inspect.Expiry{Never: true} },
		sentence: "has no TTL, so it stays until it is deleted.", kinds: []StepKind{StepRelease},
	},
	{
		name: "hung", assessment: assessment{Status: blocking, Conclusion: inspect.SeemsHung, Demand: wanted, Holder: renews},
		sentence: "is held for too long by a holder that is still running. It blocks 3 clients.",
		kinds:    []StepKind{StepCheck}, steps: []string{"making progress", "!dlock release"},
	},
	{
		name:       "only connected",
		assessment: assessment{Status: blocking, Conclusion: inspect.SeemsHung, Holder: inspect.Liveness{Connected: true}},
		sentence:   "is held for too long by a holder that is still connected.",
		kinds:      []StepKind{StepCheck},
	},
	{
		name: "a deadlock",
		assessment: assessment{
			Status: inspect.Status{Name: inspect.StatusDeadlock, Unconfirmed: true}, Conclusion: judge.SeemsFaulty,
			Holder: inspect.Liveness{WaitsFor: "lock:b"},
		},
		sentence: "is probably in a deadlock.", kinds: []StepKind{StepCheck}, steps: []string{"Stop one holder", "!dlock release"},
	},
	{
		name: "a holder that waits for its own lock",
		assessment: assessment{
			Status: inspect.Status{Name: inspect.StatusDeadlock, Unconfirmed: true}, Conclusion: judge.SeemsFaulty,
			Holder: inspect.Liveness{WaitsFor: "lock:a"},
		},
		sentence: "is probably in a deadlock.", kinds: []StepKind{StepCheck}, steps: []string{"again while holding it", "!the order"},
	},
	{
		name: "split", assessment: assessment{Status: split, Conclusion: judge.SeemsFaulty},
		sentence: "is split: 1 holder may be running, and none has a quorum.", kinds: []StepKind{StepRelease}, steps: []string{release},
	},
	{
		name: "split and renewed", assessment: assessment{Status: split, Conclusion: judge.SeemsFaulty, Holder: renews},
		sentence: "is split: 1 holder may be running, and none has a quorum.",
		change:   adviseRelease,
		kinds:    []StepKind{StepCheck}, steps: []string{"appears to be running: a token was renewed 2s ago", "!dlock release"},
		inList: []string{"appears to be running", "dlock why lock:a", "!To release it"},
	},
	{
		name: "split, and a renewal is due", assessment: assessment{Status: split, Conclusion: judge.SeemsFaulty, FreesItself: true},
		sentence: "is split", change: adviseRelease,
		kinds: []StepKind{StepWait}, steps: []string{"dlock why lock:a --for 1m", "!dlock release"},
		inList: []string{"a renewal shows", "!To release it"},
	},
	{
		name:       "split, and a holder is connected",
		assessment: assessment{Status: split, Conclusion: judge.SeemsFaulty, FreesItself: true, Holder: inspect.Liveness{Connected: true}},
		sentence:   "is split", kinds: []StepKind{StepCheck}, steps: []string{"its connection is open", "!renewed", "!dlock release"},
	},
	{
		name: "a convoy", assessment: assessment{Status: inspect.Status{Name: inspect.StatusConvoy}, Conclusion: judge.SeemsFaulty},
		sentence: "has a convoy: clients wait far longer than they hold it.",
		kinds:    []StepKind{StepFix, StepTrace}, steps: []string{"dlock who lock:a --for 1m"},
	},
	{
		name:       "a convoy that the latest samples do not show",
		assessment: assessment{Status: inspect.Status{Name: inspect.StatusConvoy}, Conclusion: judge.SeemsFaulty},
		change: func(l *inspect.Lock) {
			l.Findings = []inspect.Finding{{ID: evidence.FindingConvoy, At: evidence.MomentOf(now)}}
		},
		sentence: "had a convoy a moment ago", kinds: []StepKind{StepFix, StepTrace},
	},
	{
		name: "a leak", assessment: assessment{Status: inspect.Status{Name: inspect.StatusLeak}, Conclusion: judge.SeemsFaulty},
		sentence: "is leaking: its locks are acquired and not released.", kinds: []StepKind{StepReleaseLeak},
		steps: []string{"dlock release --match lock:a --if-held-for 1m --watch"}, inList: []string{"dlock release --match lock:a --if-held-for 1m --watch"},
	},
	{
		name: "a bug on a lock without a status", assessment: assessment{Conclusion: inspect.SeemsHealthy},
		change: func(l *inspect.Lock) {
			l.Findings = []inspect.Finding{{ID: evidence.FindingOverrun, Advice: "Renew it."}}
		},
		sentence: "has a bug: ", kinds: []StepKind{StepFix}, steps: []string{"Renew it."}, inList: []string{"Renew it.", "!dlock "},
	},
	{
		name: "a bug on a lock that stays", assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted, Holder: renewedByWaiters},
		change:   withForeignRenewal,
		sentence: "has a bug: an EXPIRE extended another client's lock. It may also be abandoned.",
		kinds:    []StepKind{StepRelease, StepFix}, steps: []string{release, "Compare the token."},
	},
	{
		name: "a bug on a lock whose holder runs", assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted, Holder: renews},
		change:   withForeignRenewal,
		sentence: "has a bug: ", kinds: []StepKind{StepFix}, steps: []string{"!dlock release"}, inList: []string{"!dlock "},
	},
	{
		name: "a bug on an abandoned lock", assessment: assessment{Status: mayBlock, Conclusion: inspect.SeemsAbandoned, Holder: renewedByWaiters},
		change:   withForeignRenewal,
		sentence: "is probably abandoned", kinds: []StepKind{StepRelease, StepFix}, steps: []string{"Compare the token."}, inList: []string{release},
	},
	{
		name: "connected, and its renewals have stopped",
		assessment: assessment{
			Status: blocking, Conclusion: inspect.SeemsHung, Holder: inspect.Liveness{Renewal: inspect.RenewalStopped, Connected: true},
		},
		sentence: "is held for too long by a holder that has stopped renewing it, but was still connected.", kinds: []StepKind{StepCheck},
	},
	{
		name: "a semaphore", assessment: assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned}, change: withHolders(5),
		sentence: "is probably abandoned.", kinds: []StepKind{StepRelease},
		steps: []string{"Check which of its holders", "3 of 5 holders", "--token h4", "--token h2", "!--token h1"},
	},
	{
		name: "no token to compare", assessment: assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned}, change: withHolders(0),
		sentence: "is probably abandoned.", kinds: []StepKind{StepWait}, steps: []string{"dlock cannot release it: ", "it expires in 40m"},
	},
	{
		name: "a hung holder before the rule applies",
		assessment: assessment{
			Conclusion: inspect.SeemsSuspect, Demand: wanted, Holder: renews, Usual: exceeded, Due: now.Add(31 * time.Second),
		},
		sentence: "is held far longer than usual, by a holder that is still running. It blocks 3 clients.",
		kinds:    []StepKind{StepWait, StepCheck}, steps: []string{"once a single run has watched it for", "dlock why lock:a --for 1m", "!dlock release"},
	},
	{
		name: "a suspect that waiting cannot settle", assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: triedOnce},
		sentence: "is held and clients want it; dlock cannot see whether its holder is alive.",
		kinds:    []StepKind{StepRelease}, steps: []string{"Check that", release, "!--for"},
	},
	{
		name: "a suspect that soon expires", assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted, FreesItself: true},
		sentence: "is held and clients want it", kinds: []StepKind{StepWait}, steps: []string{"Within a minute it expires"},
	},
	{
		name: "a queue at a lock whose holds end", assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted, Age: young, Usual: usual},
		sentence: "changes hands, but clients keep queueing for it.", kinds: []StepKind{StepFix, StepTrace}, steps: []string{"!dlock release"},
	},
	{
		name: "starvation", assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted, Usual: usual, SoleWinner: "10.0.0.9"},
		sentence: "is acquired again and again by 10.0.0.9", kinds: []StepKind{StepFix, StepTrace}, steps: []string{"pause", "!dlock release"},
	},
	{
		name: "a possible lock that clients keep trying", assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted},
		change:   func(l *inspect.Lock) { l.Flags = []inspect.Flag{inspect.Perhaps} },
		sentence: "is a possible lock", kinds: []StepKind{StepRelease}, steps: []string{"must not be deleted"},
	},
	{
		name: "a possible lock that is named like one", assessment: assessment{Demand: unwanted},
		change:   func(l *inspect.Lock) { l.Flags = []inspect.Flag{inspect.Perhaps} },
		sentence: "is a possible lock.", kinds: []StepKind{StepRelease}, steps: []string{"must not be deleted"},
	},
	{
		name:       "more hosts were refused than waiters confirmed",
		assessment: assessment{Status: mayBlock, Conclusion: inspect.SeemsStuck, Demand: inspect.Demand{Waiters: 2, Refused: 5, Hosts: 3}},
		sentence:   "may be abandoned. It blocks 3 clients.", kinds: []StepKind{StepRelease},
	},
	{
		name:       "hosts that were refused during earlier holds",
		assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: inspect.Demand{Waiters: 2, Hosts: 3}, Age: young},
		change:     func(l *inspect.Lock) { l.TraceResult = &inspect.TraceResult{Acquisitions: 4} },
		sentence:   "changes hands, but clients keep queueing for it. It blocks 2 clients.", kinds: []StepKind{StepFix, StepTrace},
	},
	{
		name: "a suspect whose waiters are only likely", assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: inspect.Demand{Polled: true}},
		sentence: "is held, and dlock cannot see whether its holder is alive. Clients are likely waiting.", kinds: []StepKind{StepRelease},
	},
	{
		name: "data", assessment: assessment{Demand: wanted}, change: func(l *inspect.Lock) { l.Flags = []inspect.Flag{inspect.Data} },
		sentence: "does not look like a lock", steps: []string{"!dlock release"},
	},
	{
		name: "a leader with standbys", assessment: assessment{Conclusion: inspect.SeemsLeader, Demand: wanted, Holder: renews},
		sentence: "is held by a leader or a long job, renewed 2s ago, with 3 standbys.",
		kinds:    []StepKind{StepCheck}, steps: []string{"A hung process", "!dlock"},
	},
	{
		name: "healthy", assessment: assessment{Conclusion: inspect.SeemsHealthy, Demand: triedOnce, Age: young, Due: now.Add(44 * time.Second)},
		sentence: "is held, and no new hold was seen in 14s; no refused attempt was seen.",
	},
	{
		name: "a young hold without history", assessment: assessment{Demand: triedOnce, Age: young},
		sentence: "is held and clients want it, but it was acquired only recently.", kinds: []StepKind{StepTrace}, steps: []string{"!dlock release"},
	},
	{
		name: "held, and not wanted", assessment: assessment{Demand: unwanted},
		sentence: "is held, and no client was seen to wait for it.", kinds: []StepKind{StepRelease}, steps: []string{"!--for"},
	},
	{
		name: "meant to expire", assessment: assessment{Conclusion: inspect.SeemsMeantToExpire, Demand: wanted},
		sentence: "is probably meant to expire without a release", kinds: []StepKind{StepTrace}, steps: []string{"!dlock release"},
	},
	{
		name: "muted", assessment: assessment{Demand: wanted}, change: func(l *inspect.Lock) { l.Muted = true }, sentence: "is muted",
	},
	{
		name: "an election in another store", assessment: assessment{Conclusion: inspect.SeemsLeader, Demand: wanted, Holder: renews},
		change:   func(l *inspect.Lock) { l.Habits.Store, l.Kind = dialect.Etcd, dialect.Election },
		sentence: "is held by a leader, with 3 standbys.", kinds: []StepKind{StepCheck},
	},
	{
		name: "a suspect in a store without releases", assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted},
		change:   func(l *inspect.Lock) { l.Habits.Store = dialect.ZooKeeper },
		sentence: "is held and clients want it", kinds: []StepKind{StepCheck}, steps: []string{"stop it if not. Its lock ends with its session.", "!--for"},
	},
	{
		name:       "a holder in a store that waits in turn",
		assessment: assessment{Status: blocking, Conclusion: inspect.SeemsHung, Holder: inspect.Liveness{Connected: true}},
		change: func(l *inspect.Lock) {
			l.Habits.Store, l.Findings = dialect.Postgres, []inspect.Finding{{ID: evidence.FindingBlocking, Advice: "Check the root blocker first."}}
		},
		sentence: "is stuck.", kinds: []StepKind{StepCheck}, steps: []string{"Check the root blocker first.", "!dlock release"},
	},
	{
		name:       "a suspect whose session runs statements",
		assessment: assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted, Holder: inspect.Liveness{Active: true}},
		change:     func(l *inspect.Lock) { l.Habits.Store = dialect.Postgres },
		sentence:   "is held and clients want it", kinds: []StepKind{StepCheck, StepFix}, steps: []string{"RECONNECT", "!dlock get", "!release"},
	},
}

func TestTheAnswerAboutOneLock(t *testing.T) {
	for _, c := range answerCases {
		t.Run(c.name, func(t *testing.T) {
			s := diagnosistest.New()
			l := s.Add("lock:a", c.assessment)
			if c.change != nil {
				c.change(l)
			}
			named := surveyOf(s, 14*time.Second, asking("lock:a"))
			answer := named.writer().Explain(*named.Asked)
			wantIn(t, string(answer.Sentence), "lock:a "+c.sentence)
			wantIn(t, flat(answer.Steps...), c.steps...)
			var kinds []StepKind
			for _, step := range answer.Steps {
				kinds = append(kinds, step.Kind)
			}
			if !slices.Equal(kinds, c.kinds) {
				t.Errorf("steps %v: %s", kinds, flat(answer.Steps...))
			}
			if c.Conclusion != inspect.SeemsHealthy {
				wantIn(t, string(answer.Sentence), "!healthy")
			}

			inList := c.inList
			if inList == nil {
				inList = []string{"dlock why lock:a", "!dlock release"}
			}
			addNoExpiryProblem(s, "lock:other") // an only problem would get its own steps
			wantIn(t, flat(surveyOf(s, 14*time.Second).writer().Explain(*named.Asked).Steps...), inList...)
		})
	}
}

func TestNoLockIsHealthyWhileItsWaitersCannotBeSeen(t *testing.T) {
	s := diagnosistest.New()
	s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Age: young})
	survey := surveyOf(s, 14*time.Second, asking("lock:a"), untraced)
	wantIn(t, string(survey.writer().Explain(*survey.Asked).Sentence), "Refused attempts are unknown", "!healthy")
}

// A new run gathers the evidence again, so it must last as long as this one would have to.
func TestTheAdvisedRunReachesTheRule(t *testing.T) {
	for _, c := range []struct {
		ran, left time.Duration
		want      string
	}{
		{14 * time.Second, 3 * time.Second, " --for 30s"},
		{14 * time.Second, 31 * time.Second, " --for 1m"},
		{time.Minute, time.Second, " --for 90s"},
		{time.Minute, 8 * time.Minute, ""},
	} {
		s := diagnosistest.New()
		s.Add("job:*", assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted, Due: now.Add(c.left)})
		survey := surveyOf(s, c.ran)
		got := flat(survey.suspectList(1, 0).Step)
		if !strings.HasSuffix(got, "dlock why "+text.Shell(`job:\*`)+c.want) {
			t.Errorf("after %v with %v left: %s", c.ran, c.left, got)
		}
	}
}

func TestTheReleaseOfALockWithoutTTLOrHistoryWarnsOfALongJob(t *testing.T) {
	for hasHistory, conclusion := range map[bool]judge.Conclusion{false: inspect.SeemsStuck, true: inspect.SeemsAbandoned} {
		s := diagnosistest.New()
		l := s.Add("lock:a", assessment{Status: mayBlock, Conclusion: conclusion, Demand: wanted, Usual: inspect.Usual{Known: hasHistory}})
		l.Expiry = inspect.Expiry{Never: true}
		survey := surveyOf(s, 14*time.Second)
		got := flat(survey.writer().Explain(*survey.Problems[0]).Steps[0])
		if strings.Contains(got, "may be dead or still working.") == hasHistory {
			t.Errorf("history %v: %s", hasHistory, got)
		}
	}
}

func TestEvidence(t *testing.T) {
	s := diagnosistest.New()
	l := s.Add("lock:a", assessment{
		Status: blocking, Conclusion: inspect.SeemsAbandoned, Demand: wanted, Usual: usual, Age: longAgo,
	})
	l.TraceResult = &inspect.TraceResult{For: 14 * time.Second}
	l.Traced = &inspect.Traced{Waits: []inspect.TracedWait{{Addr: "10.0.0.2:1"}, {Addr: "10.0.0.1:1"}, {Addr: "10.0.0.2:2"}}}
	survey := surveyOf(s, 14*time.Second, asking("lock:a"), func(r *Run) {
		r.Samples = map[string]who.Lock{"lock:a": {Waiters: []who.Waiter{{Client: who.Client{Connected: now.Add(-10 * time.Minute)}}}}}
	})
	var got []string
	for _, f := range survey.writer().Explain(*survey.Asked).Evidence {
		got = append(got, string(f.Topic)+": "+string(f.Text))
	}
	want := []string{
		"held: for about 20m00s, since 03:00:00 (from its TTL); not renewed",
		"usually: 200ms (longest of 40 in its group: 1.0s)",
		"waiting: 10.0.0.1 and 10.0.0.2; 31 attempts refused in 14s",
		"holder: unknown; the waiter connected later (03:10), as after a deploy",
		"expires: in 40m",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
}
