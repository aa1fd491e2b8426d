//go:build unix

package tty

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

var errNotStopped = errors.New("cannot suspend: no shell to return to")

// stopTimeout is how long a stop may take to happen. Where no shell watches
// over this process the system ignores the wish to stop, and nothing would
// ever wake it.
const stopTimeout = 500 * time.Millisecond

// stopTicks is the number of parts in which stopTimeout is counted.
const stopTicks = 10

// Jobs takes part in the shell's job control: it suspends the process once the terminal is
// restored, and reports when it continues.
type Jobs struct {
	stopped chan os.Signal
	goesOn  chan os.Signal

	mu sync.Mutex
	// waiting is closed when the process continues; nil unless Stop has suspended it.
	waiting chan struct{}
}

// NewJobs takes the signals over until close.
func NewJobs() *Jobs {
	j := &Jobs{stopped: make(chan os.Signal, 1), goesOn: make(chan os.Signal, 1)}
	signal.Notify(j.goesOn, syscall.SIGCONT)
	if !signal.Ignored(syscall.SIGTSTP) {
		signal.Notify(j.stopped, syscall.SIGTSTP)
	}
	return j
}

// Close gives the signals back.
func (j *Jobs) Close() {
	signal.Stop(j.stopped)
	signal.Stop(j.goesOn)
}

// Watch reports suspend requests, and continuation after a stop that dlock did not request, until ctx ends.
func (j *Jobs) Watch(ctx context.Context, stop, resumed func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-j.stopped:
			stop()
		case <-j.goesOn:
			j.mu.Lock()
			ours := j.waiting != nil
			if ours {
				close(j.waiting)
				j.waiting = nil
			}
			j.mu.Unlock()
			if !ours {
				resumed()
			}
		}
	}
}

// stopSignal stops the job. Once SIGTSTP has been handled, the Go runtime never restores its
// default action. SIGTTOU has the same default and is otherwise unused. Unlike SIGSTOP, it is
// ignored if no shell could resume the job.
const stopSignal = syscall.SIGTTOU

// Stop stops the whole job, as ctrl-z does, and returns when it goes on. The
// terminal must be in order by then.
func (j *Jobs) Stop() error {
	woken := make(chan struct{})
	j.mu.Lock()
	j.waiting = woken
	j.mu.Unlock()
	if err := syscall.Kill(0, stopSignal); err != nil {
		return err
	}
	ticker := time.NewTicker(stopTimeout / stopTicks)
	defer ticker.Stop()
	return j.awaitContinuation(woken, ticker.C)
}

// awaitContinuation counts the timeout in ticks, since a ticker drops those that a stopped process misses.
// A timer would run out during the stop, and could fire before SIGCONT is delivered.
func (j *Jobs) awaitContinuation(woken <-chan struct{}, ticks <-chan time.Time) error {
	for range stopTicks {
		select {
		case <-woken:
			return nil
		case <-ticks:
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.waiting = nil
	select {
	case <-woken:
		return nil
	case <-j.goesOn:
		return nil
	default:
		return errNotStopped
	}
}
