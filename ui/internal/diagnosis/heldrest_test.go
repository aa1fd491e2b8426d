package diagnosis

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/text"
)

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
