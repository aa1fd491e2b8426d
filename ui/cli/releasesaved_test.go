package cli

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/exit"
)

// setIdle writes a key that no client has used for two hours. A ttl of 0 is none.
func (s *site) setIdle(key, value string, ttl time.Duration) {
	s.do([]int{1}, "SET", key, value)
	dump := s.database(0).Dump(s.t.Context(), key).Val()
	s.do([]int{1}, "RESTORE", key, ttl.Milliseconds(), dump, "REPLACE", "IDLETIME", 7200)
}

// lastEntryRelease returns the answer about a key, and its last release without --hold, which a stall can misdate.
func (s *site) lastEntryRelease(key string) (e ending, args []string) {
	s.t.Helper()
	e = s.run("why", key, "--for", "1s")
	tokens := regexp.MustCompile(`entry:[\w:]+`).FindAllString(e.out, -1)
	if len(tokens) == 0 {
		s.t.Fatal(e.out, e.err)
	}
	return e, []string{"release", key, "--token", tokens[len(tokens)-1]}
}

// restoreSaved runs the commands that a release has printed for its saved copy.
func (s *site) restoreSaved(e ending) {
	s.t.Helper()
	commands := regexp.MustCompile(`(?m)^  redis-cli .*`).FindAllString(e.err, -1)
	if len(commands) != len(s.urls) {
		s.t.Fatal(e.out, e.err)
	}
	labtest.Program(s.t, labtest.RequireRedis, "redis-cli")
	out, err := exec.CommandContext(s.t.Context(), "sh", "-ec", strings.Join(commands, "\n")).CombinedOutput()
	if err != nil {
		s.t.Fatalf("%v: %s", err, out)
	}
}

func (s *site) savedFiles() []string {
	files, _ := filepath.Glob(filepath.Join(s.state, "dlock", "removed", "*"))
	return files
}

func TestSavedCopyRestoresAnEntryOfAnyType(t *testing.T) {
	t.Parallel()
	for name, setup := range map[string]string{
		"binary string": "SET k \x00\xff\"\n'$(x) EX 3600",
		"long string":   "SETRANGE k 90000 a",
		"hash":          "HSET k a 1 b 2",
		"set":           "SADD k a;EXPIRE k 3600",
		"sorted set":    "ZADD k 1.1 a 2 b",
		"list":          "RPUSH k a b c",
		"empty stream":  "XGROUP CREATE k g $ MKSTREAM",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, lab.Process, 1)
			s.send(setup)
			before := s.content("k")
			if name == "binary string" { // it passes for a lock, and a new hold gets no release
				s.setIdle("k", s.database(0).Get(t.Context(), "k").Val(), time.Hour)
			}
			_, release := s.lastEntryRelease("k")
			e := s.run(append(release, "--yes")...)
			wantCode(t, e, exit.OK)
			for range 2 {
				s.restoreSaved(e)
				if s.content("k") != before {
					t.Errorf("%.200q, want %.200q", s.content("k"), before)
				}
			}
		})
	}
}

func TestSavedCopyOfAStreamEntryKeepsItsFields(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 3)
	s.do([]int{1, 2, 3}, "XADD", "k", "1-1", "a b", "c d")
	_, releases := s.whyStored("k")
	s.restoreSaved(s.run(append(releases[0], "--yes")...))
	entries := s.database(0).XRange(t.Context(), "k", "-", "+").Val()
	if len(entries) != 1 || entries[0].Values["a b"] != "c d" {
		t.Error(entries)
	}
}

func TestSavedCopyOutlastsAFailedUndo(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.send("SET k " + uniqueToken)
	_, releases := s.whyStored("k")
	e := s.releaseAndUndo(releases[0], func() { s.send("SET k next") })
	wantOnEitherStream(t, e, "not restored", "the old content is at the end of", "!"+uniqueToken)
	for _, want := range []string{"next", uniqueToken} {
		s.restoreSaved(e)
		got := s.database(0).GetDel(t.Context(), "k").Val()
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestSavedCopyIsPrivateAndShortLived(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.send("MSET stamp " + uniqueToken + " lock:a " + uniqueToken)
	wantCode(t, s.run("release", "lock:a", "--token", uniqueToken), exit.OK)
	wantCode(t, s.run("release", "stamp", "--token", uniqueToken, "--dry-run"), exit.OK)
	wantCode(t, s.run("release", "stamp", "--token", uniqueToken), exit.OK)
	files := s.savedFiles()
	if len(files) != 1 {
		t.Fatal(files)
	}
	info, err := os.Stat(files[0])
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Error(info, err)
	}
	for _, c := range []struct {
		age  time.Duration
		kept int
	}{{71 * time.Hour, 1}, {73 * time.Hour, 0}} {
		if err := os.Chtimes(files[0], time.Time{}, time.Now().Add(-c.age)); err != nil {
			t.Fatal(err)
		}
		s.run("ls")
		if len(s.savedFiles()) != c.kept {
			t.Errorf("after %v: %q", c.age, s.savedFiles())
		}
	}
}

func TestSavedCopyThatFailsDoesNotStopTheRelease(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.send("SET stamp " + uniqueToken)
	if err := os.WriteFile(filepath.Join(s.state, "dlock"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	e := s.run("release", "stamp", "--token", uniqueToken, "--audit", "none")
	wantCode(t, e, exit.OK)
	wantOnEitherStream(t, e, "without a saved copy", "stamp: released", "!redis-cli")
}

func TestAuditLogMasksEntryNames(t *testing.T) {
	t.Parallel()
	const password = "own-password"
	s := newSite(t, lab.Process, 1)
	s.send("ACL SETUSER ops on >" + password + " ~* +@all")
	url := strings.Replace(s.urls[0], "://", "://ops:"+password+"@", 1)
	for key, member := range map[string]string{"tokens": "hunter2", "partners": "ab_live_51HxQ9zKd8fJ2mN7pR", "words": password} {
		s.send("SADD " + key + " " + member)
		_, releases := s.whyStored(key)
		wantCode(t, s.run(append(releases[0], "--node", url)...), exit.NotThere)
		wantCode(t, s.run(append(releases[0], "--node", url, "--yes")...), exit.OK)
		log, err := os.ReadFile(filepath.Join(s.state, "dlock", "audit.jsonl"))
		if err != nil || bytes.Contains(log, []byte(member)) {
			t.Errorf("%s: %v\n%s", key, err, log)
		}
	}
}

func TestSavedCopyCoversASecretThatPassesForALock(t *testing.T) {
	t.Parallel()
	for key, value := range map[string]string{
		"vault:lease:token":  uniqueToken,
		"door:lock:password": "correct-horse-battery",
		"api_key":            "c232ab00941411ecb3c89f6bdeced846", // the form of redis-py's tokens
	} {
		t.Run(key, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, lab.Process, 1)
			s.setIdle(key, value, time.Hour)
			wantOnEitherStream(t, s.run("why", key, "--for", "1s"), "dlock release", "!"+value[:8])
			e := s.run("release", key, "--token", dialect.Mask(value), "--yes")
			wantCode(t, e, exit.OK)
			wantOnEitherStream(t, e, "!"+value[:8])
			s.restoreSaved(e)
			if s.database(0).Get(t.Context(), key).Val() != value {
				t.Error("not restored")
			}
		})
	}
}

func TestFieldsWithAnExpiryAreRestoredWithIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		setup  string
		keyTTL time.Duration
	}{
		"the only field":                     {"HSET k b 2", 0},
		"one of two":                         {"HSET k a 1 b 2", 0},
		"the only field of a key with a TTL": {"HSET k b 2;EXPIRE k 7200", 2 * time.Hour},
		"one of two in a key with a TTL":     {"HSET k a 1 b 2;EXPIRE k 7200", 2 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, lab.Process, 1)
			server := s.database(0)
			s.send(c.setup)
			if err := server.HExpire(t.Context(), "k", time.Hour, "b").Err(); err != nil {
				t.Log("the fields of this server have no expiry:", err)
				return
			}
			wantTTLs := func(restoredBy string) {
				t.Helper()
				field := time.Duration(server.HTTL(t.Context(), "k", "b").Val()[0]) * time.Second
				key := server.TTL(t.Context(), "k").Val()
				if field.Round(time.Hour) != time.Hour || key.Round(time.Hour) != c.keyTTL {
					t.Fatalf("after %s, the field's TTL is %v and the key's %v", restoredBy, field, key)
				}
			}

			raw := dialect.Raw{Key: "k", Type: "hash", Length: 1}
			token := raw.Token(dialect.RawEntry{Item: dialect.Item{Name: "b", Value: "2"}})
			e := s.run("release", "k", "--token", token, "--yes")
			wantCode(t, e, exit.OK)
			s.restoreSaved(e)
			wantTTLs("the saved copy")
			if c.keyTTL == 0 {
				return // only the saved copy restores it
			}

			s.send("HDEL k b")
			for _, line := range regexp.MustCompile(`(?m)^  (HSETNX|H?PEXPIREAT) .*`).FindAllString(e.err, -1) {
				s.send(strings.ReplaceAll(strings.TrimSpace(line), `"`, ""))
			}
			wantTTLs("the printed commands")
			wantCode(t, s.releaseAndUndo([]string{"release", "k", "--token", token}, func() {}), exit.NotThere)
			wantTTLs("the undo")
		})
	}
}
