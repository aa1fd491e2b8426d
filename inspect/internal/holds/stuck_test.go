package holds

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
)

var start = time.Unix(1_800_000_000, 0)

// history is a log in which holds of one group end one after another.
type history struct {
	Log
	now time.Time
	n   int
}

func (h *history) end(lasted time.Duration, ending Ending) {
	h.n++
	began := h.now
	h.now = h.now.Add(lasted)
	hold := Hold{TokenHash: fmt.Sprint(h.n), Start: began, End: h.now, StartSeen: true, New: true, TTL: time.Hour, Ending: ending}
	h.Polled(fmt.Sprint("lock:job:", h.n), hold, h.now, time.Second)
}

func released(durations ...time.Duration) *history {
	h := &history{now: start}
	for _, d := range durations {
		h.end(d, Released)
	}
	return h
}

// verdict classifies a hold of this age with a TTL of a day, after change.
func (h *history) verdict(age time.Duration, change func(*Running)) Verdict {
	r := Running{Hold: Hold{Start: h.now.Add(-age), StartSeen: true, TTL: 24 * time.Hour, Expiry: h.now.Add(24*time.Hour - age)}}
	r.Renewals = Renewals{Quiet: age, TTL: r.TTL}
	if change != nil {
		change(&r)
	}
	return Judge(h.Group("lock:job:1"), r, h.now)
}

func awaited(r *Running) { r.Demand.Polled = true }

// cachedAge is a hold that this run has only just found, and whose waiters ask for a TTL.
func cachedAge(ttl time.Duration) func(*Running) {
	return func(r *Running) { r.StartSeen, r.Renewals.Quiet, r.Demand.Polled, r.Refused.TTL = false, 0, true, ttl }
}

func queued(d Demand) func(*Running) {
	return func(r *Running) {
		r.Enqueued = true
		r.Demand = d
	}
}

// shedLock is a key that may stay after the work, and for which the next runs ask with a TTL.
func shedLock(asked time.Duration, startSeen bool) func(*Running) {
	return func(r *Running) {
		r.Lingers = true
		r.StartSeen = startSeen
		r.Demand.Refused = 2
		r.Refused.TTL = asked
	}
}

func TestWhenAHoldIsStuck(t *testing.T) {
	const s, m = time.Second, time.Minute
	short, long := []time.Duration{2 * s, 4 * s, 3 * s}, []time.Duration{m, 2 * m, m}
	for name, c := range map[string]struct {
		released []time.Duration
		age      time.Duration
		change   func(*Running)
		want     string
	}{
		"under 45 s":                     {short, 44 * s, awaited, ""},
		"45 s, without a waiter":         {short, 45 * s, nil, "overdue"},
		"still renewed":                  {short, 45 * s, func(r *Running) { r.Renewals.Last, r.Expiry = r.Start.Add(40*s), r.Start.Add(m) }, "overdue"},
		"about to expire":                {short, 5 * m, func(r *Running) { r.Expiry = r.Start.Add(5*m + 30*s) }, ""},
		"about to expire, with an alarm": {short, 5 * m, func(r *Running) { r.Expiry, r.Alarmed = r.Start.Add(5*m+30*s), true }, "overdue"},
		"under three times the longest":  {long, 5 * m, awaited, ""},
		"three times the longest":        {long, 6 * m, nil, "overdue"},
		"a queued job":                   {short, 3 * time.Hour, func(r *Running) { r.Enqueued, r.Demand.Polled = true, true }, ""},
		"two releases":                   {short[:2], time.Hour, nil, ""},
		"two releases, and a waiter":     {short[:2], 45 * s, awaited, "unrenewed"},
		"meant to expire":                {nil, time.Hour, func(r *Running) { r.Demand.Polled, r.ByDesign = true, true }, ""},
		"attempts at one instant":        {nil, time.Hour, func(r *Running) { r.Demand = Demand{Refused: 3, AtOnce: true} }, ""},
		"attempts of a scheduler":        {nil, time.Hour, func(r *Running) { r.Demand.Refused = 2 }, "unrenewed"},
		"an age from an earlier run":     {nil, 90 * s, cachedAge(24 * time.Hour), "unrenewed"},
		"such an age, and a newer TTL":   {nil, 90 * s, cachedAge(24*time.Hour - 80*s), ""},
		"a closed connection alone":      {long, 2 * m, func(r *Running) { r.Connection = Closed }, ""},

		"a key that may be data":                   {short, time.Hour, func(r *Running) { r.Uncertain = true }, ""},
		"duplicates of a queued job are dropped":   {nil, time.Hour, queued(Demand{Refused: 2}), ""},
		"a worker polls for a job's lock":          {nil, time.Hour, queued(Demand{Polled: true}), "unrenewed"},
		"ShedLock's key still has its full TTL":    {nil, time.Hour, shedLock(24*time.Hour, true), "unrenewed"},
		"ShedLock's release has shortened the TTL": {nil, time.Hour, shedLock(48*time.Hour, true), ""},
		"ShedLock's key has an uncertain start":    {nil, time.Hour, shedLock(24*time.Hour, false), ""},
	} {
		v := released(c.released...).verdict(c.age, c.change)
		if v.Overdue != (c.want == "overdue") || v.Unrenewed != (c.want == "unrenewed") || v.Stuck() != (c.want != "") {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestAClosedConnectionShortensTheLimitWhereConnectionsStayOpen(t *testing.T) {
	for connection, want := range map[Connection]bool{ReleasedOnSame: true, ReleasedOnOther: false} {
		h := &history{now: start}
		trace := h.NewTrace()
		for i := range 3 {
			began := h.now
			h.now = h.now.Add(10 * time.Minute)
			trace.Observe("lock:job:1", nil, Hold{
				TokenHash: fmt.Sprint(i), Start: began, End: h.now, StartSeen: true, Ending: Released, Connection: connection,
			}, h.now)
		}
		if v := h.verdict(time.Minute, func(r *Running) { r.Connection = Closed }); v.Overdue != want {
			t.Errorf("%v: %+v", connection, v)
		}
	}
}

func TestOnlyAClientsReleaseRaisesTheLimit(t *testing.T) {
	for forced, want := range map[bool]bool{false: false, true: true} {
		h := released(time.Second, time.Second, time.Second, 10*time.Minute, 10*time.Minute)
		if forced {
			h.Force("lock:job:6", "6", h.now.Add(10*time.Minute))
		}
		h.end(10*time.Minute, Released)
		if v := h.verdict(5*time.Minute, nil); v.Overdue != want {
			t.Errorf("forced %v: %+v", forced, v)
		}
	}
}

func TestAnOldMaximumFades(t *testing.T) {
	h := released(time.Hour, time.Second, time.Second, time.Second)
	for days, want := range map[time.Duration]bool{1: false, 10: true} {
		h.now = start.Add(days * 24 * time.Hour)
		if v := h.verdict(5*time.Minute, nil); v.Overdue != want {
			t.Errorf("after %d days: %+v", days, v)
		}
	}
}

// Each hold has a waiter, which is the worst case.
func TestLongTailsRaiseFewAlarms(t *testing.T) {
	labtest.NotQuick(t)
	for name, draw := range map[string]func(*rand.Rand) float64{
		"exponential": func(r *rand.Rand) float64 { return 30 * r.ExpFloat64() },
		"log-normal":  func(r *rand.Rand) float64 { return 10 * math.Exp(1.2*r.NormFloat64()) },
		"two kinds":   func(r *rand.Rand) float64 { return []float64{2, 300}[r.IntN(20)/19] * (1 + r.Float64()/2) },
	} {
		h, random, alarms := &history{now: start}, rand.New(rand.NewPCG(1, 2)), 0
		for h.now.Sub(start) < 7*24*time.Hour {
			lasted := time.Duration(draw(random) * float64(time.Second))
			if h.verdict(lasted, awaited).Overdue {
				alarms++
			}
			h.end(lasted, Released)
			h.Groups(h.now)
		}
		if alarms > 3 {
			t.Errorf("%s: %d false alarms in %d holds", name, alarms, h.n)
		}
	}
}

func TestTheEstimateNeedsTTLsThatAgree(t *testing.T) {
	older := func(asked time.Duration) func(*Running) {
		return func(r *Running) {
			r.StartSeen, r.Expiry, r.Refused = false, r.Start.Add(40*time.Minute), Attempts{TTL: asked}
		}
	}
	three := []time.Duration{time.Second, time.Second, time.Second}
	for name, c := range map[string]struct {
		released []time.Duration
		asked    time.Duration
		want     time.Duration
	}{
		"the group's TTL":       {three, 0, 20 * time.Minute},
		"the waiters' TTL":      {nil, time.Hour, 20 * time.Minute},
		"two that differ":       {three, 2 * time.Hour, 0},
		"a TTL below what left": {nil, time.Minute, 0},
		"too few holds":         {three[:2], 0, 0},
	} {
		h := released(c.released...)
		v := h.verdict(0, older(c.asked))
		if v.Since.IsZero() != (c.want == 0) || c.want != 0 && h.now.Sub(v.Since) != c.want {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestSimultaneousExpiriesCountOnce(t *testing.T) {
	for apart, want := range map[time.Duration]bool{time.Second: false, time.Hour: true} {
		h := &history{now: start}
		for range 12 {
			h.now = h.now.Add(apart - time.Hour)
			h.end(time.Hour, Expired)
		}
		if g := h.Group("lock:job:1"); g.ExpiresByDesign(false) != want || g.ExpiresByDesign(true) {
			t.Errorf("%v apart: %+v", apart, g)
		}
	}
}

func TestAConvoyWaitsFarLongerThanItHolds(t *testing.T) {
	const ms = time.Millisecond
	for c, want := range map[Contention]bool{
		{Waiters: 43, Wait: 2000 * ms, Hold: 50 * ms, Rate: 19}:  true,
		{Waiters: 43, Wait: 200 * ms, Hold: 5 * ms, Rate: 190}:   false,
		{Waiters: 2, Wait: 2000 * ms, Hold: 50 * ms, Rate: 19}:   false,
		{Waiters: 6, Wait: 9000 * ms, Hold: 3000 * ms, Rate: .3}: false,
		{Waiters: 43, Wait: 2000 * ms, Hold: 50 * ms}:            false,
		{Waiters: 43, Wait: 2000 * ms, Rate: 19}:                 false, // no sample had a whole hold

		{Waiters: 18, Wait: 2000 * ms, LongWait: 9000 * ms, Hold: 900 * ms, Rate: 1}: true,
		{Waiters: 18, Wait: 2000 * ms, LongWait: 3000 * ms, Hold: 900 * ms, Rate: 1}: false,
	} {
		if c.Convoy() != want {
			t.Errorf("%+v", c)
		}
	}
}

func TestAConstantWhoseHoldTimesVaryWidelyMayExpire(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		recent []time.Duration
		alarm  bool
	}{
		"a job":                       {[]time.Duration{3 * s, 4 * s, 5 * s, 6 * s, 4 * s, 5 * s}, true},
		"a job with slow runs":        {[]time.Duration{2 * s, 3 * s, 3 * s, 6 * s, 3 * s, 5 * s}, true},
		"the first holds of a flag":   {[]time.Duration{2 * s, 2 * s, 3 * s, 5 * s, 6 * s, 8 * s}, false},
		"a flag over a longer period": {[]time.Duration{s, s, 2 * s, 3 * s, 6 * s, 9 * s}, false},
	} {
		g := &Group{Watched: time.Minute, Recent: c.recent}
		g.Released, g.Expired = 20, 1
		if g.ExpiryIsAlarm(Hold{Ending: Expired, Constant: true, TTL: 10 * s}) != c.alarm {
			t.Errorf("%s: want alarm %v", name, c.alarm)
		}
	}
}

func TestAGroupOfDifferentJobsHasNoLimitForAHoldWithAnotherTTL(t *testing.T) {
	const usualTTL = time.Hour
	h := released(time.Second, time.Second, time.Second)
	ofIDs := *h.Group("lock:job:1")
	folded := ofIDs
	folded.Folded = true
	cutOff := ofIDs
	cutOff.Pattern = "lock:com.example.shop.…"

	for name, c := range map[string]struct {
		hold      Hold
		isOverdue bool // among different jobs
	}{
		"the usual TTL":                     {Hold{TTL: usualTTL, StartSeen: true}, true},
		"twice that":                        {Hold{TTL: 2 * usualTTL, StartSeen: true}, true},
		"half of it":                        {Hold{TTL: usualTTL / 2, StartSeen: true}, true},
		"a longer one":                      {Hold{TTL: 3 * usualTTL, StartSeen: true}, false},
		"a longer one, found later":         {Hold{TTL: 3 * usualTTL}, false},
		"a shorter one":                     {Hold{TTL: usualTTL / 3, StartSeen: true}, false},
		"a shorter one that is renewed":     {Hold{TTL: usualTTL / 3, Renewed: true}, false},
		"what may be left of the usual one": {Hold{TTL: usualTTL / 3}, true},
		"no TTL":                            {Hold{NoTTL: true, StartSeen: true}, true},
	} {
		r := Running{Hold: c.hold}
		r.Start = h.now.Add(-5 * time.Minute)
		if !r.NoTTL {
			r.Expiry = r.Start.Add(r.TTL)
		}
		for g, want := range map[*Group]bool{&ofIDs: true, &folded: c.isOverdue, &cutOff: c.isOverdue} {
			if Judge(g, r, h.now).Overdue != want {
				t.Errorf("%s in %s, folded %t: want overdue %t", name, g.Pattern, g.Folded, want)
			}
		}
	}

	changed := folded
	changed.TTL = 3 * usualTTL
	if verdictInputsOf(&changed, h.now) == verdictInputsOf(&folded, h.now) {
		t.Error("the locks of a folded group keep their verdicts when its usual TTL changes")
	}
}
