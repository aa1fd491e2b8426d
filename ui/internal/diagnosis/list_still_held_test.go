package diagnosis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/text"
)

const months = 2000 * time.Hour

func ageOfAtLeast(age time.Duration) inspect.Age { return inspect.Age{Latest: now.Add(-age)} }

func addWithoutTTL(s *scene, key string, age time.Duration, flag inspect.Flag) *inspect.Lock {
	l := s.Add(key, assessment{Age: ageOfAtLeast(age)})
	l.Flags = []inspect.Flag{flag}
	l.Expiry = inspect.Expiry{Never: true}
	l.Idle.Value = age
	l.Idle.Known = true
	return l
}

func addRenewed(s *scene, key string, age time.Duration) *inspect.Lock {
	holder := inspect.Liveness{Renewal: inspect.RenewalOnTime}
	return s.Add(key, assessment{Conclusion: inspect.SeemsLeader, Holder: holder, Age: ageOfAtLeast(age)})
}

func heldList(s *scene, rows int, changes ...func(*Run)) (list List, rest string) {
	survey := surveyOf(s, 14*time.Second, changes...)
	list, more := survey.Held().List(survey.writer(), rows)
	return list, string(text.Join(more.Lines(200, false), "\n"))
}

func wantHeldKeys(t *testing.T, list List, want string) {
	t.Helper()
	var keys []string
	for _, row := range list.Rows {
		keys = append(keys, string(row.Key))
	}
	if !slices.Equal(keys, strings.Fields(want)) {
		t.Errorf("the rows are %q, want %q", keys, want)
	}
}

func TestHeldLocksAreOrderedByCertaintyAndThenByAge(t *testing.T) {
	s := diagnosistest.New()
	for i := range 200 {
		addWithoutTTL(s, "user:"+strconv.Itoa(i)+":locked", months+time.Duration(i)*time.Hour, inspect.Data)
	}
	addWithoutTTL(s, "auto_lock", 14*time.Second, inspect.Perhaps)
	addWithoutTTL(s, "dict_lock", 2*time.Hour, inspect.Perhaps)
	addRenewed(s, "lock:audit", time.Minute)
	addRenewed(s, "lock:mail", time.Hour)

	list, rest := heldList(s, 5)
	wantHeldKeys(t, list, "lock:mail lock:audit dict_lock auto_lock user:199:locked")
	if list.Rows[4].Others != 199 || rest != "" {
		t.Errorf("the group has %d other keys, and the rest is %q", list.Rows[4].Others, rest)
	}
}

func TestRecentPossibleLocksKeepTheirRows(t *testing.T) {
	s := diagnosistest.New()
	for key := range strings.FieldsSeq("a_lock b_lock c_lock d_lock e_lock") {
		addWithoutTTL(s, key, months, inspect.Perhaps)
	}
	addWithoutTTL(s, "dict_lock", 2*time.Hour, inspect.Perhaps)
	addWithoutTTL(s, "read_lock", 14*time.Second, inspect.Perhaps)
	list, rest := heldList(s, 4)
	wantHeldKeys(t, list, "a_lock b_lock dict_lock read_lock")
	wantIn(t, rest, "and 3 more", "-o json", "!dlock ls")

	for key := range strings.FieldsSeq("lock:audit lock:feed lock:mail lock:stock") {
		addRenewed(s, key, time.Hour)
	}
	list, rest = heldList(s, 5)
	wantHeldKeys(t, list, "lock:audit lock:feed a_lock dict_lock read_lock")
	wantIn(t, rest, "and 6 more", "-o json", "dlock ls")
}

func TestKeysWithoutAnAgeAndOldFlagsDoNotHideADeadLock(t *testing.T) {
	s := diagnosistest.New()
	for key := range strings.FieldsSeq("a_lock b_lock c_lock") {
		addWithoutTTL(s, key, months, inspect.Perhaps)
		addWithoutTTL(s, "read_"+key, 12*time.Second, inspect.Perhaps)
	}
	addWithoutTTL(s, "dict_lock", 2*time.Hour, inspect.Perhaps)
	list, _ := heldList(s, 5)
	wantHeldKeys(t, list, "a_lock dict_lock read_a_lock read_b_lock read_c_lock")
}

func TestHealthyLocksDoNotHideAPossibleLockWithATTL(t *testing.T) {
	s := diagnosistest.New()
	for job := range strings.FieldsSeq("cron feed gc mail sync") {
		addRenewed(s, "lock:"+job, time.Hour)
	}
	s.Add("report_lock", assessment{}).Flags = possibleLock
	addWithoutTTL(s, "user:7:locked", time.Hour, inspect.Data)
	list, _ := heldList(s, 5)
	wantHeldKeys(t, list, "lock:cron lock:feed lock:gc lock:mail report_lock")
}

func TestOldFlagsDoNotHideAnIncrementedLock(t *testing.T) {
	s := diagnosistest.New()
	for key := range strings.FieldsSeq("a_lock b_lock c_lock d_lock e_lock") {
		addWithoutTTL(s, key, months, inspect.Perhaps)
	}
	l := s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Age: young})
	l.Owners[0].Token = "35"
	l.History = []inspect.Event{{Kind: inspect.HandedOver}}
	list, _ := heldList(s, 4)
	wantHeldKeys(t, list, "a_lock b_lock c_lock lock:a")
}

func TestOnlyUnnamedLocksThatHaveStayedAreStillHeld(t *testing.T) {
	s := diagnosistest.New()
	addRenewed(s, "lock:renewed", time.Hour)
	addRenewed(s, "lock:muted", time.Hour).Muted = true
	addRenewed(s, "lock:gone", time.Hour).State = inspect.Expired
	addRenewed(s, "session:7", time.Hour).Flags = []inspect.Flag{inspect.Data}
	s.Add("lock:suspect", assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted})
	s.Add("lock:new", assessment{Conclusion: inspect.SeemsHealthy, Age: young})
	s.Add("lock:busy", assessment{Conclusion: inspect.SeemsHealthy, Age: young}).Expiry = inspect.Expiry{Never: true}
	list, _ := heldList(s, 5)
	wantHeldKeys(t, list, "lock:renewed")

	list, _ = heldList(s, 5, asking("lock:renewed"))
	wantHeldKeys(t, list, "")

	s.Add("lock:dead", assessment{Status: inspect.Status{Name: inspect.StatusBlocking}})
	list, _ = heldList(s, 5)
	wantHeldKeys(t, list, "")
}

func TestAnIncrementedLockIsStillHeldUnlessItWasFree(t *testing.T) {
	for event, want := range map[inspect.EventKind]string{
		inspect.HandedOver: "lock:a", inspect.Released: "", inspect.Taken: "", inspect.Ended: "",
	} {
		s := diagnosistest.New()
		l := s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Age: young})
		l.Flags = possibleLock
		l.Owners[0].Token = dialect.Mask("35")
		l.History = []inspect.Event{{Kind: event}}
		list, _ := heldList(s, 5)
		wantHeldKeys(t, list, want)
		for _, row := range list.Rows {
			wantIn(t, string(row.Age+" "+row.Note), "? value changes")
			wantIn(t, string(surveyOf(s, 14*time.Second).Headline()), "stayed: held locks, or data", "!No problem")
		}
	}
}

func TestANewHoldThatWasWrittenOnceIsNotStillHeld(t *testing.T) {
	for _, value := range []string{"35", dialect.Mask("35")} {
		s := diagnosistest.New()
		s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Age: young}).Owners[0].Token = value
		list, _ := heldList(s, 5)
		wantHeldKeys(t, list, "")
	}
}

func TestALeaderDoesNotClearPossibleLocks(t *testing.T) {
	s := diagnosistest.New()
	holder := inspect.Liveness{Renewal: inspect.RenewalOnTime}
	s.Add("leader", assessment{Conclusion: inspect.SeemsLeader, Holder: holder, Demand: wanted})
	wantIn(t, string(surveyOf(s, 14*time.Second).Headline()), "No cause was found in 14s. 1 lock is renewed")
	addWithoutTTL(s, "dict_lock", 2*time.Hour, inspect.Perhaps)
	wantIn(t, string(surveyOf(s, 14*time.Second).Headline()), "1 lock is renewed", "!No problem")
}

// The last line has only two names, so it cannot replace a priority.
func TestADeadLockIsNamedAmongManyOtherKeys(t *testing.T) {
	for name, c := range map[string]struct{ healthy, oldFlags, readFlags int }{
		"the third most recent":    {healthy: 5, oldFlags: 5, readFlags: 2},
		"the youngest with an age": {oldFlags: 5, readFlags: 5},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			names := strings.Fields("a b c d e")
			for _, name := range names[:c.healthy] {
				addRenewed(s, "lock:"+name, time.Hour)
			}
			for _, name := range names[:c.oldFlags] {
				addWithoutTTL(s, name+"_lock", months, inspect.Perhaps)
			}
			for _, name := range names[:c.readFlags] {
				addWithoutTTL(s, "read_"+name+"_lock", 12*time.Second, inspect.Perhaps)
			}
			addWithoutTTL(s, "dict_lock", 2*time.Hour, inspect.Perhaps)
			list, rest := heldList(s, 5)
			wantIn(t, fmt.Sprint(list.Rows, rest), "dict_lock")
		})
	}
}

// The last line names no certain lock.
func TestBusyCountersDoNotHideACertainLock(t *testing.T) {
	s := diagnosistest.New()
	addRenewed(s, "lock:mail", time.Hour)
	for key := range strings.FieldsSeq("lock:a lock:b lock:c lock:d") {
		l := s.Add(key, assessment{Conclusion: inspect.SeemsHealthy, Age: young})
		l.Owners[0].Token = "35"
		l.History = []inspect.Event{{Kind: inspect.HandedOver}}
	}
	list, _ := heldList(s, 4)
	wantHeldKeys(t, list, "lock:mail lock:a lock:b lock:c")
}

func TestOldFlagsAndHealthyLocksDoNotHideTheLatestPossibleLock(t *testing.T) {
	s := diagnosistest.New()
	for name := range strings.FieldsSeq("a b c") {
		addRenewed(s, "lock:"+name, time.Hour)
		addWithoutTTL(s, name+"_lock", months, inspect.Perhaps)
	}
	s.Add("report_lock", assessment{}).Flags = possibleLock
	list, rest := heldList(s, 5)
	wantHeldKeys(t, list, "lock:a lock:b a_lock b_lock c_lock")
	wantIn(t, rest, "and 2 more, such as report_lock (see dlock ls and dlock why -o json)")
}

func TestTheLastLineNamesTheLikeliestKeysOfTwoGroups(t *testing.T) {
	s := diagnosistest.New()
	for i, key := range strings.Fields("shown_lock seat:2:lock seat:1:lock z_lock a_lock") {
		addWithoutTTL(s, key, time.Duration(i+1)*time.Hour, inspect.Perhaps)
	}
	addWithoutTTL(s, "user:7:locked", time.Minute, inspect.Data)
	_, rest := heldList(s, 0)
	wantIn(t, rest, "and 6 more, such as shown_lock, seat:2:lock (see")

	s.Locks = s.Locks[1:]
	_, rest = heldList(s, 0)
	wantIn(t, rest, "and 5 more, such as seat:2:lock, z_lock (see")
}

func TestTheLastLineHasOnlyTheNamesThatFit(t *testing.T) {
	const width = 50
	long := text.Safe(strings.Repeat("x", 16))
	wide := text.Safe(strings.Repeat("锁", 8))
	for name, c := range map[string]struct {
		keys       []text.Safe
		mayAddLine bool
		want       text.Safe
	}{
		"both":                  {[]text.Safe{"a", "b"}, false, "and 9 more, such as a, b (see dlock ls)"},
		"both, with room":       {[]text.Safe{"a", "b"}, true, "and 9 more, such as a, b (see dlock ls)"},
		"a full line":           {[]text.Safe{long[1:], "b"}, false, "and 9 more, such as " + long[1:] + " (see dlock ls)"},
		"a long first key":      {[]text.Safe{long, "b"}, false, "and 9 more, such as b (see dlock ls)"},
		"a wide key":            {[]text.Safe{wide}, false, "and 9 more (see dlock ls)"},
		"a second line":         {[]text.Safe{wide, "b"}, true, "and 9 more, such as " + wide + ", b\n(see dlock ls)"},
		"one for a second line": {[]text.Safe{long, wide}, true, "and 9 more, such as " + long + "\n(see dlock ls)"},
		"longer than any line":  {[]text.Safe{long + long}, true, "and 9 more (see dlock ls)"},
	} {
		rest := HeldRest{count: 9, likeliest: c.keys, where: "dlock ls"}
		got := text.Join(rest.Lines(width, c.mayAddLine), "\n")
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
