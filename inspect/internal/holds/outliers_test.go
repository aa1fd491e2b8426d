package holds

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestOnlyTheThirdSimilarOutlierRaisesTheLimit(t *testing.T) {
	const m = time.Minute
	for name, c := range map[string]struct {
		apart  time.Duration
		lasted []time.Duration
		want   time.Duration
	}{
		"one is freed":               {time.Hour, []time.Duration{10 * m}, MinStuck},
		"three overlap":              {m, []time.Duration{10 * m, 11 * m, 12 * m}, MinStuck},
		"an incident recurs":         {time.Hour, []time.Duration{10 * m, 12 * m}, MinStuck},
		"a much longer one follows":  {time.Hour, []time.Duration{10 * m, 10 * m, 30 * m}, MinStuck},
		"a much shorter one follows": {time.Hour, []time.Duration{10 * m, 10 * m, 2 * m}, MinStuck},
		"the series is interrupted":  {time.Hour, []time.Duration{10 * m, 10 * m, 2 * m, 10 * m}, MinStuck},
		"a slow job":                 {time.Hour, []time.Duration{10 * m, 11 * m, 12 * m}, 36 * m},
	} {
		h := released(time.Second, time.Second, time.Second)
		for n, lasted := range c.lasted {
			h.ended(time.Hour+time.Duration(n)*c.apart, lasted, Released, nil)
		}
		got := limit(h.group(), h.now)
		if got != c.want {
			t.Errorf("%s: the limit is %v, want %v", name, got, c.want)
		}
	}
}

func TestTheCleanupOfALeakRaisesNoLimit(t *testing.T) {
	const leaked = 100
	// Holds that are shorter than a refresh have no duration.
	for _, usual := range []time.Duration{0, 2 * time.Second} {
		for seed := range uint64(20) {
			order := rand.New(rand.NewPCG(seed, 0)).Perm(leaked)
			if seed == 0 {
				slices.Sort(order) // each hold is normal compared with the one before
			}
			h := released(usual, usual, usual)
			for _, at := range []time.Duration{time.Hour, 2 * time.Hour} {
				for n, rank := range order {
					age := time.Duration(5+15*rank) * time.Second
					h.ended(at+time.Duration(n)*20*time.Millisecond, age, Released, nil)
				}
			}
			g := h.group()
			nextWeek := h.now.Add(7 * 24 * time.Hour)
			if g.Longest != usual || limit(g, nextWeek) != MinStuck {
				t.Errorf("usually %v, seed %d: %+v", usual, seed, g)
			}
		}
	}
}

func TestHoldsApartFromACleanupRaiseTheLimit(t *testing.T) {
	h := released(time.Second, time.Second, time.Second)
	h.ended(time.Hour-cleanupWindow, 20*time.Second, Released, nil)
	h.ended(time.Hour, 10*time.Minute, Released, nil)
	if h.group().Longest != 20*time.Second {
		t.Errorf("before it: %+v", h.group())
	}
	h.ended(time.Hour+cleanupWindow, 30*time.Second, Released, nil)
	if h.group().Longest != 30*time.Second {
		t.Errorf("after it: %+v", h.group())
	}
}

func TestABusyGroupThatBecomesSlowRaisesItsLimit(t *testing.T) {
	h := released(time.Second, time.Second, time.Second)
	for n := range time.Duration(130) {
		h.ended(time.Hour+n*time.Second, time.Minute, Released, nil)
	}
	if h.group().Longest != time.Minute {
		t.Errorf("%+v", h.group())
	}
}

func TestACleanupSoonAfterTheStartRaisesNoLimit(t *testing.T) {
	for ttlLeft, want := range map[time.Duration]time.Duration{
		50 * time.Minute: time.Second,
		time.Hour:        40 * time.Second,
		0:                40 * time.Second, // a trace that has missed the acquisition knows no TTL
	} {
		h := released(time.Second, time.Second, time.Second) // with a TTL of an hour
		h.ended(40*time.Second, 40*time.Second, Released, func(old *Hold) {
			old.StartSeen = false
			old.TTL = ttlLeft
		})
		if h.group().Longest != want {
			t.Errorf("found with a TTL of %v: %+v", ttlLeft, h.group())
		}
	}
}

func TestWhichHoldsAroundACleanupCountAsUsual(t *testing.T) {
	const s, stuck = time.Second, time.Hour
	usual := []time.Duration{2 * s, 4 * s, 3 * s}
	for name, c := range map[string]struct {
		at           time.Duration
		ended, added []time.Duration
	}{
		"the oldest leaked lock is deleted first": {at: 2 * time.Hour, ended: []time.Duration{stuck, 40 * s}},
		"the youngest is deleted first":           {at: 2 * time.Hour, ended: []time.Duration{40 * s, stuck}},
		"a weekly job's longest hold has faded":   {at: 7 * 24 * time.Hour, ended: []time.Duration{40 * s, stuck}},
		"a healthy job ends during the cleanup":   {2 * time.Hour, []time.Duration{stuck, s}, []time.Duration{s}},
	} {
		h := released(usual...)
		for _, lasted := range c.ended {
			h.ended(c.at, lasted, Released, nil)
		}
		g := h.group()
		if g.Longest != 4*s || !slices.Equal(g.Recent, slices.Concat(usual, c.added)) {
			t.Errorf("%s: longest %v, recent %v", name, g.Longest, g.Recent)
		}
	}
}

func TestWhatFollowsAHoldThatMayHaveBeenStuck(t *testing.T) {
	for name, c := range map[string]struct {
		seenAgain, next string
		want            time.Duration
	}{
		"its release is reported again ten seconds later": {seenAgain: "D 10..610 released", want: MinStuck},
		"it was in fact lost, and three slow jobs follow": {
			seenAgain: "D 10..610 lost",
			next:      "E 600..1200 released, F 1200..1800 released, G 1800..2400 released",
			want:      30 * time.Minute,
		},
	} {
		l := newTestLog(t)
		outlier := l.traced("A 0..1 released, B 2..3 released, C 4..5 released, D 10..610 released")
		l.trace.Observe(loggedKey, outlier, parseHold(t, c.seenAgain), second(620))
		l.traced(c.next)
		got := limit(l.Group(loggedKey), second(2400))
		if got != c.want {
			t.Errorf("%s: the limit is %v, want %v", name, got, c.want)
		}
	}
}
