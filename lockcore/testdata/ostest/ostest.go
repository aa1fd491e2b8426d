// Package ostest lets a test state one expectation for all operating systems.
package ostest

import (
	"io/fs"
	"regexp"
	"runtime"
	"strings"
	"syscall"
)

// Windows says that the tests run on Windows, or under Wine.
const Windows = runtime.GOOS == "windows"

// NoSuchFile is the system's message for a file that is missing from an existing folder.
var NoSuchFile = syscall.ENOENT.Error()

// The errors of a failed connection. On Windows, no call returns the constants of package syscall.
var (
	ConnectionRefused = errno(syscall.ECONNREFUSED, 10061)
	HostUnreachable   = errno(syscall.EHOSTUNREACH, 10065)
)

func errno(unix, windows syscall.Errno) syscall.Errno {
	if Windows {
		return windows
	}
	return unix
}

// IsPrivate reports whether only the owner may use a file. Windows has no modes: a file inherits its folder's ACL.
func IsPrivate(info fs.FileInfo) bool { return Windows || info.Mode().Perm() == 0o600 }

// Contains is strings.Contains for a text with printed commands. On Windows it accepts double quotes
// where the phrase has single quotes.
func Contains(s, phrase string) bool {
	return strings.Contains(s, phrase) || Windows && strings.Contains(strings.ReplaceAll(s, `"`, "'"), phrase)
}

// UnixCommands gives the commands that begin a line of s the quotes that they have on Unix, as golden files do.
func UnixCommands(s string) string {
	if !Windows {
		return s
	}
	return regexp.MustCompile(`(?m)^ *dlock .*`).ReplaceAllStringFunc(s, func(line string) string {
		line, _, hasSingleQuotes := strings.Cut(line, " # for ")
		if hasSingleQuotes {
			return line
		}
		return strings.ReplaceAll(line, `"`, "'")
	})
}
