// Package poll schedules the queries to each server, stores the replies, and passes the keys that changed
// to package judge. It deals with keys, servers, time and budgets, and knows nothing about Redis or the
// meaning of a token.
//
// Each call of an [Inspector] is one loop: query (inspection.go), then classify and build a snapshot
// (snapshot.go). The optimisations for very many locks are behind the interface in scheduler.go.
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
// # Reading
//
//   - watch.go starts a poll once per interval, and scheduler.go decides which node is queried for what.
//   - followedgroups.go adds the groups that a search has found, and schedulesuspects.go the locks that may
//     block clients. scheduleskip.go leaves out the reads that would show nothing new.
//   - longlived.go counts the keys that may be records, and schedulerecords.go reads those only rarely.
//   - tracedreleases.go adds the locks that only a trace sees held.
//   - await.go decides how long a poll waits for a slow node, and whether its old samples count meanwhile.
//   - ballots.go builds a ballot for each voter, and decides whether its sample counts.
//   - confirm.go rereads the keys on which nodes disagree, and doubt.go decides when a Watch reports that.
//   - sleep.go keeps the verdicts from before a sleep until the locks are read again.
//   - survival.go decides which writes a server kept through an outage.
//   - canceledscan.go reads what an interrupted scan has found.
//
// The files schedule*.go (except scheduler.go), stream.go and package lockcache save work with very many locks,
// and must change no result. Seeded tests such as TestKeptLocksEqualRecomputedOnes check that. Skip these files
// on a first read.
//
// # Releasing
//
//   - execute.go sends a plan, and throttle.go bounds the load of concurrent plans.
//   - guard.go has the servers watch keys before a prompt, and listguard.go does so for a long list.
//     guardlimit.go bounds their connections.
//   - openwatches.go retries such a watch, and distinguishes a failure from a server that cannot watch keys.
//   - hung.go keeps the reads of a release from waiting again for a node that has timed out.
package poll
