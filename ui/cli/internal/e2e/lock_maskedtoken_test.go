package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
)

// listedHold is what a script takes from ls -o json.
type listedHold struct {
	Key    string
	Holder struct{ Token, Owner string }
}

// holdsOf selects as jq '.locks[] | select(.holder.owner == OWNER)' does.
func holdsOf(s *harness.Site, owner string, args ...string) (holds []listedHold) {
	s.T.Helper()
	e := s.Run(append([]string{"ls", "-o", "json"}, args...)...)
	var doc struct{ Locks []listedHold }
	if err := json.Unmarshal([]byte(e.Out), &doc); err != nil {
		s.T.Fatalf("%v: %s", err, e.Err)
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
	s := harness.NewSite(t, lab.Process, 1)
	names := append([]string{"password_reset:9", "session:token"}, awkwardNames...)
	for _, prefix := range []string{"jobs:", "app:lock:"} {
		for _, last := range []string{"unlock", "release"} {
			for _, name := range names {
				harness.WantCode(t, s.Run("acquire", "--prefix", prefix, "--owner", "web-3", "--ttl", "5m", "--", name), exit.OK)
			}
			holds := holdsOf(s, "web-3", prefix+"*", "--prefix", prefix)
			if len(holds) != len(names) {
				t.Fatalf("%d locks, but the script finds %+v", len(names), holds)
			}
			for _, h := range holds {
				if h.Holder.Token != s.Stored(1, h.Key) {
					t.Errorf("%s is listed with the token %s", h.Key, h.Holder.Token)
				}
				name := strings.TrimPrefix(h.Key, prefix)
				harness.WantCode(t, s.Run("extend", "--prefix", prefix, "--token", h.Holder.Token, "--", name), exit.OK)
				if last == "release" {
					name = h.Key
				}
				harness.WantCode(t, s.Run(last, "--prefix", prefix, "--token", h.Holder.Token, "--", name), exit.OK)
				if s.Stored(1, h.Key) != "" {
					t.Errorf("%s has not freed %s", last, h.Key)
				}
			}
		}
	}
}

func TestAScriptPipesAnotherLibrarysLocksIntoRelease(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", "jobs:other_key", "web-4:"+harness.UniqueToken, "EX", 600)
	for _, value := range []string{"web-3:" + harness.UniqueToken, "web-3:4711"} {
		for _, name := range awkwardNames {
			s.Do([]int{1}, "SET", "jobs:"+name, value, "EX", 600)
		}
		holds := holdsOf(s, strings.TrimSuffix(value, ":"+harness.UniqueToken), "jobs:*")
		if len(holds) != len(awkwardNames) {
			t.Fatalf("%d locks, but the script finds %+v", len(awkwardNames), holds)
		}
		for _, h := range holds {
			harness.WantCode(t, s.Run("release", "--yes", "--token", h.Holder.Token, "--", h.Key), exit.OK)
		}
		harness.WantPhrases(t, s.Run("ls", "jobs:*", "-o", "keys").Out, "jobs:other_key")
		left := s.Database(0).DBSize(t.Context()).Val()
		if left != 1 {
			t.Errorf("%d keys are left, want only that of web-4", left)
		}
	}
}

func TestUnlockAndExtendTakeEveryFormOfAListedToken(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for name, form := range map[string]func(string) string{
		"masked": dialect.Mask,
		"quoted": func(token string) string { return string(text.Argument(token)) },
	} {
		harness.WantCode(t, s.Run("acquire", name, "--owner", `it's"a\b$`), exit.OK)
		token := form(s.Stored(1, "lock:"+name))
		for _, command := range []string{"extend", "unlock"} {
			harness.WantCode(t, s.Run(command, name, "--token", dialect.Mask("another value")), exit.NotThere)
			harness.WantCode(t, s.Run(command, name, "--token", token), exit.OK)
		}
		harness.WantCode(t, s.Run("unlock", name, "--token", token), exit.NotThere)
	}

	s.Do([]int{1}, "SET", "lock:foreign", harness.UniqueToken)
	e := s.Run("unlock", "foreign", "--token", dialect.Mask(harness.UniqueToken))
	harness.WantCode(t, e, exit.Usage)
	harness.WantOnEitherStream(t, e, "use dlock release", "!"+harness.UniqueToken)
}

func TestAHashNeedsTheSameQuorumAsItsToken(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 3)
	harness.WantCode(t, s.Run("acquire", "job", "--ttl", "10m"), exit.OK)
	hash := dialect.Mask(s.Document("ls", "-o", "json").Locks[0].Holder.Token)

	s.Do([]int{1}, "ACL", "SETUSER", "default", "-get")
	harness.WantCode(t, s.Run("extend", "job", "--token", dialect.Mask("another value")), exit.NotThere)
	harness.WantCode(t, s.Run("extend", "job", "--token", hash, "--ttl", "5m"), exit.OK)
	s.Do([]int{2}, "ACL", "SETUSER", "default", "-get")
	e := s.Run("unlock", "job", "--token", dialect.Mask("another value"))
	if e.Code == exit.OK || e.Code == exit.NotThere {
		t.Errorf("exit code %d, although only one node was read: %s", e.Code, e.Err)
	}
}
