//go:build unix

package procgroup

import (
	"os"
	"os/exec"

	"golang.org/x/sys/unix"
)

const (
	// lowestPipeNumber is above the descriptors that scripts open by number, as with "exec 3>log", and those
	// that shells allocate from 10. It is below bash's process substitutions, which count down from 63.
	lowestPipeNumber = 37
	// spareNumbers follow the pipe's number. Go overwrites a few of them while it arranges a child's descriptors.
	spareNumbers = 8
)

// workPipe is inherited by the command, which passes the write end to all that it starts, as it would the descriptor
// of flock. It proves where a process comes from, and shows work that this program can neither list nor signal.
type workPipe struct {
	read, write *os.File
	number      int // of the write end in the command
	// copies pass on the descriptors that this program has inherited. They stay open until the end,
	// since closing one would drop a POSIX lock on its file.
	copies []*os.File
}

// pipeUse is whether a process has the write end under its inherited number.
type pipeUse int

const (
	lacksPipe pipeUse = iota
	holdsPipe
	mayHoldPipe // its descriptors cannot be read
)

// attachWorkPipe adds the pipe to the command's descriptors. Those that it would inherit anyway keep their numbers.
func attachWorkPipe(cmd *exec.Cmd) (*workPipe, error) {
	read, write, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p := &workPipe{read: read, write: write}
	p.withReadEnd(func(fd int) { p.number = freePipeNumber(fd) })

	// Without close-on-exec the pipe would need no list, but other children of this program would get it too.
	const firstExtra = 3
	extra := make([]*os.File, p.number-firstExtra)
	for fd := firstExtra; fd < p.number; fd++ {
		if !isInheritable(fd) {
			continue
		}
		copied, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, fd)
		if err != nil {
			p.close()
			return nil, err
		}
		file := os.NewFile(uintptr(copied), "inherited")
		extra[fd-firstExtra] = file
		p.copies = append(p.copies, file)
	}
	cmd.ExtraFiles = append(extra, write)
	return p, nil
}

// freePipeNumber avoids inherited descriptors, such as the pipe of an outer dlock. It also avoids the read end,
// or any child of this program would seem to have the pipe between its fork and its exec.
func freePipeNumber(readEnd int) int {
	number := lowestPipeNumber
	for fd := number; fd <= number+spareNumbers; fd++ {
		if isInheritable(fd) || fd == readEnd {
			number = fd + 1
		}
	}
	return number
}

func isInheritable(fd int) bool {
	flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
	return err == nil && flags&unix.FD_CLOEXEC == 0
}

// handOver closes this program's write end, once the command has it.
func (p *workPipe) handOver() {
	_ = p.write.Close()
	// Passing the read end to the guardian has made it blocking.
	p.withReadEnd(func(fd int) { _ = unix.SetNonblock(fd, true) })
}

// isOpen reports whether some process has the write end.
func (p *workPipe) isOpen() bool {
	isAtEnd := false
	p.withReadEnd(func(fd int) {
		var discarded [4096]byte
		n, err := unix.Read(fd, discarded[:])
		isAtEnd = n == 0 && err == nil
	})
	return !isAtEnd
}

// withReadEnd avoids [os.File.Fd], which would make reads block.
func (p *workPipe) withReadEnd(use func(fd int)) {
	if raw, err := p.read.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { use(int(fd)) }) // fails only after close
	}
}

func (p *workPipe) close() {
	for _, f := range append(p.copies, p.read, p.write) {
		_ = f.Close()
	}
}
