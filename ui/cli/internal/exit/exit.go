package exit

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"syscall"
)

// The exit codes. 0 to 9 are part of the command line's contract; those from
// 126 on are a shell's: for a command that cannot be run, and for a program
// that ended by a signal.
const (
	OK          = 0
	Failure     = 1
	Usage       = 2
	NotAcquired = 3
	NotThere    = 4
	NoQuorum    = 5
	NoNode      = 6
	Refused     = 7
	Incomplete  = 8
	Trouble     = 9
	CannotRun   = 126
	NoCommand   = 127
	Interrupted = 130
	BrokenPipe  = 141
)

// Error ends a command with a code and a message for standard error. An empty message is not
// printed.
type Error struct {
	Code    int
	Message string
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an [Error] with a formatted message.
func Errorf(code int, format string, args ...any) error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Usagef returns an [Error] for wrong usage.
func Usagef(format string, args ...any) error { return Errorf(Usage, format, args...) }

// Silent returns an [Error] without a message, or nil for OK.
func Silent(code int) error {
	if code == OK {
		return nil
	}
	return &Error{Code: code}
}

// urgency orders exit codes for a command that did several things: the most urgent is first. Codes
// that are not listed come before all.
var urgency = []int{NoNode, Refused, Incomplete, NotThere, OK}

// Worse returns the more urgent of two exit codes.
func Worse(a, b int) int {
	if slices.Index(urgency, b) < slices.Index(urgency, a) {
		return b
	}
	return a
}

// IsBrokenPipe reports that the reader of our output went away, which is its
// right and no error worth a word.
func IsBrokenPipe(err error) bool {
	const errorBrokenPipe, errorNoData = syscall.Errno(109), syscall.Errno(232)
	if runtime.GOOS == "windows" && (errors.Is(err, errorBrokenPipe) || errors.Is(err, errorNoData)) {
		return true
	}
	return errors.Is(err, syscall.EPIPE) || errors.Is(err, io.ErrClosedPipe)
}

// OfDeployments is the exit code for several deployments. A deployment that cannot be
// looked at makes the answer incomplete, unless none can.
func OfDeployments(codes []int) int {
	order := []int{Trouble, NoNode, Refused, Incomplete, NotThere, OK}
	worst := slices.MinFunc(codes, func(a, b int) int {
		return cmp.Compare(slices.Index(order, a), slices.Index(order, b))
	})
	seen := func(code int) bool { return code != NoNode && code != Refused }
	if !seen(worst) && slices.ContainsFunc(codes, seen) {
		return Incomplete
	}
	return worst
}
