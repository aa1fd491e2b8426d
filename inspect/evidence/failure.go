package evidence

import "errors"

// Failure is why a server did not do what it was asked.
type Failure struct {
	Cause Cause
	// Text is the server's or the network's word, without secrets.
	Text string
	// Unsent says that the request did not reach the server for certain.
	Unsent bool
}

// Cause is a kind of [Failure].
type Cause uint8

// The causes.
const (
	Unreachable Cause = iota
	TimedOut
	NotServing // the server is there and does not serve at present
	Denied     // the server does not let this user
	OtherCause
)

func (f *Failure) Error() string { return f.Text }

// FailureOf takes an error that is no [Failure] for a server that cannot be reached.
func FailureOf(err error) *Failure {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f
	}
	return &Failure{Text: err.Error()}
}
