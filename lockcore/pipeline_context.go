package lockcore

import (
	"context"
	"reflect"
	"time"
)

// Hooks of go-redis see the values of a caller's context, such as the span of a trace,
// in the commands that are sent for that caller: those of the context that was given to
// Acquire or Attach, and for an Extend or a Release those of its own. What the
// Locker does by itself for a lock, such as to renew it, has those of the Acquire.
//
// A command carries values but no cancellation, because it may be sent together with
// other callers' commands. A pipeline or a scriptBatch has one context, with the values
// of the first of its callers that has any.

// valuesOf returns a caller's context, or nil if it is known to have no values.
func valuesOf(ctx context.Context) context.Context {
	if ctx == nil || ctx == context.Background() || ctx == context.TODO() {
		return nil
	}
	return ctx
}

// carrying returns the entry for one request, whose commands carry the values of
// that request's context if it has any.
func (e *entry) carrying(ctx context.Context) *entry {
	values := valuesOf(ctx)
	// Comparing contexts that are no pointers may panic.
	if values == nil || reflect.TypeOf(values).Kind() == reflect.Pointer && values == e.values {
		return e
	}
	own := *e
	own.values = values
	return &own
}

// carried is the context whose values a pipeline of these calls carries.
func carried(calls []*call) context.Context {
	for _, c := range calls {
		if c.entry != nil && c.entry.values != nil {
			return context.WithoutCancel(c.entry.values)
		}
	}
	return context.Background()
}

// limit makes contexts with a timeout, one after the other. context.WithTimeout would cost each
// command five allocations, most of them for a timer. A limit reuses its timer until that fires.
// The zero value is ready to use.
type limit struct {
	over  chan struct{}
	timer *time.Timer
	end   time.Time
}

// start returns a context with the values of another one. It ends d after now, or up to 1% sooner,
// so that pipelines in quick succession need not set the timer.
func (l *limit) start(values context.Context, now time.Time, d time.Duration) context.Context {
	early := d - l.end.Sub(now)
	if l.timer == nil || early < 0 || early > d/100 {
		l.set(now.Add(d))
	}
	return &limited{values, l.end, l.over}
}

func (l *limit) set(end time.Time) {
	l.end = end
	if l.timer != nil && l.timer.Stop() {
		l.timer.Reset(time.Until(end))
		return
	}
	over := make(chan struct{})
	l.over = over
	l.timer = time.AfterFunc(time.Until(end), func() { close(over) })
}

// limited is a context with a deadline. It never changes, since a callee may keep it.
type limited struct {
	context.Context
	end  time.Time
	over <-chan struct{}
}

func (l *limited) Deadline() (time.Time, bool) { return l.end, true }
func (l *limited) Done() <-chan struct{}       { return l.over }

func (l *limited) Err() error {
	select {
	case <-l.over:
		return context.DeadlineExceeded
	default:
		return nil
	}
}
