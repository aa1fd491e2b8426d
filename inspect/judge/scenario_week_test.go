package judge

import (
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
)

// TestAWeekOfAlarms watches locks for days of simulated time, since a rule that learns can be wrong long after what it
// has learned. This file has each life and what is expected of it. scenario_week_lives_test.go builds the lives, and
// scenario_week_watcher_test.go polls and traces them.

// weekRow is one life. No healthy hold may raise an alarm, each faulty one must have its alarm in time, and each
// healthy hold of over two hours must seem a leader's.
type weekRow struct {
	life lifeMaker
	// isQuick says that the row also runs in the short form.
	isQuick bool
	limit   knownLimit
}

// knownLimit counts the holds of a life that the evidence cannot tell from the opposite case. Do not raise one.
type knownLimit struct {
	falseAlarms, lateOrMissed int
	reason                    string
}

var (
	nightlyJob     = work{period: aDay, least: 20 * aMinute, most: 90 * aMinute, ttl: 30, hasWatchdog: true}
	longNightlyJob = work{period: aDay, least: 70 * aMinute, most: 90 * aMinute, ttl: 30, hasWatchdog: true}
	hourlyJob      = work{period: anHour, least: 4 * aMinute, most: 6 * aMinute, ttl: 30, hasWatchdog: true}
	frequentJob    = work{period: aMinute, least: 15, most: 20, ttl: 30, hasWatchdog: true}
	lengthyJob     = work{period: 10 * aMinute, least: 5 * aMinute, most: 6 * aMinute, ttl: 30, hasWatchdog: true}
	queueOfJobs    = work{least: 20, most: 2 * aMinute, ttl: 30, hasWatchdog: true, isAwaited: true}
	queueOfHours   = work{least: 30 * aMinute, most: 90 * aMinute, ttl: 30, hasWatchdog: true, isAwaited: true}
)

// leaderRows has healthy leaders that are deployed on each working day.
func leaderRows() map[string]weekRow {
	rows := map[string]weekRow{
		"other leader/four deploys a day": {
			life: deploys{ttl: 15, handovers: 10, apart: 20, perDay: 4}.leaders(watchedSecondsBefore),
		},
		"other leader/16 shards": {
			life: deploys{ttl: 15, handovers: 6, apart: 20, shards: 16}.leaders(watchedDaysBefore),
		},
		"other leader/no standby": {
			life: deploys{ttl: 15, handovers: 1, vacancy: 90}.leaders(restartedBeforeEach),
		},
		"other leader/slow standbys": {
			life: deploys{ttl: 15, handovers: 12, apart: 30, vacancy: 20}.leaders(watchedDaysBefore),
		},
		"other leader/restarted while the lock is free": {
			life: deploys{ttl: 15, handovers: 5, apart: 40, vacancy: 10}.leaders(restartedInALaterDeploy),
		},
		"other leader/4 shards, just watched": {
			life:  deploys{ttl: 15, handovers: 6, apart: 20, shards: 4}.leaders(watchedSecondsBefore),
			limit: knownLimit{falseAlarms: 4, reason: "keys with IDs are jobs until a term of six hours has ended"},
		},
		"other leader/first installed": {
			life:  deploys{ttl: 15, handovers: 4, apart: 20}.leaders(installedAnHourBefore),
			limit: knownLimit{falseAlarms: 1, reason: "a lock that was free until an hour ago looks like a job's"},
		},
		"other leader/slow standbys, just watched": {
			life:  deploys{ttl: 15, handovers: 12, apart: 30, vacancy: 20}.leaders(watchedSecondsBefore),
			limit: knownLimit{falseAlarms: 1, reason: "a lock that was mostly free since dlock started looks like a job's"},
		},
		"other leader/slow standbys, after a crash loop": {
			life:  deploys{ttl: 15, handovers: 12, apart: 30, vacancy: 20}.leaders(installedAfterACrashLoop),
			limit: knownLimit{falseAlarms: 2, reason: "its first term looks like a job's hang, and so protects no deploy"},
		},
	}
	watchings := map[string]watching{
		"days before":    watchedDaysBefore,
		"seconds before": watchedSecondsBefore,
		"restarted":      restartedBeforeEach,
	}
	for when, watching := range watchings {
		for _, ttl := range []int{10, 15, 30, 60} {
			for _, handovers := range []int{2, 4, 12} {
				for _, apart := range []int{5, 15, 40} {
					name := fmt.Sprintf("leader, %s/TTL %d, %d handovers %ds apart", when, ttl, handovers, apart)
					rows[name] = weekRow{
						life:    deploys{ttl: ttl, handovers: handovers, apart: apart}.leaders(watching),
						isQuick: ttl == 15 && handovers == 4 && apart == 15,
					}
				}
			}
		}
	}
	return rows
}

// deadLeaderRows has a leader that dies after a week of deploys.
func deadLeaderRows() map[string]weekRow {
	return map[string]weekRow{
		"dead leader/a TTL of 30s": {life: deadLeader(30)},
		"dead leader/a TTL of 5m": {
			life:  deadLeader(5 * aMinute),
			limit: knownLimit{falseAlarms: 1, reason: "a leader looks dead until its first renewal is seen, after 100s"},
		},
	}
}

// jobRows has jobs that are running when the watch begins, and whose last run hangs while it is renewed.
func jobRows() map[string]weekRow {
	withMonthEnd := hourlyJob
	withMonthEnd.slow = slowWork{every: 100, least: 25 * aMinute, most: 25 * aMinute}

	return map[string]weekRow{
		"job/nightly":                  {life: nightlyJob.hangsAfter(aWeek), isQuick: true},
		"job/nightly, over an hour":    {life: longNightlyJob.hangsAfter(aWeek)},
		"job/hourly":                   {life: hourlyJob.hangsAfter(aWeek)},
		"job/hourly, on the first day": {life: hourlyJob.hangsAfter(6 * anHour)},
		"job/each minute, fifth run":   {life: frequentJob.hangsAfter(5 * aMinute), isQuick: true},
		"job/each minute, twice": {
			life: frequentJob.runsFor(7*aMinute).foundRunning().thenHangs(frequentJob, 15*aMinute).
				thenRuns(frequentJob, 5*aMinute).thenHangs(frequentJob, 3*anHour),
		},
		"job/seconds, with short pauses": {life: work{period: 3, least: 2, most: 2, ttl: 30, hasWatchdog: true}.hangsAfter(aMinute + 24)},
		"job/six minutes in ten":         {life: lengthyJob.hangsAfter(2 * anHour)},
		"job/hourly, with a month end": {
			life:  withMonthEnd.runsFor(aWeek).thenHangs(hourlyJob, aDay/2),
			limit: knownLimit{falseAlarms: 1, reason: "a slow run looks like a hung one"},
		},
		"job/nightly, with a restart in the last run": {
			life: longNightlyJob.hangsAfter(aWeek).restartedAt(6*aDay + 5*aMinute),
		},
		"orders/hung before the watch": {life: hungBeforeWatch},
	}
}

// secondHangRows has a job whose lock is mostly free. It hangs for a night, and then again on the same input.
func secondHangRows() map[string]weekRow {
	earlierNight := frequentJob.hangsAfter(2*anHour).thenRuns(frequentJob, anHour)
	nights := map[string]lifeMaker{
		"a day of runs":                 frequentJob.hangsAfter(aDay),
		"ten runs":                      frequentJob.runsFor(11*aMinute).thenHangs(frequentJob, aDay/2),
		"15 runs, the first found held": frequentJob.hangsAfter(16 * aMinute),
		"an earlier night":              earlierNight.thenHangs(frequentJob, aDay/2),
		"a restart of dlock":            frequentJob.hangsAfter(aDay).restartedAt(aDay - 30),
	}
	rows := make(map[string]weekRow)
	for name, night := range nights {
		isQuick := name == "ten runs"
		rows["second hang/released, after "+name] = weekRow{life: night.thenHangs(frequentJob, anHour), isQuick: isQuick}
		rows["second hang/killed, after "+name] = weekRow{
			life:    night.withLastHolderKilled().thenHangs(frequentJob, anHour),
			isQuick: isQuick,
		}
	}
	rows["second hang/after a night that passed for a term"] = weekRow{
		life: frequentJob.hangsAfter(5*aMinute).thenRuns(frequentJob, 2*anHour).
			thenHangs(frequentJob, aDay/2).thenHangs(frequentJob, anHour),
	}
	rows["second hang/and a third"] = weekRow{
		life:  frequentJob.hangsAfter(aDay).thenHangs(frequentJob, aDay/2).thenHangs(frequentJob, anHour),
		limit: knownLimit{lateOrMissed: 1, reason: "after a night the lock is mostly held, so the second hang looks like a term"},
	}
	return rows
}

// busyRows has locks that are held for seconds, now and then for minutes, and whose last hold hangs.
func busyRows() map[string]weekRow {
	row := func(every, least int) weekRow {
		const minSlowHolds = 6
		w := work{period: min(aMinute, aWeek/minSlowHolds/every), least: 2, most: 4, ttl: 30, hasWatchdog: true}
		w.slow = slowWork{every: every, least: least, most: 5 * aMinute}
		return weekRow{
			life:  w.hangsAfter(aWeek),
			limit: knownLimit{falseAlarms: 3, reason: "slow work is normal only once it has been seen three times"},
		}
	}
	return map[string]weekRow{
		"busy/1 in 50":              row(50, 3*aMinute),
		"busy/1 in 500":             row(500, 3*aMinute),
		"busy/1 in 500, and varied": row(500, aMinute),
		"busy/1 in 5000":            row(5000, 3*aMinute),
	}
}

// queueRows has locks that are always held, and whose last holders hang while they renew.
func queueRows() map[string]weekRow {
	fewHolds := knownLimit{lateOrMissed: 1, reason: "its first 50 holds may be the terms of leaders in a deploy"}
	return map[string]weekRow{
		"queue/for a week":       {life: queueOfJobs.hangsAfter(aWeek)},
		"queue/for two hours":    {life: queueOfJobs.hangsAfter(2 * anHour), isQuick: true},
		"queue/for ten minutes":  {life: queueOfJobs.hangsAfter(10 * aMinute), limit: fewHolds},
		"queue/for half an hour": {life: queueOfJobs.hangsAfter(30 * aMinute), limit: fewHolds},
		"queue/holds of an hour": {life: queueOfHours.hangsAfter(aWeek)},
		"queue/twice, after an hour": {
			life: queueOfJobs.runsFor(aDay).thenHangs(queueOfJobs, anHour).thenHangs(queueOfJobs, anHour),
		},
		"queue/twice, after a night": {
			life:  queueOfJobs.hangsAfter(aDay).thenHangs(queueOfJobs, anHour),
			limit: knownLimit{lateOrMissed: 1, reason: "the first hang looks like a leader's term"},
		},
		"queue/after a night with a dead holder": {
			life: queueOfJobs.hangsAfter(aDay).withLastHolderDead().thenHangs(queueOfJobs, anHour),
		},
	}
}

// curedRows has dead holders whose locks an operator deletes after five minutes, and then a leak.
func curedRows() map[string]weekRow {
	limit := func(n int) knownLimit {
		return knownLimit{lateOrMissed: n, reason: "three cured incidents look like slow work, and raise the limit"}
	}
	return map[string]weekRow{
		"cured/daily":             {life: cured(7, aDay), limit: limit(10)},
		"cured/every two hours":   {life: cured(4, 2*anHour), limit: limit(7)},
		"cured/daily for 12 days": {life: cured(12, aDay), limit: limit(15)},
	}
}

// tracedRows adds samples of MONITOR, which show a long hold in short pieces, and may miss its start or its end.
func tracedRows() map[string]weekRow {
	leader := deploys{ttl: 15, handovers: 6, apart: 15}
	shards := deploys{ttl: 15, handovers: 6, apart: 15, shards: 4}
	lives := map[string]lifeMaker{
		"leader, watched days before":    leader.leaders(watchedDaysBefore),
		"leader, watched seconds before": leader.leaders(watchedSecondsBefore),
		"leader, restarted":              leader.leaders(restartedBeforeEach),
		"leaders of shards":              shards.leaders(watchedDaysBefore),
		"hung nightly job":               nightlyJob.hangsAfter(aWeek),
		"hung hourly job":                hourlyJob.hangsAfter(6 * anHour),
		"hung job of each minute":        frequentJob.hangsAfter(5 * aMinute),
		"hung queue":                     queueOfJobs.hangsAfter(2 * anHour),
		"job that hangs twice":           frequentJob.hangsAfter(2*anHour).thenHangs(frequentJob, anHour),
	}
	rows := make(map[string]weekRow)
	for name, life := range lives {
		for _, percent := range []int{10, 50, 100} {
			rows[fmt.Sprintf("traced/%s, at %d%% of the polls", name, percent)] = weekRow{
				life:    life.traced(percent),
				isQuick: percent == 50 && (name == "leaders of shards" || name == "hung hourly job"),
			}
		}
	}
	return rows
}

func TestAWeekOfAlarms(t *testing.T) {
	rows := leaderRows()
	for _, more := range []map[string]weekRow{
		deadLeaderRows(), jobRows(), secondHangRows(), busyRows(), queueRows(), curedRows(), tracedRows(),
	} {
		maps.Copy(rows, more)
	}
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		t.Run(name, func(t *testing.T) {
			row := rows[name]
			if !row.isQuick {
				labtest.NotQuick(t)
			}
			// The known limits are those of these draws.
			draws := rand.New(rand.NewPCG(1, uint64(crc32.ChecksumIEEE([]byte(name)))))
			row.check(t, watchLife(t, row.life(draws), draws))
		})
	}
}

func (row weekRow) check(t *testing.T, outcomes []*holdOutcome) {
	expect := func(what string, allowed int, describe func(*holdOutcome) string) {
		var wrong []string
		for _, o := range outcomes {
			if text := describe(o); text != "" {
				wrong = append(wrong, o.hold.String()+": "+text)
			}
		}
		if len(wrong) > allowed {
			t.Errorf("%s: %d, but at most %d are allowed\n%s", what, len(wrong), allowed, strings.Join(wrong, "\n"))
		} else if len(wrong) > 0 {
			t.Logf("%s: %d, a known limit: %s\n%s", what, len(wrong), row.limit.reason, strings.Join(wrong, "\n"))
		}
	}
	expect("false alarms", row.limit.falseAlarms, (*holdOutcome).falseAlarm)
	expect("terms that do not seem a leader's", 0, (*holdOutcome).wrongConclusion)
	expect("late or missed alarms", row.limit.lateOrMissed, (*holdOutcome).missingAlarm)
}
