// Package judge makes one [Lock] of what all servers say and said about a key, tells what
// happened to the lock and what is remarkable about it, and plans its release. It has no
// client, no context and no clock: the time is an argument, so it is tested with tables.
//
// [History.Step] in case.go is the way in. A lock's state is decided in two files:
// ballot.go says what one node's answer amounts to, verdict.go what all say together.
package judge
