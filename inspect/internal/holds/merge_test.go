package holds

import (
	"slices"
	"testing"
)

type mergeCase struct {
	traced, polled string
	lock           Polling
	want           string
}

func (c mergeCase) merge(t *testing.T) []Merger {
	t.Helper()
	var traced []Hold
	for _, s := range parseSeries(t, c.traced) {
		traced = append(traced, s.Hold)
	}
	c.lock.Sightings = parseSeries(t, c.polled)
	return Merge(traced, c.lock)
}

func checkMerges(t *testing.T, cases map[string]mergeCase) {
	t.Helper()
	for name, c := range cases {
		var merged []Hold
		for _, m := range c.merge(t) {
			merged = append(merged, m.Hold)
		}
		if got := formatSeries(merged...); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestMergeListsEachHoldOnce(t *testing.T) {
	checkMerges(t, map[string]mergeCase{
		"only a trace": {traced: "A 0..2 released, B 3..", want: "A 0..2 released, B 3.."},
		"only polling": {polled: "A ~0..2 released read=1, B ~3.. read=4", want: "A ~0..2 released, B ~3.."},
		"the trace has the exact times": {
			traced: "A 0..5 released @a:1", polled: "A ~0.5..5.5 released read=4.5", want: "A 0..5 released @a:1",
		},
		"polling has the end that the trace missed": {
			traced: "A 0..9 unknown", polled: "A ~0.5..5.5 released read=4.5", want: "A 0..5.5 released",
		},
		"polling has the start that the trace missed": {
			traced: "A ~4..5 released", polled: "A ~0..5.5 released read=4.5", want: "A ~0..5 released",
		},
		"polling has the token that the trace could not read": {
			traced: "? 0..5 released", polled: "A ~0.5..5.5 released read=4.5", want: "A 0..5 released",
		},
		"a hold between two samples": {
			traced: "A 0..2 released", polled: "A ~0.5..2.5 released read=1.5, B ~4..6 released read=5", want: "A 0..2 released, B ~4..6 released",
		},
		"a late poll of a short hold": {
			traced: "A 0..0.25 released", polled: "A ~0.5..1.5 released", want: "A 0..0.25 released",
		},
		"a value that is read again after its release": {
			traced: "1 0..2 released", polled: "1 ~2.5..6 released read=5", want: "1 0..2 released, 1 ~2.5..6 released",
		},
		"a value that is polled twice": {
			traced: "1 0..2 released", polled: "1 ~0.5..2.25 released read=1.5, 1 ~2.5..3.5 released", want: "1 0..2 released, 1 ~2.5..3.5 released",
		},
		"a token that is read just after a sample ended": {
			traced: "A 0..2 unknown", polled: "A ~2.5..6 released read=5", want: "A 0..6 released",
		},
		"a running hold that is polled twice": {
			traced: "A 0..", polled: "A ~0.5.. read=2, A ~3.. read=4", want: "A 0..",
		},
		"a hold that polling saw in two parts": {
			traced: "A 0..9 released", polled: "A ~0.5..3 unknown read=2, A ~5..9.5 released read=8", want: "A 0..9 released",
		},
	})
}

func TestMergeEndsAHoldThatPollingNeverFound(t *testing.T) {
	polledAt10 := Polling{At: second(10)}
	checkMerges(t, map[string]mergeCase{
		"the key is gone":            {traced: "A 2..", lock: polledAt10, want: "A 2..2 unknown"},
		"it began after the poll":    {traced: "A 11..", lock: polledAt10, want: "A 11.."},
		"its end was traced":         {traced: "A 2..3 released", lock: polledAt10, want: "A 2..3 released"},
		"its token is stored":        {traced: "A 2..", lock: Polling{At: second(10), Stored: []string{"A"}}, want: "A 2.."},
		"a constant proves nothing":  {traced: "1 2..", lock: Polling{At: second(10), Stored: []string{"1"}}, want: "1 2..2 unknown"},
		"polling still sees it":      {traced: "A 2..", polled: "A ~3.. read=10", lock: polledAt10, want: "A 2.."},
		"polling saw it end":         {traced: "A 2..", polled: "A ~6..8 released read=7", lock: polledAt10, want: "A 2..8 released"},
		"polling sees another token": {traced: "A 2..", polled: "B ~5.. read=10", lock: polledAt10, want: "A 2..2 unknown, B ~5.."},
		"its token was not traced":   {traced: "? 2..", polled: "A ~3.. read=10", lock: polledAt10, want: "A 2.."},
		"polling saw the value only before": {
			traced: "1 5..", polled: "1 ~0..2 released read=1", lock: polledAt10, want: "1 5..5 unknown, 1 ~0..2 released",
		},
	})
}

func TestMergeJoinsThePiecesOfOneHold(t *testing.T) {
	heldSince0 := Polling{HeldSince: second(0)}
	checkMerges(t, map[string]mergeCase{
		"two samples": {traced: "A 0..2 unknown @a:1, A ~6..8 released", polled: "A ~0.5..8.5 released read=7.5", want: "A 0..8 released @a:1"},
		"a unique token that moves to another host": {
			traced: "A 0..2 unknown @a:1, A ~6.. @b:1", polled: "A ~0.5.. read=9", want: "A 0.. @b:1",
		},
		"a constant on another connection of one host": {
			traced: "1 0..2 unknown @a:1, 1 ~6.. @a:2", polled: "1 ~0.5.. read=9", want: "1 0.. @a:2",
		},
		"a constant on another host": {
			traced: "1 0..2 unknown @a:1, 1 ~6.. @b:1", polled: "1 ~0.5.. read=9", want: "1 0..2 unknown @a:1, 1 ~6.. @b:1",
		},
		"a constant whose first client is unknown":  {traced: "1 0..2 unknown, 1 ~6.. @b:1", polled: "1 ~0.5.. read=9", want: "1 0.. @b:1"},
		"a constant whose second client is unknown": {traced: "1 0..2 unknown @a:1, 1 ~6..", polled: "1 ~0.5.. read=9", want: "1 0.. @a:1"},
		"a value that polling cannot read, on another host": {
			traced: "A 0..2 unknown @a:1, B ~6.. @b:1", polled: "? ~0.5.. read=9", want: "A 0..2 unknown @a:1, B ~6.. @b:1",
		},
		"a token that the trace could not read": {traced: "? 0..2 unknown, ? ~6..", polled: "A ~0.5.. read=9", want: "A 0.."},
		"a renewal that the trace missed":       {traced: "A 0..3 expired, A ~6..", polled: "A ~0.5.. read=9", want: "A 0.."},
		"an expiry that a late release proves": {
			traced: "A 0..3 expired late=4, A 6..", polled: "A ~0.5.. read=9", want: "A 0..3 expired, A 6..",
		},
		"a constant that expired":        {traced: "1 0..3 expired, 1 ~6..", polled: "1 ~0.5.. read=9", want: "1 0..3 expired, 1 ~6.."},
		"a release between two polls":    {traced: "A 0..3 released, A 3.25..", polled: "A ~0.5.. read=9", want: "A 0..3 released, A 3.25.."},
		"a leader that sends SET NX":     {traced: "A 4..5 unknown, A 7..", polled: "A ~0.. read=9", want: "A ~0.."},
		"a constant within the lock age": {traced: "1 4..5 unknown, 1 7..", polled: "1 ~0.. read=9", lock: heldSince0, want: "1 ~0.."},
		"a constant without a lock age":  {traced: "1 4..5 unknown, 1 7..", polled: "1 ~0.. read=9", want: "1 4..5 unknown, 1 7.."},
		"a constant before the lock age": {
			traced: "1 4..5 unknown, 1 7..", polled: "1 ~0.. read=9", lock: Polling{HeldSince: second(7)}, want: "1 4..5 unknown, 1 7..",
		},
		"the lock age is that of a later hold": {
			traced: "1 4..5 unknown", polled: "1 ~0..6 released read=5", lock: heldSince0, want: "1 4..6 released",
		},
		"a constant that was released within the lock age": {
			traced: "1 4..9 released", polled: "1 ~0.. read=8", lock: heldSince0, want: "1 4..9 released",
		},
	})
}

func TestMergeKeepsTheNextHoldApart(t *testing.T) {
	checkMerges(t, map[string]mergeCase{
		"the next job stores the same constant at once": {
			traced: "1 0..5 unknown", polled: "1 ~0.5..6 released read=4, 1 ~6.. read=9", want: "1 0..6 released, 1 ~6..",
		},
		"a handover while the poll's reply is on its way": {
			traced: "A 0..8.5 released, B 8.75..", polled: "A ~0.5.. read=9", want: "A 0..8.5 released, B 8.75..",
		},
		"a constant after the last read": {
			traced: "1 0..2 unknown, 1 ~5.25..", polled: "1 ~0.5.. read=5", want: "1 0.., 1 ~5.25..",
		},
		"a token that is acquired after the last read": {
			traced: "A 0..2 unknown, A 5.25..9 released", polled: "A ~0.5..5.5 released read=5", want: "A 0..5.5 released, A 5.25..9 released",
		},
		"a token that is only renewed after the last read": {
			traced: "A 0..2 unknown, A ~5.25..5.5 released", polled: "A ~0.5..6 released read=5", want: "A 0..5.5 released",
		},
		"SET NX of a leader after the last read": {traced: "A 0..2 unknown, A 5.25..", polled: "A ~0.5.. read=5", want: "A 0.."},
		"a token that was released before polling saw it again": {
			traced: "A 0..1 released, A 6..", polled: "A ~4.. read=9", want: "A 0..1 released, A ~4..",
		},
		"a token that is used again after the polled hold": {
			traced: "A 0..2 unknown, A ~8..9 released", polled: "A ~0.5..5 released read=4", want: "A 0..5 released, A ~8..9 released",
		},
	})
}

func TestMergeDropsAttemptsThatPollingRefutes(t *testing.T) {
	const polled = "A ~0.. read=9"
	checkMerges(t, map[string]mergeCase{
		"another token during the hold": {traced: "B 3..", polled: polled, want: "A ~0.."},
		"before the first read":         {traced: "B -3..-2 expired", polled: polled, want: "B -3..-2 expired, A ~0.."},
		"after the last read":           {traced: "B 10..", polled: polled, want: "B 10.., A ~0.."},
		"a shared lock":                 {traced: "B 3..", polled: polled, lock: Polling{Shared: true}, want: "B 3.., A ~0.."},
		"polling saw both tokens":       {traced: "B 3..", polled: polled + ", B ~4.. read=9", want: "B 3.., A ~0.."},
		"polling saw the other token at another time": {
			traced: "B 3..4 expired", polled: "B ~-9..-7 released read=-8, " + polled, want: "B ~-9..-7 released, A ~0..",
		},
		"a whole hold between two polls": {traced: "B 3..3.25 released", polled: polled, want: "B 3..3.25 released, A ~3.25.."},
		"only its release was traced":    {traced: "B ~3..3.25 released", polled: polled, want: "A ~0.."},
		"the vote of one node":           {traced: "B 3..3.25 released", polled: polled, lock: Polling{Redlock: true}, want: "A ~0.."},
		"after a release": {
			traced: "A -1..3 released, B 3.25..3.5 expired", polled: polled, want: "A -1..3 released, B 3.25..3.5 expired, A ~3.5..",
		},
		"a whole hold at the last read":    {traced: "B 8.5..9.25 released", polled: polled, want: "B 8.5..9.25 released, A ~0.."},
		"after a piece that has not ended": {traced: "A -1..3 unknown, B 3.25..3.5 expired", polled: polled, want: "A -1.."},
		"the sample ended during another client's short hold": {
			traced: "A -1..3 released, B 3.25..3.5 unknown", polled: polled,
			want: "A -1..3 released, B 3.25..3.5 unknown, A ~3.5..",
		},
	})
}

func TestMergeExtendsAHoldWhilePollingReadsItsToken(t *testing.T) {
	checkMerges(t, map[string]mergeCase{
		"the sample ended":                {traced: "A 0..9.5 unknown", polled: "A ~0.5.. read=9", want: "A 0.."},
		"the expiry was only inferred":    {traced: "A 0..3 expired", polled: "A ~0.5..9 released read=8", want: "A 0..9 released"},
		"the release failed":              {traced: "A 0..3 released", polled: "A ~0.5.. read=9", want: "A 0.."},
		"the release came after the read": {traced: "A 0..9.5 released", polled: "A ~0.5.. read=9", want: "A 0..9.5 released"},
		"a constant was acquired again": {
			traced: "1 0..3 released", polled: "1 ~0.5..9 expired read=8", want: "1 0..3 released, 1 ~3..9 expired",
		},
		"the lock age dates that acquisition": {
			traced: "1 0..3 released", polled: "1 ~0.5.. read=9", lock: Polling{HeldSince: second(5)}, want: "1 0..3 released, 1 ~5..",
		},
		"a constant whose end was not traced": {traced: "1 0..3 unknown", polled: "1 ~0.5..9 released read=8", want: "1 0..9 released"},
		"polling reads a unique token that the trace could not": {
			traced: "? 0..3 expired constant", polled: "A ~0.5..9 released read=8", want: "A 0..9 released",
		},
		"a token that its client uses for each hold": {
			traced: "A 0..1 released, A 1.25..2 released", polled: "A ~0.5.. read=9", want: "A 0..1 released, A 1.25..2 released, A ~2..",
		},
	})
}

func TestMergeSaysWhichObservationHasTheEnding(t *testing.T) {
	c := mergeCase{
		traced: "A 0..2 released, B 3..9 unknown, C 10..11 released",
		polled: "A ~0.5..2.5 released read=1.5, B ~3.5..6 expired read=5, D ~12..13 released read=12",
	}
	type sources struct{ polled, endTraced, endPolled int }
	var got []sources
	for _, m := range c.merge(t) {
		got = append(got, sources{m.Polled, m.EndTraced, m.EndPolled})
	}
	if want := []sources{{0, 0, -1}, {1, -1, 1}, {-1, 2, -1}, {2, -1, 2}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAHoldOfARedlockBeginsWithItsQuorum(t *testing.T) {
	const polled = "A 10..12 released read=11"
	redlock := Polling{Redlock: true}
	checkMerges(t, map[string]mergeCase{
		"one node had the token long before": {"A ~0..12 released", polled, redlock, "A 10..12 released"},
		"the poll was only a second late":    {"A ~9..12 released", polled, redlock, "A ~9..12 released"},
		"the trace saw the acquisition":      {"A 0..12 released", polled, redlock, "A 0..12 released"},
		"a slow scan found the lock late":    {"A ~0..12 released", "A ~10..12 released read=11", redlock, "A ~0..12 released"},
		"a single server needs no quorum":    {"A ~0..12 released", polled, Polling{}, "A ~0..12 released"},
	})
}
