package poll

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// unchangedWatch is a Watch of one server whose locks all expire at one time, with a manual clock.
type unchangedWatch struct {
	*watchScheduler
	keys     []string
	now, end time.Time
	value    *evidence.Reading
}

func newUnchangedWatch(locks int) *unchangedWatch {
	w := &unchangedWatch{now: time.Now(), value: text("token")}
	w.end = w.now.Add(time.Hour)
	i := inspectorOf(1, Config{StuckAfter: 2 * time.Hour})
	i.now = func() time.Time { return w.now }
	w.watchScheduler = schedulerOf(i)
	for n := range locks {
		w.keys = append(w.keys, "lock:"+strconv.Itoa(n))
	}
	for range 4 {
		w.now = w.now.Add(time.Second)
		w.reply(w.keys, 0, w.end.Sub(w.now))
		w.compose()
	}
	return w
}

func (w *unchangedWatch) reply(keys []string, rtt, ttl time.Duration) {
	var r store.Report
	trip := &evidence.Trip{Sent: w.now, Received: w.now.Add(rtt)}
	for _, key := range keys {
		r.Answers = append(r.Answers, store.Question{Key: key, Sample: evidence.Sample{Presence: evidence.Present, Reading: w.value, Life: ttl, Asked: trip}})
	}
	sendReport(w.inspection, 0, r)
}

func TestAgedLocksAreRebuiltTogether(t *testing.T) {
	t.Parallel()
	w := newUnchangedWatch(maxKeysEachPoll + 1)
	first := w.compose().Snapshot
	w.now = w.now.Add(shownMost)
	var sampled []time.Time
	for _, key := range w.keys[:2] {
		w.reply([]string{key}, 0, w.end.Sub(w.now))
		if s := w.compose().Snapshot; &s.Locks[0] != &first.Locks[0] {
			t.Fatal("a snapshot without a change has a new list")
		}
		sampled, w.now = append(sampled, w.now), w.now.Add(w.agedWait()/2)
	}
	last := w.compose().Snapshot
	for n, at := range sampled {
		if got := lock(t, last, w.keys[n]).Copies[0].SampledAt; !got.Equal(at) {
			t.Errorf("%s was sampled at %v, want %v", w.keys[n], got, at)
		}
		if got := lock(t, first, w.keys[n]).Copies[0].SampledAt; !got.Before(at) {
			t.Errorf("%s has changed in the first snapshot", w.keys[n])
		}
	}
}

func TestSlowReplyKeepsTheExpiryUnlessItContradictsIt(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for _, c := range []struct {
		name      string
		rtt, less time.Duration // less is taken off the TTL at the time of sending
		kept      bool
	}{
		{"the server was slow", 200 * ms, 190 * ms, true},
		{"the reply was slow", 200 * ms, 0, true},
		{"shortened", ms, 190 * ms, false},
		{"shortened, with a slow reply", 200 * ms, 300 * ms, false},
		{"extended, with a slow reply", 200 * ms, -40 * ms, false},
	} {
		w := newUnchangedWatch(1)
		w.now = w.now.Add(time.Second)
		w.reply(w.keys, c.rtt, w.end.Sub(w.now)-c.less)
		want := w.end.Add(-c.less)
		if c.kept {
			want = w.end
		}
		if l := w.compose().Locks[0]; l.State != judge.Held || !l.Expiry.At.Equal(want) {
			t.Errorf("%s: %s, with an expiry that is off by %v", c.name, l.State, l.Expiry.At.Sub(want))
		}
	}
}

func TestAConstantValueLosesItsAgeAfterAnOutage(t *testing.T) {
	w := newUnchangedWatch(0)
	poll := func(r store.Report) judge.Snapshot {
		sendReport(w.inspection, 0, r)
		s := w.compose().Snapshot
		w.now = w.now.Add(time.Second)
		return s
	}
	read := func() judge.Lock {
		one := evidence.Sample{Presence: evidence.Present, Reading: w.value, Never: true, Asked: when(w.now)}
		return lock(t, poll(store.Report{Answers: sampled(map[string]evidence.Sample{"lock:a": one})}), "lock:a")
	}
	read()
	read()
	before := read().HeldSince
	poll(store.Report{Err: errors.New("gone")})
	poll(store.Report{})
	read()
	after := read().HeldSince
	if !after.After(before) {
		t.Errorf("held since %v, and since %v before the outage", after, before)
	}
}
