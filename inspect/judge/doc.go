// Package judge classifies locks. From the current and earlier replies of all nodes for a key, it derives
// one [Lock] with its state, holders and findings, and the [Event] values for what changed. It also plans
// releases ([PlanRelease]). It does no I/O and reads no clock: the time is an argument.
// Its Go API is for dlock itself, and may change in any release.
//
// The rules that compare a hold with its group are in package holds, since a trace needs them too.
//
// Start with [History.Step] in step.go. ballot.go interprets one node's reply, and verdict.go counts the
// votes. A hold is the time from one acquisition to its end, a copy is the key on one node, a [Track] is a
// lock's history, and the tracked holder is the token with the most votes, whether or not it has a quorum.
//
// The type stage in track_test.go simulates replies without a server.
//
// # State and events
//
//   - identity.go decides whether a key is a lock, and mask.go hashes a value that may be a secret.
//     records.go decides which leases seem to be loans, and so are only possible locks.
//   - attempts.go decides which locks are listed without a quorum, and which tokens are mere attempts then or
//     in a quarantine, and recovered.go which copies on quarantined nodes are votes.
//     newlocks.go decides whether a node can vote, and whether new locks can be acquired.
//   - nodehistory.go has each node's outages, evictions, flushes and gaps.
//   - nodechanges.go compares each node's sample with its last one. events.go gives each event a [Reason], and
//     eventtext.go writes its text. Only that file and findingtext.go parse the sentences of stored files.
//   - polledholds.go observes how a hold ended, and tracedholds.go says that of a traced hold. reacquired.go
//     takes back a renewal that a trace shows to be a release and an acquisition.
//   - hot.go, overrun.go, lost*.go and failover.go detect those conditions. count.go follows a value that only rises.
//   - refutation.go decides when tokens without a quorum are only a race or a leftover.
//     hiddencopy.go keeps a lock from being free while its only copies are on unreachable nodes.
//   - buildlock.go builds the Lock, and age.go decides its HeldSince. gaps.go keeps a time without replies out of it,
//     and inheritedidle.go an idle time that may be false. startbounds.go has the record of each bound and its source.
//   - memory.go has what other runs have seen, and reported.go keeps the part from another machine apart.
//   - order.go has the order of locks in snapshots and JSON, which must not change.
//   - otherstores.go has what differs for the stores other than Redis.
//
// # Findings and alarms
//
//   - ruleinput.go is the one place for turning a lock's fields into the input of an assessment, such as
//     [Lock.Age]. liveness.go gives the resulting facts their public names, such as [Lock.Blocking] and
//     [Lock.Sign].
//   - assess.go decides what could not be seen of a lock, and whether it seems healthy, a leader's, a suspect
//     or abandoned.
//   - findings.go has the rules for findings about locks, nodefindings.go those about nodes, and flags.go the
//     flags. [Finding.Confirmed] says how sure a finding is.
//   - status.go decides a lock's status, and whether that is a problem. copyverdict.go has the verdict on its copies,
//     which stands beside that on its hold.
//   - alarm.go reports the start and the end of an alarm, and alarmend.go decides when it weakens or ends.
//     mute.go takes unconfirmed alarms off a lock.
//   - statement.go picks the user's statement about a key, statedhold.go applies it to a hold, and leaders.go finds
//     the stated leaders that are missing. restate.go applies statements to a saved snapshot.
//   - related.go finds leaks and chains, and decides which lock of a deadlock has the alarm.
//
// # Releases
//
//   - plan.go, expiryguard.go and guard.go decide what a release sends, and undoplan.go what its undo sends.
//   - provenage.go decides which age a release may rely on.
//   - holdchange.go decides when a release stops or prompts again, and execution.go what its outcome is.
package judge
