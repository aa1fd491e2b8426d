package judge

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

// This file polls and traces the lives of TestAWeekOfAlarms, and notes what is said about each hold.

// pollTimes has the times at which a poll shows something new. A poll in each second of the week would take too long.
func (h *plannedHold) pollTimes() []int {
	times := []int{h.from - 1, h.from, h.from + 1, h.to - 1, h.to}
	if h.alarmBy != 0 {
		times = append(times, h.alarmBy)
	}
	for at := h.from; at < h.to; at += min(max(15, (at-h.from)/10), 30*aMinute) {
		times = append(times, at)
	}
	if h.renewsUntil == 0 {
		return times
	}
	times = append(times, min(h.to, h.from+h.renewalPeriod()), min(h.to, h.from+2*h.renewalPeriod()))
	if h.renewsUntil < h.to {
		for at := max(h.from, h.renewsUntil-10*h.ttl); at < h.to; at++ {
			times = append(times, at)
		}
	}
	return times
}

func (l *life) pollTimes() (times []int) {
	for _, h := range l.holds {
		times = append(times, h.pollTimes()...)
	}
	for _, start := range append([]int{l.watchFrom}, l.restartsAt...) {
		for n := range aMinute {
			times = append(times, start+n)
		}
	}
	slices.Sort(times)
	return slices.DeleteFunc(slices.Compact(times), func(at int) bool { return at < l.watchFrom })
}

// weekServer has the keys of a life at one time.
type weekServer struct {
	hasIDs bool
	at     int
	coming []plannedHold
	// keys has the hold of each key that a poll reads, or nil if it is free.
	keys map[int]*plannedHold
	// released has the holds that ended at this very time.
	released []*plannedHold
}

func (s *weekServer) name(key int) string {
	if s.hasIDs {
		return fmt.Sprint("lock:work:", key)
	}
	return "lock:work"
}

func (s *weekServer) advance(at int) {
	s.at = at
	s.released = nil
	for _, key := range slices.Sorted(maps.Keys(s.keys)) {
		switch h := s.keys[key]; {
		case h == nil && key != 0:
			delete(s.keys, key)
		case h != nil && h.to == at:
			s.released = append(s.released, h)
			s.keys[key] = nil
		case h != nil && h.to < at:
			s.keys[key] = nil
		}
	}
	for ; len(s.coming) > 0 && s.coming[0].from <= at; s.coming = s.coming[1:] {
		if h := &s.coming[0]; h.to > at {
			s.keys[h.key] = h
		}
	}
	for _, h := range s.coming {
		if h.from > at+1 {
			break
		}
		if s.keys[h.key] == nil { // it is seen free before its hold
			s.keys[h.key] = nil
		}
	}
}

func (s *weekServer) ttlLeft(h *plannedHold) time.Duration {
	return inSeconds(h.lastWrite(s.at) + h.ttl - s.at)
}

// monitor returns the commands of the last second, as MONITOR prints them.
func (s *weekServer) monitor() string {
	var out strings.Builder
	sent := weekTime(s.at).Add(-100 * time.Millisecond)
	send := func(client string, words ...string) {
		sent = sent.Add(100 * time.Microsecond)
		out.WriteString(monitorLine(sent, client, words...))
	}
	holder := func(h *plannedHold) string { return address(1 + int(uint32(h.from)%100)) }

	for _, h := range s.released {
		key := s.name(h.key)
		send(holder(h), "EVAL", releaseScript, "1", key, h.token())
		send("lua", "get", key)
		send("lua", "del", key)
	}
	for _, n := range slices.Sorted(maps.Keys(s.keys)) {
		h := s.keys[n]
		if h == nil {
			continue
		}
		key := s.name(n)
		ttl := inMillis(inSeconds(h.ttl))
		if h.from == s.at {
			send(holder(h), "SET", key, h.token(), "NX", "PX", ttl)
		} else if h.lastWrite(s.at) == s.at {
			send(holder(h), "EVAL", renewScript, "1", key, h.token(), ttl)
			send("lua", "get", key)
			send("lua", "pexpire", key, ttl)
		}
		if h.isAwaited {
			send(address(200), "SET", key, "5ca1ab1e-93aa-4c1e-8e0b-55d1c02f0142", "NX", "PX", ttl)
		}
	}
	return out.String()
}

type watchedKey struct {
	track Track
	last  evidence.Maybe[evidence.Sample]
}

// weekWatcher is one run of dlock.
type weekWatcher struct {
	*History
	replay                   *trace.Replay
	keys                     map[int]*watchedKey
	began, polled, sampledAt int
}

func newWeekWatcher(t *testing.T, saved Groups, at int) *weekWatcher {
	data, err := json.Marshal(saved)
	if err != nil {
		t.Fatal(err)
	}
	var groups Groups
	if err := json.Unmarshal(data, &groups); err != nil {
		t.Fatal(err)
	}
	rules := usual(Rules{StuckAfter: 10 * time.Minute, Memory: &fakeMemory{groups: groups}, Holds: new(HoldLog)}, 1)
	return &weekWatcher{History: NewHistory(rules), keys: make(map[int]*watchedKey), began: at, polled: at - 1}
}

// sample traces the second before a poll.
func (w *weekWatcher) sample(t *testing.T, s *weekServer) {
	if w.replay == nil {
		w.replay = traceOfAllKeys(w.Holds)
	} else {
		w.replay.Continued = w.sampledAt == s.at-1
	}
	w.sampledAt = s.at
	if _, _, err := w.replay.ReadSample(strings.NewReader(s.monitor() + ":0\r\n")); err != nil {
		t.Fatal(err)
	}
	now := weekTime(s.at)
	ended := now.Add(-time.Millisecond)
	w.replay.EndSample(ended.Add(-time.Second), ended, nil)

	var reads []trace.Reading
	for _, key := range slices.Sorted(maps.Keys(s.keys)) {
		read := trace.Reading{Key: s.name(key), From: now, To: now, Free: true}
		if h := s.keys[key]; h != nil {
			read.Free = false
			read.TTL = s.ttlLeft(h)
			read.Tokens = []string{h.token()}
		}
		reads = append(reads, read)
	}
	w.replay.Observe(reads)
}

func (w *weekWatcher) poll(s *weekServer) map[int]*Lock {
	now := weekTime(s.at)
	w.Begin(now, inSeconds(s.at-w.polled))
	w.polled = s.at
	locks := make(map[int]*Lock, len(s.keys))
	for _, key := range slices.Sorted(maps.Keys(s.keys)) {
		k := cmp.Or(w.keys[key], new(watchedKey))
		w.keys[key] = k
		sample := free(now)
		if h := s.keys[key]; h != nil {
			sample = has(h.token(), s.ttlLeft(h))(now)
			sample.IdleAsked = h.isAwaited
			sample.Touched = sample.Asked
		}
		if k.last.Known {
			sample = sample.Succeeds(k.last.Value)
		}
		k.last = evidence.Known(sample)
		ballot := &Ballot{Node: &NodeStatus{Name: "n1", State: NodeUp}, Answers: true, Sampled: true, Sample: sample}
		locks[key] = w.Step(&k.track, ID{Key: s.name(key)}, Ballots{ballot}).Lock
	}
	w.End()
	return locks
}

// watchLife returns the outcome of each hold that was polled, oldest first.
func watchLife(t *testing.T, l life, draws *rand.Rand) (outcomes []*holdOutcome) {
	slices.SortStableFunc(l.holds, func(a, b plannedHold) int { return cmp.Compare(a.from, b.from) })
	server := &weekServer{hasIDs: l.hasIDs, coming: l.holds, keys: make(map[int]*plannedHold)}
	byHold := make(map[*plannedHold]*holdOutcome)
	w := newWeekWatcher(t, nil, l.watchFrom)
	for _, at := range l.pollTimes() {
		if len(l.restartsAt) > 0 && at >= l.restartsAt[0] {
			w = newWeekWatcher(t, w.groups, at)
			l.restartsAt = l.restartsAt[1:]
		}
		server.advance(at)
		if draws.IntN(100) < l.tracedPercent {
			w.sample(t, server)
		}
		for key, lock := range w.poll(server) {
			if h := server.keys[key]; h != nil {
				byHold[h] = cmp.Or(byHold[h], &holdOutcome{hold: h})
				byHold[h].update(w, lock)
			}
		}
	}
	for i := range l.holds {
		if o := byHold[&l.holds[i]]; o != nil {
			outcomes = append(outcomes, o)
		}
	}
	return outcomes
}

// holdOutcome is what the watcher has said about one hold. A time is zero if that did not happen.
type holdOutcome struct {
	hold *plannedHold
	// alarm is the first one.
	alarm                 Status
	firstAlarm, lastAlarm int
	// lastWithoutAlarm is the last poll at which an alarm was due and missing.
	lastWithoutAlarm int
	// conclusion is the last one about a healthy hold that was watched for over two hours.
	conclusion  Conclusion
	concludedAt int
	// isCompared says that it was then compared with earlier holds.
	isCompared bool
}

func (o *holdOutcome) update(w *weekWatcher, l *Lock) {
	h := o.hold
	at := w.polled
	switch status := l.Status(); {
	case status.Problem() || status.Name == StatusLeaked:
		o.alarm = cmp.Or(o.alarm, status)
		o.firstAlarm = cmp.Or(o.firstAlarm, at)
		o.lastAlarm = at
	case h.alarmBy != 0 && at >= h.alarmBy:
		o.lastWithoutAlarm = at
	}

	isTerm := h.alarmBy == 0 && at-max(h.from, w.began) > 2*anHour
	endsSoon := at >= h.to-aMinute
	if isTerm && !endsSoon {
		a := l.Assess(w.groups.Of(l.ID.Key), w.now)
		o.conclusion = a.Conclusion
		o.isCompared = a.Usual.Known || a.OutlastsSimilar || l.hasFinding(evidence.FindingHeldLong)
		o.concludedAt = at
	}
}

// Each of the next three describes a wrong result, or returns "".

func (o *holdOutcome) falseAlarm() string {
	isHealthy := o.hold.alarmBy == 0 && !o.hold.mayAlarm
	if !isHealthy || o.firstAlarm == 0 {
		return ""
	}
	return fmt.Sprintf("%v from %s to %s", o.alarm, weekClock(o.firstAlarm), weekClock(o.lastAlarm))
}

func (o *holdOutcome) wrongConclusion() string {
	switch {
	case o.falseAlarm() != "": // it counts once
	case o.concludedAt != 0 && o.conclusion != SeemsLeader:
		return fmt.Sprintf("conclusion %d instead of SeemsLeader on %s", o.conclusion, weekClock(o.concludedAt))
	case o.isCompared:
		return "compared with earlier terms on " + weekClock(o.concludedAt)
	}
	return ""
}

func (o *holdOutcome) missingAlarm() string {
	due := o.hold.alarmBy
	switch {
	case due != 0 && o.firstAlarm == 0:
		return "no alarm, although one was due on " + weekClock(due)
	case o.lastWithoutAlarm != 0:
		return fmt.Sprintf("an alarm was due on %s, and missing on %s", weekClock(due), weekClock(o.lastWithoutAlarm))
	}
	return ""
}
