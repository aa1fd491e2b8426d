//go:build unix

package noquery

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/creack/pty"

	"dlock/demo/lab/labtest"
	"dlock/ui/internal/ptytest"
)

// buildAs builds testdata/main.go with a copy of this package, in a module of that path.
func buildAs(t *testing.T, module string) string {
	t.Helper()
	dir := t.TempDir()
	rename := strings.NewReplacer("module dlock", "module "+module, `"dlock/`, `"`+module+"/")
	for from, to := range map[string]string{
		"../../../../go.mod": "go.mod",
		"../../../../go.sum": "go.sum",
		"testdata/main.go":   "ui/tui/main.go",
		"noquery.go":         "ui/tui/internal/noquery/noquery.go",
		"early/early.go":     "ui/tui/internal/noquery/early/early.go",
	} {
		source, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		to = filepath.Join(dir, to)
		if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(to, []byte(rename.Replace(string(source))), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", "program", "./ui/tui")
	build.Dir, build.Env = dir, append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return filepath.Join(dir, "program")
}

// The paths sort before bubbletea, after bubbletea, and after all other libraries.
func TestNothingIsAskedUnderAHostedPath(t *testing.T) {
	for _, module := range labtest.Sample(3, []string{"dlock", "github.com/owner/dlock", "tools.example/owner/dlock"}) {
		program := buildAs(t, module)
		for env, want := range map[string]string{
			"TERM=xterm-256color": `"xterm-256color" true ANSI256 ANSI256`,
			"TERM=xterm-kitty":    `"xterm-kitty" true TrueColor TrueColor`,
			"TERM=linux":          `"linux" true ANSI ANSI`,
			"TERM=dumb":           `"dumb" true Ascii Ascii`,
			"TERM=":               `"" true Ascii Ascii`,
			"LANG=C":              `"" false Ascii Ascii`,
		} {
			run := exec.CommandContext(t.Context(), program)
			run.Env = []string{env}
			terminal, err := pty.Start(run)
			if err != nil {
				t.Fatal(err)
			}
			got, err := io.ReadAll(ptytest.Output(terminal))
			err = errors.Join(err, run.Wait())
			terminal.Close()
			want += " dark=true\r\n"
			if err != nil || string(got) != want {
				t.Fatalf("%s with %s: the terminal got %q (%v), want %q", module, env, got, err, want)
			}
		}
	}
}
