package judge

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// This file builds the lives of TestAWeekOfAlarms. Times are whole seconds since midnight on a Monday.

const (
	aMinute = 60
	anHour  = 60 * aMinute
	aDay    = 24 * anHour
	aWeek   = 7 * aDay
)

func inSeconds(n int) time.Duration { return time.Duration(n) * time.Second }

func weekTime(at int) time.Time {
	monday := time.Date(2027, time.January, 4, 0, 0, 0, 0, time.UTC)
	return monday.Add(inSeconds(at))
}

func weekClock(at int) string { return weekTime(at).Format("Mon Jan 2 15:04:05") }

// plannedHold is one hold of a simulated lock.
type plannedHold struct {
	key           int
	from, to, ttl int
	// renewsUntil is when its watchdog stops, or zero if it has none.
	renewsUntil int
	isAwaited   bool
	// alarmBy is from when a faulty hold must have its alarm. It is zero for a healthy one.
	alarmBy int
	// mayAlarm excuses an alarm that is about the hold before it.
	mayAlarm bool
}

func (h *plannedHold) String() string {
	return fmt.Sprintf("the hold of key %d from %s to %s", h.key, weekClock(h.from), weekClock(h.to))
}

func (h *plannedHold) token() string {
	return fmt.Sprintf("%08x-6d7e-4a07-9a5e-1f6b0c2d3c0d", uint32(h.from*31+h.key))
}

func (h *plannedHold) renewalPeriod() int { return h.ttl / 3 }

// lastWrite is its acquisition or its latest renewal.
func (h *plannedHold) lastWrite(at int) int {
	if h.renewsUntil == 0 {
		return h.from
	}
	age := min(at, h.renewsUntil) - h.from
	return h.from + age - age%h.renewalPeriod()
}

// life is what happens to one lock or group, and how it is watched.
type life struct {
	holds     []plannedHold
	hasIDs    bool // otherwise it has only key 0
	watchFrom int
	// restartsAt is when the watcher restarts, and keeps only its groups.
	restartsAt []int
	// tracedPercent is how many of the polls follow a sample of MONITOR that lasts a second.
	tracedPercent int
}

func (l *life) last() *plannedHold { return &l.holds[len(l.holds)-1] }

type lifeMaker func(*rand.Rand) life

func (m lifeMaker) changed(change func(*life)) lifeMaker {
	return func(r *rand.Rand) life {
		l := m(r)
		change(&l)
		return l
	}
}

func (m lifeMaker) traced(percent int) lifeMaker {
	return m.changed(func(l *life) { l.tracedPercent = percent })
}

func (m lifeMaker) restartedAt(at int) lifeMaker {
	return m.changed(func(l *life) { l.restartsAt = []int{at} })
}

// foundRunning starts the watcher during the first hold.
func (m lifeMaker) foundRunning() lifeMaker {
	return m.changed(func(l *life) { l.watchFrom = l.holds[0].from + 1 })
}

// thenHangs adds a hold that is renewed, and that must have its alarm soon after three times the longest work.
func (m lifeMaker) thenHangs(w work, lasts int) lifeMaker {
	return m.changed(func(l *life) {
		from := max(l.last().from+w.period, l.last().to+1)
		l.holds = append(l.holds, plannedHold{
			from:        from,
			to:          from + lasts,
			ttl:         w.ttl,
			renewsUntil: from + lasts,
			isAwaited:   true,
			alarmBy:     from + 3*max(w.most, w.slow.most) + aMinute,
		})
	})
}

func (m lifeMaker) thenRuns(w work, lasts int) lifeMaker {
	return func(r *rand.Rand) life {
		l := m(r)
		from := l.last().to + w.period
		l.holds = append(l.holds, w.holds(r, from, from+lasts)...)
		return l
	}
}

func (m lifeMaker) withLastHolderDead() lifeMaker {
	return m.changed(func(l *life) {
		l.last().renewsUntil = 0
		l.last().ttl = aDay
	})
}

// withLastHolderKilled lets the last hold expire instead of being released.
func (m lifeMaker) withLastHolderKilled() lifeMaker {
	return m.changed(func(l *life) { l.last().renewsUntil = l.last().to - l.last().ttl })
}

func drawBetween(r *rand.Rand, least, most int) int { return least + r.IntN(most-least+1) }

// deploys describes the rolling deploys of a service with a leader.
type deploys struct {
	ttl int
	// In each deploy the lock has so many handovers, so far apart. It is free for vacancy and up to 2s more at each.
	handovers, apart, vacancy int
	// Each of these is one if it is not set.
	perDay, shards int
}

// watching changes how a service is watched, given when its deploys start.
type watching func(l *life, starts []int)

func watchedDaysBefore(*life, []int) {}

func watchedSecondsBefore(l *life, starts []int) { l.watchFrom = starts[0] - 8 }

func installedAnHourBefore(l *life, starts []int) { l.holds[0].from = starts[0] - anHour }

// installedAfterACrashLoop has ten processes that each lead for 5s of a minute, just before the first term.
func installedAfterACrashLoop(l *life, starts []int) {
	first := &l.holds[0]
	first.from = starts[0] - aDay
	crashed := *first
	for range 10 {
		crashed.from -= aMinute
		crashed.to = crashed.from + 5
		l.holds = append(l.holds, crashed)
	}
}

func restartedInALaterDeploy(l *life, starts []int) { l.restartsAt = []int{starts[1] + 5} }

func restartedBeforeEach(l *life, starts []int) {
	for _, start := range starts {
		l.restartsAt = append(l.restartsAt, start-8)
	}
}

// leaders has deploys from Monday to Friday, and lasts from the Friday before until the next Monday evening.
func (d deploys) leaders(watched watching) lifeMaker {
	return func(r *rand.Rand) life {
		l := life{watchFrom: -2 * aDay, hasIDs: d.shards > 0}
		from := -3 * aDay
		addTerm := func(to int) {
			for key := range max(1, d.shards) {
				term := plannedHold{key: key, from: from, to: to, ttl: d.ttl, renewsUntil: to, isAwaited: true}
				l.holds = append(l.holds, term)
			}
			from = to + d.vacancy + r.IntN(3)
		}

		var starts []int
		for day := range 5 {
			start := day*aDay + drawBetween(r, 9*anHour, 17*anHour)
			for range max(1, d.perDay) {
				starts = append(starts, start)
				for n := range d.handovers {
					addTerm(start + n*d.apart)
				}
				start += drawBetween(r, 30*aMinute, 2*anHour)
			}
		}
		addTerm(aWeek + 17*anHour)
		watched(&l, starts)
		return l
	}
}

// deadLeader ends the week with a leader that dies, and whose standbys wait for its lock to expire.
func deadLeader(ttl int) lifeMaker {
	return deploys{ttl: ttl, handovers: 4, apart: 40}.leaders(watchedDaysBefore).changed(func(l *life) {
		dead := l.last()
		dead.renewsUntil = dead.from + anHour
		dead.to = dead.renewsUntil + ttl
		if ttl > aMinute { // otherwise it needs no operator
			dead.alarmBy = dead.renewsUntil + 2*dead.renewalPeriod() + 5
		}
		next := plannedHold{from: dead.to + 1, to: aWeek, ttl: ttl, renewsUntil: aWeek, isAwaited: true, mayAlarm: true}
		l.holds = append(l.holds, next)
	})
}

// work describes the holds of a job, or of a queue if it has no period.
type work struct {
	period, least, most, ttl int
	hasWatchdog, isAwaited   bool
	slow                     slowWork
}

// slowWork says how long every nth hold lasts. Its zero value is for none.
type slowWork struct{ every, least, most int }

func (w work) holds(r *rand.Rand, from, end int) (all []plannedHold) {
	for from < end {
		h := plannedHold{from: from, to: from + drawBetween(r, w.least, w.most), ttl: w.ttl, isAwaited: w.isAwaited}
		if w.slow.every > 0 && (len(all)+1)%w.slow.every == 0 {
			h.to = from + drawBetween(r, w.slow.least, w.slow.most)
		}
		if w.hasWatchdog {
			h.renewsUntil = h.to
		}
		all = append(all, h)
		from = max(from+w.period, h.to+r.IntN(2))
	}
	return all
}

func (w work) runsFor(end int) lifeMaker {
	return func(r *rand.Rand) life { return life{holds: w.holds(r, aMinute, end)} }
}

// hangsAfter is found running, works for so long, and then hangs for half a day.
func (w work) hangsAfter(end int) lifeMaker {
	return w.runsFor(end).foundRunning().thenHangs(w, aDay/2)
}

// hungBeforeWatch has one hung order among healthy ones, and a watcher that is started because of it.
func hungBeforeWatch(r *rand.Rand) life {
	l := work{period: 20, least: 12, most: 18, ttl: 30, hasWatchdog: true}.runsFor(anHour).foundRunning()(r)
	l.hasIDs = true
	hung := plannedHold{key: 1, to: anHour, ttl: 30, renewsUntil: anHour, isAwaited: true, alarmBy: l.watchFrom + 2*aMinute}
	l.holds = append(l.holds, hung)
	return l
}

// cured has dead holders whose locks an operator deletes after five minutes, and an hour after the last one a leak.
func cured(incidents, apart int) lifeMaker {
	const ttl = 40 * aMinute
	const leaked = 6
	return func(r *rand.Rand) life {
		leak := incidents*apart + anHour
		l := work{period: aMinute, least: 2, most: 4, ttl: ttl}.runsFor(leak)(r)
		l.hasIDs = true
		for n := 1; n <= incidents; n++ {
			from := n * apart
			to := from + drawBetween(r, 280, 320)
			l.holds = append(l.holds, plannedHold{key: n, from: from, to: to, ttl: ttl, isAwaited: true, alarmBy: from + aMinute})
		}
		for n := range leaked {
			from := leak + 10*n
			to := leak + 30*aMinute
			l.holds = append(l.holds, plannedHold{key: 100 + n, from: from, to: to, ttl: ttl, alarmBy: from + aMinute})
		}
		return l
	}
}
