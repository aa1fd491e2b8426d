// Package locktest gives a test Redis nodes that can be killed, restarted, paused and
// emptied. The nodes run inside the test's process, so nothing has to be installed.
//
//	nodes := locktest.Start(t, 3)
//	nodes.Kill(0)
//	lock, err := nodes.Locker().Acquire(t.Context(), "report") // two of three are enough
//
// The nodes run the lock core's own scripts, and keys expire in real time. Each test has
// its own nodes, so tests may run in parallel.
//
// # Timeouts
//
// A busy machine must not look like a dead node. So each locker of the process that uses
// these nodes has a default node timeout of 3 s, or a third of the TTL if that is less,
// however the locker was made. Commands and connections are given at least 3 s.
// A timeout from lockcore.WithNodeTimeout stays as it is.
//
// Use a TTL of several seconds, since a process that stalls for a whole TTL loses its lock.
// Resume a paused node before closing a locker, which would wait for it. After Restart, a
// locker may need a second to dial the node again.
//
// # Losing a lock
//
// If all nodes are emptied, the holder notices at its next renewal; a single node's holder also
// when that node restarts. If a majority is killed or
// paused, it notices when its TTL ends. To simulate a crash, call Acquire and close the locker.
//
// # Differences from real servers
//
// A restarted node votes at once, so use Empty to cause a quarantine; a single node must
// also restart under a running locker. There is no Sentinel,
// Cluster, replication, TLS or ACL, and scripts are too slow for benchmarks. The nodes listen on
// loopback ports from 11000 to 20999, so they do not work in a testing/synctest bubble.
package locktest
