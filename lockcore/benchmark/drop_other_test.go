//go:build !unix

package benchmark

import (
	"errors"
	"net"
)

func shrinkBacklog(*net.TCPListener) error { return errors.ErrUnsupported }
