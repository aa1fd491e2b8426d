package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/text"
)

// listedHold is what a script takes from ls -o json.
type listedHold struct {
	Key    string
	Holder struct{ Token, Owner string }
}

// holdsOf selects as jq '.locks[] | select(.holder.owner == OWNER)' does.
func (s *site) holdsOf(owner string, args ...string) (holds []listedHold) {
	s.t.Helper()
	e := s.run(append([]string{"ls", "-o", "json"}, args...)...)
	var doc struct{ Locks []listedHold }
	if err := json.Unmarshal([]byte(e.out), &doc); err != nil {
		s.t.Fatalf("%v: %s", err, e.err)
	}
	for _, l := range doc.Locks {
		if l.Holder.Owner == owner {
			holds = append(holds, l)
		}
	}
	return holds
}

var awkwardNames = []string{
	"nightly", "key_rotation", "signing", "second_pass", "api_key:7", "vault:lease:db", "release:secrets-service",
	"two words", "-n", "a*[b]?", `"quoted"`, `back\slash`, "café;$(date)", "{tag}:1",
}

func TestAScriptPipesItsOwnLocksIntoExtendUnlockAndRelease(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	names := append([]string{"password_reset:9", "session:token"}, awkwardNames...)
	for _, prefix := range []string{"jobs:", "app:lock:"} {
		for _, last := range []string{"unlock", "release"} {
			for _, name := range names {
				wantCode(t, s.run("acquire", "--prefix", prefix, "--owner", "web-3", "--ttl", "5m", "--", name), exit.OK)
			}
			holds := s.holdsOf("web-3", prefix+"*", "--prefix", prefix)
			if len(holds) != len(names) {
				t.Fatalf("%d locks, but the script finds %+v", len(names), holds)
			}
			for _, h := range holds {
				if h.Holder.Token != s.stored(1, h.Key) {
					t.Errorf("%s is listed with the token %s", h.Key, h.Holder.Token)
				}
				name := strings.TrimPrefix(h.Key, prefix)
				wantCode(t, s.run("extend", "--prefix", prefix, "--token", h.Holder.Token, "--", name), exit.OK)
				if last == "release" {
					name = h.Key
				}
				wantCode(t, s.run(last, "--prefix", prefix, "--token", h.Holder.Token, "--", name), exit.OK)
				if s.stored(1, h.Key) != "" {
					t.Errorf("%s has not freed %s", last, h.Key)
				}
			}
		}
	}
}

func TestAScriptPipesAnotherLibrarysLocksIntoRelease(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.do([]int{1}, "SET", "jobs:other_key", "web-4:"+uniqueToken, "EX", 600)
	for _, value := range []string{"web-3:" + uniqueToken, "web-3:4711"} {
		for _, name := range awkwardNames {
			s.do([]int{1}, "SET", "jobs:"+name, value, "EX", 600)
		}
		holds := s.holdsOf(strings.TrimSuffix(value, ":"+uniqueToken), "jobs:*")
		if len(holds) != len(awkwardNames) {
			t.Fatalf("%d locks, but the script finds %+v", len(awkwardNames), holds)
		}
		for _, h := range holds {
			wantCode(t, s.run("release", "--yes", "--token", h.Holder.Token, "--", h.Key), exit.OK)
		}
		wantPhrases(t, s.run("ls", "jobs:*", "-o", "keys").out, "jobs:other_key")
		left := s.database(0).DBSize(t.Context()).Val()
		if left != 1 {
			t.Errorf("%d keys are left, want only that of web-4", left)
		}
	}
}

func TestUnlockAndExtendTakeEveryFormOfAListedToken(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	for name, form := range map[string]func(string) string{
		"masked": dialect.Mask,
		"quoted": func(token string) string { return string(text.Argument(token)) },
	} {
		wantCode(t, s.run("acquire", name, "--owner", `it's"a\b$`), exit.OK)
		token := form(s.stored(1, "lock:"+name))
		for _, command := range []string{"extend", "unlock"} {
			wantCode(t, s.run(command, name, "--token", dialect.Mask("another value")), exit.NotThere)
			wantCode(t, s.run(command, name, "--token", token), exit.OK)
		}
		wantCode(t, s.run("unlock", name, "--token", token), exit.NotThere)
	}

	s.do([]int{1}, "SET", "lock:foreign", uniqueToken)
	e := s.run("unlock", "foreign", "--token", dialect.Mask(uniqueToken))
	wantCode(t, e, exit.Usage)
	wantOnEitherStream(t, e, "use dlock release", "!"+uniqueToken)
}

func TestAHashNeedsTheSameQuorumAsItsToken(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 3)
	wantCode(t, s.run("acquire", "job", "--ttl", "10m"), exit.OK)
	hash := dialect.Mask(s.document("ls", "-o", "json").Locks[0].Holder.Token)

	s.do([]int{1}, "ACL", "SETUSER", "default", "-get")
	wantCode(t, s.run("extend", "job", "--token", dialect.Mask("another value")), exit.NotThere)
	wantCode(t, s.run("extend", "job", "--token", hash, "--ttl", "5m"), exit.OK)
	s.do([]int{2}, "ACL", "SETUSER", "default", "-get")
	e := s.run("unlock", "job", "--token", dialect.Mask("another value"))
	if e.code == exit.OK || e.code == exit.NotThere {
		t.Errorf("exit code %d, although only one node was read: %s", e.code, e.err)
	}
}
