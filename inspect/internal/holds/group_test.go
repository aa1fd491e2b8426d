package holds

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestARateNeedsSeveralHoldsOverTime(t *testing.T) {
	for g, want := range map[*Group]bool{
		{Endings: Endings{Released: 3}, Watched: time.Second}: true,
		{Endings: Endings{Released: 2}, Watched: time.Second}: false,
		{Endings: Endings{Released: 3}}:                       false,
	} {
		if _, known := g.Rate(); known != want {
			t.Errorf("%+v", g)
		}
	}
}

func TestFoldingKeepsTheSignsOfEitherGroup(t *testing.T) {
	signs := Evidence{Upkeep: true, UsedAsLock: true, Awaited: true, Reported: true}
	if signs.plus(Evidence{}) != signs || (Evidence{}).plus(signs) != signs {
		t.Error("a sign was lost")
	}
}

func TestOnlyANewSignChangesAGroup(t *testing.T) {
	for _, order := range [][]Sign{{Upkeep, UsedAsLock}, {UsedAsLock, Upkeep}} {
		log := new(Log)
		for _, s := range append([]Sign{UnpairedDelete}, order...) {
			log.AddSign("lock:a", s, start)
			log.Groups(start)
		}
		g := log.Groups(start)[0]
		log.AddSign("lock:a", Upkeep, start)
		log.AddSign("lock:a", UsedAsLock, start)
		if g.Evidence != (Evidence{Upkeep: true, UsedAsLock: true, UnpairedDeletes: 1}) || log.Groups(start)[0] != g {
			t.Errorf("%v: %+v", order, g)
		}
	}
}

func TestWhichHoldsAgreeOnATTL(t *testing.T) {
	const m = time.Minute
	usual := Hold{New: true, TTL: m}
	for name, c := range map[string]struct {
		holds  []Hold
		streak int64
		mixed  bool
	}{
		"the same":                 {[]Hold{usual, usual}, 2, false},
		"another":                  {[]Hold{usual, {New: true, TTL: 5 * m}}, 1, true},
		"none":                     {[]Hold{usual, {New: true, NoTTL: true}}, 1, true},
		"an unknown one":           {[]Hold{usual, {New: true}}, 1, false},
		"one from before the poll": {[]Hold{usual, {TTL: 5 * m}}, 1, false},
	} {
		g := new(Group)
		for _, h := range c.holds {
			g.recordTTL(&h)
		}
		if g.TTLStreak != c.streak || g.MixedTTLs != c.mixed {
			t.Errorf("%s: %+v", name, g.Evidence)
		}
	}
}

func TestTheUsualTTLIsThatOfMostHolds(t *testing.T) {
	const m = time.Minute
	seen, unseen := func(ttl time.Duration) Hold { return Hold{StartSeen: true, TTL: ttl} }, func(ttl time.Duration) Hold { return Hold{TTL: ttl} }
	for name, c := range map[string]struct {
		holds []Hold
		want  time.Duration
	}{
		"lower bounds":            {[]Hold{unseen(m), unseen(3 * m), unseen(2 * m)}, 3 * m},
		"a lower bound after one": {[]Hold{seen(m), unseen(3 * m)}, m},
		"an odd one":              {[]Hold{seen(m), seen(m), seen(3 * m)}, m},
		"a change":                {[]Hold{seen(m), seen(3 * m), seen(3 * m)}, 3 * m},
	} {
		log := new(Log)
		for _, h := range c.holds {
			h.Ending = Released
			log.Polled("lock:a", h, start, time.Second)
		}
		if got := log.Group("lock:a").TTL; got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAnExpiryInABurstThatIsCorrected(t *testing.T) {
	for name, c := range map[string]struct {
		correct                         func(*Hold)
		expired, simultaneous, lateOnes int64
	}{
		"it is seen again":    {func(*Hold) {}, 2, 1, 0},
		"it is released late": {func(h *Hold) { h.LateRelease = h.End.Add(time.Second) }, 2, 0, 1},
		"it was lost":         {func(h *Hold) { h.Ending, h.LateRelease = Lost, h.End.Add(time.Second) }, 1, 0, 0},
	} {
		trace, h := new(Log).NewTrace(), Hold{Start: start, End: start.Add(time.Minute), TTL: time.Minute, Ending: Expired}
		first := trace.Observe("lock:job:1", nil, h, h.End)
		trace.Observe("lock:job:1", first, h, h.End)
		second := trace.Observe("lock:job:2", nil, h, h.End)
		c.correct(&h)
		trace.Observe("lock:job:2", second, h, h.End)
		if g := trace.Group("lock:job:1"); g.Expired != c.expired || g.Simultaneous != c.simultaneous || g.Late != c.lateOnes {
			t.Errorf("%s: %+v", name, g)
		}
	}
}

func TestARenewalIsRememberedForTheGroup(t *testing.T) {
	h := new(history)
	h.ended(time.Minute, time.Second, Released, renewed)
	h.ended(time.Hour, time.Second, Released, unseenStart)
	h.ended(2*time.Hour, 0, Deleted, nil)
	if g := h.group(); !g.Upkeep || len(g.Recent) != 1 || g.conclusiveReleases() != 2 {
		t.Errorf("%+v", g)
	}
}

func TestMergingDropsOnlySmallGroupsThatAreFolded(t *testing.T) {
	busy := Endings{Released: minBusyHolds}
	all := Groups{{Pattern: "lock:user:*", Folded: true}}.Merged(Groups{
		{Pattern: "lock:user:ann"}, {Pattern: "lock:user:bob", Endings: busy}, {Pattern: "lock:team:red"},
	})
	for key, want := range map[string]string{"lock:user:ann": "lock:user:*", "lock:user:bob": "lock:user:bob", "lock:team:red": "lock:team:red"} {
		if g := all.Of(key); g == nil || g.Pattern != want {
			t.Errorf("%s is in %+v", key, g)
		}
	}
}

func TestSeparatingLeavesFoldedGroupsAndOthersAlone(t *testing.T) {
	folded, other := &Group{Pattern: "lock:user:*", Folded: true}, &Group{Pattern: "lock:other"}
	all := Groups{other, {Pattern: "lock:small"}, folded}.Separating([]string{"lock:small", "lock:user:*", "lock:user:ann"})
	if len(all) != 4 || all.Of("lock:other") != other || all.Of("lock:user:7") != folded || !all.Of("lock:small").Busy() || all.Of("lock:user:ann") == folded {
		t.Errorf("%+v", all)
	}
}

// The live view separates each pattern that has a few locks, so there can be tens of thousands.
func BenchmarkSeparating(b *testing.B) {
	for _, n := range []int{2500, 25_000} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			var patterns []string
			for i := range n {
				patterns = append(patterns, "lock:tenant"+strconv.Itoa(i)+":*")
			}
			groups := Groups{}.Separating(patterns)
			for b.Loop() {
				groups.Separating(patterns)
			}
		})
	}
}

func TestANameLeavesAFoldedGroupWithItsTenthHold(t *testing.T) {
	log := new(Log)
	log.Seed(Groups{{Pattern: "lock:user:*", Folded: true}})
	trace, h := log.NewTrace(), Hold{Start: start, End: start.Add(time.Second), StartSeen: true, Ending: Released}
	for n := range minBusyHolds + 2 {
		r := trace.Observe("lock:user:ann", nil, h, h.End)
		if n < minBusyHolds-1 { // a correction is no further hold
			trace.Observe("lock:user:ann", r, h, h.End)
		}
		log.Groups(h.End)
	}
	if g := log.Group("lock:user:ann"); g.Pattern != "lock:user:ann" || g.Released != 2 {
		t.Errorf("%+v", g)
	}
}

func TestOtherNamesDoNotUseUpTheBoundOfFoldedGroups(t *testing.T) {
	log := new(Log)
	log.Seed(Groups{{Pattern: "lock:user:*", Folded: true}})
	for _, key := range []string{"lock:user:ann", "lock:nightly", "lock:order:7"} {
		log.Polled(key, parseHold(t, "A 0..1 released"), second(1), time.Second)
	}
	if len(log.table.late) != 1 {
		t.Errorf("counted %v", log.table.late)
	}
}

func TestTheNamesWithinFoldedGroupsAreBounded(t *testing.T) {
	var late lateGroups
	for n := range maxLateGroups + 1 {
		late.count(strconv.Itoa(n))
	}
	if len(late) > maxLateGroups {
		t.Error(len(late))
	}
}

func TestABusyFoldedGroupTakesTheNamesThatAreFoldedLater(t *testing.T) {
	all := Groups{{Pattern: "lock:user:*", Folded: true, Endings: Endings{Released: 100}}}
	for n := range minWordsToFold {
		all = append(all, &Group{Pattern: "lock:user:" + strings.Repeat("x", n+1), Endings: Endings{Released: 1}})
	}
	all = foldWords(all)
	if len(all) != 1 || all[0].Released != 100+minWordsToFold {
		t.Errorf("%d groups, the first %+v", len(all), all[0])
	}
}

func TestADoubleColonIsNoSegmentOfAFoldedGroup(t *testing.T) {
	perTenant := Groups{{Pattern: "billing:*:invoice:lock", Folded: true}}
	for key, want := range map[string]bool{"billing:acme:invoice:lock": true, "billing::invoice:lock": false} {
		isInGroup := perTenant.Of(key) != nil
		if isInGroup != want {
			t.Errorf("%s: want %t", key, want)
		}
	}
}
