package lockcore

import (
	"context"
	"time"
)

// wakeReason is why waits.next returned.
type wakeReason int

const (
	eventArrived wakeReason = iota
	stepOver                // the node timeout, or the pause before a poll
	waitOver
	contextEnded
	lockerClosed
)

// waits holds the timers of an attempt. They are created on first use, because replies
// that arrive at once need none.
type waits struct {
	timers *timers
	until  time.Time     // when the wait is over
	first  time.Duration // the duration with which step will be started
	step   *time.Timer
	over   *time.Timer
}

// set has stepOver happen once, d from now.
func (w *waits) set(d time.Duration) {
	if w.step == nil {
		w.first = d
		return
	}
	w.step.Reset(d)
}

// next blocks until the attempt has something to do. It returns waitOver only if limited is set.
func (w *waits) next(ctx context.Context, att *attempt, limited bool) wakeReason {
	select {
	case <-att.box.signal:
		return eventArrived
	default:
	}

	if w.step == nil {
		w.step = w.timers.start(w.first)
	}
	var over <-chan time.Time
	if att.cfg.wait > 0 && limited {
		if w.over == nil {
			w.over = w.timers.start(w.until.Sub(att.cfg.now()))
		}
		over = w.over.C
	}

	select {
	case <-att.box.signal:
		return eventArrived
	case <-w.step.C:
		return stepOver
	case <-over:
		return waitOver
	case <-ctx.Done():
		return contextEnded
	case <-att.locker.closing:
		return lockerClosed
	}
}

func (w *waits) stop() {
	for _, t := range []*time.Timer{w.step, w.over} {
		if t != nil {
			w.timers.stop(t)
		}
	}
}
