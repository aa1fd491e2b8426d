package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// storedOn makes a held lock of five nodes: h stores it, . is free, x is down, ? is denied.
func storedOn(marks string) *Lock {
	l := &Lock{State: Held, Votes: Votes{Need: 3, Of: len(marks), Agree: strings.Count(marks, "h")}}
	answers := map[rune]Answer{'h': AnswerHeld, '.': AnswerFree, 'x': AnswerUnreachable, '?': AnswerDenied}
	for i, mark := range marks {
		l.Copies = append(l.Copies, Copy{Node: fmt.Sprint("n", i+1), Answer: answers[mark]})
	}
	if l.Votes.Agree == l.Votes.Need {
		l.Flags = []Flag{Degraded}
	}
	return l
}

func TestMarginIsThatOfTheWeakestLocks(t *testing.T) {
	t.Parallel()
	for locks, want := range map[string]string{
		"hhhhh":             "",
		"hhhxx":             "", // the count of nodes says as much
		"hhhh. h.hh. h.hh.": "2 locks lose quorum if n1, n3 or n4 fails",
		"h.hh. hhhh.":       "1 lock loses quorum if n1, n3 or n4 fails",
		"hhh.. hh.h.":       "up to 2 locks lose quorum if n1, n2, n3 or n4 fails",
		"hhhhh h.hhh":       "1 lock loses quorum if 2 of n1, n3, n4 and n5 fail",
		"hhhh. h.hhh":       "up to 2 locks lose quorum if 2 nodes fail",
		"hhh.?":             "1 lock may lose quorum if n1, n2 or n3 fails",
	} {
		var m Margin
		for marks := range strings.FieldsSeq(locks) {
			m.Add(storedOn(marks))
		}
		if got := m.String(); got != want {
			t.Errorf("%s: got %q, want %q", locks, got, want)
		}
	}
}

func TestOnlyALockThatMayBeALeadersGetsAdviceForOne(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*Lock)
		want   bool
	}{
		"never renewed":   {func(*Lock) {}, false},
		"renewed":         {func(l *Lock) { l.Renewals = 1 }, true},
		"a stated leader": {func(l *Lock) { l.Stated = &Statement{Leaders: evidence.Known(1)} }, true},
		"a stated job": {func(l *Lock) {
			l.Renewals = 1
			l.Stated = &Statement{MaxHold: time.Hour}
		}, false},
		"restored by its renewals": {func(l *Lock) {
			l.Renewals = 1
			l.Library = dialect.Dlock
			l.Confidence = dialect.Certain
		}, false},
	} {
		l := storedOn("h.hh.")
		l.Flags = []Flag{Degraded}
		c.change(l)
		ofAll, _ := bareQuorum([]*Lock{l})
		for _, advice := range []string{(&Case{lock: l}).degradedAdvice(), ofAll.Advice} {
			if strings.Contains(advice, "leader") != c.want || !strings.HasPrefix(advice, "Do not restart") {
				t.Errorf("%s: %s", name, advice)
			}
		}
	}
}

func TestHealingIsPromisedOnlyForLibrariesThatHeal(t *testing.T) {
	t.Parallel()
	recreates := dialect.Habits{Recreates: true}
	for _, c := range []struct {
		lock  Lock
		heals bool
	}{
		{Lock{Library: dialect.Dlock, Confidence: dialect.Certain}, true},
		{Lock{Library: "redlock-rb", Confidence: dialect.Likely, Candidates: []string{"redlock-rb", "spring"}, Habits: recreates}, true},
		{Lock{Library: "redlock.net/pottery", Confidence: dialect.Likely, Candidates: []string{"redlock.net", "pottery"}, Habits: recreates}, false},
		{Lock{Library: "redsync", Confidence: dialect.Likely}, false},
		{Lock{Library: dialect.Unknown}, false},
	} {
		l := storedOn("h.hh.")
		l.Library, l.Confidence, l.Candidates, l.Habits = c.lock.Library, c.lock.Confidence, c.lock.Candidates, c.lock.Habits
		if advice := (&Case{lock: l}).degradedAdvice(); strings.Contains(advice, "restores") != c.heals {
			t.Errorf("%s: %s", l.Library, advice)
		}
	}
}

func TestNoNewLocks(t *testing.T) {
	t.Parallel()
	// u is up, x down, ? denied, q in quarantine, f full under noeviction, v full under volatile-lru.
	for _, c := range []struct {
		topology    evidence.Topology
		nodes, want string
		certain     bool
	}{
		{evidence.Single, "u", "", false},
		{evidence.Single, "?", "", false},
		{evidence.Single, "f", "no new lock can be acquired: maxmemory reached on n1", true},
		{evidence.Single, "v", "new locks may be rejected: maxmemory reached on n1", false},
		{evidence.Redlock, "fuu", "", false},
		{evidence.Redlock, "f?u", "", false},
		{evidence.Redlock, "fxu", "no new lock can be acquired: maxmemory reached on n1", true},
		{evidence.Redlock, "fxx", "", false}, // the lost quorum is reported instead
		{evidence.Redlock, "qqu", "dlock clients cannot acquire locks: quarantine on n1 and n2", true},
		{evidence.Cluster, "ufu", "no new lock can be acquired on n2: maxmemory reached", true},
	} {
		s := Snapshot{Target: Target{Topology: c.topology, Quorum: Majority(len(c.nodes))}}
		for i, mark := range c.nodes {
			n, id := NodeStatus{Name: fmt.Sprint("n", i+1), State: NodeUp, Eviction: "noeviction"}, ""
			switch mark {
			case 'x':
				n.State = NodeDown
			case '?':
				n.State = NodeDenied
			case 'q':
				id = evidence.FindingQuarantine
			case 'f':
				id = "out-of-memory"
			case 'v':
				id, n.Eviction = "out-of-memory", "volatile-lru"
			}
			s.Target.Nodes = append(s.Target.Nodes, n)
			s.Findings = append(s.Findings, NodeFinding{Finding{ID: id}, []string{n.Name}})
		}
		if got, certain := s.NoNewLocks(); got != c.want || certain != c.certain {
			t.Errorf("%s %s: got %q, %v", c.topology, c.nodes, got, certain)
		}
	}
}

func TestAQuarantineCountsOnlyTheNodesThatAcceptWrites(t *testing.T) {
	t.Parallel()
	marked := evidence.Facts{Marker: evidence.Marker{There: true}}
	failing := marked
	failing.AppendFailed = true
	d := DeploymentFacts{Topology: evidence.Redlock, Quorum: 2, Servers: []ServerFacts{
		{Name: "n1", Answers: true, Facts: evidence.Facts{Marker: evidence.Marker{Missing: true}}},
		{Name: "n2", Answers: true, Facts: failing},
		{Name: "n3", Answers: true, Facts: marked},
	}}
	f := nodeFindings(d, time.Now())[0]
	if f.ID != evidence.FindingForgot || f.Severity != High || !strings.Contains(f.Text, "1 of 3 nodes can vote") {
		t.Errorf("got %v", f)
	}
}

func TestNoRenewalIsPromisedToReplaceAnotherToken(t *testing.T) {
	for answer, want := range map[Answer]string{AnswerFree: "A renewal restores", AnswerOther: "vote of n3 until another token"} {
		copies := []Copy{{Node: "n1", Answer: AnswerHeld}, {Node: "n2", Answer: AnswerHeld}, {Node: "n3", Answer: answer}}
		c := Case{lock: &Lock{Library: dialect.Dlock, Confidence: dialect.Likely, Copies: copies}}
		if !strings.Contains(c.degradedAdvice(), want) {
			t.Errorf("%s: %s", answer, c.degradedAdvice())
		}
	}
}
