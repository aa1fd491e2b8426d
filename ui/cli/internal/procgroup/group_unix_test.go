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

func TestOnlyAQuickRepetitionIsTheSameRequestToEnd(t *testing.T) {
	const ms = time.Millisecond
	began := time.Now()
	requests := make(endRequests)
	for _, c := range []struct {
		signal syscall.Signal
		after  time.Duration
		isNew  bool
	}{
		{syscall.SIGINT, 0, true},
		{syscall.SIGTERM, 10 * ms, true},
		{syscall.SIGINT, 30 * ms, false},
		{syscall.SIGTERM, 190 * ms, false},
		{syscall.SIGTERM, 300 * ms, true}, // a repetition does not extend the time
	} {
		if requests.add(c.signal, began.Add(c.after)) != c.isNew {
			t.Errorf("%v after %v: want a new request: %v", c.signal, c.after, c.isNew)
		}
	}
}
