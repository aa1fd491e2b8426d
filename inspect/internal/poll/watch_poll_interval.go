package poll

import (
	"context"
	"time"
)

// pause waits for the next poll. Meanwhile it receives late reports, and rereads the locks that servers
// report as written.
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

// skipBackoffs makes the next poll skip all back-offs and reread values.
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
