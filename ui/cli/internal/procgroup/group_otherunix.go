//go:build unix && !linux

package procgroup

import (
	"os"
	"syscall"
)

// endWithParent does nothing: on this system only the guardian ties a command's life
// to ours.
func endWithParent(*syscall.SysProcAttr) {}

// parentIsShell is not known on this system.
func parentIsShell() bool { return false }

// adoptsOnlyFutureOrphans is false: on this system, orphans do not become our children.
func adoptsOnlyFutureOrphans() bool { return false }

// ownProgram returns the path of this program, which is "" if it is unknown.
func ownProgram(int) (string, *os.File) {
	path, _ := os.Executable()
	return path, nil
}
