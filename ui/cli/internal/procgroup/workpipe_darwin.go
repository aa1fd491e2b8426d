package procgroup

import (
	"os"
	"syscall"
	"unsafe"
)

// pipeInfo is struct pipe_fdinfo of sys/proc_info.h.
type pipeInfo struct {
	_            [24]byte  // proc_fileinfo
	_            [136]byte // vinfo_stat
	handle, peer uint64
	_            [2]int32
}

// readPipeInfo is proc_pidfdinfo of libproc, which would need cgo. It fails unless the descriptor is a pipe.
func readPipeInfo(pid, fd int) (info pipeInfo, ok bool) {
	const (
		callPIDFDInfo = 3 // PROC_INFO_CALL_PIDFDINFO
		flavorPipe    = 6 // PROC_PIDFDPIPEINFO
	)
	size, _, errno := syscall.Syscall6(syscall.SYS_PROC_INFO, callPIDFDInfo, uintptr(pid), flavorPipe, uintptr(fd),
		uintptr(unsafe.Pointer(&info)), unsafe.Sizeof(info))
	return info, errno == 0 && size == unsafe.Sizeof(info)
}

// isHeldBy reports whether a process has the write end under its inherited number. Those of other users cannot be read.
func (p *workPipe) isHeldBy(pid int) bool {
	if p == nil || pid == os.Getpid() {
		return false
	}
	theirs, ok := readPipeInfo(pid, p.number)
	if !ok {
		return false
	}
	var ours pipeInfo
	p.withReadEnd(func(fd int) { ours, ok = readPipeInfo(os.Getpid(), fd) })
	// Both directions must match, since a wrong match would have another program killed.
	isPair := theirs.handle == ours.peer && theirs.peer == ours.handle
	return ok && isPair && ours.handle != ours.peer
}
