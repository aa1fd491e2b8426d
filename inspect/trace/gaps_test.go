package trace

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestTheFailedReleaseOfALostHoldIsNoOverrun(t *testing.T) {
	const acquires = "0 9 DEL k; 200 1 SET k $A NX PX 30000"
	for _, c := range []struct {
		name, first  string
		read, polled bool
		want         string
	}{
		{"a reading finds the lock free", acquires, true, false, ""},
		{"another client holds it", acquires, false, false, ""},
		{"only the polls saw it", "0 9 PING", false, true, ""},
		{"a hold that nothing saw", "0 9 PING", false, false, "overrun suspected"},
	} {
		r := New(Config{})
		sample(t, r, 1, c.first)
		if c.read {
			r.Observe([]Reading{read(3000, "", 0)})
		}
		if c.polled {
			r.RecordEarlyEnd(TokenHash(tokenA))
		}
		// More holds follow than the history keeps, and the client comes back on another port.
		sample(t, r, 5, every(20, 4100, 4900, holdsB, releasesB))
		sample(t, r, 11, "10200 1:7 EVAL call('del') 1 k $A | get k")
		if found(r) != c.want {
			t.Errorf("%s: %q, want %q", c.name, found(r), c.want)
		}
	}
}

func TestTheLongestHoldMayBeginInAGap(t *testing.T) {
	r := New(Config{})
	sample(t, r, 1, "0 9 DEL k; 100 "+holdsB+"600 "+releasesB)
	r.Observe([]Reading{read(1100, tokenA, 4000)})
	sample(t, r, 6, "5600 "+failsA)
	want := Times{N: 1, P50: Span{Duration: 500 * time.Millisecond}, Max: Span{4500 * time.Millisecond, true}}
	if got := r.Locks()[0].Hold; got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestAHoldThatEndsInAGapLastsOnlyAsLongAsItWasSeen(t *testing.T) {
	const acquires = "0 9 DEL k; 700 1 SET k $A NX EX 10; 900 2 SET k $B NX EX 10"
	for name, c := range map[string]struct {
		second int
		rows   string
	}{
		"before its expiry":    {6, "5500 9 PING"},
		"after its expiry":     {20, "19500 9 PING"},
		"with a later hold":    {20, "19100 3 SET k $C NX EX 10; 19200 3 EVALSHA r 1 k $C | get k | del k"},
		"after a second pause": {30, "29100 3 SET k $C NX EX 10"},
	} {
		r := New(Config{})
		sample(t, r, 1, acquires)
		if c.second == 30 {
			sample(t, r, 8, "7500 3 SET k $C NX EX 10")
		}
		sample(t, r, c.second, c.rows)
		got := r.Locks()[0].Hold.Max
		if got != (Span{200 * time.Millisecond, true}) {
			t.Errorf("%s: the longest hold is %+v", name, got)
		}
	}
}

func TestACaptureWithoutTheCommandsOfScripts(t *testing.T) {
	for rows, want := range map[string]bool{
		"0 " + holdsA + "100 1 EVALSHA r 1 k $A":                   true,
		"0 1 SET job $A NX PX 1000; 100 1 EVALSHA r 1 job $A":      true,
		"0 " + holdsA + "100 1 EVALSHA r 1 k $A; 101 " + releasesA: false, // NOSCRIPT
		"0 " + holdsA + "100 1 DEL k; 200 1 EVALSHA r 1 page 5":    false,
	} {
		if s, err := New(Config{}).ReadCapture(strings.NewReader(capture(rows))); err != nil || s.ScriptsFiltered != want {
			t.Errorf("%s: %+v, %v", rows, s, err)
		}
	}
}

func TestAnExpiryNamesNoAttemptIfOneBeforeTheSampleCouldHaveSetIt(t *testing.T) {
	const releasesC = "4100 3 EVALSHA r 1 k $C | get k | del k"
	for _, c := range []struct {
		name    string
		attempt int
		expiry  int
		want    string
	}{
		{"the lock was acquired just before the sample", 4000, 13998, ""},
		{"only the attempt explains the expiry", 4020, 14020, "lost confirmed"},
	} {
		r := New(Config{})
		sample(t, r, 1, "0 9 DEL k; 100 "+holdsB+"600 "+releasesB)
		attempts := fmt.Sprintf("%d 1 SET k $A NX EX 10; 4050 3 SET k $C NX EX 10;", c.attempt)
		sample(t, r, 5, attempts+releasesC, read(4030, "", c.expiry))
		if found(r) != c.want {
			t.Errorf("%s: %q, want %q", c.name, found(r), c.want)
		}
	}
}
