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
func readPipeInfo(pid, fd int) (info pipeInfo, err error) {
	const (
		callPIDFDInfo = 3 // PROC_INFO_CALL_PIDFDINFO
		flavorPipe    = 6 // PROC_PIDFDPIPEINFO
	)
	size, _, errno := syscall.Syscall6(syscall.SYS_PROC_INFO, callPIDFDInfo, uintptr(pid), flavorPipe, uintptr(fd),
		uintptr(unsafe.Pointer(&info)), unsafe.Sizeof(info))
	switch {
	case errno != 0:
		return info, errno
	case size != unsafe.Sizeof(info):
		return info, syscall.EINVAL
	}
	return info, nil
}

func (p *workPipe) useBy(pid int) pipeUse {
	if pid == os.Getpid() {
		return lacksPipe
	}
	theirs, err := readPipeInfo(pid, p.number)
	switch {
	case err == syscall.EBADF, err == syscall.ESRCH:
		return lacksPipe
	case err != nil:
		return mayHoldPipe
	}
	var ours pipeInfo
	p.withReadEnd(func(fd int) { ours, err = readPipeInfo(os.Getpid(), fd) })
	// Both directions must match, since a wrong match would have another program killed.
	isPair := theirs.handle == ours.peer && theirs.peer == ours.handle
	if err == nil && isPair && ours.handle != ours.peer {
		return holdsPipe
	}
	return lacksPipe
}
