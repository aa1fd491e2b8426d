package trace

import (
	"strings"
	"testing"

	"dlock/inspect/dialect"
)

func TestAHolderThatShortenedItsTTLIsNotToldToRaiseIt(t *testing.T) {
	const shortens = "1 EVALSHA e 1 k $A 600 | get k | pexpire k 600;"
	const cut = "shortened the TTL from 10m to 600ms"
	for _, c := range []struct{ name, rows, want string }{
		{"a renewal", "200 1 SET k $A NX EX 600; 2200 " + shortens + "3000 " + bHolds + "3500 " + aFails, cut},
		{"right after the acquisition", "200 1 SET k $A NX EX 600; 201 1 PEXPIRE k 600; 3500 " + aFails, cut},
		{"a watchdog", "200 1 SET k $A NX EX 600;" + every(400, 600, 1800, shortens) + "3500 " + aFails, cut},
		{"a release just in time", "200 1 SET k $A NX EX 600; 2200 " + shortens + "2790 " + aReleases, cut},
		{"no late command", "50 " + bHolds + "60 " + bReleases + "200 1 SET k $A NX EX 600; 201 1 PEXPIRE k 600;" +
			"3000 " + bHolds + "3100 " + bReleases, cut + ". If that is intended"},
		{"work that outlasts both", "200 1 SET k $A NX EX 3; 1200 " + shortens + "3500 " + aFails, "Raise the TTL"},
	} {
		all, _ := replayed(t, "0 9 DEL k;"+c.rows+"9000 9 PING").Findings()
		if len(all) != 1 || !strings.Contains(all[0].Fix, c.want) || c.want == cut && all[0].RenewalsStopped {
			t.Errorf("%s: %+v", c.name, all)
		}
	}
}

func TestACutIsFoundInAHoldFromBeforeTheTrace(t *testing.T) {
	const shortensA, shortensB = "1 EVALSHA e 1 k $A 600 | get k | pexpire k 600;", "2 EVALSHA e 1 k $B 600 | get k | pexpire k 600;"
	wasRead := New(Config{})
	sample(t, wasRead, 1, "200 "+shortensA+"950 "+aFails, read(5, tokenA, 600_200))
	likeTheNext := replayed(t, "200 "+shortensA+"1000 2 SET k $B NX EX 600; 2000 "+aFails+"2100 "+shortensB+"2200 "+bReleases)

	for want, r := range map[string]*Replay{"from at least 10m to 600ms": wasRead, "from 10m to 600ms": likeTheNext} {
		all, _ := r.Findings()
		if len(all) != 1 || !strings.Contains(all[0].Fix, want+". Correct") || all[0].RenewalsStopped {
			t.Errorf("want %q: %+v", want, all)
		}
	}
}

func TestAPolledExpiryGetsTheAdviceOnACut(t *testing.T) {
	r := replayed(t, "0 9 DEL k; 200 1 SET k $A NX EX 600; 400 1 PEXPIRE k 600; 3000 "+bHolds)
	fix := ExpiryFixFor(r.History(0, "lock:k")[0], dialect.Settings{})
	if !strings.HasPrefix(fix, "The holder shortened the TTL from 10m to 600ms. If that is intended") {
		t.Error(fix)
	}
}
