package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// The line before a release is in the file by the time something is sent, and
// without it nothing is.
func TestIntentIsRecordedFirst(t *testing.T) {
	state := t.TempDir()
	fake := &harness.FakeInspector{Snapshot: picture(1, []inspect.Lock{lockOf("lock:a", never, "t")})}
	var before string
	fake.OnExecute = func(inspect.Plan) inspect.Result {
		raw, err := os.ReadFile(filepath.Join(state, "dlock", "audit.jsonl"))
		if err != nil {
			t.Error(err)
		}
		before = string(raw)
		return inspect.Result{Outcome: inspect.OutReleased, Freed: true}
	}
	harness.Invocation{Args: []string{"release", "lock:a", "--token", "t", "--yes"}, Env: []string{"XDG_STATE_HOME=" + state}, Fake: fake}.Run(t)
	var rec struct{ Outcome, Attempt, Key string }
	if err := json.Unmarshal([]byte(before), &rec); err != nil || rec.Outcome != "sending" || rec.Attempt == "" || rec.Key != "lock:a" {
		t.Errorf("%v: %s", err, before)
	}
}

// A full disk cuts a line off. What is written when there is room again can be
// read all the same.
func TestRecordAfterATornLine(t *testing.T) {
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	const cut = `{"schema":1,"at":"2026-`
	if err := os.WriteFile(file, []byte(clitest.AuditLine+cut), 0o600); err != nil {
		t.Fatal(err)
	}
	fake := &harness.FakeInspector{Snapshot: picture(1, []inspect.Lock{lockOf("lock:a", never, "t")})}
	harness.WantCode(t, harness.Invocation{Args: []string{"release", "lock:a", "--token", "t", "--yes", "--audit", file}, Fake: fake}.Run(t), exit.OK)
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(string(raw), "\n")
	if len(lines) != 5 || lines[1] != cut+`","torn":true}` || lines[4] != "" {
		t.Fatalf("%q", lines)
	}
	for _, line := range lines[1:4] {
		if !json.Valid([]byte(line)) {
			t.Errorf("not a record: %s", line)
		}
	}
}

func TestModeOfTheAuditFile(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no modes")
	}
	for _, c := range []struct {
		name  string
		named bool // by --audit
		mode  os.FileMode
		want  os.FileMode
		said  string
	}{
		{"the usual one", false, 0o644, 0o600, ""},
		{"the usual one, as it should be", false, 0o600, 0o600, ""},
		{"named, read by all", true, 0o644, 0o644, "other users can read or write the audit log; restrict it (chmod 600)"},
		{"named, read by a group", true, 0o640, 0o640, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			state := t.TempDir()
			file := filepath.Join(state, "dlock", "audit.jsonl")
			if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, []byte(clitest.AuditLine), c.mode); err != nil {
				t.Fatal(err)
			}
			if err := os.Chmod(file, c.mode); err != nil { // whatever the umask is
				t.Fatal(err)
			}
			args := []string{"release", "lock:a", "--token", tokenA}
			if c.named {
				args = append(args, "--audit", file)
			}
			e := harness.Invocation{Args: args, Env: []string{"XDG_STATE_HOME=" + state}, Fake: &harness.FakeInspector{Snapshot: picture(1, []inspect.Lock{lockOf("lock:a", never, tokenA)})}}.Run(t)
			harness.WantCode(t, e, exit.OK)
			info, err := os.Stat(file)
			if err != nil || info.Mode().Perm() != c.want || !strings.Contains(e.Err, c.said) || (e.Err == "") != (c.said == "") {
				t.Errorf("%v %v, stderr %q", info.Mode(), err, e.Err)
			}
			if raw, _ := os.ReadFile(file); strings.Count(string(raw), "\n") != 3 {
				t.Errorf("the file was not appended to: %s", raw)
			}
		})
	}
}

// What is no file is refused at once: no release waits for a reader.
func TestAuditFileThatIsNone(t *testing.T) {
	dir := t.TempDir()
	names := []string{dir}
	if fifo := filepath.Join(dir, "fifo"); makePipe(fifo) == nil {
		names = append(names, fifo)
		// Also if somebody reads it.
		read := filepath.Join(dir, "read")
		if err := makePipe(read); err != nil {
			t.Fatal(err)
		}
		f, err := os.OpenFile(read, os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		names = append(names, read)
	}
	for _, name := range names {
		fake := &harness.FakeInspector{}
		e := harness.Invocation{Args: []string{"release", "lock:a", "--token", "t", "--audit", name}, Fake: fake}.Run(t)
		harness.WantCode(t, e, exit.Failure)
		harness.WantSentence(t, e, "nothing was released", "not a file", "--audit none")
		if len(fake.Executed) != 0 || len(e.ReadOnly) != 0 {
			t.Errorf("%s: it went to the nodes", name)
		}
	}
}
