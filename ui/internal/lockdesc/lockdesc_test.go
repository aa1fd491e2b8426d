package lockdesc

import (
	"math"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

const uuid = "1ba2c3d4-1111-4222-8333-44445555582e"

var (
	now  = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	live = Format{Live: true}
)

func heldWith(token string) *inspect.Lock {
	return &inspect.Lock{
		State:  inspect.Held,
		Owners: []inspect.Owner{{Token: token, Holds: true, Votes: []string{"n1"}}},
		Votes:  inspect.Votes{Agree: 1, Need: 1, Of: 1},
		Expiry: inspect.Expiry{At: now.Add(time.Minute)},
	}
}

func TestAClientIsCalledByItsNameThenItsAddressThenItsValue(t *testing.T) {
	const address = "10.0.0.7:4711"
	for _, c := range []struct {
		token, addr string
		want        [4]text.Safe // ID, Who, Label, Stored
	}{
		{"worker-7", "", [4]text.Safe{"worker-7", "worker-7", "worker-7", "worker-7"}},
		{"worker-7", address, [4]text.Safe{"worker-7", "worker-7", "worker-7", "worker-7"}},
		{uuid, address, [4]text.Safe{"10.0.0.7", "10.0.0.7", "10.0.0.7", "1ba2…582e"}},
		{uuid, "", [4]text.Safe{"1ba2…582e", "unknown", "token 1ba2…582e", "1ba2…582e"}},
		{"1", "", [4]text.Safe{"1", "unknown", `value "1"`, "?"}},
		{"1", address, [4]text.Safe{"10.0.0.7", "10.0.0.7", "10.0.0.7", "?"}},
		{"1798366000", "", [4]text.Safe{"?", "unknown", `value "1798366000"`, "?"}},
		{dialect.Mask("hunter2"), "", [4]text.Safe{"sha256:f52fbd", "unknown", "value sha256:f52fbd", "sha256:f52fbd"}},
	} {
		l := heldWith(c.token)
		if c.addr != "" {
			l.TraceResult = &inspect.TraceResult{Holders: []inspect.TracedClient{{Addr: c.addr, Token: c.token, Certain: true}}}
		}
		client := Of(l, now).Holders.First()
		got := [4]text.Safe{client.ID(live), client.Who(live), client.Label(live), client.Stored(live)}
		if got != c.want {
			t.Errorf("%q at %q: %q, want %q", c.token, c.addr, got, c.want)
		}
	}
}

func TestAdviceNamesOnlyAValueThatReadsAsAProcess(t *testing.T) {
	for value, want := range map[string]bool{"worker-7": true, "billing-7d9f8c6b5-x2k4q": true, "importing": false, "1": false, uuid: false} {
		if HoldersOf(heldWith(value)).NameAProcess() != want {
			t.Errorf("%s: want %v", value, want)
		}
	}
}

func TestAConfirmationKeepsTheShownAgeAndSaysWhatIsProven(t *testing.T) {
	unknown := Age{now: now}
	bound := Age{Age: inspect.Age{Latest: now.Add(-54 * time.Second)}, now: now}
	estimate := Age{Age: inspect.Age{Estimated: now.Add(-20 * time.Minute)}, now: now}
	for _, c := range []struct {
		shown, proven Age
		want          text.Safe
	}{
		{bound, bound, "held for at least 54s"},
		{bound, unknown, "probably held for at least 54s"},
		{Age{Age: inspect.Age{Latest: now.Add(-20 * time.Minute)}, now: now}, bound, "probably held for at least 20m00s (54s proven)"},
		{estimate, bound, "held for at least 54s (about 20m00s by its TTL)"},
		{estimate, unknown, "held for about 20m00s, by its TTL; not proven"},
		{unknown, unknown, "age not proven"},
	} {
		got := c.shown.BeforeRelease(c.proven)
		if got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

func TestADescriptionAllocatesNothing(t *testing.T) {
	l := heldWith(uuid)
	allocations := testing.AllocsPerRun(10, func() { Of(l, now) })
	if allocations > 0 {
		t.Errorf("%v allocations for each row", allocations)
	}
}

func TestWaitersHaveTheRefusedCountOfTheAssessment(t *testing.T) {
	for acquisitions, want := range []int{28, 25} {
		l := heldWith(uuid)
		l.Refused = 25
		l.TraceResult = &inspect.TraceResult{At: now, Acquisitions: acquisitions, FailedAttempts: 28}
		described := WaitersOf(l).Refused
		assessed := l.Assess(nil, now).Demand.Refused
		if described != want || assessed != want {
			t.Errorf("described %d, assessed %d, want %d", described, assessed, want)
		}
	}
}

func TestWaitersAreSortedAndCountedAsTheirCellShowsThem(t *testing.T) {
	traced := []inspect.TracedClient{{Addr: "10.0.0.7:4711", Count: 2}}
	mostWantedFirst := []struct {
		cell, amount text.Safe
		change       func(*inspect.Lock)
	}{
		{"5", "5", func(l *inspect.Lock) { l.Waiters = inspect.Known(5) }},
		{"≥2", "at least 2", func(l *inspect.Lock) {
			l.Waiters = inspect.Known(2)
			l.TraceResult = &inspect.TraceResult{At: now, Counted: true, Waiters: traced}
		}},
		{"likely", "2 likely", func(l *inspect.Lock) { l.TraceResult = &inspect.TraceResult{At: now, Waiters: traced} }},
		{"gave up", "0", func(l *inspect.Lock) {
			l.TraceResult = &inspect.TraceResult{At: now, Continuous: true}
			l.Refused = 1
		}},
		{"?", "", func(l *inspect.Lock) {
			l.Waiters = inspect.Known(9)
			l.State = inspect.Unknown
			l.Votes = inspect.Votes{Need: 1, Of: 1, Unreachable: 1}
		}},
		{"none", "0", func(l *inspect.Lock) { l.TraceResult = &inspect.TraceResult{At: now, Continuous: true} }},
	}
	previous := math.MinInt
	for _, c := range mostWantedFirst {
		l := heldWith(uuid)
		c.change(l)
		w := WaitersOf(l)
		if w.Cell(live) != c.cell || w.Rank() <= previous {
			t.Errorf("%q has rank %d, want %q with a rank above %d", w.Cell(live), w.Rank(), c.cell, previous)
		}
		if w.AreKnown() && w.Amount() != c.amount {
			t.Errorf("%q has the amount %q, want %q", c.cell, w.Amount(), c.amount)
		}
		previous = w.Rank()
	}
}

func TestTheTTLOfOneExpiry(t *testing.T) {
	for _, c := range []struct {
		end  inspect.Expiry
		want [3]text.Safe // live, piped, in a sentence
	}{
		{inspect.Expiry{At: now.Add(1500 * time.Millisecond)}, [3]text.Safe{"1.5s", "1.5s", "in 1.5s"}},
		{inspect.Expiry{At: now.Add(-time.Second)}, [3]text.Safe{"0s?", "0.0s", "now (estimated)"}},
		{inspect.Expiry{Never: true}, [3]text.Safe{"none", "none", "never"}},
		{inspect.Expiry{}, [3]text.Safe{"?", "?", "at an unknown time"}},
	} {
		ttl := TTLUntil(c.end, now)
		got := [3]text.Safe{ttl.Precise(live), ttl.Precise(Format{}), ttl.Text()}
		if got != c.want {
			t.Errorf("%+v: %q, want %q", c.end, got, c.want)
		}
	}
}

func TestTheTimeOfAnAcquisitionKeepsItsUncertainty(t *testing.T) {
	then := now.Add(-19 * time.Second)
	for want, age := range map[text.Safe]inspect.Age{
		"19s ago":            {Earliest: then, Latest: then},
		"at least 19s ago":   {Latest: then},
		"at most 19s ago":    {Earliest: then},
		"about 19s ago":      {Estimated: then},
		"at an unknown time": {},
	} {
		got := Age{Age: age, now: now}.Ago()
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestWaitersAreUnknownInASentenceOnlyIfTheyAreInTheTable(t *testing.T) {
	for waiting := WaitersUnknown; waiting <= WaitersCounted; waiting++ {
		w := Waiters{Waiting: waiting}
		if (w.Text() == "unknown") != (w.Cell(live) == "?") {
			t.Errorf("%q in a sentence, and %q in the table", w.Text(), w.Cell(live))
		}
	}
}

func TestTheDialogHasOneAgeAndMarksAnEstimate(t *testing.T) {
	unknown := Age{now: now}
	bound := Age{Age: inspect.Age{Latest: now.Add(-54 * time.Second)}, now: now}
	seen := Age{Age: inspect.Age{Earliest: bound.Latest, Latest: bound.Latest}, now: now}
	estimate := Age{Age: inspect.Age{Estimated: now.Add(-20 * time.Minute)}, now: now}
	for _, c := range []struct {
		shown, proven Age
		want          text.Safe
	}{
		{bound, bound, "held for at least 54s"},
		{bound, unknown, "probably held for at least 54s"},
		{seen, unknown, "probably " + seen.Phrase()},
		{Age{Age: inspect.Age{Latest: now.Add(-20 * time.Minute)}, now: now}, bound, "probably held for at least 20m00s"},
		{estimate, bound, "held for about 20m00s (estimated from its TTL)"},
		{unknown, unknown, "age not proven"},
	} {
		got := c.shown.ProvenOrEstimated(c.proven)
		if got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}
