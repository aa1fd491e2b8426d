package poll

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

const (
	fortnight = 14 * 24 * time.Hour
	loanToken = "0f8fad5b-d9cb-469f-a165-70867728950e"
)

// keyServer answers the polls of a Watch from its keys, with a complete scan in each.
type keyServer struct {
	*watchScheduler
	now     time.Time
	ends    map[string]time.Time
	reading *evidence.Reading
	written []string
	passes  int
	reads   map[string]int
	last    judge.Snapshot
}

func newKeyServer(c Config) *keyServer {
	s := &keyServer{now: time.Now(), ends: make(map[string]time.Time), reads: make(map[string]int), reading: text(loanToken)}
	c.Discover = true
	i := inspectorOf(1, c)
	i.now = func() time.Time { return s.now }
	s.watchScheduler = schedulerOf(i)
	s.history.Sought = nil
	return s
}

func (s *keyServer) set(format string, count int, ttl time.Duration) (keys []string) {
	for n := range count {
		keys = append(keys, fmt.Sprintf(format, 1000+n))
		s.ends[keys[n]] = s.now.Add(ttl)
	}
	return keys
}

func (s *keyServer) poll(times int) {
	for range times {
		s.now = s.now.Add(time.Second)
		(&watch{inspection: s.inspection}).queueHoldChanges()
		j := s.next(s.now)[0]
		var found []string
		for key, end := range s.ends {
			if end.After(s.now) {
				found = append(found, key)
			}
		}
		asked := keysOf(slices.Concat(j.keys, j.rotated))
		for _, q := range s.questionsForFound(s.members[0], found) {
			asked = append(asked, q.Key)
		}

		samples := make(map[string]evidence.Sample)
		for _, key := range asked {
			s.reads[key]++
			one := evidence.Sample{Asked: when(s.now)}
			if s.ends[key].After(s.now) {
				one.Presence = evidence.Present
				one.Reading = s.reading
				one.Life = s.ends[key].Sub(s.now)
			}
			samples[key] = one
		}
		s.passes++
		progress := store.Progress{Passes: s.passes}
		sendReport(s.inspection, 0, store.Report{Progress: &progress, Answers: sampled(samples), Written: s.written})
		s.written = nil
		s.last = s.compose().Snapshot
	}
}

func TestWhichOldKeysSeemToBeRecords(t *testing.T) {
	const loans = "ebook:lease:%d"
	const ofRedisPy = "4a4e9cb1ffce11f181680242ac11000c"
	for _, c := range []struct {
		name, format, value string
		count               int
		ttl                 time.Duration
		config              Config
		isTraced, isRecord  bool
	}{
		{name: "many, for days", format: loans, count: 20, ttl: fortnight, isRecord: true},
		{name: "too few", format: loans, count: 19, ttl: fortnight},
		{name: "a leak with shorter TTLs", format: loans, count: 300, ttl: 24 * time.Hour},
		{name: "a leak of locks", format: "order:lock:%d", count: 300, ttl: fortnight},
		{name: "with another lock word", format: "shard:lease:%d:mutex", count: 20, ttl: fortnight},
		{name: "declared", format: loans, count: 20, ttl: fortnight, config: Config{Locks: []string{"ebook:*"}}},
		{name: "a library's format", format: loans, value: ofRedisPy, count: 20, ttl: fortnight},
		{name: "under the prefix", format: "lock:ebook:%d", count: 20, ttl: fortnight},
		{name: "under a glob", format: loans, count: 20, ttl: fortnight, config: Config{Match: []string{"ebook:*"}}, isTraced: true},
		{name: "stated", format: loans, count: 20, ttl: fortnight,
			config: Config{Statements: judge.Statements{{Glob: "ebook:*", MaxHold: time.Second}}}},
		{name: "asked about", format: loans, count: 20, ttl: fortnight, config: Config{Match: []string{"ebook:*"}, DoubtsMatch: true}},
		{name: "asked about, with a trace", format: loans, count: 20, ttl: fortnight,
			config: Config{Match: []string{"ebook:*"}, DoubtsMatch: true}, isTraced: true, isRecord: true},
		{name: "asked about under the prefix", format: "lock:ebook:%d", count: 20, ttl: fortnight,
			config: Config{DoubtsMatch: true}, isTraced: true},
	} {
		c.config.StuckAfter = 2 * time.Second
		s := newKeyServer(c.config)
		if c.value != "" {
			s.reading = text(c.value)
		}
		if c.isTraced {
			s.history.Holds.MarkSampled()
		}
		key := s.set(c.format, c.count, c.ttl)[0]
		s.poll(5)
		l := lock(t, s.last, key)
		failsCheck := s.last.FailsCheck(&l, string(judge.Stuck))
		if l.Has(judge.Perhaps) != c.isRecord || l.SeemsRecord() != c.isRecord || failsCheck == c.isRecord {
			t.Errorf("%s: flags %v, seems a record: %v, fails a check: %v", c.name, l.Flags, l.SeemsRecord(), failsCheck)
		}
	}
}

func TestAVerdictOnRecordsFollowsTheirGroup(t *testing.T) {
	s := newKeyServer(Config{})
	want := func(when, key string, isRecord bool) {
		t.Helper()
		s.poll(3)
		l := lock(t, s.last, key)
		if l.SeemsRecord() != isRecord {
			t.Errorf("%s, %s seems a record: %v", when, key, !isRecord)
		}
	}
	const inLastDay = "ebook:lease:7"
	s.ends[inLastDay] = s.now.Add(time.Hour)
	first := s.set("ebook:lease:%d", judge.MinLongLived-1, fortnight)[0]
	want("in a small group", first, false)

	s.ends["ebook:lease:8"] = s.now.Add(fortnight)
	want("once the group has grown", first, true)
	want("in its last day", inLastDay, true)

	s.set("ebook:lease:9%d", 5, fortnight)
	s.poll(2 * skipAfterPolls)
	delete(s.ends, first)
	want("after an early return", inLastDay, true)

	loan := lock(t, s.last, inLastDay)
	refused := loan.WithTraceResult(judge.TraceResult{At: s.now, FailedAttempts: 1})
	if !refused.IsCertain() || refused.SeemsRecord() {
		t.Errorf("after a refused attempt it has the flags %v", refused.Flags)
	}
}

func TestRecordsAreReadOnlyWhenTheyMayHaveChanged(t *testing.T) {
	for _, count := range []int{100, maxKeysEachPoll + 100} { // without and with a rotation
		s := newKeyServer(Config{})
		loans := s.set("ebook:lease:%d", count, fortnight)
		const ending, other = "ebook:lease:7", "billing:lock"
		s.ends[ending] = s.now.Add(time.Minute)
		s.ends[other] = s.now.Add(time.Hour)
		s.poll(skipAfterPolls + 2)

		clear(s.reads)
		const polls = 30
		s.poll(polls)
		reads := 0
		for _, key := range loans {
			reads += s.reads[key]
		}
		inTurn := count * polls / int(restFor.Seconds())
		if reads > 3*inTurn+5 || s.reads[other] < polls/pollsPerRead {
			t.Errorf("%d records were read %d times in %d polls, and a lock %d times", count, reads, polls, s.reads[other])
		}
		ended := lock(t, s.last, ending)
		if ended.Status().Name != judge.StatusExpired {
			t.Errorf("among %d, a record that has expired is %v", count, ended.Status())
		}

		clear(s.reads)
		s.written = loans[:1]
		delete(s.ends, loans[1])
		s.poll(2)
		deleted := lock(t, s.last, loans[1])
		if s.reads[loans[0]] == 0 || deleted.Status().Name != judge.StatusReleased {
			t.Errorf("among %d, a written record was read %d times, and a deleted one is %v", count, s.reads[loans[0]], deleted.Status())
		}
	}
}

func TestEachRecordIsReadInItsTurn(t *testing.T) {
	s := newKeyServer(Config{})
	loans := s.set("ebook:lease:%d", judge.MinLongLived, fortnight)
	s.poll(skipAfterPolls + 2)
	clear(s.reads)
	s.poll(int(restFor.Seconds()))
	for _, key := range loans {
		if s.reads[key] != 1 {
			t.Errorf("%s was read %d times in %v", key, s.reads[key], restFor)
		}
	}
}
