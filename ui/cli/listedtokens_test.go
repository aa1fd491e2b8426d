package cli

import (
	"testing"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/text"
)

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
