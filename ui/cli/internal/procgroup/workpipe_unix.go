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

// workPipe tells whether the command's work goes on. The command inherits the write end, and passes it to all that
// it starts, as it would the descriptor of flock. A daemon closes it. A nil workPipe is closed.
type workPipe struct {
	read, write *os.File
	number      int // of the write end in the command
	// copies pass on the descriptors that this program has inherited. They stay open until the end,
	// since closing one would drop a POSIX lock on its file.
	copies []*os.File
}

// attachWorkPipe adds the pipe to the command's descriptors. Those that it would inherit anyway keep their numbers.
func attachWorkPipe(cmd *exec.Cmd) (*workPipe, error) {
	read, write, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p := &workPipe{read: read, write: write, number: freePipeNumber()}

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

// freePipeNumber avoids inherited descriptors, such as the pipe of an outer dlock.
func freePipeNumber() int {
	number := lowestPipeNumber
	for fd := number; fd <= number+spareNumbers; fd++ {
		if isInheritable(fd) {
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
	if p != nil {
		_ = p.write.Close()
	}
}

// isOpen reports whether some process has the write end.
func (p *workPipe) isOpen() bool {
	if p == nil {
		return false
	}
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
	if p == nil {
		return
	}
	for _, f := range append(p.copies, p.read, p.write) {
		_ = f.Close()
	}
}
