package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestListOnNodes(t *testing.T) {
	t.Parallel()
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		s := harness.NewSite(t, kind, 5)
		for key, on := range map[string][]int{"lock:five": harness.AllFive, "lock:three": {1, 2, 3}, "lock:two": {4, 5}} {
			s.Do(on, "SET", key, "token-of-"+key, "PX", 3_600_000)
		}
		s.Do([]int{1, 2}, "SET", "lock:split", "token-a", "PX", 3_600_000)
		s.Do([]int{3, 4}, "SET", "lock:split", "token-b", "PX", 3_600_000)
		s.Do(harness.AllFive, "SET", "lock:forever", "token-f")
		s.Do([]int{1, 2, 3, 4}, "SET", "lock:leftover", "token-new", "PX", 3_600_000)
		s.Do([]int{5}, "SET", "lock:leftover", "token-old", "PX", 3_600_000)
		s.Do(harness.AllFive, "SET", "other", "x")

		want := map[string]string{
			"lock:five": "held 5/5", "lock:three": "held 3/5 degraded", "lock:two": "partial 2/5", "lock:split": "split 2/5",
			"lock:forever": "held 5/5 no-expiry", "lock:leftover": "held 4/5 leftover",
		}
		doc := s.Document("ls")
		if !doc.Complete || len(doc.Locks) != len(want) {
			t.Errorf("complete %v, %d locks", doc.Complete, len(doc.Locks))
		}
		for _, l := range doc.Locks {
			got := fmt.Sprintf("%s %d/%d", l.State, l.Votes.Agree, l.Votes.Of)
			for _, f := range l.Flags {
				got += " " + f
			}
			if got != want[l.Key] {
				t.Errorf("%s is %q, want %q", l.Key, got, want[l.Key])
			}
			if (l.TTLMS == nil) != (l.Key == "lock:forever") {
				t.Errorf("%s: ttl %v", l.Key, l.TTLMS)
			}
		}
		e := s.Run("ls", "lock:f*", "-o", "keys")
		harness.WantCode(t, e, exit.OK)
		harness.WantSilentStderr(t, e)
		if e.Out != "lock:forever\nlock:five\n" {
			t.Errorf("keys: %q", e.Out)
		}
		e = s.Run("get", "lock:five", "lock:nowhere")
		harness.WantCode(t, e, exit.NotThere)
		harness.WantSentence(t, e, "no such lock: lock:nowhere")

		// With two nodes down the quorum of five still answers for what it
		// has, and nobody can say that the two others have nothing.
		for _, n := range s.Lab.Nodes()[3:] {
			if err := n.Kill(); err != nil {
				t.Fatal(err)
			}
		}
		e = s.Run("ls")
		harness.WantCode(t, e, exit.Incomplete)
		harness.WantSentence(t, e, "incomplete", "n4", "n5", "refused")
		e = s.Run("get", "lock:two")
		harness.WantCode(t, e, exit.Incomplete)
		for _, l := range s.Document("ls").Locks {
			switch l.Key {
			case "lock:five", "lock:three", "lock:forever", "lock:leftover":
				if l.State != "held" || l.Votes.Unreachable != 2 {
					t.Errorf("%s: %s, %d unreachable", l.Key, l.State, l.Votes.Unreachable)
				}
			}
		}
		for _, n := range s.Lab.Nodes()[:3] {
			if err := n.Kill(); err != nil {
				t.Fatal(err)
			}
		}
		for _, args := range [][]string{{"ls"}, {"get", "lock:five"}, {"release", "lock:five", "--token", "token-of-lock:five"}} {
			e = s.Run(args...)
			harness.WantCode(t, e, exit.NoNode)
			harness.WantSentence(t, e, "n1", "n2", "n3", "n4", "n5")
			if e.Out != "" {
				t.Errorf("stdout: %q", e.Out)
			}
		}
	})
}

func TestReleaseOnNodes(t *testing.T) {
	t.Parallel()
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		s := harness.NewSite(t, kind, 5)
		s.Do(harness.AllFive, "SET", "lock:a", "token-of-a", "PX", 3_600_000)
		s.Do(harness.AllFive, "SET", "lock:forever", "token-f")
		s.Do(harness.AllFive, "HSET", "lock:hash", "field", "1")
		s.Do([]int{1, 2}, "SET", "lock:split", "token-a", "PX", 3_600_000)
		s.Do([]int{3, 4}, "SET", "lock:split", "token-b", "PX", 3_600_000)

		e := s.Run("release", "lock:a", "--token", "another")
		harness.WantCode(t, e, exit.NotThere)
		if !strings.Contains(e.Out, "different holder, not released") || s.Stored(1, "lock:a") != "token-of-a" {
			t.Errorf("%s; n1 has %q", e.Out, s.Stored(1, "lock:a"))
		}
		e = s.Run("release", "lock:a", "--if-no-expiry")
		harness.WantCode(t, e, exit.NotThere)
		if s.Stored(1, "lock:a") != "token-of-a" {
			t.Error("a lock with an expiry was released by --if-no-expiry")
		}
		e = s.Run("release", "lock:hash", "--token", "1")
		harness.WantCode(t, e, exit.Refused)
		if !strings.Contains(e.Out, "hash") {
			t.Errorf("no reason: %s", e.Out)
		}
		e = s.Run("release", "lock:a", "--token", "token-of-a", "--dry-run")
		harness.WantCode(t, e, exit.OK)
		if s.Stored(1, "lock:a") != "token-of-a" || !strings.Contains(e.Out, "lock:a token-of-a") {
			t.Errorf("dry run: %s", e.Out)
		}
		e = s.Run("--read-only", "release", "lock:a", "--token", "token-of-a")
		harness.WantCode(t, e, exit.Refused)
		if s.Stored(1, "lock:a") != "token-of-a" {
			t.Error("released in spite of --read-only")
		}

		e = s.Run("release", "lock:a", "--token", "token-of-a", "--yes", "--reason", "test")
		harness.WantCode(t, e, exit.OK)
		harness.WantSentence(t, e, "--token is not unique")
		for n := range harness.AllFive {
			if v := s.Stored(n+1, "lock:a"); v != "" {
				t.Errorf("n%d still has %q", n+1, v)
			}
		}
		e = s.Run("release", "lock:a", "--token", "token-of-a")
		harness.WantCode(t, e, exit.NotThere)
		if !strings.Contains(e.Out, "already gone") {
			t.Errorf("%s", e.Out)
		}
		e = s.Run("release", "lock:split", "--token", "token-b", "--yes")
		harness.WantCode(t, e, exit.OK)
		if s.Stored(1, "lock:split") != "token-a" || s.Stored(3, "lock:split") != "" {
			t.Errorf("of a split lock the wrong side went: n1 %q n3 %q", s.Stored(1, "lock:split"), s.Stored(3, "lock:split"))
		}

		// A node that is down keeps its copy, and that is said.
		if err := s.Lab.Nodes()[4].Kill(); err != nil {
			t.Fatal(err)
		}
		e = s.Run("release", "lock:forever", "--if-no-expiry")
		harness.WantCode(t, e, exit.Incomplete)
		if !strings.Contains(e.Out, "lock:forever: released") || !strings.Contains(e.Out, "n5  not reached") {
			t.Errorf("%s", e.Out)
		}
		if err := s.Lab.Nodes()[4].Restart(t.Context(), false); err != nil {
			t.Fatal(err)
		}
		if s.Stored(5, "lock:forever") != "token-f" {
			t.Error("the node that was down lost its copy")
		}

		raw, err := os.ReadFile(filepath.Join(s.State, "dlock", "audit.jsonl"))
		if err != nil {
			t.Fatal(err)
		}
		var outcomes []string
		for line := range strings.Lines(string(raw)) {
			var rec auditForTest
			if err := json.Unmarshal([]byte(line), &rec); err != nil {
				t.Fatal(err)
			}
			if rec.Outcome != "sending" {
				outcomes = append(outcomes, rec.Outcome)
			}
		}
		want := []string{"owner changed, not touched", "not released", "refused", "released", "already gone", "released", "released"}
		if !slices.Equal(outcomes, want) {
			t.Errorf("the audit file says %q, want %q", outcomes, want)
		}
	})
}

type auditForTest struct{ Outcome string }

// A holder that creates its lock again must not go unnoticed. Its token is no mere
// word, with which what was renewed since it was looked at would not be touched.
func TestReleaseOfALockThatComesBack(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 3)
	for i, n := range s.Lab.Nodes() {
		holder := labtest.Client(t, n)
		s.URLs[i] = harness.BeforeRequests(t, n.Addr(), func([]byte) { holder.Set(t.Context(), "lock:a", tokenA, time.Minute) })
	}
	e := s.Run("release", "lock:a", "--token", tokenA)
	harness.WantCode(t, e, exit.NotThere)
	if !strings.Contains(e.Out, "the same token is back") {
		t.Errorf("%s", e.Out)
	}
}

// Whatever the keys and tokens are: what ls prints, get and release take.
func TestHostileNamesOnNodes(t *testing.T) {
	t.Parallel()
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		s := harness.NewSite(t, kind, 3)
		names := []string{
			"lock:plain", "lock:with space", "lock:a\nb", "lock:\x1b]0;owned\a", "lock:\xff\xfe", "lock:\u202eabc", `lock:"q"`, `lock:back\slash\x41`,
			"lock:'single'", "lock:注文:🔒", "lock:\x00nul", "lock:\u009b31m", "lock:*", "lock:[a", `"lock:quoted"`, "-n", "--help", "--", " lead", "lock:{tag}:x", "redis://u:pw@h/0", "http://u:pw@h/lock",
		}
		for _, n := range names {
			s.Do([]int{1, 2, 3}, "SET", n, "token\x1b of\xff "+n, "PX", 3_600_000)
		}
		taught := "--config=" + harness.WriteFile(t, "default_profile = 'p'\n[profile.p]\nlocks = ['*']\n")
		e := s.Run("ls", "*", taught, "-o", "keys")
		harness.WantCode(t, e, exit.OK)
		harness.WantSilentStderr(t, e)
		checkPrintable(t, e.Out)
		printed := strings.Split(strings.TrimSuffix(e.Out, "\n"), "\n")
		if len(printed) != len(names) {
			t.Fatalf("%d keys printed, not %d:\n%s", len(printed), len(names), e.Out)
		}
		raw := s.Run("ls", "*", taught, "-0")
		harness.WantCode(t, raw, exit.Incomplete)
		harness.WantSentence(t, raw, "1 key containing a NUL byte")
		got := strings.Split(strings.TrimSuffix(raw.Out, "\x00"), "\x00")
		slices.Sort(got)
		want := slices.DeleteFunc(slices.Sorted(slices.Values(names)), func(n string) bool { return strings.Contains(n, "\x00") })
		if !slices.Equal(got, want) {
			t.Errorf("raw keys %q, want %q", got, want)
		}
		harness.WantCode(t, s.Run(append([]string{"get", "--"}, got...)...), exit.OK)
		checkPrintable(t, s.Run("ls", "*", taught, "-o", "wide").Out)
		checkPrintable(t, s.Run(append([]string{"get"}, printed...)...).Out)

		// At the same time, since each release looks back for a while.
		var releases sync.WaitGroup
		for _, arg := range printed {
			releases.Go(func() {
				doc := s.Document("get", arg)
				if len(doc.Locks) != 1 || doc.Locks[0].Holder == nil {
					t.Errorf("get %s: %+v", arg, doc.Locks)
					return
				}
				// The token is not UTF-8, so JSON carries its quoted
				// form or its hash, which --token takes.
				e := s.Run("release", arg, "--token", doc.Locks[0].Holder.Token, "--yes")
				harness.WantCode(t, e, exit.OK)
				checkPrintable(t, e.Out)
			})
		}
		releases.Wait()
		if e := s.Run("ls", "*", "-o", "keys"); e.Out != "" {
			t.Errorf("left over: %s", e.Out)
		}
	})
}

// Two names of one server are two addresses; only the server tells that they are one.
func TestOneServerUnderTwoNames(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 2)
	s.URLs = append(s.URLs, strings.Replace(s.URLs[0], "127.0.0.1", "[::ffff:127.0.0.1]", 1))
	s.Do([]int{1}, "SET", "lock:a", "token-a", "PX", 3_600_000)
	const words = "n1 and n3 are the same server, so its vote counts twice. Of 3 votes, only 2 are independent"
	for _, args := range [][]string{{"ls"}, {"ls", "-o", "wide"}, {"ls", "-o", "json"}, {"ls", "-o", "jsonl"}, {"get", "lock:a"}, {"get", "lock:a", "-o", "json"}, {"get", "lock:a", "-o", "jsonl"}} {
		e := s.Run(args...)
		harness.WantCode(t, e, exit.OK)
		if n := strings.Count(e.Out+e.Err, words); n != 1 {
			t.Errorf("%q says it %d times\n%s%s", args, n, e.Out, e.Err)
		}
	}
}

func TestSingleNode(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:a", "token-of-a", "PX", 3_600_000)
	doc := s.Document("ls")
	if len(doc.Locks) != 1 || doc.Locks[0].State != "held" || len(doc.Locks[0].Flags) != 0 {
		t.Errorf("%+v", doc.Locks)
	}
	e := s.Run("release", "lock:a", "--token", "token-of-a", "--yes")
	harness.WantCode(t, e, exit.OK)
}

// A user who may only scan and read remaining lives still gets a list, and is
// told what is missing.
func TestLeastPrivilege(t *testing.T) {
	labtest.NeedServer(t)
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", "lock:a", "token-of-a", "PX", 3_600_000)
	s.Do([]int{1}, "ACL", "SETUSER", "viewer", "on", ">look only", "resetkeys", "~lock:*", "-@all", "+scan", "+pttl")
	run := func(args ...string) harness.Result {
		var out, errs bytes.Buffer
		env := []string{"REDIS_URL=" + s.Lab.URLs()[0], "DLOCK_PASSWORD=look only", "DLOCK_AUDIT=none", "DLOCK_TIMEOUT=10s"}
		code := Main(t.Context(), append([]string{"--user", "viewer"}, args...), env, strings.NewReader(""), &out, &errs)
		if strings.Contains(out.String()+errs.String(), "look only") {
			t.Error("the password was printed")
		}
		return harness.Result{Code: code, Out: out.String(), Err: errs.String()}
	}
	e := run("ls", "-o", "keys")
	if e.Out != "lock:a\n" {
		t.Errorf("exit code %d, %q, %q", e.Code, e.Out, e.Err)
	}
	e = run("release", "lock:a", "--token", "token-of-a")
	harness.WantCode(t, e, exit.Refused)
	if s.Stored(1, "lock:a") != "token-of-a" {
		t.Error("released without permission")
	}
}

// What the server refuses is not released, and its word is passed on.
func TestReleaseRefusedByTheServer(t *testing.T) {
	labtest.NeedServer(t)
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", "lock:a", "token-of-a", "PX", 3_600_000)
	s.Do([]int{1}, "CONFIG", "SET", "min-replicas-to-write", "1")
	e := s.Run("release", "lock:a", "--token", "token-of-a", "--yes")
	harness.WantCode(t, e, exit.Refused)
	if !strings.Contains(e.Out, "NOREPLICAS") {
		t.Errorf("%s", e.Out)
	}
}
