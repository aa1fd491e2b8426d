package node

import (
	"errors"

	"github.com/redis/go-redis/v9"
)

// ServerError is an error together with the cluster server that it came from. [Explain] omits the address and
// [ServerOf] returns it, so that a caller can show it in place of the node's address.
type ServerError struct {
	// Addr is host:port. It comes from a server and may be anything.
	Addr string
	Err  error
}

// Error puts the server's reply first, since that begins with the error code.
func (e *ServerError) Error() string { return e.Err.Error() + " (" + e.Addr + ")" }

// Unwrap returns what the server said.
func (e *ServerError) Unwrap() error { return e.Err }

// ServerOf returns the address of the cluster server that an error came from, or "" if the error has none.
func ServerOf(err error) string {
	if at, ok := errors.AsType[*ServerError](err); ok {
		return at.Addr
	}
	return ""
}

// serverError adds the server's address to an error. It returns redis.Nil unchanged, since that is no failure.
func serverError(server *Node, err error) error {
	isFailure := err != nil && err != redis.Nil
	if !isFailure || server == nil || ServerOf(err) != "" {
		return err
	}
	return &ServerError{server.addr, err}
}

// routingError is why no server of a cluster could be chosen for a command.
type routingError struct {
	text string
	kind Kind
}

func (e *routingError) Error() string { return e.text }

// ErrSentAround is the error of a command that a cluster's servers keep redirecting to each other, as they do while
// they move the key's slot.
var ErrSentAround error = &routingError{"too many cluster redirects; the key's slot is about to move", NotServing}

var (
	errNoOwner = &routingError{"no cluster node currently serves this key's slot", NotServing}
	// errNoAddress counts as NotServing, a passing state, since the cluster's other servers may just not have learned
	// the server's hostname yet.
	errNoAddress = &routingError{"the cluster does not report a server's address; " +
		"set cluster-announce-hostname on it, or cluster-preferred-endpoint-type to ip", NotServing}
	errOutsideCluster = &routingError{"a cluster node named an address outside the cluster", Unreachable}
)
