// Package poll schedules the queries to each server, stores the replies, and passes the keys that changed
// to package judge. It deals with keys, servers, time and budgets, and knows nothing about Redis or the
// meaning of a token.
//
// Each call of an [Inspector] is one loop: query (inspection.go), then classify and build a snapshot
// (snapshot.go). The optimisations for very many locks are behind the interface in schedule.go.
//
// A Watch reads all locks in each poll while a server has up to 4,000. Beyond that it reads the visible
// ones ([Inspector.SetVisible]) in each poll and the others in rotation, as fast as Config.ScanBudget
// allows, beginning with those that are past their expiry or on which the nodes disagree. Copy.SampledAt is
// the time of a reply, and Snapshot.Scan.Oldest that of the oldest. A lock counts as expired only after the
// nodes have confirmed it.
//
// If a scan within that budget takes several polls, each poll also reads a few hundred keys of ended locks,
// since many are acquired again.
//
// A lock is classified again when a reply differs from the last one, when time alone changes its state,
// flags or findings, and on each reply while it is visible. Otherwise snapshots reuse it: its Idle, its
// sample times and the figures in its Findings may then be ten seconds older than the last reply, or about two
// minutes among very many locks.
//
// A node is up while it replies. After a timeout it is queried once more before it counts as down. A node
// that returns among very many locks is up from its first reply: its copy of a lock is AnswerPending until
// that lock is read again, and the Snapshot is not Complete until all are.
//
// # Terms
//
//   - An inspection is one call of Look, Get, Watch or Stream. A member is one of its servers, which users call a
//     node, and a job is one request to a member. A member is busy while its job runs, and late once a poll has
//     stopped waiting for that job.
//   - A question asks a member for one key, and a sample is the reply. Facts are what a server says about itself.
//   - The voters of a key are the members that should have it: all, or in a cluster the owner of its slot. A ballot
//     is one voter's sample. To classify a key is to have package judge derive a verdict from its ballots.
//   - A pass is one complete scan of a member's keys. The rotation is the order in which a Watch reads known keys
//     when there are too many for one poll.
//   - A group is the keys whose names differ only in an ID, such as lock:order:*. A possible lock is a key that may
//     also be data. A hold lasts from one acquisition of a lock to its release or expiry.
//   - A companion is an auxiliary key of a lock, such as its queue of waiters; it is orphaned if the lock does not
//     exist. Parts are the keys of a lock that a library spreads over several keys.
//   - A key's idle time is how long no client has accessed it. A trace reads the clients' commands with MONITOR.
//   - A plan describes the release of one lock, with a step for each node. A guard uses Redis's WATCH command to
//     detect writes to keys until they are released. Those watches are unrelated to [Inspector.Watch].
//
// # Files
//
// The name of a file begins with its topic.
//
//   - inspector, config, inspection: the calls, their settings, and the jobs and replies of one call.
//   - watch: the loop of a Watch. watch_poll_interval.go decides when the next poll begins, and
//     watch_first_screen.go what is shown before the first scan has ended.
//   - scan: the search for new keys. scan_pacing.go sets how much of it one poll may do, and the store
//     keeps to that limit.
//   - schedule: which known keys a poll reads and classifies again. schedule_read_pacing.go sets how many.
//     schedule_repeated_gets.go lets a Get that is repeated skip the values that a poll would.
//   - node: each member's state: slow, down, reconnecting or restarted.
//   - table: the known keys, with each member's last sample.
//   - vote: which samples count as votes, and the rereads when nodes disagree.
//   - snapshot: the classification of the keys, and the result of a poll.
//   - stream: a list of any length, in batches.
//   - release: sending a plan or its undo. A guard has the servers watch the keys while a user confirms.
//
// Most files schedule_*.go and stream*.go, and package lockcache, save work with very many locks. They must change
// no result, which seeded tests such as TestKeptLocksEqualRecomputedOnes check. Skip them on a first read.
package poll
