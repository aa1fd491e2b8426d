package labtest

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/lockcore/locktest/port"
)

// BestKind is redis-server where it can run, and otherwise an embedded node.
// Where [RequireRedis] is set it is always redis-server, so that [Start] fails if that is missing.
//
// It is only for a test that checks the same on both kinds. An embedded node has no MONITOR, ACL, CONFIG or
// replication, and its idle times differ, so a test that relies on them could pass there without checking anything.
func BestKind() lab.Kind {
	_, isInstalled := lab.FindServer()
	canRun := isInstalled && runtime.GOOS != "windows"
	if canRun || os.Getenv(RequireRedis) == "1" {
		return lab.Process
	}
	return lab.Embedded
}

// StartServer starts a redis-server on an address of this machine where no lab
// puts one, such as 127.0.0.2, on the port of a node that the test has. It ends
// with the test. The arguments are for redis-server. The test is skipped where the
// machine has no such address.
func StartServer(t testing.TB, addr string, args ...string) {
	t.Helper()
	NeedServer(t)
	free, err := net.Listen("tcp", addr)
	if err != nil {
		t.Skipf("nothing can listen on %s here: %v", addr, err)
	}
	port.CloseListener(free)
	host, number, _ := net.SplitHostPort(addr)
	runServer(t, append([]string{"--bind", host, "--port", number, "--dir", t.TempDir(), "--save", ""}, args...)...)
	c := ClientAt(t, addr)
	Eventually(t, "the server on "+addr+" to answer", func() bool {
		var reply redis.Error // usually NOAUTH
		err := c.Ping(t.Context()).Err()
		return err == nil || errors.As(err, &reply)
	})
}

// runServer runs redis-server until the test is over.
func runServer(t testing.TB, args ...string) {
	t.Helper()
	path, _ := lab.FindServer()
	cmd := exec.Command(path, args...)
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
}
