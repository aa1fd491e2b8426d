package audit

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/internal/document"
)

// loggedLines records the release of a lock as sent and as declined, and returns those three lines.
func loggedLines(t *testing.T, l inspect.Lock, planReason string) (lines []entry, raw string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	log, _, err := Open(file, Options{Now: time.Now, Reason: "of the command"})
	if err != nil {
		t.Fatal(err)
	}
	token := l.Owners[0].Token
	plan, err := inspect.PlanRelease(l, token)
	if err != nil {
		t.Fatal(err)
	}
	plan.Reason = planReason
	if err := log.RecordResult(log.Execute(t.Context(), &recorded{}, plan, false)); err != nil {
		t.Fatal(err)
	}
	declined := document.Attempt{Token: token}
	declined.Before = l
	if err := log.RecordNotSent(&declined, time.Now()); err != nil {
		t.Fatal(err)
	}
	raw = clitest.ReadFile(t, file)
	for line := range strings.Lines(raw) {
		var rec entry
		if err := json.Unmarshal([]byte(line), &rec); err != nil {
			t.Fatal(err)
		}
		lines = append(lines, rec)
	}
	if len(lines) != 3 {
		t.Fatal(raw)
	}
	return lines, raw
}

func TestTheOwnerIsTheHolderAsTheScreenShowsIt(t *testing.T) {
	const random = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	for _, c := range []struct{ token, name, addr, want string }{
		{"covers-2:5621", "covers-2:5621", "", "covers-2:5621"},
		{"alice", "", "", "alice"},
		{"web-3:" + random, "web-3", "10.0.0.7:50312", "web-3"},
		{random, "", "10.0.0.7:50312", "10.0.0.7"},
		{random, "", "", ""},
		{"1", "", "", ""},
	} {
		l := clitest.Lock("lock:a", clitest.Never, c.token)
		l.Owners[0].Name = c.name
		if c.addr != "" {
			l.TraceResult = &inspect.TraceResult{Holders: []inspect.TracedClient{{Addr: c.addr, Token: c.token, Certain: true}}}
		}
		lines, raw := loggedLines(t, l, "")
		for _, rec := range lines {
			if orEmpty(rec.Owner) != c.want || strings.Contains(raw, random) {
				t.Errorf("token %q: want the owner %q, and no random token:\n%s", c.token, c.want, raw)
			}
		}
	}
}

func TestOnlyARandomTokenHasItsHashLogged(t *testing.T) {
	for token, isRandom := range map[string]bool{
		"5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa": true, "web-3:7f3a9c1e5b2d8f604a7c3e9b1d5f8a2c6e0b4d79": true,
		"4711": false, "1": false, "hunter2": false, "web-3:4711": false,
	} {
		lines, raw := loggedLines(t, clitest.Lock("lock:door:pin", clitest.Never, token), "")
		for _, rec := range lines {
			if (rec.TokenSHA256 != nil) != isRandom || strings.Contains(raw, clitest.TokenSHA256(token)) != isRandom {
				t.Errorf("token %q: want its hash: %t\n%s", token, isRandom, raw)
			}
		}
	}
}

func TestThePlansReasonIsRecorded(t *testing.T) {
	for ofPlan, want := range map[string]string{"": "of the command", "pod died": "pod died"} {
		lines, raw := loggedLines(t, clitest.Lock("lock:a", clitest.Never, "t"), ofPlan)
		if orEmpty(lines[0].Reason) != want || orEmpty(lines[1].Reason) != want {
			t.Errorf("want the reason %q before and after the release:\n%s", want, raw)
		}
	}
}
