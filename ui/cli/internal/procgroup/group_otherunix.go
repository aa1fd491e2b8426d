//go:build unix && !linux

package procgroup

import "syscall"

// endWithParent does nothing: on this system only the guardian ties a command's life
// to ours.
func endWithParent(*syscall.SysProcAttr) {}

// parentIsShell is not known on this system.
func parentIsShell() bool { return false }

// outside finds nothing: this system has no /proc to list processes.
func (*descendants) outside(int) []process { return nil }

// startOf is not needed where no descendants are listed.
func startOf(int) uint64 { return 0 }
