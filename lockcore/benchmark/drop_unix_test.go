//go:build unix

package benchmark

import (
	"net"
	"syscall"
)

// shrinkBacklog has a listener queue as few connections as the system allows.
func shrinkBacklog(l *net.TCPListener) error {
	socket, err := l.SyscallConn()
	if err != nil {
		return err
	}
	var listenErr error
	if err := socket.Control(func(fd uintptr) { listenErr = syscall.Listen(int(fd), 0) }); err != nil {
		return err
	}
	return listenErr
}
