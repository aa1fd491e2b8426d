// Package early is the half of package noquery that runs before the terminal
// libraries are initialised.
//
// Go initialises a package when its imports are, and among such packages the one
// with the lowest path. This package must import nothing but os. Then it is ready
// before the standard package unicode has had its turn, for which all terminal
// libraries wait, whatever their paths are. Only under a path that sorts after
// "unicode" does no package at all get ahead of them.
package early

import "os"

var term, termIsSet = os.LookupEnv("TERM")

// termenv asks a multiplexer nothing. The real name stays in TERM for other
// packages that look there for "256color" meanwhile.
func init() {
	if term != "dumb" { // which is not asked either
		_ = os.Setenv("TERM", "tmux-"+term) // at worst the terminal is asked
	}
}

// Restore makes TERM what it was when the program started.
func Restore() {
	// Neither call fails for a value that came from the environment.
	if termIsSet {
		_ = os.Setenv("TERM", term)
	} else {
		_ = os.Unsetenv("TERM")
	}
}
