package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestReleaseScreens(t *testing.T) {
	const rel, gone, ref, nope = inspect.OutReleased, inspect.OutAlreadyGone, inspect.OutRefused, inspect.OutNotReached
	for _, c := range []struct {
		name string
		args []string
		code int
	}{
		{"one", []string{"lock:orders:42", "--token", tokenA}, exit.Incomplete},
		{"changed", []string{"lock:orders:42", "--token", "typed by mistake"}, exit.NotThere},
		{"dry-run", []string{"lock:billing:invoice:run", "--dry-run"}, exit.OK},
		{"many", append([]string{"--if-no-expiry", "--yes"}, harness.ManyKeys...), exit.Refused},
		{"owner", []string{"--owner", "web-3:4711", "--yes"}, exit.Incomplete},
		{"nobody", []string{"--owner", "nobody", "--yes"}, exit.Incomplete},
	} {
		for _, format := range []string{"text", "json"} {
			t.Run(c.name+"-"+format, func(t *testing.T) {
				fake := harness.Answering(harness.EveryKind(), rel, rel, gone, ref, nope)
				e := harness.Invocation{Args: append([]string{"release", "--audit", "none", "-o", format}, c.args...), Fake: fake}.Run(t)
				harness.WantCode(t, e, c.code)
				checkPrintable(t, e.Out+e.Err)
				golden.RequireEqual(t, []byte(e.Out+"---- stderr\n"+keyAndDecision(e.Err)))
				if format == "json" {
					harness.WantJSON(t, "release", e.Out)
				}
				if strings.Contains(e.Out+e.Err, "typed by mistake") {
					t.Error("what was typed as a token is repeated")
				}
			})
		}
	}
}

// Whatever becomes of a release, the document and the exit code say the same,
// and so do the document and the audit file.
func TestReleaseDocument(t *testing.T) {
	for o, word := range map[inspect.Outcome]string{
		inspect.OutReleased:    "released",
		inspect.OutAlreadyGone: "already-gone",
		inspect.OutChanged:     "owner-changed",
		inspect.OutCameBack:    "came-back",
		inspect.OutRefused:     "refused",
		inspect.OutNotReached:  "not-reached",
	} {
		t.Run(string(o), func(t *testing.T) {
			state := t.TempDir()
			fake := harness.Answering(picture(3, []inspect.Lock{lockOf("lock:a", in(1e9), tokenA, tokenA, tokenA)}), o)
			e := harness.Invocation{Args: []string{"release", "lock:a", "--token", tokenA, "-o", "json", "--reason", "a\x1b[2J reason"}, Env: []string{"XDG_STATE_HOME=" + state}, Fake: fake}.Run(t)
			harness.WantSilentStderr(t, e)
			harness.WantJSON(t, "release", e.Out)
			var doc struct {
				ExitCode int `json:"exit_code"`
				Results  []struct {
					Outcome  string
					ExitCode int `json:"exit_code"`
					Nodes    []struct{ Outcome string }
				}
			}
			if err := json.Unmarshal([]byte(e.Out), &doc); err != nil || len(doc.Results) != 1 || len(doc.Results[0].Nodes) != 3 {
				t.Fatalf("%v: %s", err, e.Out)
			}
			r := doc.Results[0]
			if doc.ExitCode != e.Code || r.ExitCode != e.Code || r.Outcome != word || r.Nodes[2].Outcome != r.Outcome {
				t.Errorf("code %d, outcome %s: %s", e.Code, o, e.Out)
			}
			record, err := os.ReadFile(filepath.Join(state, "dlock", "audit.jsonl"))
			if err != nil {
				t.Fatal(err)
			}
			lines := strings.Split(strings.TrimSuffix(string(record), "\n"), "\n")
			for _, line := range lines {
				harness.WantJSON(t, "audit", line)
			}
			if len(lines) != 2 || !strings.Contains(lines[0], `"outcome":"sending"`) || !strings.Contains(lines[1], `"outcome":"`+string(o)+`"`) {
				t.Errorf("the audit file: %s", record)
			}
		})
	}
}

// What was done is told even if the record of it could not be kept.
func TestReleaseDocumentWithoutARecord(t *testing.T) {
	full := "/dev/full"
	if _, err := os.Stat(full); err != nil {
		t.Skip("there is no /dev/full on this system")
	}
	fake := harness.Answering(picture(1, []inspect.Lock{lockOf("lock:a", in(1e9), tokenA)}), inspect.OutReleased)
	e := harness.Invocation{Args: []string{"release", "lock:a", "--token", tokenA, "-o", "json", "--audit", full}, Fake: fake}.Run(t)
	harness.WantCode(t, e, exit.Failure)
	harness.WantJSON(t, "release", e.Out)
	if !strings.Contains(e.Out, `"audit_error": "cannot write to the audit log`) || !strings.Contains(e.Out, `"exit_code": 1,`) || len(fake.Executed) != 0 {
		t.Errorf("%d executed: %s", len(fake.Executed), e.Out)
	}
}

// keyAndDecision reduces that table to KEY and RELEASE, for goldens that are about the release
// and must not depend on the columns of ls.
func keyAndDecision(stderr string) string {
	const key = 1
	gap := regexp.MustCompile(`  +`)
	lines := strings.Split(stderr, "\n")
	columns := 0
	for i, line := range lines {
		cells := gap.Split(line, -1)
		if cells[len(cells)-1] == "RELEASE" {
			columns = len(cells)
		}
		if len(cells) == columns {
			lines[i] = cells[key] + " ... " + cells[columns-1]
		}
	}
	return strings.Join(lines, "\n")
}
