package whocmd

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dlock/inspect"
	"dlock/inspect/store"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/words"
)

// follower is dlock who --for: it polls all the time, samples where it may, and prints what it finds.
type follower struct {
	*runLog
	status                  *cmdutil.StatusLine
	announcer               announcer
	warned, paused, refused bool
}

var errOutputClosed = errors.New("the output was closed")

// follow runs until ctx ends or the time is over. It sets the report and the span of r.
func (r *result) follow(ctx context.Context, j *runLog, in *cmdutil.Connection, request who.Request) (err error) {
	w := follower{runLog: j, status: j.NewStatusLine()}
	running, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	r.Report, err = j.Observe(running, in, cmdutil.Observation{
		Request:  request,
		Named:    r.named,
		Limit:    r.planned,
		Interval: time.Second,
		Connected: func(first inspect.Snapshot) {
			r.began = store.Now()
			r.markExisting(first.Locks...)
			j.openLog(r.began)
			r.log = j.logName()
			j.show(func(page *output.Page) { r.firstLine(page, first.Target, r.log) })
		},
		Update: func(latest who.Report) (bool, error) {
			r.markReported(latest)
			w.update(latest, r.planned)
			if j.mustStop() {
				stop(errOutputClosed)
			}
			return false, nil
		},
	})
	w.status.Clear()
	if err != nil || r.Polling == nil {
		return cmp.Or(err, ctx.Err())
	}

	if r.At.Sub(r.began) < r.planned {
		r.cutShort = context.Cause(running)
	}
	if j.log != nil {
		j.log.closing = true
	}
	w.warnOthers(r.Report)
	return nil
}

// warnOthers says once that there are locks under other names.
func (w *follower) warnOthers(r who.Report) {
	if others := words.ShowsOthers(r.Polling.Last.Scan, "--all"); !w.warned && others != "" {
		w.warned = true
		w.Warnf("not polled: %s", others)
	}
}

// update prints what is new in a report.
func (w *follower) update(r who.Report, limit time.Duration) {
	if w.log != nil {
		w.log.touch(r.At)
	}
	w.status.Clear()
	defer w.status.Show(progress(r, limit))
	w.warnOthers(r)

	_, refused := errors.AsType[*who.Refusal](r.Err)
	justPaused := r.Err != nil && !w.paused
	justRefused := refused && !w.refused
	if justPaused || justRefused {
		w.Warnf("%s %s; polling continues", r.At.Format(time.TimeOnly), r.Err)
	} else if r.Err == nil && w.paused {
		w.Warnf("%s sampling has resumed", r.At.Format(time.TimeOnly))
	}
	w.paused = r.Err != nil
	w.refused = refused || w.refused && r.Err != nil
	w.announce(r)
}

// announce prints the incidents that are new, confirmed or withdrawn.
func (w *follower) announce(r who.Report) {
	mute(w.Factory, &r)
	if items := w.announcer.since(r); len(items) > 0 {
		w.show(func(page *output.Page) { printer{Page: page, result: result{Report: r}}.announcements(items) })
	}
}
