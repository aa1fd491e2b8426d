package who

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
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

func newReplay() *trace.Replay {
	return trace.New(trace.Config{IsLock: func(key string) bool { return key == "k" }})
}

// play adds a sample that ends at second n. expiry is in milliseconds, 0 for none.
func play(t *testing.T, r *trace.Replay, n int, rows, stored string, expiry int) Lock {
	t.Helper()
	if _, _, err := r.ReadSample(strings.NewReader(monitorLines(rows))); err != nil {
		t.Fatal(err)
	}
	end := epoch.Add(time.Duration(n) * time.Second)
	r.EndSample(end.Add(-time.Second), end, nil)
	reading := trace.Reading{Key: "k", From: end, To: end, Tokens: []string{stored}, TTL: -1}
	if expiry > 0 {
		reading.TTL = epoch.Add(time.Duration(expiry) * time.Millisecond).Sub(end)
	}
	r.Observe([]trace.Reading{reading})
	return newLock(r.Locks()[0], 0, func(addr string, _ time.Time) Client { return Client{Addr: addr} })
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

func TestTheBudgetBoundsContinuousSampling(t *testing.T) {
	raised := budget{rate: 3e6, raised: 4e6}
	for second := range 60 {
		now := epoch.Add(time.Duration(second) * time.Second)
		if d, full := raised.affords(now); d != sampleTime || !full {
			t.Fatalf("a raised budget allows %s in second %d", d, second)
		}
		raised.spend(int64(raised.rate), now)
	}
	for _, rate := range []float64{1e3, 9e4, 5e5, 2e6, 3e7} {
		b, now, total, sampled := budget{rate: rate}, epoch, 0.0, time.Duration(0)
		for now.Sub(epoch) < 10*time.Minute {
			d, full := b.affords(now)
			if !full {
				now = now.Add(pollInterval)
				continue
			}
			bytes := min(rate*d.Seconds(), b.left(now))
			now, total, sampled = now.Add(d), total+bytes, sampled+d
			b.spend(int64(bytes), now)
		}
		if total > burstBytes+601*refillRate || rate < refillRate && sampled < 10*time.Minute || sampled == 0 {
			t.Errorf("at %g B/s: %g bytes in %s", rate, total, sampled)
		}
	}
}

func TestTheNextRenewalIsPredicted(t *testing.T) {
	const period, ttl = 3330 * time.Millisecond, 10 * time.Second
	var r renewals
	for at := time.Second; at < 2*period; at += pollInterval {
		r.observe(epoch.Add(at/period*period+ttl), epoch.Add(at))
		if r.due(epoch.Add(at), targetedTime) {
			if at+targetedTime < 2*period+pollInterval {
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
		r := newReplay()
		play(t, r, 1, c.rows, tokenA, 0)
		f.replayed = r.Locks()[0]
		f.publish(new(inspect.Lock), epoch)
		if summary(f.last) != c.want {
			t.Errorf("%s: %q, want %q", c.name, summary(f.last), c.want)
		}
	}
}
