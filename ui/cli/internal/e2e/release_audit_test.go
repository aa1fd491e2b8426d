package e2e

import (
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestOnlyAnAuditLogIsAppendedTo(t *testing.T) {
	t.Parallel()
	for content, isLog := range map[string]bool{
		"": true, "\n": true, "\ufeff": true, `{"sch`: true, `{"schema":1,"at":"2026-`: true, clitest.AuditLine: true,
		"# incident 7\n" + clitest.AuditLine:                            true,
		"{\n  \"sudo_user\": \"ana\"\n}\n":                              true,
		"[profile.prod]\nnodes = ['redis://db']\n":                      false,
		`{"schema":1,"at":"2026-03-04","locks":[]}`:                     false,
		`{"schema":1,"at":"2026-03-04"}` + "\n{}\n":                     false,
		"\x7fELF\x02\x01\x01\x00":                                       false,
		clitest.ReadFile(t, harness.StoredFolder+"audit-1/audit.jsonl"): true,
	} {
		file := clitest.TempFile(t, content)
		fake := &harness.FakeInspector{Snapshot: clitest.Snapshot(1, []inspect.Lock{clitest.Lock("lock:a", clitest.Never, "t")})}
		e := harness.Invocation{Args: []string{"release", "lock:a", "--token", "t", "--yes", "--audit", file}, Fake: fake}.Run(t)
		if isLog {
			harness.WantCode(t, e, exit.OK)
			continue
		}
		harness.WantCode(t, e, exit.Failure)
		harness.WantSentence(t, e, "nothing was released", "not an audit log")
		if clitest.ReadFile(t, file) != content || len(fake.Executed) > 0 {
			t.Errorf("%q was changed, or the lock was released", content)
		}
	}
}
