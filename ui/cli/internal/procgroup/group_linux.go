package procgroup

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// endWithParent has the command killed when this program is killed, and makes
// what the command leaves behind our children, so that it can be waited for
// also where process 1 does not do that.
func endWithParent(attr *syscall.SysProcAttr) {
	attr.Pdeathsig = syscall.SIGKILL
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
}

func isSubreaper() bool {
	var is int32
	_, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_GET_CHILD_SUBREAPER, uintptr(unsafe.Pointer(&is)), 0)
	return errno == 0 && is != 0
}

// adoptsOnlyFutureOrphans reports whether every orphan will come from a child that this program has yet to start.
// Process 1 also gets the orphans of what enters its container.
func adoptsOnlyFutureOrphans() bool {
	err := unix.Waitid(unix.P_ALL, 0, new(unix.Siginfo), unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
	return err == unix.ECHILD && os.Getpid() != 1
}

// ownProgram returns the path by which a child can run this program, if it gets the file as that descriptor.
// That works after an upgrade has replaced the program.
func ownProgram(descriptor int) (string, *os.File) {
	file, err := os.Open("/proc/self/exe")
	if err != nil {
		path, _ := os.Executable() // it may be executable without being readable
		return path, nil
	}
	return fmt.Sprint("/proc/self/fd/", descriptor), file
}

func parentIsShell() bool {
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", os.Getppid())) // empty if it is not ours to see
	shells := []string{"sh", "bash", "dash", "ksh", "ksh93", "mksh", "zsh", "busybox"}
	return slices.Contains(shells, filepath.Base(path))
}
