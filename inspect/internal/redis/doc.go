// Package redis reads lock keys from Redis servers, sends releases, and follows sentinels and
// clusters. It has no quorum logic and no lock history. A request begins in poll.go.
//
// Inspecting needs only SCAN and PTTL. A node that rejects another command is not sent it on each
// poll. Inspecting never sends KEYS, MONITOR or CONFIG SET, and loads no script.
//
// Reading a value can reset the key's idle time, which is the only evidence of age for other libraries'
// locks, so the idle time from before the first read is kept. A value is read again only if its TTL is
// not the predicted one, if the idle time shows an access, on a user's request (Get, Refresh), and at
// growing intervals: the idle time shows nothing right after a read, and a key without a TTL has no
// other sign of change. All reads go through Node.Peek, which keeps idle times where that is safe, and
// [evidence.OwnRead] says whether one did. The schedule is the same in both cases, since it also bounds the load.
//
// A scan has one main pass (scan.go), and on a slow link matched passes ahead of it (matchedpass.go). The
// end of one shows which of the later locks under the globs are new.
// passchoice.go chooses them and their patterns, pacer.go sizes and spaces their pages, and pick.go
// decides which names are read. link.go estimates the cost of the network. readahead.go fetches
// pages between the polls of a Watch. resume.go keeps a cursor through an outage, and reconnect.go lets a
// single scan wait for its end.
//
// Where a scan takes longer than one poll, a Watch also reads the keys that CLIENT TRACKING
// reports: trackingpolicy.go decides when, and tracking.go has the connection. Keyspace notifications
// arrive on it too, see notifications.go.
//
// Where several libraries write the same format, an occasional SCRIPT EXISTS shows whose scripts the
// server has cached. Companions (a lock's auxiliary keys) are read on each poll for locks on screen,
// every few seconds for up to a few thousand others, and beyond that together with the value.
//
// # Reading keys
//
//   - sampling.go builds a key's sample, beginning with its TTL, and values.go reads the values of strings.
//   - reread.go decides when a value is read again.
//   - raw.go reads a named key in an unknown format within fixed bounds. Only dlock why KEY and the release of
//     one of its entries request that, with Config.Raw of package inspect.
//
// # Finding locks with other names
//
//   - formaccess.go keeps the samples within the ACL. followedforms.go follows their small forms in a Watch.
//   - formsearch.go samples each form of name for a person. forms.go counts the names, formreads.go bounds the
//     reads, and sampledkeys.go classifies and keeps the keys that have no row.
//   - countedtokens.go keeps an application's tokens out of its rows. hashsearch.go adds the locks that are
//     hashes, under the names that it skips.
//   - isolated.go finds the possible locks of cron jobs for dlock why. siblings.go picks the names that few
//     others resemble, and package dialect rules out data and secrets.
//   - keyfilterpossible.go chooses the few possible locks that a search lists for a person.
//   - otherlocks.go bounds the locks that a Watch for one key finds beside it.
//   - namedsiblings.go adds the keys whose siblings a trace shows to be locks.
//   - scannednames.go finds the keys of a followed group before the next scan.
//   - cachesample.go samples a prefix that a library uses for both its cache and its locks.
package redis
