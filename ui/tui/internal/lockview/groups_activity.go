package lockview

import (
	"slices"
	"time"

	"dlock/inspect/timeorder"
	"dlock/ui/internal/lanes"
)

// A group's activity is counted in 8 periods of 5 seconds.
const periods, period = 8, 5 * time.Second

// activity counts a group's locks and ended holds in the latest periods, the newest last.
type activity struct {
	holds      [periods]int64
	held       [periods]int // how many healthy locks the group had at the start of each period
	latest     int          // how many healthy locks it has now
	peak       [periods]int // the most locks, healthy or not, that it had at once in each period
	live       int          // how many locks, healthy or not, it has now
	total      int64
	began, now time.Time
	// periodBegan is the start of the newest period. It keeps the monotonic reading, which [time.Time.Truncate] would
	// drop, so that setting the wall clock back does not move the periods.
	periodBegan time.Time
	// scanning is the time of the last snapshot taken during the first scan. [activity.growth] ignores the time before
	// it, when the count of locks rose only because the scan was finding locks that already existed.
	scanning time.Time
	// busy has the latest intervals in which the group had a lock. Rows share the slice, so it is replaced and never
	// changed.
	busy []lanes.Period
}

// recordBusy begins or ends an interval in a.busy. The first interval is never dropped, since it says when the group
// was found.
func (a *activity) recordBusy(busy bool, now time.Time) {
	const kept = 200
	n := len(a.busy)
	switch wasBusy := n > 0 && a.busy[n-1].To.IsZero(); {
	case busy && !wasBusy:
		a.busy = slices.Concat(a.busy[:min(1, n)], a.busy[max(min(1, n), n-kept):], []lanes.Period{{From: now}})
	case wasBusy && !busy:
		a.busy = slices.Clone(a.busy)
		a.busy[n-1].To = a.now
	}
}

func (a *activity) update(total int64, held, live int, now time.Time) {
	passed := max(0, int(now.Sub(a.periodBegan)/period))
	if now.Before(a.now) || passed >= periods { // the first update, or a jump in a recording
		*a = activity{total: total, latest: held, live: live, began: now, now: now}
		a.periodBegan = now.Add(now.Truncate(period).Sub(now))
		passed = periods
	} else {
		a.periodBegan = a.periodBegan.Add(time.Duration(passed) * period)
	}

	copy(a.holds[:], a.holds[passed:])
	copy(a.held[:], a.held[passed:])
	copy(a.peak[:], a.peak[passed:])
	for i := periods - passed; i < periods; i++ {
		a.holds[i] = 0
		a.held[i] = a.latest
		a.peak[i] = a.live
	}

	hadUnpolledHold := a.live == 0 && total > a.total // a hold between two polls, which a trace has seen
	a.recordBusy(live > 0 || hadUnpolledHold, now)
	a.holds[periods-1] += max(0, total-a.total)
	a.peak[periods-1] = max(a.peak[periods-1], live)
	a.total = total
	a.latest = held
	a.live = live
	a.now = now
}

// growth returns how many locks the group gains per second, if its count of locks rose in most periods and fell in
// none. Otherwise it is 0, as for a busy group whose count goes up and down, or after a single jump because a scan
// found many old locks.
func (a *activity) growth() float64 {
	const leastSteps = 3
	steps := min(periods-1, int(a.periodBegan.Sub(timeorder.Later(a.began, a.scanning))/period))
	counts := a.held[periods-1-max(0, steps):]
	rises := 0
	for i := 1; i < len(counts); i++ {
		if counts[i] < counts[i-1] {
			return 0
		}
		if counts[i] > counts[i-1] {
			rises++
		}
	}

	gain := counts[len(counts)-1] - counts[0]
	if steps < leastSteps || 2*rises <= steps || gain <= handful {
		return 0
	}
	return float64(gain) / (float64(steps) * period.Seconds())
}

// acquisitions is a lower bound of the acquisitions per second in the latest periods. It is 0 until one period is over.
func (a *activity) acquisitions() float64 {
	span := a.span()
	if span < period {
		return 0
	}
	// The first acquisition is not counted. Otherwise a daily job that has just run once would show a rate per minute.
	return float64(max(0, a.replaced()-1))/span.Seconds() + a.growth()
}

// replacesLocksWithin reports whether, at the latest rate, new holds replace all healthy locks of the group within d.
func (a *activity) replacesLocksWithin(d time.Duration) bool {
	perSecond := float64(a.replaced()) / max(period, a.span()).Seconds()
	return perSecond > 0 && perSecond*d.Seconds() >= float64(a.latest)
}

// span is the time that the periods cover.
func (a *activity) span() time.Duration {
	return min(a.now.Sub(a.began), (periods-1)*period+a.now.Sub(a.periodBegan))
}

// replaced estimates how many holds in the latest periods ended and were followed by a new hold: the ended holds, minus
// the drop from the peak number of locks to the present number. Ended holds alone would overstate the acquisitions,
// since those holds may have begun long ago.
func (a *activity) replaced() int64 {
	var ended int64
	for _, n := range a.holds {
		ended += n
	}
	return ended - int64(slices.Max(a.peak[:])-a.live)
}
