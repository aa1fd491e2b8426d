package metrics

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// statedDescs describes the series of statements. A Collector builds them, so that other commands need not at their start.
type statedDescs struct {
	locks, limit, oldest, ageUnknown, overdue *prometheus.Desc
	leaders, leading, missing                 *prometheus.Desc
	lastSeen, problems                        *prometheus.Desc

	all []*prometheus.Desc
}

func newStatedDescs() *statedDescs {
	const glob = "glob"
	d := &statedDescs{}
	add := func(name, help string, labels ...string) *prometheus.Desc {
		one := prometheus.NewDesc(namespace+"_"+name, help, labels, nil)
		d.all = append(d.all, one)
		return one
	}
	d.locks = add("stated_locks", "Held locks to which the statement applies.", glob)
	d.lastSeen = add("stated_last_seen_timestamp_seconds",
		"When one of the statement's locks was last held, also between scrapes; 0 if this run of the exporter has seen none.", glob)
	d.limit = add("stated_limit_seconds", "The limit of --max-hold; +Inf for none.", glob)
	d.oldest = add("stated_oldest_hold_seconds", "Largest known age of the statement's locks, often a lower bound.", glob)
	d.ageUnknown = add("stated_age_unknown", "Locks that may be past the limit, but are not known to be.", glob)
	d.overdue = add("stated_overdue",
		"Locks that are past the limit, unless they are muted. Missing while the exporter cannot tell.", glob)
	d.leaders = add("stated_leaders", "The number of leaders in --leader.", glob)
	d.leading = add("stated_leaders_found", "Leaders whose locks are held, with no renewal overdue.", glob)
	d.missing = add("stated_leaders_missing",
		"Missing leaders, once there have been too few for five minutes. Missing while the exporter cannot tell.", glob)
	d.problems = add("locks_problem_stated",
		"The part of dlock_locks_problem that is past a stated limit or is a missing leader. Zeros are omitted.",
		labelGroup, "status")
	return d
}

func (out sink) stated(d *statedDescs, t tally) {
	for p, n := range t.statedProblems {
		out.gauge(d.problems, float64(n), p.group, p.status.String())
	}
	for _, one := range t.stated {
		glob := dialect.MaskGlob(one.Glob) // which is valid UTF-8, and differs for each glob
		if one.MaxHold != 0 {
			out.gauge(d.limit, one.limitSeconds(), glob)
		}
		out.gauge(d.lastSeen, float64(max(0, one.lastSeen.Unix())), glob)
		out.number(d.leaders, one.Leaders, glob)
		out.number(d.leading, one.leading, glob)
		out.number(d.missing, one.missing, glob)
		out.number(d.overdue, one.overdue, glob)
		if !one.isRead {
			continue
		}
		_, isLimited := one.Limit()
		out.gauge(d.locks, float64(one.held), glob)
		out.seconds(d.oldest, one.oldest, glob)
		out.number(d.ageUnknown, inspect.Maybe[int]{Value: one.ageUnknown, Known: isLimited}, glob)
	}
}

// limitSeconds is +Inf if any length is normal.
func (one *statedTally) limitSeconds() float64 {
	limit, isLimited := one.Limit()
	if !isLimited {
		return math.Inf(1)
	}
	return limit.Seconds()
}
