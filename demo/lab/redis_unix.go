//go:build unix

package lab

import (
	"context"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
)

type redisServer struct {
	site *site
	port int
}

func (redisServer) name() string        { return string(Process) }
func (redisServer) pace() time.Duration { return 5 * time.Millisecond }

func (r redisServer) commandLine(dir string) ([]string, error) {
	argv := []string{r.site.path,
		"--port", strconv.Itoa(r.port), "--bind", host, "--protected-mode", "yes", "--daemonize", "no",
		"--dir", dir,
		// Acknowledged writes are in the AOF when the process is killed.
		// fsync would only matter if the machine crashed.
		"--save", "", "--appendonly", "yes", "--appendfsync", "no", "--auto-aof-rewrite-percentage", "0",
	}
	return append(argv, r.site.args...), nil
}

func (r redisServer) ready(ctx context.Context, p *process, pid int) (bool, error) {
	got, err := ask(ctx, net.JoinHostPort(host, strconv.Itoa(r.port)), pid)
	// An unsigned server wants a password first, as a rule.
	return got == ours || got == unsigned && p.saysReady(), err
}

// saysReady reports whether the server's log says that it listens.
func (p *process) saysReady() bool {
	text, err := os.ReadFile(p.log())
	return err == nil && strings.Contains(string(text), "eady to accept connections")
}
