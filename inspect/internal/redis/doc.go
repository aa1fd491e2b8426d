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
//   - A page is one SCAN with its reply, and a pass is all pages from cursor 0 back to 0. The main pass decides which
//     keys exist. A matched pass is an extra pass with a MATCH pattern, which finds locks sooner than a slow main pass.
//   - The globs are the key patterns that select the locks, such as lock:*. A scan that discovers locks also looks
//     at names outside the globs. A survey only counts such names.
//   - A key is listed, or has a row, if it is reported as a lock or a possible lock. A possible lock is a key that may
//     as well be application data. A lock word is a word such as "lock" in a key's name.
//   - A key is isolated if few other keys have similar names, as is usual for the lock of a cron job.
//   - A sample is what one poll has learned about a key on one server. Its reading is the decoded value.
//   - A server's facts are its clock, role, INFO and settings, as last read.
//   - A companion is a lock's auxiliary key, such as its queue or fencing counter.
//   - A group, a family and a form are each a set of names that differ only in IDs, such as order:17 and order:18.
//     docs/internals/inspection.md compares them. A group is followed once it is known to have locks, and its possible
//     locks are then listed too.
//   - A trace is the stream of other clients' commands that MONITOR shows. Another package records it.
//
// # Idle times
//
// Reading a value can reset the key's idle time, which is the only evidence of age for other libraries'
// locks. The idle time from before the first read is therefore kept. A value is read again only if its TTL is
// not the predicted one, if the idle time shows an access, or on a user's request. It is also read at growing
// intervals, since the idle time shows nothing right after a read, and a key without a TTL has no other sign of change.
//
// All reads go through Node.Peek, which avoids resetting idle times where that is safe. [evidence.OwnRead] says whether
// a read has left the idle time intact. Values are read equally rarely in both cases, since that also bounds the load.
package redis
