// Package agecache keeps the ages of locks between runs of dlock, in one file for each
// deployment, and the statistics of groups in another. Ages are stored by hash and statistics by
// pattern; no file has a token. A file that is missing or damaged costs only what it held.
// Its Go API is for dlock itself, and may change in any release.
//
// record.go stores the ages. [Cache.Since] decides which age of an earlier run still applies, and renewed.go
// does so across renewals. clocks.go checks it against the server's clock.
// overlaps.go remembers when a run saw a risk of two holders, and verdicts.go which
// holds dlock why has just found stuck. unlisted.go stores the ages of keys that a search has read and not listed.
// reported.go and groupreport.go take what an exporter knows, and save none of it. leaders.go saves missing leaders
// for an exporter's restart, and checkedleaders.go for the next run of another command.
// checkedvalues.go saves since when a periodic check has found the same values.
// memory.go gives what was saved to an inspector.
package agecache
