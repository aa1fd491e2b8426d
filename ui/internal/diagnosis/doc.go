// Package diagnosis selects, orders and words the answer to "why is work stuck?", for dlock why and the live view.
// It raises no alarms and does no I/O: it reads the [inspect.Assessment] that package judge has made of each lock.
//
// Start with [NewSurvey] in survey.go, and [Writer.Explain] in answer.go. A [Case] is one lock with its assessment,
// and a [Survey] divides the cases of a snapshot into problems, suspects and others. A problem has an alarm. A suspect
// has none, but may be stuck. A run is one observation by dlock why, and the named key is its KEY argument. A trace
// is a series of short MONITOR samples, and a group is the keys that differ only in IDs.
//
// # Terms
//
//   - An [Answer] has a verdict (its opening sentence), evidence (labelled facts) and steps (what the user can do).
//   - A [Gap] is something that dlock could not see. A gap with a Cause makes the answer incomplete, and dlock why
//     then exits with 8 unless it has found a problem.
//   - A hold lasts from one acquisition to its release or expiry. A key stays if it remains stored while dlock watches.
//   - Polling is dlock's repeated reading of the keys. A finding is one fact that package inspect reports about a lock
//     or a node, with advice.
//   - A certain lock is a key that is surely a lock. A possible lock may be data instead, and a record is such data.
//     A lock word is a word such as "lock" or "mutex" in a key's name.
//   - A guess is a long-lived possible lock that an answer only mentions, without making it a suspect.
//   - An entry is one part of a key's content: a field of a hash, a member of another collection, or a string's value.
//   - A set, in the code for tables, is a slice of similar problems or suspects of one group, which can share a row.
//   - A lock changes hands when it gets a new holder; that is a handover. An overlap is two holders at once.
//   - A key's idle time is how long Redis says that no client has accessed it. It hints at a hold's age.
//   - A companion is an auxiliary key of a lock, such as its queue.
//   - A leak is many locks of one group that were acquired and not released.
//   - A statement is a hold limit or a leader that the user has declared, as with --max-hold.
//   - On a Redlock, a copy is a lock's state on one node, and a vote is a node that stores the holder's token. A split
//     lock has several tokens and no quorum. A degraded lock has exactly a quorum.
//
// # Files
//
// The name of a file begins with its topic. From a snapshot to an answer:
//
//   - case: one lock, its class, and the finding behind its problem.
//   - survey: which locks of a snapshot are reported. The locks of a leak count as one problem.
//   - rank: the order of problems and suspects, and why a lock is a suspect.
//   - run: when dlock why stops observing, what it prints meanwhile, and whether it goes on to another database.
//   - list: the headline and the tables of an answer about many locks.
//   - answer: the verdict on one lock, and its evidence.
//   - step: what the user should do next, and when that includes a release.
//   - gap: what dlock could not see, and whether the answer is therefore incomplete.
//
// The other topics each recognise some situations, and word their verdicts and steps:
//
//   - name: which locks the user means by a resource's name.
//   - data: keys that may be data instead of locks, and what they store.
//   - hold: holds that end, expire or overlap, values that change without a release, and an exporter's problems.
//   - client: what is known of holders and waiters, such as their commands or a shared proxy.
//   - statement: the hold limits and leaders that the user has stated.
//   - server: evictions, failovers, errors and stalls that may explain a lock's state.
//   - redlock: missing votes, faulty nodes, and clients that reach only some nodes.
//   - store: what differs for SQL databases, etcd and ZooKeeper.
package diagnosis
