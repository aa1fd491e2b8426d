//go:build unix && !linux

package procgroup

import "syscall"

// endWithParent does nothing: on this system only the guardian ties a command's life
// to ours.
func endWithParent(*syscall.SysProcAttr) {}

// parentIsShell is not known on this system.
func parentIsShell() bool { return false }

// isOrphan is false: on this system, orphans do not become our children.
func (*descendants) isOrphan(process) bool { return false }

// startOf is not needed where no orphans are adopted.
func startOf(int) uint64 { return 0 }
