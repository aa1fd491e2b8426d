//go:build unix

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// However the demo on the screen ends, no server and no file of it is left.
func TestNothingIsLeftOfTheDemo(t *testing.T) {
	t.Parallel()
	kinds := []lab.Kind{lab.Embedded}
	if _, ok := lab.FindServer(); ok {
		kinds = labtest.Size([]lab.Kind{lab.Process}, []lab.Kind{lab.Embedded, lab.Process})
	}
	signal := func(s syscall.Signal) func(*harness.Terminal) {
		return func(y *harness.Terminal) {
			if err := y.Cmd.Process.Signal(s); err != nil {
				y.T.Error(err)
			}
		}
	}
	for _, c := range []struct {
		name string
		end  func(*harness.Terminal)
		code int
	}{
		{"q", func(y *harness.Terminal) { y.Types("q") }, exit.OK},
		{"ctrl+c", func(y *harness.Terminal) { y.Types("\x03") }, exit.OK},
		{"kill -TERM", signal(syscall.SIGTERM), exit.OK},
		{"kill -HUP", signal(syscall.SIGHUP), exit.OK},
		{"kill -KILL", signal(syscall.SIGKILL), -1},
		{"a crash", signal(syscall.SIGSEGV), 2},
	} {
		for _, kind := range kinds {
			for _, what := range []string{"--mode=replica", "--tour"} {
				if what == "--tour" && c.name != "ctrl+c" && c.name != "kill -KILL" {
					continue
				}
				t.Run(c.name+" "+string(kind)+" "+what, func(t *testing.T) {
					t.Parallel()
					temp := t.TempDir()
					cmd := exec.Command("dlock", "demo", "--kind", string(kind), what)
					cmd.Env = append(os.Environ(), "TMPDIR="+temp, "TERM=xterm", "NO_COLOR=1", "GOTRACEBACK=none")
					y := harness.StartTerminal(t, cmd)
					if what == "--tour" {
						y.Sees("HOLDS tour:order")
						y.Types(strings.Repeat("\x1b[C", 15)) // to step 16, which has a database
					} else {
						y.Sees("worker-")
						y.Types("Fk1")
						y.Sees("FAULT")
					}
					labtest.Eventually(t, "files, without which nothing is tested", func() bool {
						there, _ := filepath.Glob(filepath.Join(temp, "*"))
						return len(there) > 0
					})
					c.end(y)
					if code := y.Code(); code != c.code {
						t.Errorf("exit code %d, want %d", code, c.code)
					}
					labtest.Eventually(t, "nothing to be left", func() bool {
						files, _ := filepath.Glob(filepath.Join(temp, "*"))
						return len(files) == 0 && len(livingIn(temp)) == 0
					})
				})
			}
		}
	}
}

// livingIn lists the processes that work in a folder, where the system tells.
func livingIn(dir string) []string {
	var pids []string
	links, _ := filepath.Glob("/proc/[0-9]*/cwd")
	for _, link := range links {
		if cwd, err := os.Readlink(link); err == nil && strings.HasPrefix(cwd, dir+"/") {
			pids = append(pids, strings.Split(link, "/")[2])
		}
	}
	return pids
}
