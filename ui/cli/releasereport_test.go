package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

// releaseStage is the servers of one release.
type releaseStage struct {
	url, key string
	// before has the servers that decide about the lock when it is shown, and after those that do once move has run.
	before, after []*redis.Client
	move          func()
}

func clientsOf(t *testing.T, nodes ...*lab.Node) (clients []*redis.Client) {
	for _, n := range nodes {
		clients = append(clients, labtest.Client(t, n))
	}
	return clients
}

// sentinelNaming is the URL of a sentinel that names whichever server primary returns. Like a real
// one right after a failover, it leaves the former primary writable.
func sentinelNaming(t *testing.T, primary func() *redis.Client) string {
	return "redis+sentinel://" + labtest.Answering(t, func(command []string) (string, bool) {
		if !strings.EqualFold(command[0], "sentinel") {
			return "-ERR unknown command\r\n", true
		}
		c := primary()
		if c == nil {
			return "-ERR shutting down\r\n", true
		}
		host, port, _ := net.SplitHostPort(c.Options().Addr)
		return fmt.Sprintf("*2\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(host), host, len(port), port), true
	}) + "/main"
}

func setOn(t *testing.T, clients []*redis.Client, key, value string, ttl time.Duration) {
	t.Helper()
	for _, c := range clients {
		if err := c.Set(t.Context(), key, value, ttl).Err(); err != nil {
			t.Fatal(err)
		}
	}
}

// startWaiter polls for a lock on each server. The result waits until it has acquired them all.
func startWaiter(t *testing.T, clients []*redis.Client, key, value string) (acquired func()) {
	ctx, cancel := context.WithTimeout(t.Context(), labtest.Patience)
	var polling sync.WaitGroup
	t.Cleanup(func() { cancel(); polling.Wait() })
	for _, c := range clients {
		polling.Go(func() {
			for ctx.Err() == nil && !c.SetNX(ctx, key, value, 5*time.Hour).Val() {
				time.Sleep(20 * time.Millisecond)
			}
		})
	}
	return polling.Wait
}

type releaseReport struct {
	Outcome    string
	Freed      *bool
	Reacquired bool
	Servers    []string
}

func reportOf(t *testing.T, e ending) releaseReport {
	t.Helper()
	wantJSON(t, "release", e.out)
	var doc struct{ Results []releaseReport }
	if err := json.Unmarshal([]byte(e.out), &doc); err != nil || len(doc.Results) != 1 {
		t.Fatalf("%v:\n%s%s", err, e.err, e.out)
	}
	return doc.Results[0]
}

// Whatever happens to the lock and its servers during the prompt, a release ends only the hold that was
// confirmed, on the servers that decide by then, and its report says what those servers did.
func TestReleaseReportsWhatTheServersDid(t *testing.T) {
	t.Parallel()
	pair, cluster := labtest.Start(t, lab.Config{Nodes: 2, Kind: lab.Process}), labtest.StartCluster(t, 2)
	skewed := labtest.Start(t, lab.Config{Nodes: 3})
	for n, by := range []time.Duration{time.Hour, -time.Hour, 5 * time.Second} {
		if err := skewed.Nodes()[n].JumpClock(by); err != nil {
			t.Fatal(err)
		}
	}
	var moving sync.Mutex
	stages := []func(t *testing.T, seed int) releaseStage{
		func(t *testing.T, seed int) releaseStage { // skewed clocks
			all := clientsOf(t, skewed.Nodes()...)
			return releaseStage{strings.Join(skewed.URLs(), " "), fmt.Sprint("lock:skew:", seed), all, all, func() {}}
		},
		func(t *testing.T, seed int) releaseStage { // a failover
			both, key := clientsOf(t, pair.Nodes()...), fmt.Sprint("lock:failover:", seed)
			var primary atomic.Int32
			return releaseStage{sentinelNaming(t, func() *redis.Client { return both[primary.Load()] }), key, both[:1], both[1:], func() {
				// The replica has the same expiry time.
				value, expires := both[0].Get(t.Context(), key).Val(), both[0].PExpireTime(t.Context(), key).Val()
				set := []any{"SET", key, value}
				if expires > 0 {
					set = append(set, "PXAT", expires.Milliseconds())
				}
				if err := both[1].Do(t.Context(), set...).Err(); err != nil {
					t.Error(err)
				}
				primary.Store(1)
			}}
		},
		func(t *testing.T, seed int) releaseStage { // a slot move
			both, key := clientsOf(t, cluster.Lab.Nodes()...), ""
			for n := 0; key == "" || node.Slot(key) != seed; n++ {
				key = fmt.Sprint("lock:moved:", n)
			}
			return releaseStage{cluster.URL, key, both[:1], both[1:], func() {
				moving.Lock()
				defer moving.Unlock()
				cluster.OpenSlot(t, seed, 0, 1)
				cluster.MoveKeys(t, 0, 1, key)
				cluster.CloseSlot(t, seed, 1)
			}}
		},
	}
	// Each stage meets each value. The third may name a thread, and so is no more unique than the first.
	values := []string{"locked", uniqueToken, `"` + uniqueToken + `:57"`, "57:" + uniqueToken}
	var waiters, reported atomic.Int32
	t.Cleanup(func() {
		if waiters.Load() > 3 && reported.Load() == 0 { // a single waiter may be late on a busy machine
			t.Error("no waiter's acquisition was reported")
		}
	})
	for seed := range labtest.Size(24, 96) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			r, s, value := rand.New(rand.NewPCG(uint64(seed), 60)), stages[seed%3](t, seed), values[seed%4]
			weak, retaken, confirmsAgain, awaited := value == "locked", r.IntN(3) == 0, r.IntN(2) == 0, r.IntN(3) > 0
			// The server that takes over has not watched the key, which a unique token does not need.
			mayRepeat := weak || value == values[2]
			asksAgain := retaken || mayRepeat && s.before[0] != s.after[0]
			deleted, next := !asksAgain || confirmsAgain, value
			if !weak {
				next = "6" + uniqueToken[1:]
			}
			setOn(t, s.before, s.key, value, []time.Duration{0, time.Hour, time.Hour}[r.IntN(3)])
			audit, questions, acquired := filepath.Join(t.TempDir(), "audit.jsonl"), 0, func() {}
			e := prompted(t, []string{"DLOCK_NODES=" + s.url}, []string{"release", s.key, "-o", "json", "--audit", audit}, func() bool {
				questions++
				if questions > 1 {
					return confirmsAgain
				}
				s.move()
				if retaken {
					setOn(t, s.after, s.key, value, []time.Duration{30 * time.Minute, 2 * time.Hour}[r.IntN(2)])
				}
				if awaited {
					acquired = startWaiter(t, s.after, s.key, next)
				}
				return true
			})
			got := reportOf(t, e)
			code, outcome, left := exit.NotThere, "owner-changed", value
			if deleted {
				code, outcome, left = exit.OK, "released", ""
			}
			if e.code != code || got.Outcome != outcome || (questions == 2) != asksAgain {
				t.Fatalf("%d questions and exit code %d, want %d and %s\n%s%s", questions, e.code, code, outcome, e.err, e.out)
			}
			if deleted && awaited {
				acquired()
				left = next
				waiters.Add(1)
				if got.Reacquired {
					reported.Add(1)
				}
			}
			var servers []string
			for _, c := range s.after {
				servers = append(servers, c.Options().Addr)
				if stored := c.Get(t.Context(), s.key).Val(); stored != left {
					t.Errorf("%s has %q, want %q", c.Options().Addr, stored, left)
				}
			}
			if got.Freed == nil || (*got.Freed != got.Reacquired) != deleted || got.Reacquired && !awaited || !slices.Equal(got.Servers, servers) {
				t.Errorf("deleted %v and awaited %v on %v:\n%s", deleted, awaited, servers, e.out)
			}
			log, _ := os.ReadFile(audit)
			last := string(log[strings.LastIndex(strings.TrimSpace(string(log)), "\n")+1:])
			wantJSON(t, "audit", last)
			if strings.Contains(last, `"outcome":"released"`) != deleted || strings.Contains(last, `"reacquired":true`) != got.Reacquired ||
				!strings.Contains(last, `"addr":"`+servers[0]+`"`) {
				t.Errorf("the audit record differs from the report: %s", last)
			}
		})
	}
}

func TestFailoverBetweenTheDeletionAndTheReport(t *testing.T) {
	t.Parallel()
	pair := labtest.Start(t, lab.Config{Nodes: 2, Kind: lab.Process})
	for n, c := range []struct {
		name, value          string
		replicated, sentinel bool
		code                 int
		says                 string
	}{
		{"lost, unique", uniqueToken, false, true, exit.Incomplete, "is the primary now and has the value"},
		{"lost, not unique", "1", false, true, exit.Incomplete, "is the primary now and has the value"},
		{"replicated", uniqueToken, true, true, exit.OK, "released. The lock is free."},
		{"no sentinel", uniqueToken, false, false, exit.OK, "it is unknown whether it is free"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			both, key := clientsOf(t, pair.Nodes()...), fmt.Sprint("lock:", n)
			setOn(t, both[:1], key, c.value, 0)
			if !c.replicated {
				setOn(t, both[1:], key, c.value, 0)
			}
			s := &site{t: t, state: t.TempDir(), urls: []string{sentinelNaming(t, func() *redis.Client {
				if both[0].Exists(t.Context(), key).Val() == 1 {
					return both[0]
				} else if c.sentinel {
					return both[1]
				}
				return nil
			})}}
			e := s.run("release", key, "--if-no-expiry")
			wantCode(t, e, c.code)
			wantText(t, e, c.says, "on "+both[0].Options().Addr+", db 0\n")
		})
	}
}

func TestOneSecondQuestionCoversAllRenewedLocks(t *testing.T) {
	t.Parallel()
	s, keys := newSite(t, lab.Process, 1), []string{"lock:a", "lock:b", "lock:c"}
	server := clientsOf(t, s.lab.Nodes()...)
	for agrees, total := range map[bool]string{true: "total: 3 released\n", false: "total: 3 not released\n"} {
		for _, key := range keys {
			setOn(t, server, key, uniqueToken, time.Hour)
		}
		questions := 0
		e := prompted(t, []string{"DLOCK_NODES=" + s.urls[0], "DLOCK_AUDIT=none"}, append([]string{"release"}, keys...), func() bool {
			questions++
			setOn(t, server, "lock:a", uniqueToken, time.Duration(1+questions)*time.Hour)
			setOn(t, server, "lock:c", uniqueToken, time.Duration(1+questions)*time.Hour)
			return questions == 1 || agrees
		})
		wantText(t, e, total, "renewed or reacquired")
		wantQuestions := map[bool]int{true: 3, false: 2}[agrees] // the lock that was held back has its own
		if left := server[0].Exists(t.Context(), keys...).Val(); questions != wantQuestions || (left == 0) != agrees || (e.code == exit.OK) != agrees {
			t.Errorf("%d questions, %d locks left, exit code %d\n%s%s", questions, left, e.code, e.err, e.out)
		}
	}
}

func TestADryRunLeavesTheAgeToTheRealRun(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		value string
		ttl   time.Duration
		then  []any
		code  int
	}{
		{"locked", 0, nil, exit.OK},
		{"locked", time.Hour, nil, exit.OK},
		{uniqueToken, 0, nil, exit.OK},
		{"locked", time.Hour, []any{"SET", "lock:a", "locked", "EX", 7200}, exit.NotThere},
	} {
		t.Run(fmt.Sprint(c.value, c.ttl, c.then), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, lab.Process, 1)
			server := clientsOf(t, s.lab.Nodes()...)
			setOn(t, server, "lock:a", c.value, 0)
			s.do([]int{1}, "RESTORE", "lock:a", c.ttl.Milliseconds(), server[0].Dump(t.Context(), "lock:a").Val(), "REPLACE", "IDLETIME", 3600)
			args := []string{"release", "lock:a", "--if-held-for", "10m"}
			wantCode(t, s.run(append(args, "--dry-run")...), exit.OK)
			if c.then != nil {
				s.do([]int{1}, c.then...)
			}
			wantCode(t, s.run(args...), c.code)
			// The next holder does not inherit the age.
			setOn(t, server, "lock:a", c.value, c.ttl)
			wantCode(t, s.run(args...), exit.NotThere)
		})
	}
}

// A server counts idle time in seconds, so a key that is written right after a release can look as if
// the release's own read had been its last access.
func TestTheNextHoldDoesNotInheritTheAgeOfAReleasedOne(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		key, value string
		release    []string
	}{
		"by age":       {"lock:a", uniqueToken, []string{"--if-held-for", "10m"}},
		"by token":     {"lock:a", uniqueToken, []string{"--token", uniqueToken}},
		"non-unique":   {"lock:a", "locked", []string{"--if-no-expiry"}},
		"masked value": {"session:a", uniqueToken, []string{"--token", dialect.Mask(uniqueToken), "--yes"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, lab.Process, 1)
			server := clientsOf(t, s.lab.Nodes()...)
			acquire := func(idleSeconds int) {
				setOn(t, server, c.key, c.value, 0)
				s.do([]int{1}, "RESTORE", c.key, 0, server[0].Dump(t.Context(), c.key).Val(), "REPLACE", "IDLETIME", idleSeconds)
			}
			release := append([]string{"release", c.key}, c.release...)
			for _, next := range [][]string{{"release", c.key, "--if-held-for", "10m", "--yes"}, {"get", c.key}} {
				acquire(3600)
				wantCode(t, s.run(release...), exit.OK)
				acquire(1)
				if e := s.run(next...); strings.Contains(e.out, "1h00m") || s.stored(1, c.key) != c.value {
					t.Errorf("%s took the new hold for the old one:\n%s%s", next[0], e.out, e.err)
				}
			}
		})
	}
}

func TestAVariableAgainstAProfileForbidsWriting(t *testing.T) {
	config := "DLOCK_CONFIG=" + writeConfig(t, "default_profile = 'staging'\n[profile.staging]\nnodes = ['redis://127.0.0.1:1']\n")
	for env, conflict := range map[string]bool{
		"REDIS_URL=redis://127.0.0.1:2 DLOCK_PROFILE=staging":   true,
		"DLOCK_NODES=redis://127.0.0.1:2 DLOCK_PROFILE=staging": true,
		"REDIS_URL=redis://127.0.0.1:2":                         true,
		"DLOCK_NODES=redis://127.0.0.1:2":                       false,
		"REDIS_URL=redis://127.0.0.1:1 DLOCK_PROFILE=staging":   false,
	} {
		run := func(args string) (ending, *fakeInspector) {
			fake := &fakeInspector{snapshot: picture(1, []inspect.Lock{lockOf("lock:a", never, uniqueToken)})}
			return invocation{args: strings.Fields(args), env: append(strings.Fields(env), config, "DLOCK_AUDIT=none"), fake: fake}.run(t), fake
		}
		if e, _ := run("ls"); e.code != exit.OK || strings.Contains(e.err, "overrides the nodes of profile staging") != conflict {
			t.Errorf("%s: ls: exit code %d, %s", env, e.code, e.err)
		}
		if e, fake := run("release lock:a --if-no-expiry"); (len(fake.executed) == 0) != conflict {
			t.Errorf("%s: release: %s", env, e.err)
		}
		if !conflict {
			continue
		}
		for _, args := range []string{
			"release lock:a --if-no-expiry", "acquire a", "run a -- true", "unlock a --token TOKEN", "extend a --token TOKEN --ttl 1m", "doctor --probe",
		} {
			e, _ := run(strings.Replace(args, "TOKEN", uniqueToken+"/1772600767000000/web-3:4711", 1))
			wantCode(t, e, exit.Refused)
			wantText(t, e, "rejected by the conflict between")
		}
	}
}

func TestThePromptShowsCommandsOnRequest(t *testing.T) {
	fake := &fakeInspector{snapshot: picture(1, []inspect.Lock{lockOf("lock:a", never, uniqueToken)})}
	var out, errs bytes.Buffer
	p := newProgram([]string{"DLOCK_AUDIT=none", "NO_COLOR=1"}, iotest.OneByteReader(strings.NewReader("?\na\n")), &out, &errs)
	p.Terminal = func(any) (int, bool) { return 80, true }
	p.Connect = func(bool) (*cmdutil.Connection, error) {
		return &cmdutil.Connection{Inspector: fake, Close: func() {}}, nil
	}
	code := p.main(t.Context(), []string{"release", "lock:a"})
	first, rest, _ := strings.Cut(errs.String(), "cancels): ")
	if code != exit.OK || strings.Contains(first, "lock-signal") || !strings.Contains(rest, "EVAL") || !strings.HasSuffix(rest, "cancels): ") {
		t.Errorf("exit code %d\n%s", code, &errs)
	}
}

func TestALockLeakedOnABusySessionIsReleased(t *testing.T) {
	url := os.Getenv("DLOCK_TEST_POSTGRES")
	if url == "" {
		t.Skip("needs a PostgreSQL server; set DLOCK_TEST_POSTGRES to its URL")
	}
	t.Parallel()
	for _, agrees := range []bool{false, true} {
		session, err := pgx.Connect(t.Context(), url)
		if err != nil {
			t.Fatal(err)
		}
		work := func(sql string) {
			if _, err := session.Exec(t.Context(), sql); err != nil {
				t.Fatal(err)
			}
		}
		work("select pg_advisory_lock(8813); commit; begin")
		questions := 0
		e := prompted(t, []string{"DLOCK_NODES=" + url, "DLOCK_AUDIT=none"}, []string{"release", session.Config().Database + "/8813"}, func() bool {
			questions++
			work(fmt.Sprintf("commit; begin; select pg_advisory_xact_lock(8813, %d) from pg_class limit 1", questions))
			return questions == 1 || agrees
		})
		wantText(t, e, "rolls back whatever it is running", "8813,1")
		if ended := session.Ping(t.Context()) != nil; questions != 2 || ended != agrees || (e.code == exit.OK) != agrees {
			t.Fatalf("%d questions, ended %v, exit code %d\n%s%s", questions, ended, e.code, e.out, e.err)
		}
		if !agrees {
			work("rollback; select pg_advisory_unlock_all()")
		}
		_ = session.Close(t.Context())
	}
}
