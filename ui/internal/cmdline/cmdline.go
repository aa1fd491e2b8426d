// Package cmdline builds the dlock commands that are printed for a user to paste into a shell.
//
// A printed release is tied to the [dlock/inspect/release.HoldID] that was classified, because the lock may change hands before the
// user runs the command.
package cmdline

import (
	"slices"
	"strings"

	"dlock/lockcore/typed"
	"dlock/ui/internal/text"
)

// Command is a dlock command line that sh, bash, zsh and fish all read as these arguments.
// On Windows, cmd.exe, PowerShell and Git Bash do.
func Command(name string, keys []string, options ...string) text.Safe {
	words := []string{"dlock", name}
	if slices.ContainsFunc(keys, needsSeparator) {
		words = slices.Concat(words, options, []string{"--"}, keys)
	} else {
		words = slices.Concat(words, keys, options)
	}
	return text.Escaped(text.Shell(words...))
}

// needsSeparator reports whether a key would be taken for an option or a server's URL unless -- precedes it.
func needsSeparator(key string) bool {
	scheme, _, isURL := strings.Cut(key, "://")
	mayBeStoreURL := isURL && !strings.Contains(scheme, "http")
	mayBeOption := strings.HasPrefix(key, "-") || typed.LongDash(key)
	return mayBeOption || text.HasCredentials(key) || mayBeStoreURL
}
