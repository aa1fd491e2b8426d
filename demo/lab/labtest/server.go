package labtest

import (
	"errors"
	"net"
	"os/exec"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/lockcore/locktest/port"
)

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
