package words

import (
	"cmp"
	"slices"
	"testing"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/testdata/agreetest"
	"dlock/ui/internal/text"
)

func TestConditionOfKeepsItsReleasedPlaces(t *testing.T) {
	for _, c := range []struct {
		state inspect.State
		flags []inspect.Flag
		place int
		word  text.Safe
	}{
		{inspect.Split, nil, 0, "SPLIT"},
		{inspect.Held, []inspect.Flag{inspect.Stuck, inspect.NoExpiry}, 2, "NO-EXPIRY"},
		{inspect.Partial, nil, 3, "PARTIAL"},
		{inspect.Unknown, nil, 4, "UNKNOWN"},
		{inspect.Held, []inspect.Flag{inspect.Expiring}, 6, "EXPIRING"},
		{inspect.Held, []inspect.Flag{inspect.Stuck}, 7, "HELD"}, // LONG-HELD in AllConditions
		{inspect.Held, []inspect.Flag{inspect.Perhaps}, 8, Maybe},
		{inspect.Expired, nil, 9, "EXPIRED"},
	} {
		got := ConditionOf(&inspect.Lock{Library: dialect.Unknown, State: c.state, Flags: c.flags})
		if got != c.place || Conditions[got].Word != c.word {
			t.Errorf("%s %v: place %d, want %d for %s", c.state, c.flags, got, c.place, c.word)
		}
	}
}

func TestConditionRankKeepsItsReleasedWords(t *testing.T) {
	earlier := map[string]string{"BLOCKING?": "CONTENDED", "TWO-HOLDERS": "AT-RISK"}
	scene := agreetest.New(0, now)
	for _, want := range scene.Wants {
		l := scene.Locks[slices.IndexFunc(scene.Locks, func(l *inspect.Lock) bool { return l.ID.Key == want.Key })]
		word := cmp.Or(earlier[want.Status], want.Status)
		switch {
		case l.State == inspect.Expired:
			word = "EXPIRED"
		case slices.Contains(laterStatuses, l.Status().Name):
			word = "HELD"
		case l.Retaken() && l.Findings[0].Severity == inspect.High:
			word = "AT-RISK"
		case l.Retaken():
			word = "REACQUIRED"
		}
		if got := AllConditions[ConditionRank(l)].Word; string(got) != word {
			t.Errorf("%s: %s, want %s", want.Status, got, word)
		}
	}
}
