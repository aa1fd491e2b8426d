package trace

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"dlock/lockcore/testdata/seedtest"
)

// MONITOR shows the same lines for a script whose write was rejected and for one whose key was evicted.
func TestALossIsConfirmedOnlyIfTheKeyIsGone(t *testing.T) {
	const ttl = 6000
	scripts := []string{"EVAL call('del') 1 k $A | get k", "EVAL call('pexpire') 1 k $A 6000 | get k"}
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	for range 200 {
		isEvicted := random.IntN(2) == 0
		acquired := 200 + random.IntN(700)
		failed := 1100 + random.IntN(800)
		script := scripts[random.IntN(len(scripts))]
		r := New(Config{})
		// A script that has worked before may be denied later.
		earlier := []string{"0 9 DEL k;", "0 " + holdsB + "50 " + releasesB}[random.IntN(2)]
		sample(t, r, 1, earlier+fmt.Sprintf("%d 1 SET k $A NX PX %d", acquired, ttl))
		r.Continued = true
		sample(t, r, 2, row(failed, "1", script))
		if found(r) != "" {
			t.Fatalf("before a reading: %q", found(r))
		}

		want := ""
		reading := read(2010, tokenA, acquired+ttl)
		rows := []string{"", "2005 2 SET k $C NX PX 6000;"}[random.IntN(2)]
		switch {
		case !isEvicted:
		case rows == "":
			reading = read(2010, "", 0)
		default:
			reading = read(2010, tokenC, 2005+ttl)
		}
		if isEvicted {
			want = "lost confirmed"
		}
		if rows == "" && random.IntN(2) == 0 {
			r.Observe([]Reading{reading})
		} else {
			sample(t, r, 3, rows, reading)
		}
		checkInvariants(t, r)
		if found(r) != want {
			t.Fatalf("evicted %t, %s, then %q: %q", isEvicted, script, rows, found(r))
		}
	}
}

func TestWhatElseDecidesWhetherAFailedReleaseWasALoss(t *testing.T) {
	const failed = "0 9 DEL k; 200 1 SET k $A NX PX 1500; 900 " + failsA
	for name, c := range map[string]struct{ then, want string }{
		"the next holder releases":   {"1100 " + holdsB + "1200 " + releasesB, "lost confirmed"},
		"a script acquires the lock": {"1100 2 EVALSHA a 1 k $B 1000 | exists k | set k $B PX 1000", "lost confirmed"},
		"a repeated release works":   {"1100 " + releasesA + "1200 " + holdsB + "1300 " + releasesB, ""},
		"the TTL ends first":         {"1800 " + holdsB + "1900 " + releasesB, ""},
	} {
		r := New(Config{})
		sample(t, r, 1, failed)
		r.Continued = true
		sample(t, r, 2, c.then)
		checkInvariants(t, r)
		if found(r) != c.want {
			t.Errorf("%s: %q, want %q", name, found(r), c.want)
		}
	}
}
