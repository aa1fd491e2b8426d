package exported

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/cli/internal/shared"
)

const (
	oldToken  = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	newToken  = "77be0142-0000-4c8e-9f0e-0b7c6f1b0001"
	secretKey = "lock:user:jane@example.com"
)

var polledAt = time.Unix(1_800_000_000, 0)

func heldLock(key, token string) *inspect.Lock {
	return &inspect.Lock{
		ID:     inspect.ID{Key: key},
		State:  inspect.Held,
		Owners: []inspect.Owner{{Token: token, Holds: true}},
		Expiry: inspect.Expiry{Never: true},
	}
}

func scanOf(locks ...*inspect.Lock) inspect.Snapshot {
	slices.SortFunc(locks, inspect.CompareLocks)
	return inspect.Snapshot{
		At:     polledAt,
		Target: inspect.Target{Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}},
		Scan:   inspect.Progress{Match: []string{"lock:*"}, Passes: 1},
		Locks:  locks,
	}
}

// evidenceWith passes problems through a reply, as an exporter without a password writes it.
func evidenceWith(t *testing.T, problems ...Problem) *Evidence {
	t.Helper()
	serve := func(l *inspect.Lock) shared.Part { return shared.PartOf("", scanOf(l)) }
	part := Part{Served: shared.PartOf("", scanOf()), Started: polledAt, Problems: Query{}.SelectProblems(problems, serve)}
	var body bytes.Buffer
	if err := Write(&body, []Part{part}, Query{}, polledAt); err != nil || strings.Contains(body.String(), "jane") {
		t.Fatal(err, body.String())
	}
	r := &Reply{now: func() time.Time { return polledAt }, sent: polledAt, received: polledAt}
	if err := r.read(&body); err != nil {
		t.Fatal(err)
	}
	return r.deployments[0]
}

// A command has an exporter's problem exactly while that applies, and never against the user's own word.
func TestAProblemReachesACommandExactlyWhileItApplies(t *testing.T) {
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	since := polledAt.Add(-time.Minute)
	for range 2000 {
		key := pick("lock:a", "lock:z", secretKey)
		word := pick("two-holders?", "lost", "lost?", "blocking", "blocking?", "overdue", "overdue?", "leak", "no-expiry", "unknown")
		found := pick("same", "other token", "reacquired", "free")
		setting := pick("", "", "", "exempt", "statement", "other servers", "other scope", "no reply")

		evidence := evidenceWith(t, Problem{heldLock(key, oldToken), inspect.StatusNamed(word), since})
		locks := []*inspect.Lock{heldLock("lock:m", oldToken)}
		switch found {
		case "same":
			locks = append(locks, heldLock(key, oldToken))
		case "other token":
			locks = append(locks, heldLock(key, newToken))
		case "reacquired":
			locks = append(locks, heldLock(key, oldToken))
			locks[1].HeldSince = polledAt.Add(time.Second)
		}
		s := scanOf(locks...)
		var own Own
		switch setting {
		case "exempt":
			own.Exempt = []string{key}
		case "statement":
			own.Statements = inspect.Statements{{Glob: "lock:*", MaxHold: time.Hour}}
		case "other servers":
			evidence.IsUnconfirmed = true
		case "other scope":
			s = scanOf(locks[slices.IndexFunc(locks, func(l *inspect.Lock) bool { return l.ID.Key == "lock:m" })])
			s.Scan.Match = []string{"lock:m*"}
		case "no reply":
			evidence.RenewProblems(nil)
		}

		isOfPastHold := strings.HasPrefix(word, "lost") || word == "two-holders?"
		lasts := isOfPastHold || found == "same" && word != "unknown"
		applies := lasts && (setting == "" || setting == "statement" && isOfPastHold)
		scene := fmt.Sprintf("%s was %s, is %s, with %q", key, word, found, setting)

		overlay := evidence.Overlay(own)
		streamed := append(overlay.AddToLocks(s.Locks), overlay.Unlisted(&s)...)
		scanned := evidence.Overlay(own).AddToScan(s).Locks
		if !slices.IsSortedFunc(scanned, inspect.CompareLocks) {
			t.Fatalf("%s: the locks are out of order", scene)
		}
		for _, got := range [][]*inspect.Lock{streamed, scanned} {
			problems := slices.DeleteFunc(slices.Clone(got), func(l *inspect.Lock) bool { return !l.Status().Problem() })
			if !applies {
				if len(problems) > 0 || len(got) != len(s.Locks) {
					t.Fatalf("%s: %d locks, with the problems %+v", scene, len(got), problems)
				}
				continue
			}
			if len(problems) != 1 {
				t.Fatalf("%s: %d problems", scene, len(problems))
			}
			l := problems[0]
			isNamed := l.ID.Key == key || found == "free" && l.ID.Key == dialect.MaskName(key)
			if !isNamed || l.Status().String() != word || !l.ReportedProblem().Since.Equal(since) {
				t.Fatalf("%s: %s is %s", scene, l.ID.Key, l.Status())
			}
			if l.WithoutReport().Status().Problem() || l.Mute().Status().Problem() {
				t.Fatalf("%s: a release or a mute keeps the problem", scene)
			}
		}
	}
}

func TestAWatchKeepsItsUnchangedLocksAndFollowsLaterProblems(t *testing.T) {
	stuck := heldLock("lock:a", oldToken)
	s := scanOf(stuck, heldLock("lock:b", newToken))
	evidence := evidenceWith(t)
	overlay := evidence.Overlay(Own{})
	if &overlay.AddToScan(s).Locks[0] != &s.Locks[0] {
		t.Error("a snapshot without problems was copied")
	}

	evidence.RenewProblems(evidenceWith(t, Problem{stuck, inspect.StatusNamed("overdue"), polledAt}))
	first := overlay.AddToScan(s).Locks
	if !first[0].Overdue() || first[1] != s.Locks[1] || !slices.Equal(first, overlay.AddToScan(s).Locks) {
		t.Errorf("%+v", first)
	}
	evidence.RenewProblems(evidenceWith(t))
	if !slices.Equal(overlay.AddToScan(s).Locks, s.Locks) {
		t.Error("the problem has not ended")
	}
}

func TestALongListKeepsOverlapsAndLossesAndSaysThatItIsCut(t *testing.T) {
	for _, blocking := range []int{maxProblems - 2, maxProblems - 1, 5 * maxProblems} {
		var all []Problem
		for _, n := range rand.New(rand.NewPCG(1, 0)).Perm(blocking) {
			all = append(all, Problem{heldLock(fmt.Sprintf("lock:a:%04d", n), oldToken), inspect.StatusNamed("blocking"), polledAt})
		}
		all = append(all,
			Problem{heldLock("lock:y", oldToken), inspect.StatusNamed("lost?"), polledAt},
			Problem{heldLock("lock:z", oldToken), inspect.StatusNamed("two-holders?"), polledAt},
		)
		evidence := evidenceWith(t, all...)
		list := evidence.problems.Load()
		for _, key := range []string{"lock:y", "lock:z", "lock:a:0000", fmt.Sprintf("lock:a:%04d", maxProblems-3)} {
			if list.nameOf(key) == "" {
				t.Errorf("of %d problems, that of %s is missing", len(all), key)
			}
		}
		isCut := evidence.CheckProblems() != nil
		if len(list.byKey) != maxProblems || isCut != (len(all) > maxProblems) {
			t.Errorf("of %d problems, %d have arrived; cut: %t", len(all), len(list.byKey), isCut)
		}
	}
}

func TestOnlyTheProblemsOfAQueryAreMasked(t *testing.T) {
	var all []Problem
	for _, key := range []string{"lock:a", "lock:b", "mutex:c", secretKey} {
		all = append(all, Problem{heldLock(key, oldToken), inspect.StatusNamed("overdue"), polledAt})
	}
	for _, c := range []struct {
		query Query
		want  string
	}{
		{Query{Keys: []string{"lock:b"}}, "lock:b"},
		{Query{Keys: []string{dialect.MaskName(secretKey)}}, secretKey},
		{Query{Globs: []string{"mutex:*"}}, "mutex:c"},
		// A right guess and a wrong one get the same reply.
		{Query{Globs: []string{"lock:user:j*"}}, secretKey},
		{Query{Globs: []string{"lock:user:x*"}}, secretKey},
	} {
		var masked []string
		got := c.query.SelectProblems(all, func(l *inspect.Lock) shared.Part {
			masked = append(masked, l.ID.Key)
			return shared.PartOf("", scanOf(l))
		})
		if len(got.problems) != 1 || !slices.Equal(masked, []string{c.want}) {
			t.Errorf("%+v has %d problems, and masks %q", c.query, len(got.problems), masked)
		}
	}
}

func TestTheUsersStuckAfterWinsOverAProblemThatRestsOnTheExporters(t *testing.T) {
	for _, c := range []struct {
		word      string
		age, own  time.Duration
		isProblem bool
	}{
		{"blocking?", 20 * time.Minute, 0, true},
		{"blocking?", 20 * time.Minute, time.Hour, false},
		{"blocking", 20 * time.Minute, time.Hour, false},
		{"blocking?", 2 * time.Minute, time.Hour, true},
		{"overdue", 20 * time.Minute, time.Hour, true},
		{"lost?", 20 * time.Minute, time.Hour, true},
	} {
		l := heldLock("lock:a", oldToken)
		l.HeldSince = polledAt.Add(-c.age)
		evidence := evidenceWith(t, Problem{l, inspect.StatusNamed(c.word), polledAt})
		evidence.ownStuckAfter = 10 * time.Minute
		got := evidence.Overlay(Own{StuckAfter: c.own}).AddToLocks([]*inspect.Lock{l})[0].Status()
		if got.Problem() != c.isProblem {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestAKeyIsFreeOnlyOnceTheScanHasCoveredIt(t *testing.T) {
	evidence := evidenceWith(t, Problem{heldLock("lock:a", oldToken), inspect.StatusNamed("lost?"), polledAt})
	for _, c := range []struct {
		scan inspect.Progress
		want inspect.State
	}{
		{inspect.Progress{}, inspect.Unknown},
		{inspect.Progress{Passes: 1, Cut: true}, inspect.Unknown},
		{inspect.Progress{Passes: 1, Pending: 1}, inspect.Unknown},
		{inspect.Progress{Passes: 1}, inspect.Expired},
	} {
		s := scanOf()
		s.Scan = c.scan
		s.Scan.Match = []string{"lock:*"}
		l := evidence.Overlay(Own{}).AddToScan(s).Locks[0]
		if l.State != c.want || l.Status().String() != "lost?" {
			t.Errorf("%+v: %s, %s", c.scan, l.State, l.Status())
		}
	}
}
