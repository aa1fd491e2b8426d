package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/exit"
)

// send runs commands without quotes, separated by semicolons, on all nodes.
func (s *site) send(commands string) {
	s.t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		var args []any
		for word := range strings.SplitSeq(command, " ") {
			args = append(args, word)
		}
		for n := range s.urls {
			s.do([]int{n + 1}, args...)
		}
	}
}

// content describes a key on the first node, and whether it has a TTL.
func (s *site) content(key string) string {
	c, ctx := s.database(0), s.t.Context()
	return fmt.Sprint(c.Type(ctx, key).Val(), c.PTTL(ctx, key).Val() > 0, c.Get(ctx, key).Val(), c.HGetAll(ctx, key).Val(), c.SMembersMap(ctx, key).Val(),
		c.ZRangeWithScores(ctx, key, 0, -1).Val(), c.LRange(ctx, key, 0, -1).Val(), c.XRange(ctx, key, "-", "+").Val())
}

// expiryOf is when a key expires on the first node. It goes by the server's clock, so that no stall shifts it.
func (s *site) expiryOf(key string) time.Time {
	ctx := s.t.Context()
	tx := s.database(0).TxPipeline()
	now := tx.Time(ctx)
	ttl := tx.PTTL(ctx, key)
	if _, err := tx.Exec(ctx); err != nil {
		s.t.Fatal(err)
	}
	return now.Val().Add(ttl.Val())
}

// withoutReadDelay corrects a printed --hold that a slow read has shifted, since the release would refuse it.
// The test fails if the shift is more than a read of that length explains.
func (s *site) withoutReadDelay(answer, key string, longestRead time.Duration) string {
	const rounding = 510 * time.Millisecond
	hold := regexp.MustCompile(`expires:(\S+?Z)`).FindStringSubmatch(answer)
	if hold == nil {
		return answer
	}
	expiry := s.expiryOf(key)
	printed, err := time.Parse(time.RFC3339, hold[1])
	if err != nil || printed.Sub(expiry).Abs() > rounding+longestRead {
		s.t.Fatalf("the key expires at %v:\n%s", expiry, answer)
	}
	return strings.ReplaceAll(answer, hold[1], expiry.UTC().Round(time.Second).Format(time.RFC3339))
}

// briefWhy ends once the scan has finished, where a run without a problem would take its full time.
func (s *site) briefWhy(key string) ending {
	s.t.Helper()
	return runAwaiting(s.t, s.env(), []string{"why", key, "--for", "1s"}, scanFinished)
}

// whyStored returns the answer about a key in an unknown format, and the arguments of its releases.
func (s *site) whyStored(args ...string) (e ending, releases [][]string) {
	s.t.Helper()
	earliestRead := time.Now().Add(time.Second) // the key is read after the observation
	e = runAwaiting(s.t, s.env(), slices.Concat([]string{"why", "--for", "1s"}, args), scanFinished)
	e.out = s.withoutReadDelay(e.out, args[0], time.Since(earliestRead))
	wantOnEitherStream(s.t, e, "cannot tell whether it is a lock or data", "!dlock get")
	for line := range strings.Lines(e.out) {
		if strings.HasPrefix(line, "  dlock release ") {
			releases = append(releases, strings.Fields(strings.ReplaceAll(line, "'", ""))[1:])
		}
	}
	return e, releases
}

// typedLines answers each prompt with the result of the next function.
type typedLines []func() string

func (l *typedLines) Read(p []byte) (int, error) {
	if len(*l) == 0 {
		return 0, io.EOF
	}
	next := (*l)[0]
	*l = (*l)[1:]
	return copy(p, next()+"\n"), nil
}

// releaseAndUndo confirms a release on a terminal, calls between, and undoes the release after a typo.
func (s *site) releaseAndUndo(args []string, between func()) ending {
	var out, errs bytes.Buffer
	lines := typedLines{func() string { return args[1] }, func() string { between(); return "u" }, func() string { return "undo" }}
	p := newProgram([]string{"DLOCK_NODES=" + strings.Join(s.urls, " "), "XDG_STATE_HOME=" + s.state, "DLOCK_TIMEOUT=10s", "NO_COLOR=1"}, &lines, &out, &errs)
	p.Terminal = func(any) (int, bool) { return 200, true }
	return ending{code: p.main(s.t.Context(), args), out: out.String(), err: errs.String()}
}

func TestNamedKeyOfAnyTypeIsReleasedAndRestored(t *testing.T) {
	t.Parallel()
	const fill = "EVAL for\ti=1,3000\tdo\tredis.call(ARGV[1],KEYS[1],i,string.rep('r',700)..i)\tend\treturn(1) 1 "
	const blocks = "EVAL for\ti=1,3000\tdo\tredis.call('HSET',KEYS[1],'block:'..i,i)\tend\treturn(1) 1 "
	// rest builds what must remain of the key k, and next is what the next holder writes.
	for name, c := range map[string]struct{ setup, entry, rest, next string }{
		"string":       {setup: `SET k [[17,"a"]]`, next: `SET k [[18,"b"]]`},
		"long string":  {setup: "SETRANGE k 9000 a", next: "SETRANGE k 9000 b"},
		"hash":         {setup: "HSET k index 417;EXPIRE k 3600", next: "HSET k index 418"},
		"same content": {setup: "HSET k on 1;EXPIRE k 3600", next: "HSET k on 1;EXPIRE k 7200"},
		"field":        {setup: "HSET k a 1 b:c% 2 d 3", entry: "b:c%", rest: "HSET rest a 1 d 3", next: "HSET k b:c% 4"},
		"large hash":   {setup: fill + "k HSET;HSET k app.lock.sync 1", rest: fill + "rest HSET", next: "HSET k app.lock.sync 2"},
		"among blocks": {setup: blocks + "k;HSET k sync.lock 1", rest: blocks + "rest"},
		"set":          {setup: "SADD k a", next: "SADD k b"},
		"large set":    {setup: fill + "k SADD;SADD k w", entry: "w", rest: fill + "rest SADD"},
		"sorted set":   {setup: "ZADD k 1.1 a 2 b;EXPIRE k 3600", entry: "a", rest: "ZADD rest 2 b;EXPIRE rest 3600", next: "ZADD k 3 a"},
		"list":         {setup: "RPUSH k a a b c b", entry: "b", rest: "RPUSH rest a a c b", next: "RPUSH k b b"},
		"empty stream": {setup: "XGROUP CREATE k g $ MKSTREAM", next: "XADD k * a 1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, lab.Process, 1)
			s.send(strings.TrimSuffix(c.setup+";"+c.rest, ";"))
			args, before := []string{"k"}, s.content("k")
			wantContent := func(after, want string) {
				got := s.content("k")
				if got != want {
					t.Errorf("after %s: %.200s, want %.200s", after, got, want)
				}
			}
			if c.entry != "" {
				args = append(args, "--entry", c.entry)
			}
			e, releases := s.whyStored(args...)
			if len(releases) != 1 {
				t.Fatal(e.out, e.err)
			}
			wantCode(t, s.run(append(releases[0], "--dry-run")...), exit.OK)
			wantContent("a dry run", before)

			e = s.releaseAndUndo(releases[0], func() { wantContent("the release", s.content("rest")) })
			wantOnEitherStream(t, e, "removes", "k: released", "k: restored")
			wantContent("the undo", before)
			audit, _ := os.ReadFile(filepath.Join(s.state, "dlock", "audit.jsonl"))
			if !bytes.Contains(audit, []byte(`"released"`)) || !bytes.Contains(audit, []byte(`"put back"`)) {
				t.Errorf("audit log:\n%s", audit)
			}
			if c.next == "" {
				return
			}

			_, releases = s.whyStored(args...) // an undo restores the expiry only approximately
			e = s.releaseAndUndo(releases[0], func() { s.send(c.next); before = s.content("k") })
			wantOnEitherStream(t, e, "k: not restored")
			wantCode(t, s.run(append(releases[0], "--yes")...), exit.NotThere)
			wantContent("both were repeated against the next holder", before)
		})
	}
}

func TestNamedEntryIsReleasedOnlyByItsToken(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 3)
	s.send("HSET lock:k owner web-1 password hunter2;XADD events 1-1 a 1;XADD events 1-2 a 2")
	before := s.content("lock:k")
	e, releases := s.whyStored("lock:k")
	wantOnEitherStream(t, e, "owner = web-1", "password = sha256:", "!hunter2")
	if len(releases) != 2 {
		t.Fatal(e.out)
	}
	config := filepath.Join(t.TempDir(), "config.toml")
	if err := os.WriteFile(config, []byte("[profile.p]\ndata = [\"lock:k\"]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	printed := strings.Join(releases[0], " ")
	for _, line := range []string{
		"release lock:k --token owner --yes", "release lock:k --if-no-expiry --yes", "release --match * --if-no-expiry --yes", "release --owner owner --yes",
		"release lock:k other --yes --token " + releases[0][3], printed, printed + " --yes --read-only", printed + " --yes --profile p --config " + config,
		"why lock:* --for 1s",
	} {
		e = s.run(strings.Fields(line)...)
		if s.content("lock:k") != before || strings.Contains(e.out, "--token entry:") || e.code == exit.Usage {
			t.Fatalf("%s:\n%s%s", line, e.out, e.err)
		}
	}
	wantOnEitherStream(t, s.run(append(releases[0], "--yes")...), "The rest of the key was kept.", "n3 deleted", "HSETNX ")
	wantOnEitherStream(t, s.run(append(releases[1], "--dry-run")...), "HDEL", "!hunter2")
	wantOnEitherStream(t, s.run(append(releases[1], "--yes")...), "The key is gone.", "!hunter2")

	e, releases = s.whyStored("events", "--entry", "1-2")
	wantOnEitherStream(t, e, "cannot be undone")
	wantCode(t, s.run(append(releases[0], "--yes")...), exit.OK)
	s.send("XADD rest 1-1 a 1")
	if s.content("events") != s.content("rest") {
		t.Error(s.content("events"))
	}
}

func TestNamedKeyWithoutAReleaseSaysWhatToDo(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.send("SADD app:Tenants a b c d;SETRANGE blob 2000000 a")
	for args, want := range map[string]string{"app:Tenants": "--entry NAME", "app:Tenants --entry x": "has no entry x", "blob": "larger than 1 MiB"} {
		e, _ := s.whyStored(strings.Fields(args)...)
		wantOnEitherStream(t, e, want, "!dlock release")
	}
	wantJSON(t, "why", s.run("why", "app:Tenants", "--for", "1s", "-o", "json").out)
	wantOnEitherStream(t, s.briefWhy("tenants"), "Similar names: app:Tenants.")
}

func TestNamedKeyThatSoonExpiresIsRemovedOnlyOnRequest(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.send("HSET k index 417;EXPIRE k 59")
	e, _ := s.whyStored("k")
	wantOnEitherStream(t, e, "Within a minute it expires", "!dlock release")
	s.send("HSET k index 417;EXPIRE k 59")
	e, _ = s.whyStored("k", "--entry", "index")
	wantOnEitherStream(t, e, "dlock release")
}

func TestNamedEntryWithoutAnUndoNeedsConfirmation(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.send("SET session:1 5050fcbe-1914-43b4-998e-da56d5737358 EX 3600")
	e, releases := s.whyStored("session:1")
	if len(releases) != 1 {
		t.Fatal(e.out)
	}
	wantOnEitherStream(t, s.run(releases[0]...), "could not be restored", "add --yes")
	wantOnEitherStream(t, s.releaseAndUndo(releases[0], func() {}), "session:1: restored")
	_, releases = s.whyStored("session:1")
	wantOnEitherStream(t, s.run(append(releases[0], "--yes")...), "The key is gone.")
}

func TestNamedEntryThatDiffersBetweenNodes(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 3)
	s.send("HSET h job first;RPUSH l a b a")
	s.do([]int{3}, "HSET", "h", "job", "other")
	s.do([]int{3}, "LPOP", "l")
	e, releases := s.whyStored("h")
	wantOnEitherStream(t, e, "job = first (on n1, n2)", "job = other (on n3)", "Command 2 cannot be undone", "!Command 1")
	wantOnEitherStream(t, s.run(append(releases[0], "--yes")...), "gone from a quorum")
	e, releases = s.whyStored("l", "--entry", "a")
	wantOnEitherStream(t, e, "a (the first of 2 equal elements)")
	wantOnEitherStream(t, s.run(append(releases[0], "--yes")...), "The rest of the key was kept.")
}

func TestNamedFairLockShowsItsNextWaiter(t *testing.T) {
	t.Parallel()
	const waiter = "5050fcbe-1914-43b4-998e-da56d5737358:1"
	s := newSite(t, lab.Process, 1)
	s.send(fmt.Sprintf("RPUSH redisson_lock_queue:{k} %s;ZADD redisson_lock_timeout:{k} %d %[1]s", waiter, time.Now().Add(time.Hour).UnixMilli()))
	untraced := s.run("why", "redisson_lock_queue:{k}", "--for", "1s", "--no-monitor")
	wantOnEitherStream(t, untraced, "dlock why on k", "!does not exist")
	wantOnEitherStream(t, s.briefWhy("redisson_lock_queue:{k}"), "dlock why on k", "!dlock get")
	wantOnEitherStream(t, s.briefWhy("k"), "reserved for a waiter", "5050fcbe", "!Similar names")
}

func TestNamedHashOffersTheFieldThatClientsTry(t *testing.T) {
	in := newClientSite(t)
	in.admin.Eval(t.Context(), "for i = 1, 3000 do redis.call('HSET', 'jobs', 'job-' .. i, 1) end", nil)
	in.repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.HSetNX(ctx, "jobs", "job-1234", 1) })
	in.evidence = []awaited{commandRepeated}
	wantOnEitherStream(t, in.why(":job-1234 --hold", "jobs", "--for", "2s"), "HSETNX", "3000 entries")
}

func TestNamedZNodeOfAnUnknownRecipeExists(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.ZooKeeper, 1)
	conn, _, err := zk.Connect([]string{s.lab.Nodes()[0].Addr()}, labtest.Patience, zk.WithLogger(log.New(io.Discard, "", 0)))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	labtest.Eventually(t, "the node", func() bool {
		_, _ = conn.Create("/nightly", nil, 0, zk.WorldACL(zk.PermAll)) // a server that is starting may drop the reply
		exists, _, _ := conn.Exists("/nightly")
		return exists
	})
	wantOnEitherStream(t, s.briefWhy("/nightly"), "/nightly exists", "zkCli.sh", "!ACL", "!dlock get")
	wantOnEitherStream(t, s.briefWhy("nightly"), "its full path", "!ACL")
	wantOnEitherStream(t, s.run("get", "/nightly"), "exists", "!denied")
}
