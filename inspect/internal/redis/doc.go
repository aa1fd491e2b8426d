// Package redis reads lock keys from Redis servers, sends releases, and follows sentinels and
// clusters. It has no quorum logic and no lock history. A request begins in server_request.go.
//
// Inspecting needs only SCAN and PTTL. A command that a server has rejected is not sent again in each
// poll. Inspecting never sends KEYS, MONITOR or CONFIG SET, and loads no script.
//
// # Files
//
// The name of a file begins with its topic. In the order of a request:
//
//   - deployment: the servers behind the configured nodes, which sentinels or a cluster may replace.
//   - server: one server's requests, round trips and rejected commands.
//   - scan: the SCAN of the keyspace. scan_pacing.go sizes and spaces its pages, so that it stays within its
//     share of the server's time.
//   - filter: which scanned names are locks, decided with a bounded number of reads.
//   - spotcheck: reads of a few keys among similar names, to find locks whose names do not say so.
//   - cronjob: the search of dlock why for locks with rare names.
//   - tracking: keys that CLIENT TRACKING or keyspace notifications report, where a scan takes longer than a poll.
//   - read: a key's TTL, idle time, value and auxiliary keys. read_again.go decides when a value is read again.
//   - facts: a server's clock, role, INFO and settings.
//   - release: sending a release or its undo, and guarding it with WATCH.
//
// # Terms
//
//   - A Watch polls the servers repeatedly. A Look polls them once, and a Stream reads very many locks in batches.
//   - A page is one SCAN with its reply, and a pass is all pages from cursor 0 back to 0.
//   - A companion is a lock's auxiliary key, such as its queue or fencing counter.
//   - A group, a family and a form are each a set of names that differ only in IDs. docs/internals/inspection.md
//     compares them. A group is followed if its possible locks are listed too.
//
// # Idle times
//
// Reading a value can reset the key's idle time, which is the only evidence of age for other libraries'
// locks. The idle time from before the first read is therefore kept. A value is read again only if its TTL is
// not the predicted one, if the idle time shows an access, or on a user's request. It is also read at growing
// intervals, since the idle time shows nothing right after a read, and a key without a TTL has no other sign of change.
//
// All reads go through Node.Peek, which keeps idle times where that is safe. [evidence.OwnRead] says whether
// a read did. The schedule is the same in both cases, since it also bounds the load.
package redis
