package filter

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

func TestProblemEventsIncludeAlarms(t *testing.T) {
	for _, c := range []struct {
		name  string
		event inspect.Event
		want  bool
	}{
		{"acquisition", inspect.Event{Kind: inspect.Taken}, false},
		{"renewal", inspect.Event{Kind: inspect.Renewed}, false},
		{"release", inspect.Event{Kind: inspect.Released}, false},
		{"handover", inspect.Event{Kind: inspect.HandedOver}, false},
		{"node down", inspect.Event{Kind: inspect.NodeFell}, true},
		{"loss", inspect.Event{Kind: inspect.Released, Reason: &inspect.Reason{Cause: judge.CauseLost}}, true},
		{"eviction", inspect.Event{Kind: inspect.Released, Reason: &inspect.Reason{Cause: judge.CauseEvicted}}, true},
		{"acquisition after an expiry", inspect.Event{Kind: inspect.Taken, Reason: &inspect.Reason{Cause: inspect.CauseAfterExpiry}}, true},
	} {
		if got := Parse("is:problem").MatchEvent(&c.event); got != c.want {
			t.Errorf("%s: is:problem matches = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestEventsOfAnUnknownHolder(t *testing.T) {
	for _, c := range []struct {
		name  string
		event inspect.Event
		want  bool
	}{
		{"unnamed holder", inspect.Event{Kind: inspect.Taken, Token: "a1"}, true},
		{"named holder", inspect.Event{Kind: inspect.Taken, Token: "a1", Owner: "web-1"}, false},
		{"unreadable holder", inspect.Event{Kind: inspect.Taken}, true},
		{"no holder", inspect.Event{Kind: inspect.NodeFell}, false},
	} {
		if got := Parse("owner:?").MatchEvent(&c.event); got != c.want {
			t.Errorf("%s: owner:? matches = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestLocksOfAnUnknownHolder(t *testing.T) {
	for _, c := range []struct {
		name, filter string
		lock         inspect.Lock
		want         bool
	}{
		{"unnamed", "owner:?", inspect.Lock{State: inspect.Held, Owners: []inspect.Owner{{Token: "0b1f6c1e-7425-40de-944b-e07fc1f90ae7"}}}, true},
		{"named", "owner:?", inspect.Lock{State: inspect.Held, Owners: []inspect.Owner{{Name: "web-1"}}}, false},
		{"unreadable", "owner:?", inspect.Lock{State: inspect.Held}, true},
		{"unreadable", "owner:web", inspect.Lock{State: inspect.Held}, false},
		{"unreadable", "owner:=?", inspect.Lock{State: inspect.Held}, false},
		{"ended", "owner:?", inspect.Lock{State: inspect.Expired}, false},
	} {
		if got := Parse(c.filter).MatchLock(&c.lock); got != c.want {
			t.Errorf("%s: %s matches = %t, want %t", c.name, c.filter, got, c.want)
		}
	}
}

func TestMineOnAMachineWithoutADomain(t *testing.T) {
	mine := Parse("is:mine").OnHost("web-3")
	for name, want := range map[string]bool{"web-3:7": true, "web-3.example.org:7": true, "web-33.example.org:7": false} {
		if got := mine.MatchLock(&inspect.Lock{Owners: []inspect.Owner{{Name: name}}}); got != want {
			t.Errorf("%s: is:mine matches = %t, want %t", name, got, want)
		}
	}
}

func TestEachAlternativeIsReadLikeATerm(t *testing.T) {
	holders := []string{"web-1", "web-2", "web-22", "night job", "a|b"}
	for source, want := range map[string]string{
		"owner:=web-1|owner:=web-2":       "web-1,web-2",
		"owner:=web-1|web-2":              "web-1,web-2",
		"owner:=web-1|=web-2":             "web-1,web-2",
		"owner:=web-1|owner:web-2":        "web-1,web-2,web-22",
		"owner:night|owner:=web-2":        "web-2,night job",
		"state:split|owner:=web-2":        "web-2",
		"!owner:=web-1|owner:=web-2":      "web-22,night job,a|b",
		`owner:="night job"|owner:=web-2`: "web-2,night job",
		`owner:=web-2|"night job" !web`:   "night job",
		"owner:=web-1|owner:":             "web-1",
		"owner:=a|b":                      "a|b",
		"owner:" + Quote("web-1|night"):   "",
	} {
		var got []string
		for _, name := range holders {
			if Parse(source).MatchLock(&inspect.Lock{State: inspect.Held, Owners: []inspect.Owner{{Name: name}}}) {
				got = append(got, name)
			}
		}
		if strings.Join(got, ",") != want {
			t.Errorf("%s matches %q, want %s", source, got, want)
		}
	}
}

func TestMineFindsTheHostName(t *testing.T) {
	mine := Parse("is:mine").OnHost("web-3.example.org")
	for _, c := range []struct {
		owner inspect.Owner
		want  bool
	}{
		{inspect.Owner{Token: "web-3"}, true},
		{inspect.Owner{Token: "WEB-3.example.org"}, true},
		{inspect.Owner{Name: "web-3:4711"}, true},
		{inspect.Owner{Name: "celery@web-3"}, true},
		{inspect.Owner{Name: "cron/web-3:7", Host: "cron/web-3"}, true},
		{inspect.Owner{Token: "web-3.example"}, true},
		{inspect.Owner{Token: "web-3.example.org."}, true},
		{inspect.Owner{Name: "web-3.example.com:7"}, false},
		{inspect.Owner{Token: "web-3.ex"}, false},
		{inspect.Owner{Token: "web-33"}, false},
		{inspect.Owner{Name: "web-3", Host: "web-4"}, false},
		{inspect.Owner{}, false},
	} {
		if got := mine.MatchLock(&inspect.Lock{Owners: []inspect.Owner{c.owner}}); got != c.want {
			t.Errorf("%+v: is:mine matches = %t, want %t", c.owner, got, c.want)
		}
	}
}

func TestStuckLocksAndTheWordsOfProblems(t *testing.T) {
	held := func(key, finding string, flags ...inspect.Flag) *inspect.Lock {
		l := &inspect.Lock{ID: inspect.ID{Key: key}, State: inspect.Held, Flags: flags}
		if finding != "" {
			l.Findings = []inspect.Finding{{ID: finding, Severity: inspect.Medium}}
		}
		return l
	}
	locks := []*inspect.Lock{
		held("leader", "", inspect.Stuck),
		held("dead", evidence.FindingOverdue),
		held("muted", evidence.FindingOverdue).Mute(),
		held("wanted", evidence.FindingUnrenewed),
		held("first", evidence.FindingLeak),
		held("second", evidence.FindingLeaked),
		held("twice", evidence.FindingRetaken),
		held("overdue-bills", ""),
		held("held-orders", ""),
	}
	for source, want := range map[string]string{
		"is:stuck":       "leader dead wanted first second",
		"is:stuck !leak": "leader dead wanted",
		"OVERDUE":        "dead overdue-bills",
		"over":           "overdue-bills",
		"blocking":       "wanted",
		"two-holders?":   "twice",
		"leak":           "first second",
		"leaked":         "second",
		"held":           "held-orders",
	} {
		var got []string
		for _, l := range locks {
			if Parse(source).MatchLock(l) {
				got = append(got, l.ID.Key)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s matches %s, want %s", source, got, want)
		}
	}
}

func TestOverdueFindsTheOverdueLocksOfALeak(t *testing.T) {
	for _, finding := range []string{evidence.FindingLeak, evidence.FindingLeaked} {
		l := &inspect.Lock{State: inspect.Held, Findings: []inspect.Finding{
			{ID: finding, Severity: inspect.Medium},
			{ID: evidence.FindingOverdue, Severity: inspect.Low},
		}}
		if !Parse("overdue").MatchLock(l) {
			t.Errorf("a lock with the status %s is not found", l.Status())
		}
	}
}
