package redis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/store"
)

// pollingScene is one key on a simulated server whose idle time counts whole seconds.
type pollingScene struct {
	intervals   []time.Duration // of each dlock process that watches the key
	poll, renew time.Duration   // periods of the waiters' attempts and the holder's renewals; 0 is none
	joining     time.Duration   // about how far apart the processes start
	noTTL       bool
	background  int // how many of the first processes have no screen
	noTouch     int // how many of the first processes read without resetting the idle time
	// acquired says that the dlock processes have seen the key absent, so that its hold is young.
	acquired bool
	// restarts has the last process end and start again and again, as dlock why does.
	restarts bool
	// ignored is the time at the start in which it does not count that the key is seen as polled.
	ignored time.Duration
}

// isPaused reports whether a process is between two of its runs.
func (sc pollingScene) isPaused(process int, at time.Duration) bool {
	return sc.restarts && process == len(sc.intervals)-1 && at%restartPeriod >= 14*time.Second
}

const restartPeriod = 22 * time.Second

// run returns when a dlock process first saw the key as polled, and in how many of its
// samples from then on; the time is 0 if none did.
func (sc pollingScene) run(r *rand.Rand, length time.Duration) (first time.Duration, share float64) {
	const step, ttl = 10 * time.Millisecond, time.Hour
	start := time.Unix(1e9, 0).Add(time.Duration(r.IntN(100)) * step)
	accessed, expires := start, start.Add(ttl)
	reading := evidence.Decode(dialect.Text("lock:a", "token"), dialect.Libraries{})
	phase := func(period time.Duration) time.Duration { return time.Duration(r.Int64N(int64(period/step)+1)) * step }
	due := func(at, period, phase time.Duration) bool { return period > 0 && (at+phase)%period == 0 }
	pollPhase, renewPhase := phase(sc.poll), phase(sc.renew)
	phases, last := make([]time.Duration, len(sc.intervals)), make([]evidence.Sample, len(sc.intervals))
	starts := make([]time.Duration, len(phases))
	for n := range phases {
		phases[n], starts[n] = phase(sc.intervals[n]), time.Duration(n)*sc.joining+phase(sc.joining/2)
		if sc.acquired {
			starts[n] = phase(sc.joining)
			last[n] = evidence.Sample{Presence: evidence.Absent, Asked: when(start)}
		}
	}
	var restartPhase time.Duration
	if sc.restarts {
		restartPhase = phase(restartPeriod)
	}
	samples, polled := 0, 0
	for at := step; at < length; at += step {
		now := start.Add(at)
		if due(at, sc.renew, renewPhase) {
			accessed, expires = now, now.Add(ttl)
		}
		if due(at, sc.poll, pollPhase) {
			accessed = now
		}
		for n, interval := range sc.intervals {
			if at < starts[n] || !due(at, interval, phases[n]) {
				continue
			}
			if sc.isPaused(n, at+restartPhase) {
				last[n] = evidence.Sample{}
				continue
			}
			trip := &evidence.Trip{Sent: now, Received: now, KeptIdleTimes: n < sc.noTouch}
			q := &question{Question: &store.Question{Key: "lock:a", Before: last[n], Known: last[n].Asked != nil}}
			q.Sample = evidence.Sample{Presence: evidence.Present, Life: expires.Sub(now), Never: sc.noTTL, Asked: trip}
			q.Background = n < sc.background
			q.Companions = !q.Background || q.Before.Polled() || (at+phases[n])/interval%9 == 0
			q.hasItsTurn = q.Background && q.Companions
			readIdleTime := func() {
				q.Sample.Idle, q.Sample.Touched, q.Sample.IdleAsked = uint32(now.Unix()-accessed.Unix()), trip, true
				q.idle, q.lastTouch = new(redis.Cmd), q.Sample.TouchedAt()
			}
			if q.planIdleTime(true, 0) {
				readIdleTime()
			}
			q.idleIsRecent = q.idle == nil
			new(server).decideRead(q)
			if q.read && q.idle == nil {
				readIdleTime()
			}
			if q.read {
				q.Sample.Read = trip
				q.Sample.Reading = reading
			}
			if q.read && !trip.KeptIdleTimes {
				accessed = now
			}
			last[n] = q.Sample.Succeeds(q.Before)
			if last[n].Polled() && first == 0 && at >= sc.ignored {
				first = at
			}
			if first != 0 {
				samples++
				if last[n].Polled() {
					polled++
				}
			}
		}
	}
	return first, float64(polled) / float64(max(1, samples))
}

func TestOwnReadsAndRenewalsAreNoPolling(t *testing.T) {
	t.Parallel()
	const ms, s = time.Millisecond, time.Second
	r := rand.New(rand.NewPCG(1, 2))
	for _, intervals := range [][]time.Duration{{100 * ms}, {400 * ms}, {s}, {2 * s}, {5 * s}, {s, s}, {s, 400 * ms}, {s, s, 400 * ms}} {
		for _, renew := range []time.Duration{0, 330 * ms, s, 1500 * ms, 2 * s, 3330 * ms, 10 * s} {
			hints := 0
			runs := 10 * (len(intervals) + 1)
			for run := range runs {
				first, _ := pollingScene{intervals: intervals, renew: renew, noTouch: run / 10}.run(r, time.Minute)
				if first != 0 {
					hints++
				}
			}
			if hints > 0 {
				t.Errorf("watched every %v, renewed every %v: polled in %d of %d runs", intervals, renew, hints, runs)
			}
		}
	}
}

// In an incident several people watch the same locks. Processes with different intervals cannot always
// read together, so a rare hint remains.
func TestReadsOfOtherProcessesAreNoPolling(t *testing.T) {
	t.Parallel()
	const ms, s, runs = time.Millisecond, time.Second, 5
	r := rand.New(rand.NewPCG(5, 6))
	for _, c := range []struct {
		intervals             []time.Duration
		background, tolerated int
	}{
		{[]time.Duration{s, s, s, s}, 0, 0},
		{slices.Repeat([]time.Duration{s}, 10), 0, 0},
		{[]time.Duration{s, s, 400 * ms, 2 * s}, 0, 1},
		{[]time.Duration{200 * ms, 400 * ms, s, s, 5 * s}, 0, 2},
		{[]time.Duration{s, 400 * ms, s, s}, 2, 0},
		{[]time.Duration{s, s, 400 * ms, 400 * ms}, 4, 0},
	} {
		var hints []pollingScene
		for _, sc := range []pollingScene{{}, {noTTL: true}, {renew: 10 * s}, {renew: 3330 * ms}} {
			for run := range 2 * runs {
				sc.intervals, sc.background, sc.joining = c.intervals, c.background, time.Duration(run/runs)*10*s
				if first, _ := sc.run(r, 2*time.Minute); first != 0 {
					hints = append(hints, sc)
				}
			}
		}
		if len(hints) > c.tolerated {
			t.Errorf("polled in %+v", hints)
		}
	}
}

// Because of this limit, dlock why names other dlock processes as a possible cause of likely waiters.
func TestFiveObserversOfANewLockWithoutATTLCanLookLikeAWaiter(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(5, 6))
	for run := range 60 {
		first, _ := fiveObservers(time.Duration(1+run%5)*time.Second).run(r, 90*time.Second)
		if first != 0 {
			return
		}
	}
	t.Error("the key was never seen as polled")
}

func TestObserversThatKeepIdleTimesAreNoPolling(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(5, 6))
	for olderBuilds := range 3 {
		for run := range 60 {
			sc := fiveObservers(time.Duration(1+run%5) * time.Second)
			sc.noTouch = len(sc.intervals) - olderBuilds
			first, _ := sc.run(r, 90*time.Second)
			if first != 0 {
				t.Errorf("polled after %v in %+v", first, sc)
			}
		}
	}
}

// fiveObservers has an exporter, three views and repeated runs of dlock why, which watch a new lock without a TTL.
func fiveObservers(joining time.Duration) pollingScene {
	const s = time.Second
	return pollingScene{
		intervals: []time.Duration{s, s, s, s, 250 * time.Millisecond}, background: 1, restarts: true,
		noTTL: true, acquired: true, joining: joining, ignored: holds.MinStuck,
	}
}

func TestPollingIsSeenBesideOtherProcesses(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(9, 10))
	for _, poll := range []time.Duration{50 * time.Millisecond, time.Second} {
		for run := range 10 {
			sc := fiveObservers(time.Second)
			sc.noTouch = max(0, run-4)
			sc.poll = poll
			sc.restarts = false
			_, share := sc.run(r, 90*time.Second)
			if share < 1 {
				t.Errorf("attempts every %v: seen in %.0f %% of the samples", poll, 100*share)
			}
		}
	}
}

func TestPollingIsSeen(t *testing.T) {
	t.Parallel()
	const ms, s = time.Millisecond, time.Second
	r := rand.New(rand.NewPCG(3, 4))
	for _, c := range []struct{ interval, poll, renew, within time.Duration }{
		{s, 20 * ms, 0, 8 * s},
		{s, s, 0, 10 * s},
		{400 * ms, 100 * ms, 0, 8 * s},
		{s, 50 * ms, 10 * s, 12 * s},
		{s, 50 * ms, 3330 * ms, 15 * s},
		{400 * ms, 50 * ms, 10 * s, 12 * s},
	} {
		for run := range 20 {
			sc := pollingScene{intervals: []time.Duration{c.interval}, poll: c.poll, renew: c.renew, noTouch: run / 10}
			first, share := sc.run(r, time.Minute)
			if first == 0 || first > c.within || share < 0.9 {
				t.Errorf("%+v: first seen after %v, then in %.0f %% of the samples", c, first, 100*share)
				break
			}
		}
	}
}

func TestPollingIsSeenInTheBackground(t *testing.T) {
	t.Parallel()
	const ms, s = time.Millisecond, time.Second
	r := rand.New(rand.NewPCG(7, 8))
	for _, sc := range []pollingScene{{poll: 50 * ms}, {poll: s}, {poll: 50 * ms, renew: 10 * s}, {poll: 50 * ms, noTTL: true}} {
		sc.intervals, sc.background = []time.Duration{s}, 1
		for run := range 20 {
			sc.noTouch = run / 10
			if first, share := sc.run(r, time.Minute); first == 0 || first > 12*s || share < 0.9 {
				t.Errorf("%+v: first seen after %v, then in %.0f %% of the samples", sc, first, 100*share)
				break
			}
		}
	}
}
