// Package procgroup handles signals and job control. It runs a command in its own process
// group, so that the command can be ended with everything that it has started.
//
// On Unix, descendants_unix.go decides which processes come from the command; no other gets a signal.
// census_unix.go tells their work from daemons, and guardian_unix.go stops the work if this program is killed.
package procgroup
