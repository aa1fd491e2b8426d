package node

import (
	"net"
	"os"
	"syscall"
	"testing"
)

func TestConnectionErrorsOfEachSystem(t *testing.T) {
	const refused, closed, noRoute = "connection refused", "connection closed by the server", "no route to host"
	for system, cases := range map[string]map[syscall.Errno]string{
		"linux":   {syscall.ECONNREFUSED: refused, syscall.ECONNRESET: closed, syscall.EHOSTUNREACH: noRoute, 109: ""},
		"windows": {10061: refused, 10054: closed, 10053: closed, 109: closed, 232: closed, 10065: noRoute, 10013: ""},
	} {
		for number, want := range cases {
			err := &StageError{Dial, &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", number)}}
			if got := errnosOf(system).explain(err); got != want {
				t.Errorf("error %d on %s: got %q, want %q", number, system, got, want)
			}
		}
	}
}
