package e2e

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

const paidOrder = `{"state":"paid","total":1999}`

// isKnownToBeOld takes some seconds for a small number, whose idle time Redis shares among keys.
func isKnownToBeOld(s *inspect.Snapshot, key string) bool {
	l := cmdutil.LocksByKey(s.Locks)[key]
	if l == nil {
		return false
	}
	since := s.Assess(l).Age.Since()
	return !since.IsZero() && s.At.Sub(since) > inspect.LongWait
}

// whyOnTerminal runs dlock why until it has scanned all keys, and knows that a lock stays.
func whyOnTerminal(s *harness.Site, lock string, args ...string) harness.Result {
	var out, errs strings.Builder
	p := harness.NewProgram(s.Env(), strings.NewReader(""), &out, &errs)
	p.Terminal = func(stream any) (int, bool) { return 300, stream == &out }
	deadline := time.Now().Add(labtest.Patience)
	p.AwaitReport = func(r who.Report) bool {
		hasEvidence := harness.ScanFinished(r) && isKnownToBeOld(&r.Polling.Last, lock)
		return hasEvidence || time.Now().After(deadline)
	}
	code := p.Main(s.T.Context(), append([]string{"why", "--for", "1s"}, args...))
	return harness.Result{Code: code, Out: ansi.Strip(out.String()), Err: errs.String()}
}

// followRunbook asks why, and runs the first command of each answer until that has released a lock.
// It returns all that was printed before.
func followRunbook(s *harness.Site, typed, lock string) (shown string) {
	s.T.Helper()
	const mostAnswers = 5
	for range mostAnswers {
		answer := whyOnTerminal(s, lock, typed)
		shown += answer.Out + answer.Err
		printed := regexp.MustCompile(`(?m)^  dlock (.*)$`).FindStringSubmatch(answer.Out)
		if printed == nil {
			break
		}
		args := strings.Fields(strings.ReplaceAll(printed[1], "'", ""))
		if len(args) < 2 || args[1] != lock {
			break
		}
		if args[0] == "why" {
			typed = lock
			continue
		}
		released := s.Run(append(args, "--yes")...)
		// A stall can misdate --hold. The runbook then says to ask again.
		if released.Code != exit.NotThere {
			harness.WantCode(s.T, released, exit.OK)
			return shown
		}
		shown += released.Out + released.Err
	}
	s.T.Fatalf("%s was not released:\n%s", lock, shown)
	return shown
}

// plantDead writes a lock that no client has used for 20 minutes.
func plantDead(t *testing.T, c redis.UniversalClient, f format) {
	t.Helper()
	for _, command := range f {
		if err := c.Do(t.Context(), command...).Err(); err != nil {
			t.Fatal(err)
		}
	}
	ttl := max(0, c.PTTL(t.Context(), f.key()).Val().Milliseconds())
	dump := c.Dump(t.Context(), f.key()).Val()
	if err := c.Do(t.Context(), "restore", f.key(), ttl, dump, "replace", "idletime", 1200).Err(); err != nil {
		t.Fatal(err)
	}
}

func wantOnlyTheRecord(t *testing.T, c redis.UniversalClient, lock, record string) {
	t.Helper()
	if n, err := c.Exists(t.Context(), lock).Result(); n != 0 || err != nil {
		t.Errorf("%s is still stored: %v", lock, err)
	}
	if got := c.Get(t.Context(), "order:42").Val(); got != record {
		t.Errorf("the record is %q, want %q", got, record)
	}
}

func TestTheRunbookReleasesADeadLockAndKeepsItsRecord(t *testing.T) {
	t.Parallel()
	const thread = "8743c9c0-0795-4907-87fd-6c719a6b4586:1"
	plain := func(key, value string) format { return format{{"set", key, value, "ex", 2400}} }
	formats := []struct {
		name string
		format
	}{
		{"UUID", plain("lock:order:42", harness.UniqueToken)},
		{"hash tag", plain("lock:{order:42}", harness.UniqueToken)},
		{"suffix", plain("order:42:lock", harness.UniqueToken)},
		{"within the name", plain("order:lock:42", harness.UniqueToken)},
		{"another word", plain("order:42:mutex", harness.UniqueToken)},
		{"SETNX", format{{"setnx", "lock:order:42", 1}}},
		{"node-redlock", plain("locks:order:42", "f3a9c1d27b4e8c605d1f92ab7e43c0d8")},
		{"Redisson", format{{"hset", "lock:order:42", thread, 1}, {"expire", "lock:order:42", 2400}}},
		{"python-redis-lock", format{{"set", "lock:order:42", "q8Zk3vPb0xR7nW1eJt5YcHu9"}}},
		{"phpredis", format{{"set", "order:42_LOCK", "web-1|4711"}}},
		{"redsync", plain("mutex:order:42", "q8Zk3vPb0xR7nW1eJt5YcA==")},
		{"ShedLock", plain("job-lock:default:order:42", "ADDED:2024-03-02T03:00:00.123Z@web-1")},
		{"Symfony", format{{"zadd", "lock:order:42", "4070908800000", "q8Zk3vPb0xR7nW1eJt5YcHu9Lm2DsAf6Gi4KoXwE7zQ="}}},
	}
	for _, f := range labtest.Sample(3, formats) {
		for ask, c := range map[string]struct{ typed, record string }{
			"key": {f.key(), ""}, "key and record": {f.key(), paidOrder},
			"name": {"order:42", ""}, "name and record": {"order:42", paidOrder},
		} {
			t.Run(f.name+"/"+ask, func(t *testing.T) {
				t.Parallel()
				s := harness.NewSite(t, lab.Process, 1)
				plantDead(t, s.Database(0), f.format)
				if c.record != "" {
					s.Send("SET order:42 " + c.record)
				}
				shown := followRunbook(s, c.typed, f.key())
				if strings.Contains(shown, "release order:42 ") {
					t.Errorf("the release of the record was printed:\n%s", shown)
				}
				wantOnlyTheRecord(t, s.Database(0), f.key(), c.record)
			})
		}
	}
}

var deadOrderLock = format{{"set", "lock:order:42", harness.UniqueToken, "ex", 2400}}

func TestARecordsNameLeadsToItsLockOnRedlock(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 3)
	s.Do([]int{1}, "SET", "order:42", paidOrder)
	for _, n := range s.Lab.Nodes() {
		plantDead(t, labtest.Client(t, n), deadOrderLock)
	}
	harness.WantOnEitherStream(t, whyOnTerminal(s, "lock:order:42", "order:42"), "This is its lock", "!release order:42")
	followRunbook(s, "order:42", "lock:order:42")
	for i, record := range []string{paidOrder, "", ""} {
		wantOnlyTheRecord(t, labtest.Client(t, s.Lab.Nodes()[i]), "lock:order:42", record)
	}
}

func TestARecordsNameLeadsToItsLockOnACluster(t *testing.T) {
	t.Parallel()
	cluster := labtest.StartCluster(t, 3)
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{cluster.Lab.Nodes()[0].Addr()}})
	t.Cleanup(func() { _ = c.Close() })
	c.Set(t.Context(), "order:42", paidOrder, 0)
	plantDead(t, c, deadOrderLock)
	s := &harness.Site{T: t, URLs: []string{cluster.URL}, State: t.TempDir()}
	harness.WantOnEitherStream(t, whyOnTerminal(s, "lock:order:42", "order:42"), "This is its lock", "!release order:42")
	followRunbook(s, "order:42", "lock:order:42")
	wantOnlyTheRecord(t, c, "lock:order:42", paidOrder)
}

func TestANameLeadsToItsLockForAUserWhoMayReadOnlyLocks(t *testing.T) {
	t.Parallel()
	server := newRoleServer(t)
	plantDead(t, server.admin, deadOrderLock)
	url := strings.Replace(server.url, "//", "//dlock-look:PASSWORD@", 1)
	s := &harness.Site{T: t, URLs: []string{url}, State: t.TempDir()}
	answer := whyOnTerminal(s, "lock:order:42", "order:42")
	harness.WantOnEitherStream(t, answer, "The ACL denies the key order:42", "dlock release lock:order:42 ")
	harness.WantCode(t, answer, exit.Incomplete)
}

func TestARecordKeepsItsAnswerOnlyForAnEntry(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("HSET order:42 state paid;SET import running")
	plantDead(t, s.Database(0), format{{"set", "lock:order:42", harness.UniqueToken}})
	plantDead(t, s.Database(0), format{{"set", "lock:crm:import", harness.UniqueToken}})
	harness.WantCode(t, whyOnTerminal(s, "lock:order:42", "order:42"), exit.Trouble)

	asJSON := whyOnTerminal(s, "lock:order:42", "order:42", "-o", "json")
	harness.WantPrinted(t, asJSON, exit.Trouble, `dlock release lock:order:42 `)
	harness.WantUnsaid(t, asJSON, "release order:42")
	entry := whyOnTerminal(s, "lock:order:42", "order:42", "--entry", "state")
	harness.WantPrinted(t, entry, exit.OK, `(?s)dlock why lock:order:42.*dlock release order:42 `)

	flag := whyOnTerminal(s, "lock:crm:import", "import")
	harness.WantPrinted(t, flag, exit.OK, `(?s)dlock why lock:crm:import.*run dlock release KEY`)
	harness.WantPrinted(t, briefWhy(s, "import"), exit.OK, `dlock why lock:crm:import`)
}

func TestOtherRecordsWithTheNameAreNotOfferedAsItsLock(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("HSET user:7 name ann;SET balance:user:7 1999;SADD followers:user:7 a b")
	plantDead(t, s.Database(0), deadOrderLock)
	harness.WantOnEitherStream(t, whyOnTerminal(s, "lock:order:42", "user:7"), "user:7", "!balance:", "!followers:")
}

func TestAMissingNameLeadsToAllLocksBesideAnotherDatabase(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Database(1).Set(t.Context(), "page:1", "cached", 0)
	plantDead(t, s.Database(0), deadOrderLock)
	harness.WantPrinted(t, whyOnTerminal(s, "lock:order:42", "checkout"), exit.OK, `(?s)dlock why checkout --db 1.*To check all locks`)
}
