package poll

import (
	"math/rand/v2"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// failed updates a member's status after a failed request, and schedules the retry.
func (in *inspection) failed(m *member, f *evidence.Failure, now time.Time) {
	m.failures++
	m.status.NextTry = now.Add(in.retryPause(m, f))
	// Clear the measurements from before the failure, or a snapshot would show them as current.
	m.status.RTT = evidence.Maybe[time.Duration]{}
	m.status.ReplicaLag = evidence.Maybe[time.Duration]{}
	m.status.Commands = 0
	m.status.LookTime = 0
	if m.eager {
		m.status.NextTry = now
	}
	m.interrupted = true
	m.eager = false
	m.refusal = ""
	state := judge.NodeDown
	switch f.Cause {
	case evidence.NotServing:
		m.refusal = f.Text
		if isBusyReply(f.Text) {
			state = judge.NodeDenied
		}
	case evidence.Denied:
		state = judge.NodeDenied
	}
	in.setState(m, state, f.Text, now)
	m.status.RepliesLate = f.Cause == evidence.TimedOut && !f.Unconnected
	m.status.RejectsLogin = f.RejectsLogin
	m.status.Connect = f.Connect
}

const (
	// reconnectPause is shorter than the default interval, so that a node which is back is found by the next poll.
	reconnectPause = 500 * time.Millisecond
	// overloadPause is the longest pause before retrying a server whose reply has timed out. Each attempt then takes
	// the timeout plus this pause, so an overloaded server gets less than a third of its usual polls.
	overloadPause = 1500 * time.Millisecond
)

// retryPause returns how long to wait before a failed node is tried again. Connecting to a Redis that is down costs
// it nothing, so that pause is short and constant. The pause grows where attempts do harm: rejected logins fill a
// log, a tunnel logs in again each time, and MySQL blocks a host after many broken connections.
func (in *inspection) retryPause(m *member, f *evidence.Failure) time.Duration {
	backoff := store.Backoff(m.failures, rand.Float64())
	isLoading := f.Cause == evidence.NotServing && !isBusyReply(f.Text)
	switch {
	case in.layout.Store != dialect.Redis || f.InTunnel:
		return backoff
	case f.Cause == evidence.TimedOut && !f.Unconnected:
		return min(backoff, overloadPause)
	case f.Cause == evidence.TimedOut, f.Cause == evidence.Unreachable, isLoading:
		return reconnectPause
	}
	return backoff
}

// isBusyReply reports whether an error reply comes from a server that is running with its data: it is in a long
// script, or has no connection left. A server that is loading counts as down.
func isBusyReply(reply string) bool {
	return strings.Contains(reply, "BUSY ") || strings.Contains(reply, "max number of clients")
}
