package poll

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// crew is a Watch of some servers that know many locks, without any I/O.
func crew(servers, locks int) (*watchScheduler, []string) {
	s := schedulerOf(inspectorOf(servers, Config{}))
	keys := make([]string, locks)
	for n := range keys {
		keys[n] = fmt.Sprintf("lock:%d", n)
	}
	reportKeys(s, time.Now().Add(-time.Minute), keys)
	return s, keys
}

// reportKeys applies a report from each member that has the given keys.
func reportKeys(s *watchScheduler, now time.Time, keys []string) {
	for n := range s.members {
		var r store.Report
		for _, key := range keys {
			r.Answers = append(r.Answers, store.Question{
				Key: key, Sample: evidence.Sample{Presence: evidence.Present, Reading: text("token"), Life: time.Hour, Asked: when(now)},
			})
		}
		sendReport(s.inspection, n, r)
	}
}

func TestRotationAsksAboutAll(t *testing.T) {
	const locks = maxKeysEachPoll + 6000
	s, keys := crew(3, locks)
	s.compose()
	visible := []string{"lock:17", "lock:none", "lock:9999"}
	s.inspector.SetVisible(visible)
	prioritised := []string{keys[locks-2], keys[locks-3]}
	now := time.Now()
	s.next(now)
	for _, key := range prioritised {
		s.rotation.prioritise(s.known[key])
		s.rotation.prioritise(s.known[key])
	}
	s.rotation.pass = nil
	asked := make(map[string]int)
	polls, pass := 0, time.Time{}
	for ; len(asked) < locks && polls < locks; polls++ {
		now = now.Add(time.Second)
		q := s.next(now)
		if pass.IsZero() {
			pass = s.rotation.began
		}
		for n := 1; n < 3; n++ {
			if !slices.Equal(q[n].rotated, q[0].rotated) || !slices.Equal(q[n].keys, q[0].keys) {
				t.Fatal("the servers are not asked about the same locks at the same time")
			}
		}
		if !slices.Equal(keysOf(q[0].keys), []string{"lock:17", "lock:9999"}) {
			t.Fatalf("asked in each look: %q", keysOf(q[0].keys))
		}
		if polls == 0 && !slices.Equal(keysOf(q[0].rotated[:2]), prioritised) {
			t.Errorf("first %q, want %q", keysOf(q[0].rotated[:2]), prioritised)
		}
		if owed := s.members[0].backlog.owed; owed != nil {
			t.Fatalf("%d are owed", len(owed))
		}
		for _, key := range keysOf(append(slices.Clone(q[0].keys), q[0].rotated...)) {
			asked[key]++
		}
		reportKeys(s, now, keysOf(q[0].keys))
		reportKeys(s, now, keysOf(q[0].rotated))
	}
	if len(asked) != locks || polls < 3 {
		t.Fatalf("%d of %d locks in %d looks", len(asked), locks, polls)
	}
	for _, key := range keys {
		if n := asked[key]; n > 1 && !slices.Contains(visible, key) {
			t.Fatalf("%s was asked about %d times before some were at all", key, n)
		}
	}
	q := s.next(now.Add(time.Second))
	if oldest := s.rotation.oldest; oldest.Before(pass) {
		t.Errorf("after a pass that began %v the oldest answer is of %v", pass, oldest)
	}
	if len(q[0].rotated) == 0 {
		t.Error("the next pass has not begun")
	}
}

// A slower server is queried for fewer keys. One slow reply does not lower that number much.
func TestRotationKeepsToTheBudget(t *testing.T) {
	s, _ := crew(3, maxKeysEachPoll+6000)
	slow := store.Spending{Keys: 1000, Wall: 50 * time.Millisecond, Server: 20 * time.Millisecond}
	fast := store.Spending{Keys: 1000, Wall: 10 * time.Millisecond, Server: 2 * time.Millisecond}
	visible := store.Spending{Keys: 100, Wall: time.Millisecond, Server: time.Millisecond}
	size := func() int {
		s.rotation = rotation{}
		return len(s.next(time.Now())[0].rotated)
	}
	for _, m := range s.members {
		m.pace.learn(visible, fast)
	}
	// A hundredth of a second less what the visible ones take.
	if n := size(); n != 4500 {
		t.Errorf("%d", n)
	}
	s.members[1].pace.learn(visible, slow)
	if n := size(); n < 3500 || n >= 4500 {
		t.Errorf("%d after it was slow once", n)
	}
	for range 200 {
		s.members[1].pace.learn(visible, slow)
	}
	if n := size(); n != 450 {
		t.Errorf("%d of a server that is slow", n)
	}
	for range 400 {
		s.members[1].pace.learn(store.Spending{Keys: 100, Server: time.Second}, slow)
	}
	if n := size(); n != minKeysPerPoll {
		t.Errorf("%d where the visible ones take all there is", n)
	}
}

// All keys are reread on a server that was down before its samples count again. A server that was busy gets the keys
// that it missed.
func TestRotationCatchesUp(t *testing.T) {
	s, _ := crew(3, maxKeysEachPoll+1000)
	m := s.members[2]
	m.failures, m.status.NextTry = 1, time.Now().Add(time.Hour)
	now := time.Now()
	s.next(now)
	if m.backlog.owed != nil {
		t.Error("a server that waits for its next try is asked about everything")
	}
	m.status.NextTry = time.Time{}
	s.next(now)
	if len(m.backlog.owed) != maxKeysEachPoll+1000 {
		t.Error("a server that comes back is not asked about everything")
	}
	m.failures, m.backlog = 0, backlog{}
	keys := s.allKeys()
	m.addToBacklog(keys[:2])
	m.addToBacklog(keys[2:3])
	if !slices.Equal(m.backlog.owed, keys[:3]) || m.needsAllKeys() {
		t.Errorf("%q", keysOf(m.backlog.owed))
	}
	m.addToBacklog(make([]*knownKey, maxKeysEachPoll))
	if m.backlog.owed != nil || !m.needsAllKeys() {
		t.Error("a server that missed very many is not asked about all")
	}
}

// Reading new locks can use up the budget, which leaves turns for fewer keys than are found.
func TestShortLocksDoNotPileUp(t *testing.T) {
	const lasting, perPoll = maxKeysEachPoll + 1, 9 * minKeysPerPoll
	s, _ := crew(1, lasting)
	s.compose()
	var held, released []string
	for poll := range 6 {
		s.members[0].pace = pace{rotated: time.Second, wall: time.Second}
		began := time.Now()
		released, held = held, nil
		var r store.Report
		for _, key := range keysOf(s.next(began)[0].rotated) {
			one := evidence.Sample{Presence: evidence.Absent, Asked: when(began)}
			if !strings.HasPrefix(key, "lock:short:") {
				one.Presence, one.Reading, one.Life = evidence.Present, text("token"), time.Hour
			}
			r.Answers = append(r.Answers, store.Question{Key: key, Sample: one})
		}
		for n := range perPoll {
			held = append(held, fmt.Sprintf("lock:short:%d:%d", poll, n))
			r.Answers = append(r.Answers, store.Question{
				Key: held[n], Sample: evidence.Sample{Presence: evidence.Present, Reading: text("token"), Life: time.Hour, Asked: when(began)},
			})
		}
		r.Written, s.members[0].launched = slices.Concat(held, released), began
		s.applyReply(t.Context(), reply{Report: r, from: s.members[0]})
		if len(s.rotation.written) > len(released) {
			t.Errorf("look %d: %d keys are to be read for %d releases", poll, len(s.rotation.written), len(released))
		}
		// A release is reported in one poll, and read in the next.
		if n := s.compose().Target.Nodes[0].Locks.Value - lasting; n > 2*perPoll {
			t.Fatalf("look %d: %d short locks are counted, and %d are held", poll, n, perPoll)
		}
	}
}

// The first locks of a long list are read in each poll. Without a screen they are rebuilt only
// now and then while they are unchanged, and at once when they change.
func TestUnchangedFirstLocksAreRebuiltEachPollOnlyOnScreen(t *testing.T) {
	const polls, key = 20, "lock:0"
	for _, c := range []struct {
		visible  []string
		rebuilds int
	}{{nil, 2}, {[]string{key}, polls}} {
		s, _ := crew(1, maxKeysEachPoll+100)
		now := time.Now()
		expiry := now.Add(time.Hour)
		s.inspector.now = func() time.Time { return now }
		s.inspector.SetVisible(c.visible)
		s.compose()
		poll := func(token string) *judge.Lock {
			now = now.Add(time.Second)
			if !slices.Contains(keysOf(s.next(now)[0].keys), key) {
				t.Fatalf("visible %q: %s is not read", c.visible, key)
			}
			one := evidence.Sample{Presence: evidence.Present, Reading: text(token), Life: expiry.Sub(now), Asked: when(now)}
			sendReport(s.inspection, 0, store.Report{Answers: []store.Question{{Key: key, Sample: one}}})
			s.compose()
			return s.known[key].lock
		}
		poll("token")
		last, rebuilds := poll("token"), 0
		for range polls {
			if l := poll("token"); l != last {
				last, rebuilds = l, rebuilds+1
			}
		}
		if rebuilds != c.rebuilds {
			t.Errorf("visible %q: rebuilt in %d of %d polls, want %d", c.visible, rebuilds, polls, c.rebuilds)
		}
		for _, token := range []string{"second", "third"} {
			if l := poll(token); l.Copies[0].Token != token {
				t.Errorf("visible %q: shows %q, want %q", c.visible, l.Copies[0].Token, token)
			}
		}
	}
}

func TestKeysOfOneRoundTripKeepTheirOrder(t *testing.T) {
	s, keys := crew(1, 1000)
	reportKeys(s, time.Now(), keys[:400])
	if got, want := keysOf(s.byAge(time.Time{}, time.Second)), slices.Concat(keys[400:], keys[:400]); !slices.Equal(got, want) {
		t.Errorf("the pass begins with %q, want %q", got[:5], want[:5])
	}
}
