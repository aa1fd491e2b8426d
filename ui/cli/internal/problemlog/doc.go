// Package problemlog writes a line when a problem of a lock begins, and one when it ends. The metrics have only a
// lock's group, so this is the exporter's record of which lock it was, and who held it.
//
// It has no rule of its own: the verdicts are those that the metrics count, and package period says when each began
// and ended.
//
//   - log.go decides which problems of locks get a line, and leaders.go which missing leaders.
//   - series.go follows a group whose problems are many, but each too short for a line.
//   - lines.go has the fields of a line, with names and values masked.
//   - limit.go bounds the lines in a minute.
//   - outages.go has the lines about the nodes and the quorum, which no number of problems can displace.
package problemlog
