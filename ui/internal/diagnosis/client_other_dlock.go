package diagnosis

import (
	"time"

	"dlock/ui/internal/text"
)

// Any running dlock process reads the value of each lock without a TTL every few seconds, since only the value shows
// that such a lock has a new holder. Those reads reset the key's idle time, as a waiter's attempts do. This file words
// the resulting doubt whether the lock has waiters, which only a trace can settle.

// mayBeOnlyObserved reports whether the reads of other dlock processes would explain all signs of waiters.
func (c Case) mayBeOnlyObserved() bool {
	d := c.Demand
	isOnlyPolled := d.Polled && !d.Certain() && d.LikelyWaiters == 0
	return isOnlyPolled && c.Lock.OnRedis() && c.Lock.Expiry.Never
}

// seemsOnlyRead reports whether something keeps resetting the key's idle time, although a long enough trace has shown
// no attempt to acquire the lock. The cause is then probably another dlock process, or a waiter that only sends GET.
func (w Writer) seemsOnlyRead(c Case) bool {
	const enough = 3 * time.Second // a trace this long must see the key's accesses, which come at least once a second
	traced := c.Lock.TraceResult
	wasTried := traced != nil && traced.FailedAttempts > 0
	if !c.mayBeOnlyObserved() || wasTried || w.hasPollingHosts(c) {
		return false
	}
	isRunTraced := w.Run.Traced >= enough && !w.isLittleTraced()
	return isRunTraced || traced != nil && traced.Continuous
}

// mayHaveWaiters reports whether there are signs of waiters that the trace has not explained as mere reads.
func (w Writer) mayHaveWaiters(c Case) bool { return c.Demand.Any() && !w.seemsOnlyRead(c) }

func (c explainedLock) doubtAboutWaiters() text.Safe {
	if c.seemsOnlyRead(c.Case) {
		return "No attempt was traced; other dlock processes may be reading it."
	}
	return "Clients may be waiting, or other dlock processes may be reading it."
}

// withTraceFirst puts a step that starts a trace before the other steps, if only a trace can show whether clients wait
// for the lock.
func (c explainedLock) withTraceFirst(steps []Step) []Step {
	if !c.MayStartTrace || !c.mayBeOnlyObserved() {
		return steps
	}
	return append([]Step{c.follow("", "To see whether clients wait:", "15s")}, steps...)
}
