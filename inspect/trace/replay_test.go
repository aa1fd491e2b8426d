package trace

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/inspect/dialect"
)

const lateRelease = "0 9 DEL k; 200 1 SET k $A NX PX 1000; 1300 2 SET k $B NX PX 1000; 1500 1 EVALSHA r 1 k $A | get k;"

func TestCapturesAsPeopleSaveThem(t *testing.T) {
	plain := "OK\n" + capture(lateRelease)
	first, rest, _ := strings.Cut(capture(lateRelease), "1700000001.3")
	rest = "1700000001.3" + rest
	huge := capture("900 9 SET data " + strings.Repeat("x", 2*maxLine))
	for _, c := range []struct {
		name, text, want string
		stats            Stats
	}{
		{"plain", plain, "overrun confirmed", Stats{Commands: 5}},
		{"CRLF and empty lines", strings.ReplaceAll(plain, "\n", "\r\n\r\n"), "overrun confirmed", Stats{Commands: 5}},
		{"a prefix", "redis-1  | [x] " + strings.ReplaceAll(strings.TrimSpace(plain), "\n", "\nredis-1  | [x] "), "overrun confirmed", Stats{Commands: 5}},
		{"CR alone", strings.ReplaceAll(plain, "\n", "\r"), "", Stats{Cut: true}},
		{"a cut line", plain + `1700000002.000000 [0 10.0.0.1:5000] "SET" "lo`, "overrun confirmed", Stats{Commands: 6, Cut: true}},
		{"a large value", first + huge + rest, "overrun confirmed", Stats{Commands: 6, Oversized: 1}},
		{"an interruption", first + "Error: Server closed the connection\nOK\n" + rest + capture("1600 9 PING"),
			"overrun likely", Stats{Commands: 6, Damaged: 1}},
		{"a script that may be cut", capture("0 9 DEL k; 200 1 SET k $A NX PX 1000; 1199 1 EVALSHA r 1 k $A | get k"), "", Stats{Commands: 4}},
		{"another kind of file", strings.Repeat("a,b\n", 5000), "", Stats{Damaged: 1000}},
	} {
		r := New(Config{})
		s, err := r.ReadCapture(strings.NewReader(c.text))
		s.First, s.Last, s.Covered = c.stats.First, c.stats.Last, 0
		if err != nil || s != c.stats || found(r) != c.want {
			t.Errorf("%s: %q, %+v, %v", c.name, found(r), s, err)
		}
	}
}

func TestASampleEndsAtAnyOtherReply(t *testing.T) {
	const key, line = "a\"\n\xff\\", `+1700000000.000001 [%d %s] "SET" "a\"\n\xff\\" "%s" "NX"` + "\r\n"
	r := New(Config{Follow: func(db int, _ string) bool { return db == 3 }, IsLock: func(k string) bool { return k == key }})
	s, next, err := r.ReadSample(strings.NewReader(fmt.Sprintf(line, 0, "10.0.0.1:1", "other database") +
		fmt.Sprintf(line, 3, "10.0.0.2:1", strings.Repeat("x", 2*maxLine)) +
		fmt.Sprintf(line, 3, "[::1]:7", tokenA) + ">3\r\n" + fmt.Sprintf(line, 3, "10.0.0.3:1", "published")))
	r.EndSample(at(0), at(1), nil)
	if l := r.Locks(); err != nil || next != '>' || s.Commands != 3 || s.Oversized != 1 ||
		len(l) != 1 || len(l[0].Waiters) != 1 || l[0].Waiters[0].Addr != "[::1]:7" {
		t.Errorf("%+v, %q, %v: %+v", s, next, err, l)
	}
}

func FuzzCapture(f *testing.F) {
	f.Add(capture(lateRelease + "1600 2 DEL k; 1700 1 SETNX k hunter2; 1701 1 EXPIRE k 1; 1702 1 GET k; 1703 1 DELEX k IFEQ hunter2"))
	f.Add(capture("0 1 EVAL 'del' 1 k 30000 $1 | exists k | hincrby k $1 1 | pexpire k 5; 1 2 SET k hunter2 NX PX 5; 2 2 DEL k; 3 1 BLPOP lock-signal:k 1"))
	f.Add("+1700000000.000001 [0 lua] \"set\" \"lock:k\" \"\\x\r\n-ERR hunter2\r\n")
	f.Fuzz(func(t *testing.T, input string) {
		r := New(Config{Follow: func(_ int, key string) bool { return key == "lock:k" }, MaxLocks: 2})
		if _, err := r.ReadCapture(strings.NewReader(input)); err != nil {
			t.Fatal(err)
		}
		_, _, err := r.ReadSample(strings.NewReader("+" + strings.ReplaceAll(input, "\n", "\n+")))
		r.EndSample(at(0), at(1000), []Reading{read(500, "", 900)})
		r.Observe([]Reading{read(1001, thread1, 0)})
		all, _ := r.Findings()
		if kept := fmt.Sprint(err, all, r.Locks()); strings.Contains(kept, "hunter2") {
			t.Errorf("a value is shown: %s", kept)
		}
		for _, l := range r.Locks() {
			for _, w := range l.Waiters {
				if _, err := netip.ParseAddrPort(w.Addr); err != nil && w.Addr != unixClient {
					t.Errorf("client %q", w.Addr)
				}
			}
		}
	})
}

// Mutated bytes rarely make a long series of valid commands, so this draws them.
func TestAnyOrderOfCommandsIsReplayed(t *testing.T) {
	commands := strings.Split(`SET k T NX PX 300,SET k T NX PX 300,SETNX k T,SET k T PX 300,SET k T XX KEEPTTL,SET k T IFEQ T PX 300,DELEX k IFEQ T,DEL k,GET k,
		PEXPIRE k 300,EXPIRE k 1 NX,PERSIST k,FLUSHDB,MSETNX k T,ZREM k T,BLPOP lock-signal:k 1,MULTI,EXEC,HEXISTS k T,
		EVALSHA r 1 k T | get k,EVALSHA r 1 k T | get k | del k,
		EVALSHA e 1 k T 300 | get k,EVALSHA e 1 k T 300 | get k | pexpire k 300,EVALSHA s 1 k T 300 | get k | set k T PX 300,EVALSHA a 1 k T 300 | exists k,
		EVALSHA h 1 k T 300 | exists k | hincrby k T 1 | pexpire k 300,
		EVALSHA g 1 k T | get k | del k | set k $C PX 300,EVALSHA n 1 k | get k,SET lock:y T NX PX 300`, ",")
	values := []string{tokenA, tokenB, tokenC, "1", "web-1"}
	for seed := range labtest.Size[uint64](30, 300) {
		random, r, all := rand.New(rand.NewPCG(seed, 1)), New(Config{}), ""
		redlock := New(Config{Redlock: true})
		for second := range 4 {
			rows := ""
			for ms := 1000 * second; ms < 1000*second+999; ms += []int{0, 1, 20, 100, 150}[random.IntN(5)] {
				command := strings.ReplaceAll(commands[random.IntN(len(commands))]+" ", " T ", " "+values[random.IntN(len(values))]+" ")
				rows += fmt.Sprintf("%d %d:%d %s;", ms, 1+random.IntN(2), random.IntN(2), command)
			}
			sample(t, r, second+1, rows, read(1000*second+5, "", 1000*second+100))
			r.Observe([]Reading{read(1000*second+1000, values[random.IntN(len(values))], 1000*second+1200)})
			all += rows
			votes := seed >> (2 * second) // each series of four results
			redlock.Continued = second > 0
			redlock.SetQuorumLost(votes%4 == 3)
			redlock.SetHeldElsewhere(0, map[string]Elsewhere{"lock:k": {values[seed%5], votes%4 == 1}})
			if votes%4 == 2 {
				redlock.SetHeldElsewhere(0, nil)
			}
			sample(t, redlock, second+1, rows)
		}
		jobs := New(Config{Libraries: new(dialect.Libraries)})
		if _, err := jobs.ReadCapture(strings.NewReader(strings.ReplaceAll(capture(all), "lock:k", singletonKey))); err != nil {
			t.Fatal(err)
		}
		for _, r := range []*Replay{r, replayed(t, all), jobs, redlock} {
			checkInvariants(t, r)
			findings, _ := r.Findings()
			for _, f := range findings {
				if f.Count < 1 || f.Summary == "" || f.Fix == "" || len(f.Evidence) == 0 ||
					len(f.Clients) == 0 && f.basis != byOutcome && f.ID != IDLost || f.Overlap < 0 {
					t.Fatalf("seed %d: %+v", seed, f)
				}
			}
			for _, l := range r.Locks() {
				if l.Held && l.Free || l.Waited < 0 || l.Hold.P50.Duration < 0 || l.Wait.P50.Duration < 0 {
					t.Fatalf("seed %d: %+v", seed, l)
				}
			}
		}
	}
}
