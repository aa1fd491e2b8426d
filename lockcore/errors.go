package lockcore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
	"dlock/lockcore/oneline"
)

// The kinds of failure, for errors.Is. What is returned carries more: see
// NotAcquiredError, NoQuorumError, LostError and NotReleasedError.
var (
	// ErrNotAcquired: somebody else holds the lock.
	ErrNotAcquired = errors.New("lock not acquired")
	// ErrNoQuorum: too few nodes answered to decide.
	ErrNoQuorum = errors.New("no quorum")
	// ErrExpiredDuringAcquire: a quorum granted the lock, but so late that
	// nothing of its validity was left, or WithReplicas found it gone. It was given back.
	ErrExpiredDuringAcquire = errors.New("lock expired while it was being acquired")
	// ErrLost: the lock is not ours any more.
	ErrLost = errors.New("lock lost")
	// ErrReleased: the lock was released by its holder. It is the cause of
	// a lock's context after Release.
	ErrReleased = errors.New("lock released")
	// ErrNotReleased: so many nodes could not be reached that the lock
	// stays taken until its TTL ends.
	ErrNotReleased = errors.New("lock not released")
	// ErrNotKept: too few nodes confirmed the time of WithMinHold, so the lock
	// may end with its TTL. The lock was held until its release.
	ErrNotKept = errors.New("lock not kept")
	// ErrClosed: the Locker was closed.
	ErrClosed = errors.New("locker closed")
)

// NotAcquiredError tells who holds a lock that was asked for.
type NotAcquiredError struct {
	Resource string
	// Holder is the value found under the key: a Token's text, or anything
	// at all if a foreign client holds the lock; of a long value its first 4096
	// bytes. Raw bytes from Redis.
	Holder string
	// Owner is the owner part of Holder, "" when Holder is not ours.
	Owner string
	// Remaining is how long the holder's lease still ran when it was last
	// seen; negative when it has no expiry.
	Remaining time.Duration
	// Votes is how many nodes were ours when the last attempt failed, Need
	// the quorum, Of all nodes.
	Votes, Need, Of int
	// Type is the Redis type of the key if that is no string and so no lock of this
	// kind, such as "list"; else "". Raw bytes from Redis.
	Type string

	waited  time.Duration // the wait limit that ended the acquisition, or 0
	ownLock bool          // the holder is of the Locker that waited
}

func (e *NotAcquiredError) Error() string {
	text := e.holderText()
	if e.ownLock { // a Locker cannot tell a nested call from a concurrent one
		text += "; the holder is another call on this Locker (locks are not reentrant)"
	}
	return text + waitLimitText(e.waited)
}

// waitLimitText tells the wait limit from the deadline of a context, which does not extend it.
func waitLimitText(limit time.Duration) string {
	if limit == 0 {
		return ""
	}
	return fmt.Sprintf("; gave up at the wait limit of %v", limit.Round(time.Millisecond))
}

func (e *NotAcquiredError) holderText() string {
	who := "another client"
	if e.Owner != "" {
		who = e.Owner
	}
	left := fmt.Sprintf("for at most %v more if not renewed", e.Remaining.Round(time.Millisecond))
	if e.Remaining < 0 {
		left = "with no TTL"
	}
	if e.Owner == DoubtOwner {
		return fmt.Sprintf("%v: %q is in doubt since a restart, because one of several earlier holders may still have it, %s", ErrNotAcquired, e.Resource, left)
	}
	if e.Type != "" {
		return fmt.Sprintf("%v: the key for %q has type %q and may be another library's lock or data, %s", ErrNotAcquired, e.Resource, e.Type, left)
	}
	return fmt.Sprintf("%v: %q is held by %s, %s", ErrNotAcquired, e.Resource, who, left)
}

// Unwrap makes errors.Is(err, ErrNotAcquired) true.
func (e *NotAcquiredError) Unwrap() error { return ErrNotAcquired }

// expiredError is the detail of ErrExpiredDuringAcquire.
type expiredError struct {
	resource  string
	ttl, took time.Duration
}

func (e *expiredError) Error() string {
	return fmt.Sprintf("%v: %q: acquiring it took %v of a %v TTL",
		ErrExpiredDuringAcquire, e.resource, e.took.Round(time.Millisecond), e.ttl)
}

func (e *expiredError) Unwrap() error { return ErrExpiredDuringAcquire }

// QuarantineError is why a node that answers does not vote: it has lost its
// data or may have, so that it could have granted locks it does not know of. It
// stays out until they are over: for about DefaultTTL, or for as long as a longer
// lock may last that cannot be copied to it, and until enough other nodes reply.
// A single server stays out for the longest TTL in use, at most 30 s. A primary of a
// cluster stays out until it has run for 30 s.
type QuarantineError struct {
	// Left is how long it stays out; 0 if that has only just been found, and 1 ms if it
	// only waits for a client that reaches enough other nodes.
	Left time.Duration
	// Obstacle is why a long quarantine cannot be shortened, or nil if none is known.
	Obstacle *Obstacle
	// JustStarted says that the server may be new: the lock's primary in a cluster has run for less
	// than 30 s, or an empty single server for about 2 s at most.
	JustStarted bool

	witnessed bool // see Marker.Witnessed
	alone     bool // the node is a single server, or a cluster
	unused    bool // the single server has no marker yet, see markingPause
}

func (e *QuarantineError) Error() string {
	text := "in quarantine"
	switch {
	case e.Left == admissionDue && !e.witnessed && !e.alone:
		text += " until enough other nodes reply"
	case e.Left > 0:
		text += fmt.Sprintf(" for %v", max(time.Second, e.Left.Round(time.Second)))
	}
	if e.JustStarted {
		return text + ", because the lock's server has just started and may have lost locks"
	}
	if e.unused {
		return text + ", because it shows no earlier use of the lock prefix and may have lost locks"
	}
	if e.alone {
		return text + ", because it restarted or failed over and may have lost locks"
	}
	// The marker does not record the cause, and a new node looks like one that lost its data.
	text += ", because it restarted or was found empty and may have lost locks"
	if e.Obstacle != nil {
		text += ", and that cannot be shortened: " + e.Obstacle.Error()
	} else if e.Left > leaseRecoveryWait+DefaultTTL {
		text += ", or less once a client has scanned the other nodes for them"
	}
	return text
}

// NodeError is one node's part in a failure.
type NodeError struct {
	Node string // its name
	Err  error  // a *QuarantineError, or what package node's Classify tells apart
}

func (e NodeError) Error() string {
	var q *QuarantineError
	if errors.As(e.Err, &q) {
		return e.Node + ": " + q.Error()
	}
	name := e.Node
	if server := node.ServerOf(e.Err); server != "" {
		name += " (" + server + ")"
	}
	return name + ": " + oneline.Text(node.Explain(e.Err))
}

// Unwrap returns the node's own error.
func (e NodeError) Unwrap() error { return e.Err }

// NoQuorumError tells why too few nodes voted.
type NoQuorumError struct {
	Resource string
	// Need is the quorum, Reached the nodes that answered and may vote, Of all nodes.
	Need, Reached, Of int
	// Nodes has the reason of each other node. After a renewal it also lists those that lack the lock.
	Nodes []NodeError

	waited time.Duration // the wait limit that ended the acquisition, or 0
}

// Answered counts the nodes that answered: Reached, and those in quarantine.
func (e *NoQuorumError) Answered() int {
	answered := e.Reached
	for _, n := range e.Nodes {
		var q *QuarantineError
		if errors.As(n.Err, &q) {
			answered++
		}
	}
	return answered
}

// LacksWitnesses reports whether a quarantine cannot end until more nodes reply: a node is
// admitted only if all other nodes reply, or more than Of-Need voting ones.
func (e *NoQuorumError) LacksWitnesses() bool {
	down, quarantined, begun := 0, 0, false
	for _, n := range e.Nodes {
		if q, ok := errors.AsType[*QuarantineError](n.Err); ok {
			if q.witnessed {
				continue // it is about to vote
			}
			quarantined++
			begun = begun || q.Left > 0 // without a marker it may be the first node of a new deployment
		} else if kind := node.Classify(n.Err); kind == node.Unreachable || kind == node.TimedOut || kind == node.Unauthorized {
			down++
		}
	}
	return begun && down > 0 && down+quarantined >= e.Need
}

func lacksWitnesses(err error) bool {
	few, ok := errors.AsType[*NoQuorumError](err)
	return ok && few.LacksWitnesses()
}

// ShowsOtherNodeList reports whether Nodes show a holder whose client has another node list. The
// acquisition then fails however many nodes reply, so their count would mislead.
func (e *NoQuorumError) ShowsOtherNodeList() bool {
	return len(e.Nodes) > 0 && errors.As(e.Nodes[0].Err, new(listMismatch))
}

func (e *NoQuorumError) Error() string {
	if e.ShowsOtherNodeList() {
		return fmt.Sprintf("cannot acquire %q (%s)", e.Resource, joinNodes(e.Nodes))
	}
	if countDenied(e.Nodes) > e.Of-e.Need { // no reply of another node could help
		return fmt.Sprintf("permission denied for %q (%s)", e.Resource, joinNodes(e.Nodes))
	}
	got := fmt.Sprintf("reached %d", e.Reached)
	if n := e.Answered(); n > e.Reached {
		got = fmt.Sprintf("%d replied, %d can vote", n, e.Reached)
	}
	return fmt.Sprintf("%v for %q: needs %d of %d nodes, %s (%s)%s",
		ErrNoQuorum, e.Resource, e.Need, e.Of, got, joinNodes(e.Nodes), waitLimitText(e.waited))
}

// Unwrap makes errors.Is work for ErrNoQuorum and for each node's error, of which
// one that did not answer in time is node.ErrTimeout and not
// context.DeadlineExceeded: that is the caller's own.
func (e *NoQuorumError) Unwrap() []error { return wrapNodes(ErrNoQuorum, e.Nodes) }

// interruptedError is a request whose context ended before a quorum had replied.
type interruptedError struct {
	request     string // "renewal", "acquisition" or "read"
	unconfirmed *NoQuorumError
	end, cause  error // of the context
}

func interrupted(ctx context.Context, request string, unconfirmed *NoQuorumError) error {
	return &interruptedError{request, unconfirmed, ctx.Err(), context.Cause(ctx)}
}

// isCanceled is true for an error that says nothing about the nodes.
func (e *interruptedError) isCanceled() bool { return errors.Is(e.end, context.Canceled) }

func (e *interruptedError) Error() string {
	cause := oneline.Text(e.cause.Error())
	if e.isCanceled() {
		return fmt.Sprintf("%s of %q not confirmed: %s", e.request, e.unconfirmed.Resource, cause)
	}
	return oneline.Text(e.unconfirmed.Error()) + "; " + cause
}

// observedError is the error of an acquisition for observers, which must not count a cancellation as an outage.
func observedError(err error) error {
	e, ok := errors.AsType[*interruptedError](err)
	if ok && e.isCanceled() {
		return e.cause
	}
	return err
}

func (e *interruptedError) Unwrap() []error { return []error{e.unconfirmed, e.cause, e.end} }

// LossReason says why a lock was lost.
type LossReason string

// The reasons.
const (
	// LossExpired: its validity ended by our clock before a renewal
	// succeeded.
	LossExpired LossReason = "its validity ended before it could be renewed"
	// LossGone: too many nodes no longer store it; somebody released it by
	// force, or nodes lost their data.
	LossGone LossReason = "it is gone from too many nodes"
	// LossTaken: somebody else holds it.
	LossTaken LossReason = "somebody else holds it"
	// LossSuspended: its validity ended while the machine was suspended for
	// more than a second, or its clock was set forward by that much: the wall
	// clock saw that time pass and the monotonic clock did not.
	LossSuspended LossReason = "the machine was suspended or its clock was set"
	// LossClosed: its Locker was closed.
	LossClosed LossReason = "its locker was closed"
	// LossMaxHold: it was held for as long as WithMaxHold allows.
	LossMaxHold LossReason = "it was held for the maximum time"
)

// Text is the reason as messages show it. Programs compare the constants, whose values stay.
func (r LossReason) Text() string {
	switch r {
	case LossExpired:
		return "it expired before it could be renewed"
	case LossGone:
		return "it is no longer held on a quorum of nodes"
	case LossTaken:
		return "another client holds it"
	case LossSuspended:
		return "the machine was suspended or its clock was changed"
	case LossMaxHold:
		return "it reached the maximum hold time"
	}
	return string(r)
}

// LostError is the cause of a lost lock's context.
type LostError struct {
	Resource string
	Reason   LossReason
	// Holder is the value found in its place, for LossTaken. Raw bytes.
	Holder string
	// At is when that was noticed, by our clock.
	At time.Time
	// Nodes are the reasons why renewals failed, if they did, or the node that shows a holder with another node list.
	Nodes []NodeError
}

func (e *LostError) Error() string {
	msg := fmt.Sprintf("%v: %q: %s", ErrLost, e.Resource, e.Reason.Text())
	if t, ok := ParseToken(e.Holder); ok {
		msg += " (" + t.Owner + ")"
	}
	if len(e.Nodes) > 0 {
		msg += " (" + joinNodes(e.Nodes) + ")"
	}
	return msg
}

// Unwrap makes errors.Is work for ErrLost and for each node's error.
func (e *LostError) Unwrap() []error { return wrapNodes(ErrLost, e.Nodes) }

// NotReleasedError tells that a release reached too few nodes. The lock counts
// as ended all the same, and those nodes are tried again in the background.
type NotReleasedError struct {
	Resource string
	// Within is how long the nodes that were not reached may still keep
	// the lock from others.
	Within time.Duration
	// Nodes has the reason of each of them.
	Nodes []NodeError
}

func (e *NotReleasedError) Error() string {
	return fmt.Sprintf("%v: %q remains locked for at most %v more (%s)",
		ErrNotReleased, e.Resource, e.Within.Round(time.Millisecond), joinNodes(e.Nodes))
}

// Unwrap makes errors.Is work for ErrNotReleased and for each node's error.
func (e *NotReleasedError) Unwrap() []error { return wrapNodes(ErrNotReleased, e.Nodes) }

func joinNodes(nodes []NodeError) string {
	parts := make([]string, len(nodes))
	for i, n := range nodes {
		parts[i] = n.Error()
	}
	if countDenied(nodes) > 0 {
		parts = append(parts, "dlock doctor --acl lock prints the required permissions")
	}
	return strings.Join(parts, "; ")
}

func wrapNodes(kind error, nodes []NodeError) []error {
	errs := []error{kind}
	for _, n := range nodes {
		errs = append(errs, maskedTimeout{n.Err})
	}
	return errs
}

// maskedTimeout wraps one node's error within the error of a whole request. A node's
// timeout, from a context or a socket, matches context.DeadlineExceeded, which callers
// take for their own deadline. So the wrapper matches node.ErrTimeout instead, and
// otherwise whatever the node's error matches. It has no Unwrap, which would let
// errors.Is bypass the mask.
type maskedTimeout struct{ err error }

func (e maskedTimeout) Error() string { return e.err.Error() }

// Is is for errors.Is.
func (e maskedTimeout) Is(target error) bool {
	switch target {
	case context.DeadlineExceeded, context.Canceled:
		return false
	case node.ErrTimeout:
		return node.Classify(e.err) == node.TimedOut
	}
	return errors.Is(e.err, target)
}

// As is for errors.As.
func (e maskedTimeout) As(target any) bool { return errors.As(e.err, target) }

// joined adds why an acquisition was ended to why it had not succeeded, if
// anything is known of that.
func joined(reason, end error) error {
	if reason == nil || errors.Is(reason, end) {
		return end
	}
	return oneline.Join(reason, end)
}

// isClientClosed reports whether a request failed because this program closed the node's
// client. That is permanent.
func isClientClosed(err error) bool { return errors.Is(err, redis.ErrClosed) }

// isTransient reports whether the same request may succeed if it is retried.
func isTransient(err error) bool { return node.Classify(err).Transient() && !isClientClosed(err) }

// mayPass reports whether an error is transient, or that of a primary which a failover has
// made a replica. Its connection is dropped, and the next one may reach the new primary.
func mayPass(err error) bool { return isTransient(err) || node.Classify(err) == node.Replica }
