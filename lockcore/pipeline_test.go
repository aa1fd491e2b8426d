package lockcore

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dlock/lockcore/locktest/port"
)

func TestWhenALaneStartsAnotherPipeline(t *testing.T) {
	now := time.Now()
	old := longestFast + 1
	inFlight := func(n, calls int, age time.Duration) []*pipeline {
		var fs []*pipeline
		for range n {
			fs = append(fs, &pipeline{started: now.Add(-age), size: calls})
		}
		return fs
	}
	for _, c := range []struct {
		name     string
		inFlight []*pipeline
		queued   int
		rtt      time.Duration
		want     bool
	}{
		{"nothing is on its way", nil, 1, 0, true},
		{"one call is on its way", inFlight(1, 1, 0), 1, 0, true},
		{"a long pipeline is on its way", inFlight(1, 20, 0), 9, 0, false},
		{"and half as much has come", inFlight(1, 20, 0), 10, 0, true},
		{"a full one is queued", inFlight(1, 100, 0), fullPipe, 0, true},
		{"one is about to be sent", inFlight(1, 0, 0), fullPipe - 1, 0, false},
		{"and cannot take more", inFlight(1, 0, 0), fullPipe, 0, true},
		{"it hangs", inFlight(1, 40, old), 1, 0, true},
		{"and another is on its way", append(inFlight(1, 40, old), inFlight(1, 1, 0)...), 1, 0, true},
		{"the window is full", inFlight(fastWindow, 20, 0), 400, 0, false},
		{"two hang", inFlight(2, 20, old), 1, 0, true},
		{"all hang", inFlight(mostHanging, 1, old), 400, 0, false},
		{"the link is slow", inFlight(3, 40, 0), 1, slowestFast + 1, true},
		{"the link is slow and full", inFlight(slowWindow, 1, 0), 1, slowestFast + 1, false},
	} {
		p := &pipeliner{inFlight: c.inFlight, queue: make([]*call, c.queued), rtt: c.rtt, full: fullPipe}
		if got := p.mayStart(now); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

func TestManyCallsAreSpreadOverPipelines(t *testing.T) {
	for _, c := range []struct {
		name   string
		queued int
		rtt    time.Duration
		want   []int // calls of each pipeline
	}{
		{"few calls share one", fullPipe, 0, []int{fullPipe}},
		{"many on a fast link", 96, 0, []int{32, 32, 32}},
		{"very many on a fast link", 1200, 0, []int{400, 400, 400}},
		{"a slow link", 64, slowestFast + 1, []int{64}},
		{"more than one can carry", 2 * largestPipe, slowestFast + 1, []int{largestPipe, largestPipe}},
	} {
		p, sent := &pipeliner{rtt: c.rtt, full: fullPipe}, make(map[*call]bool)
		for i := range c.queued {
			p.queue = append(p.queue, &call{script: []*luaScript{acquireScript, releaseScript}[i%2]})
		}
		var got []int
		for len(p.queue) > 0 {
			oldest := p.queue[0]
			calls := p.dequeue(nil)
			if calls[0] != oldest {
				t.Errorf("%s: the oldest call was passed over", c.name)
			}
			for _, one := range calls {
				sent[one] = true
			}
			got, p.inFlight = append(got, len(calls)), append(p.inFlight, &pipeline{size: len(calls)})
		}
		if !slices.Equal(got, c.want) || len(sent) != c.queued {
			t.Errorf("%s: pipelines of %v with %d distinct calls, want %v", c.name, got, len(sent), c.want)
		}
	}
}

func TestTheRoundTripIsTheShortestOfLate(t *testing.T) {
	p := new(pipeliner)
	now := time.Now()
	see := func(took, want time.Duration) {
		t.Helper()
		p.observe(now.Add(-took), now, true)
		if p.rtt != want {
			t.Errorf("after one of %v it is %v, want %v", took, p.rtt, want)
		}
	}
	see(3*time.Millisecond, 3*time.Millisecond)
	see(time.Millisecond, time.Millisecond)
	for range 1000 {
		see(time.Second, time.Millisecond) // the machine is busy
	}
	now = now.Add(rttSpan + 1)
	see(10*time.Millisecond, time.Millisecond)
	now = now.Add(rttSpan + 1)
	see(20*time.Millisecond, 10*time.Millisecond) // the link has become slower
}

// A node that refuses connections at once is not near for that.
func TestOnlyAnswersTellTheRoundTrip(t *testing.T) {
	n := newStillNode(t, 1)
	ask := func() {
		e := newEntry(&config{prefix: DefaultPrefix, ttl: time.Second}, "", "lock:a", Token{})
		n.answers([]*call{e.call(raiseScript, 1)})
	}
	n.Close()
	ask()
	if n.pipeliner.rtt != 0 {
		t.Errorf("%v from a node that is down", n.pipeliner.rtt)
	}
	if err := port.WhenFree(t.Context(), func() error { return asTaken(n.Restart()) }); err != nil {
		t.Fatal(err)
	}
	ask()
	if n.pipeliner.rtt == 0 {
		t.Error("nothing from an answer")
	}
}

// What a release sends to a node that the quorum did not need depends on the
// answer that came after the run had ended.
func TestWhatALateAnswerSaves(t *testing.T) {
	const fence = 7
	failed := errors.New("gone")
	for name, c := range map[string]struct {
		ballot   ballot
		incoming *vote
		raise    int64
		late     bool
	}{
		"granted before":          {ballot{granted: true, vote: vote{fence: fence}}, nil, 0, false},
		"granted less before":     {ballot{granted: true, vote: vote{fence: fence - 1}}, nil, fence, false},
		"granted later":           {ballot{inFlight: true}, &vote{verdict: granted, fence: fence}, 0, false},
		"granted less later":      {ballot{inFlight: true}, &vote{verdict: granted, fence: fence - 1}, fence, false},
		"refused later":           {ballot{inFlight: true}, &vote{verdict: refused, fence: fence}, fence, false},
		"failed later":            {ballot{inFlight: true}, &vote{verdict: granted, fence: fence, err: failed}, fence, true},
		"never left":              {ballot{inFlight: true}, &vote{err: failed, unsent: true}, fence, false},
		"never answered":          {ballot{inFlight: true}, nil, fence, true},
		"an earlier one was lost": {ballot{inFlight: true, lost: true}, &vote{verdict: granted, fence: fence}, 0, true},
		"refused before":          {ballot{vote: vote{fence: fence}}, nil, fence, false},
	} {
		can := &attempt{cfg: &config{ttl: time.Second}, fence: fence, ballots: []ballot{{}, c.ballot}}
		can.box.events = []event{{node: 0, vote: vote{verdict: granted, fence: 99}}, {node: 1, pushed: true, vote: vote{verdict: granted, fence: 99}}}
		if c.incoming != nil {
			can.box.events = append(can.box.events, event{node: 1, vote: *c.incoming})
		}
		if got := can.raiseOn(1); got != c.raise {
			t.Errorf("%s: raises %d, want %d", name, got, c.raise)
		}
		if got := can.late(1) > 0; got != c.late {
			t.Errorf("%s: late %v, want %v", name, got, c.late)
		}
	}
}

func TestEachPipelineGetsItsOwnTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l limit
		for _, c := range []struct {
			name         string
			pause, limit time.Duration
			awaitEnd     bool
		}{
			{"the first", 0, time.Second, false},
			{"one right after it", time.Millisecond, time.Second, true},
			{"one after a limit was reached", 0, time.Second, false},
			{"a shorter one", 0, 50 * time.Millisecond, true},
			{"a short one again", 0, 50 * time.Millisecond, false},
			{"a longer one", 0, time.Second, false},
			{"one after a pause", 20 * time.Millisecond, time.Second, false},
			{"one after the timer has fired unused", time.Minute, time.Second, true},
		} {
			time.Sleep(c.pause)
			began := time.Now()
			ctx := l.start(context.Background(), began, c.limit)
			end, _ := ctx.Deadline()
			if left := end.Sub(began); ctx.Err() != nil || left > c.limit || left < c.limit*99/100 {
				t.Errorf("%s: %v left of %v, error %v", c.name, left, c.limit, ctx.Err())
			}
			if !c.awaitEnd {
				continue
			}
			<-ctx.Done()
			if !time.Now().Equal(end) {
				t.Errorf("%s: done %v after its deadline", c.name, time.Since(end))
			}
		}
	})
}
