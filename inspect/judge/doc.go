// Package judge classifies locks. From the current and earlier replies of all nodes for a key, it derives
// one [Lock] with its state, holders and findings, and the [Event] values for what changed. It also plans
// releases ([PlanRelease]). It does no I/O and reads no clock: the time is an argument.
//
// The rules that compare a hold with its group are in package holds, since a trace needs them too.
//
// Start with [History.Step] in step.go. ballot.go interprets one node's reply, and verdict.go counts the
// votes. A hold is the time from one acquisition to its end, a copy is the key on one node, a [Track] is a
// lock's history, and the tracked holder is the token with the most votes, whether or not it has a quorum.
package judge
