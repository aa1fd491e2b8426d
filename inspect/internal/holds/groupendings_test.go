package holds

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// ended adds a hold that ended a time after the start of the history. change may be nil.
func (h *history) ended(at, lasted time.Duration, ending Ending, change func(*Hold)) {
	h.n++
	h.now = start.Add(at)
	hold := Hold{TokenHash: fmt.Sprint(h.n), Start: h.now.Add(-lasted), End: h.now, StartSeen: true, TTL: 2 * time.Minute, Ending: ending}
	if change != nil {
		change(&hold)
	}
	h.Polled(fmt.Sprint("lock:job:", h.n), hold, h.now, time.Second)
}

func (h *history) group() *Group { return h.Group("lock:job:1") }

func unseenStart(h *Hold) { h.StartSeen = false }
func foundLate(h *Hold)   { h.StartSeen, h.New = false, true }
func renewed(h *Hold)     { h.Renewed = true }

func TestWhichReleasesGiveAHistory(t *testing.T) {
	const s, m = time.Second, time.Minute
	for name, c := range map[string]struct {
		apart, lasted time.Duration
		change        func(*Hold)
		want          bool
	}{
		"jobs":                              {m, 20 * s, nil, true},
		"a batch of jobs":                   {0, 20 * s, nil, true},
		"holds from before the run":         {m, 20 * s, unseenStart, false},
		"holds that a slow scan found late": {m, 20 * s, foundLate, true},
		"leases in a deploy":                {s, 20 * s, renewed, false},
		"leases without a TTL in a deploy":  {m, time.Hour, nil, false},
		"jobs with a watchdog":              {m, 20 * s, renewed, true},
	} {
		h := new(history)
		for n := range time.Duration(6) {
			h.ended(n*c.apart, c.lasted, Released, c.change)
		}
		if g := h.group(); g.HasHistory() != c.want || g.Released != 6 {
			t.Errorf("%s: %+v", name, g)
		}
	}
}

func TestSlowJobsThatOverlapRaiseTheLimit(t *testing.T) {
	h := released(time.Second, time.Second, time.Second)
	for n := range time.Duration(22) {
		h.ended(time.Hour+n*time.Minute, 10*time.Minute, Released, nil)
	}
	if got := limit(h.group(), h.now); got != 30*time.Minute {
		t.Error(got)
	}
}

func TestALongHoldBeforeThereIsAHistory(t *testing.T) {
	for name, c := range map[string]struct {
		lasted time.Duration
		change func(*Hold)
		want   time.Duration
	}{
		"its start was seen":       {time.Hour, nil, time.Hour},
		"it was found late":        {time.Hour, foundLate, time.Hour},
		"it was renewed":           {time.Hour, func(h *Hold) { h.StartSeen, h.Renewed = false, true }, time.Hour},
		"it was short":             {30 * time.Second, unseenStart, 30 * time.Second},
		"it may have been cleared": {time.Hour, unseenStart, 0},
	} {
		h := new(history)
		h.ended(time.Hour, c.lasted, Released, c.change)
		if got := h.group().FadedLongest(h.now); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestOneLongHoldEndsNoAlarm(t *testing.T) {
	const s = time.Second
	alarmed := func(r *Running) { r.Alarmed = true }
	h := released(s, s, s, 44*s)
	if !h.verdict(time.Minute, alarmed).Overdue || h.verdict(time.Minute, nil).Overdue {
		t.Errorf("after one long hold: %+v", h.group())
	}
	h.end(40*s, Released)
	if h.verdict(time.Minute, alarmed).Overdue {
		t.Errorf("after two: %+v", h.group())
	}
}

func TestOnlyABurstOfExpiriesCountsAsOne(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		usual  time.Duration // of a released hold; zero for none
		spread time.Duration
		change func(*Hold)
		want   int64
	}{
		"a dead worker":                  {s, 3 * s, nil, 1},
		"one with long jobs":             {20 * s, 30 * s, nil, 1},
		"one with a watchdog":            {s, 30 * s, renewed, 1},
		"one whose jobs were not seen":   {0, 30 * s, nil, 1},
		"a stream beside short holds":    {s, 10 * s, nil, 100},
		"a stream without any release":   {0, 100 * s, nil, 100},
		"a stream that is seen in parts": {0, 100 * s, func(h *Hold) { h.StartSeen, h.TTL = false, h.End.Sub(start)-time.Hour }, 100},
	} {
		h := new(history)
		if c.usual > 0 {
			h.ended(time.Minute, c.usual, Released, nil)
		}
		for n := range time.Duration(100) {
			h.ended(time.Hour+n*c.spread/100, 2*time.Minute, Expired, c.change)
		}
		if got := h.group().abandoned(); got != c.want {
			t.Errorf("%s: %d", name, got)
		}
	}
}

func TestASecondObservationCorrectsTheFirst(t *testing.T) {
	h := released(time.Second, 2*time.Second, time.Second)
	trace := h.NewTrace()
	for _, lasted := range []time.Duration{30 * time.Second, time.Hour} {
		hold := Hold{TokenHash: lasted.String(), Start: h.now, End: h.now.Add(lasted), StartSeen: true, Ending: Released}
		r := trace.Observe("lock:job:9", nil, hold, hold.End)
		trace.Observe("lock:job:9", r, hold, hold.End)
		if g := h.group(); len(g.Recent) > 4 || g.Longest == time.Hour {
			t.Errorf("%v, seen twice: %+v", lasted, g)
		}
		hold.Ending = Lost
		trace.Observe("lock:job:9", r, hold, hold.End)
		if g := h.group(); g.conclusiveReleases() != 3 || g.Longest != 2*time.Second || len(g.Recent) != 3 || g.Outlier != 0 {
			t.Errorf("%v, and then lost: %+v", lasted, g)
		}
	}
}

func TestRunMarkersAreNotInTheGroupOfTheirLock(t *testing.T) {
	task := "app:framework/schedule-" + strings.Repeat("f5ab4f90", 5)
	log := new(Log)
	log.Polled(task, Hold{Start: start, End: start.Add(time.Second), Ending: Released}, start, time.Second)
	if log.Group(task) == nil || log.Group(task+"0315") != nil {
		t.Errorf("%+v", log.Groups(start))
	}
}

func TestAnOutlierIsComparedWithTheLatestOne(t *testing.T) {
	h := released(time.Second, time.Second, time.Second, time.Hour, 2*time.Minute, 2*time.Minute, 2*time.Minute)
	if got := limit(h.group(), h.now); got != 6*time.Minute {
		t.Error(got)
	}
}

func TestALeaseThatIsSeenTwiceIsNotReleasedTogetherWithItself(t *testing.T) {
	trace, h := new(Log).NewTrace(), Hold{Start: start, End: start.Add(time.Hour), StartSeen: true, Renewed: true, Ending: Released}
	trace.Observe("lock:a", trace.Observe("lock:a", nil, h, h.End), h, h.End)
	if g := trace.Group("lock:a"); g.conclusiveReleases() != 1 {
		t.Errorf("%+v", g)
	}
}

func TestAHoldHasADurationOnlyBetweenTwoKnownTimes(t *testing.T) {
	for name, c := range map[string]struct {
		hold string
		want time.Duration
	}{
		"a whole job was traced":              {"A 0..5 released", 5 * time.Second},
		"a job ended in a gap of the trace":   {"A 0..600 unknown", 0},
		"a lease of unknown age was released": {"A ~..5 released renewed", 0},
	} {
		l := newTestLog(t)
		l.traced(c.hold)
		g := l.Group(loggedKey)
		if g.Max != c.want || g.Longest != c.want {
			t.Errorf("%s: %+v", name, g)
		}
	}
}

func TestAnExpiryJustAfterAnotherJobsReleaseIsNoBurst(t *testing.T) {
	h := new(history)
	h.ended(time.Hour, time.Second, Released, nil)
	h.ended(time.Hour+time.Second, 2*time.Minute, Expired, nil)
	if h.group().abandoned() != 1 {
		t.Errorf("%+v", h.group())
	}
}
