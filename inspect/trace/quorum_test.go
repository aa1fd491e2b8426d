package trace

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestAGrantWithoutAQuorumIsAFailedAttempt(t *testing.T) {
	const (
		// The traced node refuses $B just before the release reaches it, and the other nodes grant it.
		race    = "0 9 DEL k; 10 1 SET k $A NX EX 10; 1500 2 SET k $B NX EX 10; 1510 1 EVALSHA r 1 k $A | get k | del k;"
		cleanup = " 3 SET k $C NX EX 10;# 3 EVALSHA r 1 k $C | get k | del k;"
	)
	retries := func(times ...string) (rows string) {
		for _, ms := range times {
			rows += ms + "0" + strings.Replace(cleanup, "#", ms+"2", 1)
		}
		return rows
	}
	for _, c := range []struct {
		name, rows   string
		redlock      bool
		acquisitions int
		want         string
	}{
		{"Redlock", race + retries("180", "187", "194"), true, 1, "3 waits×1 confirmed"},
		{"one node", race + retries("180", "187", "194"), false, 4, ""},
		{"long after the last refusal", race + retries("900", "907"), true, 3, ""},
		{"holds that are always short",
			"0 9 DEL k; 10 1 SET k $A NX EX 10; 11 2 SET k $B NX EX 10; 13 1 EVALSHA r 1 k $A | get k | del k;" + retries("40", "47"),
			true, 3, ""},
	} {
		r := New(Config{Redlock: c.redlock})
		if _, err := r.ReadCapture(strings.NewReader(capture(c.rows))); err != nil {
			t.Fatal(err)
		}
		l := r.Locks()[0]
		if l.Acquisitions != c.acquisitions || len(r.History(0, "lock:k")) != c.acquisitions || clients(r) != c.want || found(r) != "" {
			t.Errorf("%s: %d acquisitions, clients %q, findings %q", c.name, l.Acquisitions, clients(r), found(r))
		}
	}
}

func TestAttemptsDuringAnOutageAreNeitherHoldsNorALongWait(t *testing.T) {
	const usualHold = "10 1 SET k $A NX EX 10; 1510 1 EVALSHA r 1 k $A | get k | del k;"
	for earlier, acquisitions := range map[string]int{usualHold: 1, "": 0} {
		rows := "0 9 DEL k;" + earlier
		for ms := 2000; ms < 20_000; ms += 250 {
			rows += fmt.Sprintf("%d 3 SET k $C NX EX 10; %d 3 EVALSHA r 1 k $C | get k | del k;", ms, ms+2)
		}
		r := New(Config{Redlock: true})
		r.SetQuorumLost(true)
		if _, err := r.ReadCapture(strings.NewReader(capture(rows))); err != nil {
			t.Fatal(err)
		}
		l := r.Locks()[0]
		if l.Acquisitions != acquisitions || len(r.History(0, "lock:k")) != acquisitions || clients(r) != "3 waits×1 confirmed" {
			t.Fatalf("%d acquisitions, want %d; clients %q", l.Acquisitions, acquisitions, clients(r))
		}
		if waited := l.Waiters[0].Last.Sub(l.Waiters[0].First); waited > time.Second {
			t.Errorf("the wait includes %v of the outage", waited)
		}
	}
}
