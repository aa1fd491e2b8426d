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
// # Files
//
// The name of a file begins with its topic. A member is one server of an inspection, which users call a node,
// and a job is one request to a member.
//
//   - inspector, config, inspection: the calls, their settings, and the jobs and replies of one call.
//   - watch: the loop of a Watch. watch_poll_interval.go decides when the next poll begins, and
//     watch_first_screen.go what is shown before the first scan has ended.
//   - scan: the search for new keys. scan_pacing.go sets how much of it one poll may do, and the store
//     keeps to that limit.
//   - schedule: which known keys a poll reads and classifies again. schedule_read_pacing.go sets how many.
//   - node: each member's state: slow, down, reconnecting or restarted.
//   - table: the known keys, with each member's last sample.
//   - vote: which samples count as votes, and the rereads when nodes disagree.
//   - snapshot: the classification of the keys, and the result of a poll.
//   - stream: a list of any length, in batches.
//   - release: sending a plan or its undo. A guard has the servers watch the keys while a user confirms.
//
// The files schedule_*.go and stream*.go, and package lockcache, save work with very many locks. They must change
// no result, which seeded tests such as TestKeptLocksEqualRecomputedOnes check. Skip them on a first read.
package poll
