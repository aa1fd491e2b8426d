//go:build unix

package lab

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"dlock/lockcore/oneline"
)

// postgres is a server with a child for each connection. Each child leads a process group
// of its own, so a signal to the server's group does not reach the children.
type postgres struct {
	*process
	*ensemble
	halted []int // the children, while the server is paused
}

// nobody is the UID that runs PostgreSQL when dlock runs as root, which PostgreSQL rejects.
const nobody = 65534

func (s *site) newPostgres(name string, e *ensemble) server {
	p := &postgres{process: &process{site: s, dir: filepath.Join(s.guard.dir, name)}, ensemble: e}
	p.program = p
	if os.Geteuid() == 0 {
		p.user = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return p
}

func (*postgres) name() string        { return "PostgreSQL" }
func (*postgres) pace() time.Duration { return 20 * time.Millisecond }

// postgresScript creates the database at the first start. There is a password because
// any client that logs in can run programs as this user.
const postgresScript = `export LC_ALL=C
[ -f data/PG_VERSION ] || "$0" -D data -U dlock -A scram-sha-256 --pwfile password -E UTF8 --no-sync || exit
exec "$@"`

func (p *postgres) commandLine(dir string) ([]string, error) {
	data := filepath.Join(dir, "data")
	password := filepath.Join(dir, "password")
	err := oneline.Join(os.MkdirAll(data, 0o700), os.WriteFile(password, []byte(p.password), 0o600))
	if err == nil && p.user != nil {
		err = oneline.Join(
			os.Chown(data, nobody, nobody),
			os.Chown(password, nobody, nobody),
			os.Chmod(dir, 0o711),
			os.Chmod(filepath.Dir(dir), 0o711),
		)
	}

	return slices.Concat([]string{"/bin/sh", "-c", postgresScript}, p.command, []string{
		"-D", "data", "-h", host, "-p", strconv.Itoa(p.nodes[0].port.Number),
		"--unix_socket_directories=", "--fsync=off",
		"--max_connections=450", "--shared_buffers=16MB", "--dynamic_shared_memory_type=mmap",
		"--log_min_messages=fatal",
	}, p.args), err
}

// ready reads the file that pg_ctl goes by.
func (p *postgres) ready(_ context.Context, _ *process, pid int) (bool, error) {
	text, _ := os.ReadFile(filepath.Join(p.dir, "data", "postmaster.pid")) // missing at first
	words := strings.Fields(string(text))
	return len(words) > 0 && words[0] == strconv.Itoa(pid) && words[len(words)-1] == "ready", nil
}

// kill is PostgreSQL's own crash, SIGQUIT: nothing is saved. After SIGKILL the children
// would serve on for a while, and shared memory would stay behind.
func (p *postgres) kill() error {
	if c, _ := p.running(); c != nil && c.signal(syscall.SIGQUIT) == nil && p.resume() == nil {
		select {
		case <-c.over:
		case <-time.After(signalLimit):
		}
	}
	return p.process.kill()
}

func (p *postgres) pause() error {
	if err := p.process.pause(); err != nil {
		return err
	}
	children, err := childrenOf(p.pid())
	for _, pid := range children {
		if err = p.site.guard.watch(pid); err != nil {
			break
		}
		p.halted = append(p.halted, pid)
		_ = syscall.Kill(pid, syscall.SIGSTOP) // fails for a child that has just ended
	}
	if err != nil {
		return oneline.Join(err, p.resume())
	}
	return nil
}

func (p *postgres) resume() error {
	for _, pid := range p.halted {
		_ = syscall.Kill(pid, syscall.SIGCONT)
		p.site.guard.forget(pid)
	}
	p.halted = nil
	return p.process.resume()
}

func childrenOf(parent int) (children []int, err error) {
	if parent == 0 {
		return nil, errEnded
	}
	list, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", parent))
	if err != nil {
		if list, err = exec.Command("pgrep", "-P", strconv.Itoa(parent)).Output(); err != nil {
			return nil, fmt.Errorf("cannot list the server's processes with pgrep: %w", err)
		}
	}
	for word := range strings.FieldsSeq(string(list)) {
		if pid, _ := strconv.Atoi(word); pid > 1 {
			children = append(children, pid)
		}
	}
	return children, nil
}
