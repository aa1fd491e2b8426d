// Package evidence defines the data that the store clients pass to package judge: one server's reply for
// one key at one time ([Sample]), the decoded value ([Reading]), the server's own state ([Facts]), and the
// command that a release sends ([Action]). It does no I/O and has no quorum logic.
// Its Go API is for dlock itself, and may change in any release.
//
// It also has the definitions and rules that several packages share:
//
//   - findings.go has the ID, title and meaning of each finding. Its text is written beside its rule, in
//     package judge, package trace or a store's package.
//   - ownread.go tells dlock's own read from the access of a client.
//   - pollingwaiters.go infers likely waiters.
//   - tolerance.go has the tolerances for comparing two readings of an expiry.
//   - [Facts.TookOverFrom] decides whether an outage was a failover, and [Facts.IsSiblingOf] whether a load
//     balancer has only picked another server.
package evidence
