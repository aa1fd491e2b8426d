package holds

import (
	"testing"
	"time"
)

func TestWhenAHoldIsKnownToBeYoung(t *testing.T) {
	for name, c := range map[string]struct {
		age  Age
		want bool
	}{
		"the key was free a second ago":      {Age{Earliest: second(-1)}, true},
		"the key was last free an hour ago":  {Age{Earliest: second(-3600)}, false},
		"dlock has only just found the hold": {Age{Latest: second(-1)}, false},
	} {
		if c.age.Under(time.Minute, start) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

func TestWhenAHoldIsFarOlderThanUsual(t *testing.T) {
	const s = time.Second
	checkouts := released(s, s, s).group()
	oneExpired := released(s)
	oneExpired.end(time.Hour, Expired)
	foundRunning := new(history)
	foundRunning.ended(s, s, Released, unseenStart)
	old := Age{Latest: second(-600)}
	for name, c := range map[string]struct {
		group                   *Group
		age                     Age
		exceeded, outlastsShort bool
	}{
		"a checkout hangs":                         {checkouts, old, true, true},
		"a checkout takes twice as long":           {checkouts, Age{Latest: second(-2)}, false, false},
		"a checkout of unknown age":                {checkouts, Age{}, false, false},
		"all workers block after a single release": {released(s).group(), old, false, true},
		"no hold of its group has ended":           {nil, old, false, false},
		"only the last second of a job was seen":   {foundRunning.group(), old, false, false},
		"some keys of its group expire":            {oneExpired.group(), old, false, false},
		"the only other job took a minute":         {released(time.Minute).group(), old, false, false},
	} {
		exceeded := c.group.Usual(c.age, start).Exceeded
		outlastsShort := c.age.OutlastsShortHolds(c.group, start)
		if exceeded != c.exceeded || outlastsShort != c.outlastsShort {
			t.Errorf("%s: exceeded %t, outlasts short holds %t", name, exceeded, outlastsShort)
		}
	}
}

func TestForHowLongAHoldIsYoung(t *testing.T) {
	const longest = 5 * time.Minute
	shortJobs := released(time.Second, time.Second, time.Second).group()
	for name, c := range map[string]struct {
		group *Group
		hold  string
		want  time.Duration
	}{
		"one of many short jobs":      {shortJobs, "A 0..", MinStuck},
		"a job that waits in a queue": {shortJobs, "A 0.. enqueued", longest},
		"the first job of its kind":   {nil, "A 0..", longest},
	} {
		r := Running{Hold: parseHold(t, c.hold)}
		got := r.YoungUntil(c.group, start, longest, start).Sub(start)
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestWhenWaitersAskForAnotherTTL(t *testing.T) {
	const m = time.Minute
	for name, c := range map[string]struct {
		asked []time.Duration
		want  bool
	}{
		"the application sets its own TTL":      {[]time.Duration{m, m}, true},
		"the application keeps the default":     {[]time.Duration{time.Hour, time.Hour}, false},
		"two services ask for different TTLs":   {[]time.Duration{m, 5 * m}, false},
		"the first of the services tries again": {[]time.Duration{m, 5 * m, m}, false},
		"the second service comes late":         {[]time.Duration{m, m, 5 * m}, false},
		"the waiters send SETNX, without a TTL": {[]time.Duration{0, 0}, false},
	} {
		// A gap in the trace may come between any two attempts.
		for gap := range len(c.asked) + 1 {
			all := attemptsWith(c.asked[:gap]).plus(attemptsWith(c.asked[gap:]))
			if all.AskOtherTTL(time.Hour) != c.want || all.Count != len(c.asked) {
				t.Errorf("%s, with a gap after %d: %+v", name, gap, all)
			}
		}
	}
}

func attemptsWith(ttls []time.Duration) (a Attempts) {
	for _, ttl := range ttls {
		a.Add(start, ttl)
	}
	return a
}

func TestAnEstimateMustAddToTheKnownAge(t *testing.T) {
	for name, c := range map[string]struct {
		left      time.Duration
		estimated bool
	}{
		"a poll finds a lock a second after its acquisition": {time.Hour - time.Second, false},
		"dlock starts twenty minutes into the hold":          {40 * time.Minute, true},
	} {
		r := Running{Hold: Hold{Start: start, Expiry: start.Add(c.left), Refused: Attempts{TTL: time.Hour}}}
		v := Judge(nil, r, start)
		if v.Since.IsZero() == c.estimated {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestARecordingWithoutTheLongestReleaseMakesNoNormalHoldUnusual(t *testing.T) {
	g := &Group{P50: time.Minute, Max: time.Minute, Endings: Endings{Released: 9}}
	g.FromRecording = true
	for seconds, want := range map[int]bool{50: false, 600: true} {
		age := Age{Latest: start.Add(-time.Duration(seconds) * time.Second)}
		if g.Usual(age, start).Exceeded != want || age.OutlastsShortHolds(g, start) {
			t.Errorf("a hold of %d s: %+v", seconds, g.Usual(age, start))
		}
	}
}
