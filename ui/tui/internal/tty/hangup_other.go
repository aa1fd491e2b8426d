//go:build !unix

package tty

import (
	"context"
	"io"
)

// AwaitHangup reports false at once. Windows notifies every process of a console that is closed,
// and Go delivers that as SIGTERM.
func AwaitHangup(context.Context, io.Reader) bool { return false }

// IsClosed reports false, for the same reason.
func IsClosed(io.Reader) bool { return false }
