package node

import (
	"errors"
	"io"
	"runtime"
	"slices"
	"syscall"
)

// errnos has the numbers by which an operating system reports a failed connection.
type errnos struct{ refused, closed, noRoute []syscall.Errno }

var systemErrnos = errnosOf(runtime.GOOS)

func errnosOf(system string) errnos {
	if system != "windows" {
		return errnos{
			refused: []syscall.Errno{syscall.ECONNREFUSED},
			closed:  []syscall.Errno{syscall.ECONNRESET, syscall.EPIPE},
			noRoute: []syscall.Errno{syscall.EHOSTUNREACH, syscall.ENETUNREACH},
		}
	}
	// On Windows the constants above are placeholders that no call returns (golang/go#45621).
	const (
		errorNetnameDeleted = 64
		errorBrokenPipe     = 109
		errorNoData         = 232 // the pipe is being closed
		wsaENetUnreach      = 10051
		wsaEConnAborted     = 10053
		wsaEConnReset       = 10054
		wsaEConnRefused     = 10061
		wsaEHostUnreach     = 10065
	)
	return errnos{
		refused: []syscall.Errno{wsaEConnRefused},
		closed:  []syscall.Errno{wsaEConnReset, wsaEConnAborted, errorNetnameDeleted, errorBrokenPipe, errorNoData},
		noRoute: []syscall.Errno{wsaEHostUnreach, wsaENetUnreach},
	}
}

func hasErrno(err error, numbers []syscall.Errno) bool {
	return slices.ContainsFunc(numbers, func(n syscall.Errno) bool { return errors.Is(err, n) })
}

// explain returns a short text for a user, such as "connection refused", or "" if err is neither an EOF nor one of the
// error numbers in e.
func (e errnos) explain(err error) string {
	switch {
	case hasErrno(err, e.refused):
		return "connection refused"
	case hasErrno(err, e.closed), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "connection closed by the server"
	case hasErrno(err, e.noRoute):
		return "no route to host"
	}
	return ""
}

// ClosedByPeer reports whether a read or a write has failed because the other end has closed the socket or pipe.
func ClosedByPeer(err error) bool {
	return errors.Is(err, io.EOF) || hasErrno(err, systemErrnos.closed)
}

// RefusedByPeer reports whether a dial has failed because nothing listens at the address.
func RefusedByPeer(err error) bool { return hasErrno(err, systemErrnos.refused) }
