package poll

import (
	"context"
	"time"
)

// pause waits until it is time for the next poll; start is when the last poll began. Meanwhile it applies the replies
// of late members, and rereads the locks for which a server sends a keyspace notification.
func (w *watch) pause(ctx context.Context, start time.Time) {
	i := w.inspector
	begin := i.now()
	var notified <-chan time.Time // fires when notified keys may be reread; nil if there are none
	for {
		// Even a poll that took longer than the interval is followed by a short pause.
		interval := i.currentInterval()
		now := i.now()
		wait := max(interval/10-now.Sub(begin), interval-now.Sub(start), 0)
		if wait > interval/4 {
			w.scheduler.idle(ctx)
		}
		select {
		case <-time.After(wait):
			return
		case <-i.changed:
		case <-i.refresh:
			w.skipBackoffs()
			return
		case <-i.nudge:
			return
		case r := <-w.replies:
			up := w.up()
			followsPreview := r.from.scanned.IsPreview
			w.applyReply(ctx, r)
			if w.up() != up || followsPreview {
				w.confirm(ctx, false)
				w.show(ctx)
			}
			w.continuePreviews(ctx)
		case <-w.wake:
			if notified == nil {
				notified = time.After(noticeGap)
			}
		case <-notified:
			notified = nil
			if w.reread(ctx) {
				notified = time.After(noticeGap)
			}
			w.show(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// skipBackoffs carries out a Refresh. The next poll retries failed nodes without the usual waiting time, and reads the
// values of locks again even if they seem unchanged.
func (w *watch) skipBackoffs() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.urgent = true
	for _, m := range w.members {
		m.fresh = true
		m.eager = m.busy
		if !m.busy {
			m.status.NextTry = time.Time{}
		}
	}
}
