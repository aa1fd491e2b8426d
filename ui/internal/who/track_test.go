package who

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

const (
	tokenA, tokenB, tokenC = "zfaY5ErJ/3P7VIvRRK2S5Q==", "Krzv2R3r1XD2+Oaf33rhmA==", "i05PGh5ZVVBjldXNjka5fA"
	thread1, thread2       = "8743c9c0-0795-4907-87fd-6c719a6b4586:1", "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa:57"
)

var epoch = time.Unix(1_700_000_000, 0)

// monitorLines expands rows of "milliseconds host command…" to what MONITOR sends.
func monitorLines(rows string) string {
	var b strings.Builder
	expand := strings.NewReplacer("$A", tokenA, "$B", tokenB, "$C", tokenC, "$1", thread1, "$2", thread2)
	for row := range strings.SplitSeq(expand.Replace(rows), ";") {
		f := strings.Fields(row)
		ms, _ := strconv.Atoi(f[0])
		if f[1] != "lua" {
			host, port, _ := strings.Cut(f[1], ":")
			f[1] = "10.0.0." + host + ":5000" + port
		}
		fmt.Fprintf(&b, "+%d.%06d [0 %s] \"%s\"\r\n", epoch.Unix()+int64(ms/1000), ms%1000*1000, f[1], strings.Join(f[2:], `" "`))
	}
	return b.String() + ":0\r\n"
}

// play adds a window that ends at second n. expiry is in milliseconds, 0 for none.
func play(t *testing.T, tr *track, n int, rows, stored string, expiry int) Lock {
	t.Helper()
	p := parser{wanted: func(key string) bool { return key == "k" }}
	if err := p.read(strings.NewReader(monitorLines(rows))); err != nil {
		t.Fatal(err)
	}
	w := window{ops: p.ops["k"], length: time.Second, end: epoch.Add(time.Duration(n) * time.Second)}
	if stored != "" {
		w.stored = []string{TokenHash(stored)}
	}
	if at := epoch.Add(time.Duration(expiry) * time.Millisecond); expiry > 0 {
		w.expiry = [2]time.Time{at, at}
	}
	tr.add(w)
	return tr.result()
}

func summary(l Lock) string {
	var parts []string
	for _, h := range l.Holders {
		parts = append(parts, fmt.Sprintf("%s %s %s", h.Host()[7:], h.Evidence, h.Certainty))
	}
	for _, w := range l.Waiters {
		parts = append(parts, fmt.Sprintf("%s waits×%d %s", w.Host()[7:], w.Count, w.Certainty))
	}
	return strings.Join(parts, ", ")
}

func TestWhoHoldsAndWaits(t *testing.T) {
	for _, c := range []struct {
		name, rows, stored string
		expiry             int
		want               string
	}{
		{"a holder that never renews", "0 2 SET k $B NX EX 10; 100 2 SET k $B NX EX 10; 150 3 SET k $C NX EX 10", tokenA, 5000, "2 waits×1 certain, 3 waits×1 likely"},
		{"acquired in the sample", "10 1 set k $A ex 10 nx; 11 2 SET k $B NX EX 10", tokenA, 10010, "1 acquired certain, 2 waits×1 likely"},
		{"acquired just after the sample", "900 1 SET k $A NX EX 10", tokenA, 11005, "1 tried likely"},
		{"a token for each attempt", "0 2 SET k $B NX EX 10; 50 2 SET k $C NX EX 10", tokenA, 5000, "2 waits×1 certain"},
		{"threads on one connection", "0 2 SET k $B NX; 1 2 SET k $C NX; 100 2 SET k $B NX; 101 2 SET k $C NX", tokenA, 0, "2 waits×2 certain"},
		{"renewed by a script", "5 1 EVALSHA s 1 k $A 10000; 5 lua get k; 5 lua pexpire k 10000", tokenA, 10005, "1 renewed certain"},
		{"the renewal of a lost lock", "5 1 EVALSHA s 1 k $B 10000; 5 lua get k", tokenA, 9000, ""},
		{"NOSCRIPT", "5 1 EVALSHA s 1 k $A 10000; 6 2 GET other", tokenA, 9000, ""},
		{"a plain EXPIRE", "5 2 EXPIRE k 10", tokenA, 10005, ""},
		{"node-redlock", "0 2 evalsha s 1 k $B 2000; 0 lua exists k; 9 1 evalsha s 1 k $A 2000; 9 lua get k; 9 lua set k $A PX 2000; 200 2 evalsha s 1 k $B 2000; 200 lua exists k",
			tokenA, 2009, "1 renewed certain, 2 waits×1 certain"},
		{"Redisson acquires", "0 1 EVAL s 1 k 30000 $1; 0 lua exists k; 0 lua hincrby k $1 1; 0 lua pexpire k 30000; 5 2 EVAL s 1 k 30000 $2; 5 lua exists k; 5 lua hexists k $2; 5 lua pttl k",
			thread1, 30000, "1 acquired certain, 2 waits×1 likely"},
		{"Redisson renews", "0 1 EVAL s 1 k 30000 $1; 0 lua hexists k $1; 0 lua pexpire k 30000; 5 2 EVAL s 1 k 30000 $2; 5 lua hexists k $2", thread1, 30000, "1 renewed certain"},
		{"the value 1 does not name a waiter", "0 2 SET k 1 NX EX 10; 100 2 SET k 1 NX EX 10", "1", 5000, "2 waits×1 certain"},
		{"the value 1 with its expiry", "10 1 SET k 1 NX EX 10; 50 2 SET k 1 NX EX 10", "1", 10010, "1 acquired likely, 2 waits×1 likely"},
		{"the value 1, too close to tell", "10 1 SET k 1 NX EX 10; 11 2 SET k 1 NX EX 10", "1", 10010, "1 waits×1 likely, 2 waits×1 likely"},
		{"a constant that looks random", "0 2 SET k $A NX EX 10; 100 2 SET k $A NX EX 10", tokenA, 5000, "2 waits×1 certain"},
		{"a constant without a TTL", "0 2 SETNX k $A; 100 2 SETNX k $A", tokenA, 0, "2 waits×1 certain"},
		{"SETNX after a DEL", "0 3 DEL k; 5 1 SETNX k $A; 6 1 EXPIRE k 10; 7 2 SETNX k $B", tokenA, 10006, "1 acquired certain, 2 waits×1 likely"},
		{"a token on two hosts", "0 1 SET k $A NX EX 10; 5 2 EVAL s 1 k $A; 5 lua get k; 5 lua expire k 10", tokenA, 10005, "2 renewed likely"},
		{"an undo", "0 9 EVALSHA s 1 k 1700000009000 SET $A; 0 lua exists k; 0 lua SET k $A", tokenA, 9000, ""},
		{"a handover by the releasing client", "0 1 EVAL s 1 k $A; 0 lua GET k; 0 lua SET k $B PX 9000", tokenB, 9000, ""},
		{"each client writes its name", "0 2 SET k web-2 NX EX 10; 5 1 SET k web-1 NX EX 10; 9 3 SET k web-3 NX EX 10; 50 2 SET k web-2 NX EX 10; 500 1 EXPIRE k 10",
			"web-1", 10500, "1 tried likely, 2 waits×1 certain, 3 waits×1 likely"},
		{"a name is never certain", "0 2 SET k web-2 NX EX 10; 5 1 SET k web-1 NX EX 10; 9 3 SET k web-3 NX EX 10", "web-1", 10005, "1 acquired likely, 2 waits×1 likely, 3 waits×1 likely"},
		{"two words may be constants", "0 2 SET k nightly NX EX 10; 5 1 SET k manual NX EX 10", "manual", 5000, "2 waits×1 likely, 1 waits×1 likely"},
		{"asleep in BLPOP", "0 2 SET k $B NX EX 10; 1 2 BLPOP lock-signal:other 10", tokenA, 5000, "2 waits×1 likely"},
	} {
		if got := summary(play(t, new(track), 1, c.rows, c.stored, c.expiry)); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestANameLastsAsLongAsItsHold(t *testing.T) {
	var tr track
	for i, step := range []struct {
		rows, stored string
		expiry       int
		want         string
	}{
		{"0 1 SET k $A NX EX 10; 800 2 SET k $B NX EX 10; 900 2 SET k $B NX EX 10", tokenA, 10000, "1 acquired certain, 2 waits×1 certain"},
		{"1500 2 SET k $B NX EX 10", tokenA, 10000, "1 acquired certain, 2 waits×1 certain"},
		{"2500 9 PING", tokenB, 12000, "2 tried likely"},
		{"3500 9 PING", tokenB, 12000, "2 tried likely"},
		{"4500 9 PING", tokenC, 14000, ""},
		{"5500 3 SET k 1 NX EX 10", "1", 15500, "3 acquired likely"},
		{"6500 9 PING", "1", 15500, "3 acquired likely"},
		{"7500 9 PING", "1", 17000, ""},
	} {
		if got := summary(play(t, &tr, i+1, step.rows, step.stored, step.expiry)); got != step.want {
			t.Errorf("window %d: %q, want %q", i+1, got, step.want)
		}
	}
}

func TestHoldAndWaitTimes(t *testing.T) {
	l := play(t, new(track), 1, `600 1 SET k $A NX EX 10; 610 2 SET k $B NX EX 10; 660 2 SET k $B NX EX 10;
		680 1 EVAL s 1 k $A; 680 lua get k; 680 lua del k; 710 2 SET k $B NX EX 10; 730 2 EVAL s 1 k $B; 730 lua get k; 730 lua del k;
		800 1 SET k $C NX EX 10; 830 1 DEL k`, "", 0)
	ms := func(n time.Duration) Span { return Span{Duration: n * time.Millisecond} }
	if l.Acquisitions != 3 || l.FailedAttempts != 2 || l.Waited != 100*time.Millisecond || len(l.Waiters) != 0 ||
		l.Hold != (Times{3, ms(30), ms(80)}) || l.Wait != (Times{1, ms(100), ms(100)}) ||
		!slices.Equal(l.Acquirers, []Acquirer{{"10.0.0.1", 2}, {"10.0.0.2", 1}}) {
		t.Errorf("%+v", l)
	}
}

func TestWaitedIsTheSampledPartOfAWait(t *testing.T) {
	for name, c := range map[string]struct {
		second int // at which the second window ends
		rows   string
		want   time.Duration
	}{
		"a retry in the next window":        {2, "1100 2 SET k $B NX EX 10", time.Second},
		"an acquisition in the next window": {2, "1050 1 DEL k; 1100 2 SET k $B NX EX 10", time.Second},
		"a retry after a gap":               {9, "8100 2 SET k $B NX EX 10", time.Second},
	} {
		var tr track
		play(t, &tr, 1, "100 2 SET k $B NX EX 10", tokenA, 10000)
		if l := play(t, &tr, c.second, c.rows, tokenA, 10000); l.Waited != c.want || l.AverageWaiters() != 0.5 {
			t.Errorf("%s: waited %v of %v, want %v", name, l.Waited, l.Heard, c.want)
		}
	}
}

func TestTheParserSkipsWhatIsNoLockCommand(t *testing.T) {
	p := parser{db: 3, wanted: func(key string) bool { return key == "a\"\n\xff" }}
	const line = `+1.000001 [%d %s] "SET" "a\"\n\xff" "%s" "NX"` + "\r\n"
	input := fmt.Sprintf(line, 0, "10.0.0.1:1", "other database") + fmt.Sprintf(line, 3, "10.0.0.2:1", strings.Repeat("x", 2*maxLine)) +
		fmt.Sprintf(line, 3, "[::1]:7", tokenA) + ">3\r\n" + fmt.Sprintf(line, 3, "10.0.0.3:1", "published")
	if err := p.read(strings.NewReader(input)); err != nil {
		t.Fatal(err)
	}
	if ops := p.ops["a\"\n\xff"]; len(ops) != 1 || ops[0].client != "[::1]:7" || p.commands != 3 {
		t.Errorf("%d commands, %+v", p.commands, p.ops)
	}
}

func FuzzParser(f *testing.F) {
	f.Add(monitorLines("0 1 EVAL s 1 k 30000 $1; 0 lua exists k; 0 lua hincrby k $1 1; 1 2 SET k hunter2-secret NX PX 5; 2 2 DEL k; 3 1 BLPOP lock-signal:k 1"))
	f.Add("+1.1 [0 lua] \"set\" \"k\" \"\\x\r\n-ERR hunter2-secret\r\n")
	f.Fuzz(func(t *testing.T, input string) {
		p := parser{wanted: func(key string) bool { return key == "k" }}
		err := p.read(strings.NewReader(input))
		var tr track
		tr.add(window{ops: p.ops["k"], length: time.Second, end: epoch, stored: []string{TokenHash(thread1)}})
		if kept := fmt.Sprint(err, p.ops, tr.result()); strings.Contains(kept, "hunter2") {
			t.Errorf("a value was kept: %s", kept)
		}
		for _, o := range p.ops["k"] {
			if _, err := netip.ParseAddrPort(o.client); err != nil && o.client != "" && o.client != unixClient {
				t.Errorf("client %q", o.client)
			}
		}
	})
}

func TestTheBudgetBoundsContinuousSampling(t *testing.T) {
	for _, rate := range []float64{1e3, 9e4, 5e5, 2e6, 3e7} {
		b, now, total, heard := budget{rate: rate}, epoch, 0.0, time.Duration(0)
		for now.Sub(epoch) < 10*time.Minute {
			d, full := b.affords(now)
			if !full {
				now = now.Add(pollInterval)
				continue
			}
			bytes := min(rate*d.Seconds(), b.left(now))
			now, total, heard = now.Add(d), total+bytes, heard+d
			b.spend(int64(bytes), now)
		}
		if total > burstBytes+601*refillRate || rate < refillRate && heard < 10*time.Minute || heard == 0 {
			t.Errorf("at %g B/s: %g bytes in %s", rate, total, heard)
		}
	}
}

func TestTheNextRenewalIsPredicted(t *testing.T) {
	const period, ttl = 3330 * time.Millisecond, 10 * time.Second
	var r renewals
	for at := time.Second; at < 2*period; at += pollInterval {
		r.observe(epoch.Add(at/period*period+ttl), epoch.Add(at))
		if r.due(epoch.Add(at), aimedTime) {
			if at+aimedTime < 2*period+pollInterval {
				t.Errorf("a sample at %s ends too early", at)
			}
			return
		}
	}
	t.Error("no sample was due")
}

func TestSuccessiveConnectionsAreOneWaiter(t *testing.T) {
	const loop = "0 2:1 SET k $B NX; 300 2:2 SET k $C NX; 600 2:3 SET k $1 NX"
	for _, c := range []struct {
		name, rows string
		open       []string
		want       string
	}{
		{"a connection for each attempt", loop, nil, "2 waits×1 likely"},
		{"the latest is still open", loop, []string{"10.0.0.2:50003"}, "2 waits×1 likely"},
		{"two are open", loop, []string{"10.0.0.2:50001", "10.0.0.2:50003"}, "2 waits×1 likely, 2 waits×1 likely"},
		{"two hosts", loop + "; 700 3:1 SET k $2 NX", nil, "2 waits×1 likely, 3 waits×1 likely"},
		{"retries on each", "0 2:1 SET k 1 NX; 10 2:1 SET k 1 NX; 20 2:2 SET k 1 NX; 30 2:2 SET k 1 NX", nil, "2 waits×1 certain"},
		{"at the same time", "0 2:1 SET k 1 NX; 10 2:2 SET k 1 NX; 20 2:1 SET k 1 NX; 30 2:2 SET k 1 NX", nil, "2 waits×1 certain, 2 waits×1 certain"},
	} {
		f := followed{server: &server{clients: make(map[string]Client), clientsAt: epoch.Add(time.Second)}}
		for _, addr := range c.open {
			f.server.clients[addr] = Client{Addr: addr, Connection: Open}
		}
		play(t, &f.track, 1, c.rows, tokenA, 0)
		if f.publish(new(inspect.Lock), epoch); summary(f.last) != c.want {
			t.Errorf("%s: %q, want %q", c.name, summary(f.last), c.want)
		}
	}
}

func TestManyConnectionsDoNotHideLaterAttempts(t *testing.T) {
	var tr track
	for i := range maxClients + 1 {
		tr.fail(op{at: epoch, client: fmt.Sprintf("10.0.0.2:%d", i), kind: opTry}, window{end: epoch}, false)
	}
	if tr.failures != maxClients+1 || len(tr.waits) != maxClients {
		t.Errorf("%d failed attempts, %d waits", tr.failures, len(tr.waits))
	}
}
