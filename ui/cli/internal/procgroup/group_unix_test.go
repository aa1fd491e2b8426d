//go:build linux || darwin

package procgroup

import (
	"runtime"
	"syscall"
	"testing"
	"time"
)

func TestEventOfAWaitStatus(t *testing.T) {
	stoppedBy := func(s syscall.Signal) syscall.WaitStatus { return syscall.WaitStatus(s)<<8 | 0x7f }
	cases := map[syscall.WaitStatus]Event{
		3 << 8:                              {Exited: true, Code: 3},
		syscall.WaitStatus(syscall.SIGKILL): {Exited: true, Signal: syscall.SIGKILL, Code: 137},
		stoppedBy(syscall.SIGTSTP):          {Signal: syscall.SIGTSTP},
		stoppedBy(syscall.SIGSTOP):          {Signal: syscall.SIGSTOP},
	}
	if runtime.GOOS == "linux" {
		const continued = 0xffff // Go decodes this as it does a stop by SIGSTOP on macOS
		cases[continued] = Event{Signal: syscall.SIGSTOP}
	}
	for status, want := range cases {
		if got := eventOf(status); got != want {
			t.Errorf("status %#x: got %+v, want %+v", status, got, want)
		}
	}
}

func TestOnlyAQuickRepetitionIsTheSameSIGTERM(t *testing.T) {
	const ms = time.Millisecond
	began := time.Now()
	var g Group
	for _, c := range []struct {
		after time.Duration
		isNew bool
	}{
		{0, true},
		{30 * ms, false},
		{190 * ms, false},
		{300 * ms, true}, // a repetition does not extend the time
	} {
		if g.recordTerm(began.Add(c.after)) != c.isNew {
			t.Errorf("after %v: want a new signal: %v", c.after, c.isNew)
		}
	}
}
