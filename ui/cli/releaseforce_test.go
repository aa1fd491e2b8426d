package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/exit"
)

// wantCopies counts the nodes that have a key.
func (s *site) wantCopies(key string, want int64) {
	s.t.Helper()
	var copies int64
	for _, n := range s.lab.Nodes() {
		found, err := labtest.Client(s.t, n).Exists(s.t.Context(), key).Result()
		if err != nil {
			s.t.Fatal(err)
		}
		copies += found
	}
	if copies != want {
		s.t.Errorf("%q is on %d nodes, want %d", key, copies, want)
	}
}

// plantEachKind writes locks on five nodes, and returns what names a holder of each.
func (s *site) plantEachKind() map[string]string {
	s.do(all, "SET", "lock:plain", "worker-1", "EX", 3600)
	s.do(all, "SET", "lock:forever", "1")
	s.do([]int{1, 2}, "SET", "lock:split", "worker-2")
	s.do([]int{3, 4}, "SET", "lock:split", "worker-3")
	s.do([]int{1, 2}, "HSET", "lock:hash", "owner", "worker-4", "password", "sesame")
	s.do([]int{3, 4, 5}, "HSET", "lock:hash", "password", "sesame", "owner", "worker-4")
	s.do(all, "EXPIRE", "lock:hash", 3600)
	s.do(all, "HSET", "lock:processes", "web-3:812", 1, "web-4:813", 2)
	return map[string]string{
		"lock:plain":     "worker-1",
		"lock:forever":   `value "1"`,
		"lock:split":     "worker-3",
		"lock:hash":      "worker-4",
		"lock:processes": "web-4:813",
	}
}

func TestForceFreesEachKindOfLock(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 5)
	together := []string{"release", "-f", "lock:readers"}
	for key, holder := range s.plantEachKind() {
		e := s.run("release", key, "--force")
		wantCode(t, e, exit.OK)
		wantText(t, e, key+": released. The lock is free.\n", "removed: "+holder)
		wantUnsaid(t, e, "sesame")
		s.wantCopies(key, 0)
		log, _ := os.ReadFile(filepath.Join(s.state, "dlock", "audit.jsonl"))
		if !strings.Contains(string(log), key) {
			t.Errorf("%s is not in the audit log", key)
		}
		together = append(together, key)
	}

	s.plantEachKind()
	for thread := range 3 {
		reader := fmt.Sprint("0887328b-88e3-4a76-ae30-2d8fc1231da7:", thread)
		s.do(all, "HSET", "lock:readers", "mode", "read", reader, 1)
		s.do(all, "SET", "{lock:readers}:"+reader+":rwlock_timeout:1", 1, "EX", 3600-600*thread)
	}
	s.do(all, "EXPIRE", "lock:readers", 3600)
	e := s.run(together...)
	wantCode(t, e, exit.OK)
	wantText(t, e, "total: 6 released")
	for _, key := range together[2:] {
		s.wantCopies(key, 0)
	}
}

func TestOneConfirmationFreesEachKindOfLock(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 5)
	for key, holder := range s.plantEachKind() {
		questions := 0
		e := prompted(t, s.env(), []string{"release", strings.TrimPrefix(key, "lock:")}, func() bool {
			questions++
			return questions == 1
		})
		wantCode(t, e, exit.OK)
		wantText(t, e, holder)
		for _, wrong := range []string{"left unchanged", "Only 1 of", "sesame"} {
			wantUnsaid(t, e, wrong)
		}
		s.wantCopies(key, 0)
	}
}

// The holder command runs between the read and the release.
func TestForceSparesAHolderThatArrivesMeanwhile(t *testing.T) {
	t.Parallel()
	labtest.Program(t, labtest.RequireRedis, "redis-cli")
	s := newSite(t, lab.Process, 1)
	for before, meanwhile := range map[string]string{
		"SET lock:a web-3:4711 EX 600": "SET lock:a web-4:4711 EX 600",
		"SET lock:b web-3:4711 EX 600": "SET lock:b web-3:4711 EX 900",
		"SET lock:c web-3:4711":        "SET lock:c web-3:4711",
		"HSET lock:d owner web-3:4711": "HSET lock:d owner web-4:4711",
	} {
		s.send(before)
		key := strings.Fields(before)[1]
		command := "sh -c 'redis-cli -u " + s.urls[0] + " " + meanwhile + "' %o"
		wantCode(t, s.run("release", key, "--force", "--holder-command", command), exit.NotThere)
		s.wantCopies(key, 1)
	}
}

func TestForceDeletesOnlyExactLocks(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	keys := []string{"lock:order:1", "lock:order:2", "lock:lease:1", "lease:1", "lock:what?", "billing:lock:1"}
	for _, key := range keys {
		s.do([]int{1}, "SET", key, uniqueToken, "EX", 600)
	}
	s.send(`SET order:1 {"id":1};SET order:3 {"id":3};HSET order:4 owner web-3`)
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"lock:* lock:order:1 -f", exit.Usage, "dlock release --match 'lock:*' --if-held-for 10m\n"},
		{"--match lock:* --if-no-expiry -f -y", exit.Usage, "dlock release --match 'lock:*' --if-no-expiry\n"},
		{"--owner web-3 --dry-run -f", exit.Usage, "dlock release --dry-run --owner web-3\n"},
		{"lock:order:1 -f --watch --if-held-for 1m", exit.Usage, "--force does not watch"},
		{"job -f --node " + strings.Replace(s.urls[0], "redis:", "etcd:", 1), exit.Usage, "dlock release job --node etcd:"},
		{"order:1 -f", exit.Refused, "dlock release lock:order:1 --force\n"},
		{"lease:1 -f", exit.Refused, "dlock release lock:lease:1 --force\n"},
		{"order:2 -f", exit.NotThere, "dlock release lock:order:2 --force\n"},
		{"order:3 -f", exit.Refused, "dlock release order:3\n"},
		{"order:3 -f --prefix order:", exit.Refused, "may be data"},
		{"order:4 -f", exit.Refused, "dlock why order:4\n"},
		{"lock:order:1 -y", exit.Usage, "use --force"},
		{"lock:order:1 -f --if-no-expiry", exit.NotThere, "it has a TTL"},
		{"lock:order:1 -f --token other", exit.NotThere, "different holder"},
		{"lock:order:1 -f --read-only", exit.Refused, "nothing was sent"},
		{"lock:order:1 -f --dry-run", exit.OK, "nothing was sent"},
	} {
		e := s.run(strings.Fields("release " + c.args)...)
		wantCode(t, e, c.code)
		wantText(t, e, c.says)
	}
	for _, key := range append(keys, "order:1", "order:3", "order:4") {
		s.wantCopies(key, 1)
	}
	wantText(t, s.run("release", "-f", "lock:what?", "billing:lock:1"), "total: 2 released")
}

func TestAnUnknownHashIsOneHolderAndCanBeRestored(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 5)
	s.plantEachKind()
	l := s.document("ls", "lock:ha*").Locks[0]
	if l.State != "held" || l.Votes.Agree != 5 {
		t.Errorf("%+v", l)
	}
	wantText(t, s.run("ls"), "worker-4")
	for _, unattended := range []string{"--owner worker-4", "--owner web-3:812", "lock:hash --if-held-for 1ms"} {
		wantCode(t, s.run(strings.Fields("release -y "+unattended)...), exit.Refused)
	}

	for _, key := range []string{"lock:hash", "lock:processes"} {
		s.do(all, "HDEL", key, "web-4:813")
		before := s.content(key)
		s.restoreSaved(s.run("release", key, "--force"))
		if s.content(key) != before {
			t.Errorf("restored %q, want %q", s.content(key), before)
		}
	}

	s.state = s.savedFiles()[0] // no folder can be created in a file
	wantCode(t, s.run("release", "lock:hash", "--force", "--audit", "none"), exit.Refused)
	s.wantCopies("lock:hash", 5)
}

func TestAnIdleHashIsNotStuck(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.send("HSET lock:door colour red")
	dump := s.database(0).Dump(t.Context(), "lock:door").Val()
	s.do([]int{1}, "RESTORE", "lock:door", 3_600_000, dump, "REPLACE", "IDLETIME", 90_000)
	wantCode(t, s.run("ls", "--fail-on", "stuck"), exit.OK)
}

func TestBothFormsOfAName(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	for _, name := range []string{"order:1", "lock:order:1"} {
		for _, command := range []string{"unlock", "release"} {
			token := strings.TrimSpace(s.run("acquire", "order:1").out)
			wantCode(t, s.getOnTerminal(name), exit.OK)
			wantCode(t, s.run("extend", name, "--token", token), exit.OK)
			wantCode(t, s.run(command, name, "--token", token), exit.OK)
			s.wantCopies("lock:order:1", 0)
		}
	}

	s.send("SET lock:constant 1 EX 600")
	wantCode(t, s.run("release", "constant", "--token", "1"), exit.NotThere)
	s.wantCopies("lock:constant", 1)

	s.send("SET both other;SET lock:both " + uniqueToken)
	wantCode(t, s.run("release", "both", "--token", uniqueToken), exit.NotThere)
	wantUnsaid(t, s.getOnTerminal("both"), "lock:both")
	s.wantCopies("lock:both", 1)
}

func TestAListOfKeysWithAByteOrderMark(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Embedded, 1)
	for _, key := range []string{"lock:a", "lock:b", "lock:c", "\ufefflock:c"} {
		s.do([]int{1}, "SET", key, uniqueToken, "EX", 600)
	}
	wantText(t, s.run("get", "\ufefflock:a"), "byte order mark")
	wantText(t, s.run("release", "-f", "\ufefflock:a\r", "lock:b\r"), "total: 2 released")
	wantCode(t, s.run("release", "\ufefflock:c", "--token", uniqueToken), exit.OK)
	s.wantCopies("lock:c", 1)
}
