package holds

import (
	"testing"
	"time"
)

func TestOnlyAHistoryMakesAnAgeOverdue(t *testing.T) {
	const m = time.Minute
	for name, c := range map[string]struct {
		before *history
		age    time.Duration
		want   bool
	}{
		"a job of a minute has run for an hour": {released(m, m, m), time.Hour, true},
		"it takes twice as long as usual":       {released(m, m, m), 2 * m, false},
		"it has run only once before":           {released(m), time.Hour, false},
	} {
		if c.before.group().IsOutlastedBy(c.age, c.before.now) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

func TestUnprovenHoldsGiveNoLimitToARelease(t *testing.T) {
	const m = time.Minute
	h := &history{now: start}
	ownLimit := func() time.Duration {
		reported := Groups{released(m, m, m, m, m, m, m).group()}
		return Groups{h.group()}.WithReported(reported, h.now)[0].OwnLimit
	}
	for n := range minReleases {
		h.ended(time.Duration(1+n)*m, time.Second, Released, func(one *Hold) { one.Unproven = true })
	}
	if !h.group().HasUnprovenHistory() || ownLimit() != 0 {
		t.Errorf("after unproven holds: %+v, with the limit %v", h.group(), ownLimit())
	}
	for n := range minReleases {
		h.ended(time.Duration(10+n)*m, time.Second, Released, nil)
	}
	if h.group().HasUnprovenHistory() || ownLimit() != MinStuck {
		t.Errorf("after proven holds: %+v, with the limit %v", h.group(), ownLimit())
	}
}
