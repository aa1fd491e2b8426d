package evidence

import "errors"

// Failure is the error of a request to a server.
type Failure struct {
	Cause Cause
	// Text is the server's or the network's error message, with secrets removed.
	Text string
	// Unsent is set if the request certainly did not reach the server.
	Unsent bool
	// Unconnected is set if the failure is known to precede an established connection, including its TLS handshake.
	Unconnected bool
	// InTunnel is set if a tunnel to the server could not be opened.
	InTunnel bool
	// RejectsLogin is set if the server wants another user or password.
	RejectsLogin bool
	// Connect is set only for Redis.
	Connect ConnectFailure
}

// ConnectFailure says at which stage a connection has failed, and how.
type ConnectFailure uint8

// The failures to connect, by stage: the dial or its tunnel, the TLS handshake, and the first reply.
// Recordings store these numbers, so a new one goes last.
const (
	ConnectOther ConnectFailure = iota // also for a failure on an established connection
	ConnectUnknownHost
	ConnectRefused
	ConnectNoResponse
	ConnectTunnel
	ConnectNoTLS
	ConnectUntrusted
	ConnectWrongName
	ConnectClientCertificate // the server has rejected the handshake, as it does for lack of a client certificate
	ConnectClosed
)

// Cause is a kind of [Failure].
type Cause uint8

const (
	Unreachable Cause = iota
	TimedOut
	NotServing // reachable, but not serving requests at present
	Denied     // the user lacks permission
	OtherCause
)

func (f *Failure) Error() string { return f.Text }

// FailureOf returns the [Failure] in err. Any other error is classified as Unreachable.
func FailureOf(err error) *Failure {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f
	}
	return &Failure{Text: err.Error()}
}
