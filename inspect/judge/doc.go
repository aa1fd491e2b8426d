// Package judge classifies locks. From the current and earlier replies of all nodes for a key, it derives
// one [Lock] with its state, holders and findings, and the [Event] values for what changed. It also plans
// releases ([PlanRelease]). It does no I/O and reads no clock: the time is an argument.
// Its Go API is for dlock itself, and may change in any release.
//
// The rules that compare a hold with its group are in package holds, since a trace needs them too.
//
// Start with [History.Step] in step.go, which calls the rules in order and names the file of each. A hold is
// the time from one acquisition to its end, a copy is the key on one node, a [Track] is a lock's history, and
// the tracked holder is the token with the most votes, whether or not it has a quorum.
//
// # Files
//
// The name of a file begins with its topic. In the order of a step:
//
//   - step: one classification, its settings, and what is kept between steps and runs.
//   - identity: whether a key is a lock, a possible lock or data.
//   - mask: hashes in place of values and names that may be secrets.
//   - vote: what each node's reply counts for, and who therefore holds the lock.
//   - event: what has changed since the last step. Only event_text.go and finding_stored_text.go parse the
//     sentences of stored files.
//   - loss: holds that a restart, a flush, an eviction, a failover or an expiry has taken from their holder.
//   - lock: the [Lock] and its fields. The order in lock_order.go is released, and must not change.
//   - age: when the hold began. age.go decides HeldSince, and age_proven.go which age a release may rely on.
//     Alarms go by [dialect.KindOfValue], and releases by [dialect.Repeats].
//   - hold: whether a hold is renewed, stuck or unusual for its group. hold_rule_input.go is the one place for
//     turning a lock's fields into the input of package holds.
//   - waiter: polling clients, queues and starvation.
//   - finding: the rules and texts of the findings about locks. [Finding.Confirmed] says how certain one is.
//   - status: a lock's most important condition, such as BLOCKING, whether that is a problem, and its [Assessment].
//     Only this package builds a [Status]. An [Inquiry] has all that dlock why decides differently.
//     status_reported.go takes an exporter's problems as evidence.
//   - alarm: when an alarm starts and ends, and which of several locks has it.
//
// The other topics:
//
//   - node: each node's restarts and outages, which package poll reports, the findings about nodes, and the [Quorum].
//   - statement: the hold limits and leaders that the user has stated.
//   - trace: what MONITOR samples add to polling.
//   - store: what differs for the stores other than Redis.
//   - snapshot: all locks and nodes at one time.
//   - release: what a release and its undo send, when they stop or prompt again, and what their outcome is.
//
// A test that spans files begins with scenario. The type stage in scenario_steps_test.go simulates replies
// without a server.
package judge
