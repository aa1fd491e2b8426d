package trace

import (
	"slices"
	"strings"
	"testing"
)

const (
	knownRenewal  = "EVALSHA a4e8783852e6b949f9ef3a97212805108459a890" // redis-py's extend
	loadedRenewal = "EVAL call('get'),call('pexpire')"
)

func renewsWith(script string) string { return "1 " + script + " 1 k $A 9000 | get k | pexpire k 9000" }
func failsWith(script string) string  { return "2 " + script + " 1 k $B 9000 | get k" }

func TestAStaleHolderIsNoWaiterAndAStandbyIsNoHolder(t *testing.T) {
	const unknownScript, holder, stale = "EVALSHA s", "1 renewed confirmed", "overrun likely"
	both := func(script string, more ...string) string {
		return every(1000, 1000, 8000, append([]string{failsWith(script), renewsWith(script)}, more...)...)
	}
	const standby = holder + ", 2 waits×1 confirmed"
	for _, c := range []struct{ name, rows, findings, clients string }{
		{"a known script", both(knownRenewal), stale, holder},
		{"a script whose text cannot acquire", both(loadedRenewal), stale, holder},
		{"three failed renewals", every(3000, 1000, 8000, renewsWith(knownRenewal), failsWith(knownRenewal)), stale, holder},
		{"SET IFEQ", every(1000, 1000, 8000, renewsWith(unknownScript), "2 SET k $B IFEQ $B PX 9000"), stale, holder},
		{"others acquire with SET NX", both(unknownScript, "3 SET k $C NX PX 9000"), stale, holder + ", 3 waits×1 confirmed"},
		{"a waiter on its host", "500 2:2 SET k $C NX PX 9000;" + both(knownRenewal, "2:2 SET k $C NX PX 9000"), stale, standby},

		{"a script that may also acquire", both(unknownScript), "", standby},
		{"a script that has sent SET NX", "500 1 EVALSHA s 1 k $A 9000 | set k $A NX PX 9000;" + both(unknownScript), "", standby},
		{"a script whose text acquires", both("EVAL call('get'),call('pexpire'),call('set')"), "", standby},
		{"a standby", both(knownRenewal, "2 SET k $B NX PX 9000"), "", standby},
		{"a standby with a pool and new tokens", both(knownRenewal, "2:2 SET k 8743c9c0a795b907c7fd6c719a6b# NX PX 9000"), "", standby},
		{"a standby that acquires with a script", both(knownRenewal, "2 EVALSHA a 1 k $B 9000 | exists k"), "", standby},
		{"a standby that checks first", both(knownRenewal, "2 GET k"), "", holder},
		{"a standby that rarely tries", both(knownRenewal) + "8001 2 SET k $B NX PX 9000", "", holder + ", 2 waits×1 likely"},
		{"a standby between attempts", every(5000, 1000, 8000, renewsWith(knownRenewal), failsWith(knownRenewal)), "", holder},
		{"a client that soon gives up", every(200, 1000, 3000, failsWith(knownRenewal), renewsWith(knownRenewal)), "", holder},
		{"a node that the holder of a Redlock did not get", every(1000, 1000, 8000, failsWith(knownRenewal)), "", ""},
		{"a timer that outlives its release", "0 9 DEL k; 200 2 SET k $B NX PX 9000; 300 2 EVALSHA r 1 k $B | get k | del k;" + both(knownRenewal), "", holder},
	} {
		r := replayed(t, c.rows+"; 8002 9 PING")
		if found(r) != c.findings || clients(r) != c.clients {
			t.Errorf("%s: %q and %q, want %q and %q", c.name, found(r), clients(r), c.findings, c.clients)
		}
	}
}

func TestAStaleHolderIsNamedAndCountsOnce(t *testing.T) {
	all, _ := replayed(t, every(1000, 1000, 20000, failsWith(knownRenewal), renewsWith(knownRenewal))).Findings()
	f := all[0]
	if f.Count != 1 || !slices.Equal(f.Clients, []string{"10.0.0.2:5000", "10.0.0.1:5000"}) || !strings.Contains(f.Fix, "restart the client at 10.0.0.2") {
		t.Errorf("%+v", f)
	}
}

func TestAStandbysAttemptsMayFallBetweenSamples(t *testing.T) {
	r := New(Config{})
	for second := 2; second < 20; second += 2 {
		ms := 1000*second - 500
		sample(t, r, second, every(1, ms, ms, renewsWith(knownRenewal), failsWith(knownRenewal))+row(ms+1, "9", "PING"))
	}
	if found(r) != "" {
		t.Error(found(r))
	}
}

func TestATokenThatIsNotRenewedShowsAStaleHolderOnlyOnASingleServer(t *testing.T) {
	for redlock, want := range map[bool]string{false: "overrun likely", true: ""} {
		r := New(Config{Redlock: redlock})
		for second := 1; second < 8; second++ {
			ms := 1000 * second
			sample(t, r, second, every(500, ms-800, ms-300, failsWith(knownRenewal))+row(ms-1, "9", "PING"), read(ms-900, tokenA, 60_000))
		}
		if found(r) != want {
			t.Errorf("Redlock %v: %q", redlock, found(r))
		}
	}
}
