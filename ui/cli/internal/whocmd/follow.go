package whocmd

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/who"
	"dlock/ui/text"
	"dlock/ui/words"
)

// follower is dlock who --for: it polls all the time, samples where it may, and prints what it finds.
type follower struct {
	*journal
	status *cmdutil.StatusLine
	// shown has the last printed state of each finding, and described the same for each kind and group.
	shown, described        map[[2]string]shownFinding
	warned, paused, refused bool
}

type shownFinding struct {
	confidence trace.Confidence
	count      int
	// A group's next line comes no sooner than pause after at.
	at    time.Time
	pause time.Duration
}

var errOutputClosed = errors.New("the output was closed")

// follow runs until ctx ends or the time is over. It sets the report and the span of r.
func (r *result) follow(ctx context.Context, j *journal, in *cmdutil.Connection, request who.Request) (err error) {
	w := follower{journal: j, status: j.NewStatusLine(), shown: make(map[[2]string]shownFinding), described: make(map[[2]string]shownFinding)}
	running, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	r.Report, err = j.Observe(running, in, cmdutil.Observation{
		Request: request, Named: r.named, Limit: r.planned, Interval: time.Second,
		Connected: func(first inspect.Snapshot) {
			r.began = time.Now()
			j.openLog(r.began)
			r.log = j.logName()
			j.show(func(page *output.Page) { r.firstLine(page, first.Target, r.log) })
		},
		Update: func(latest who.Report) (bool, error) {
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
	if r.Err != nil && !w.paused || refused && !w.refused {
		w.Warnf("%s %s; polling continues", r.At.Format(time.TimeOnly), r.Err)
	} else if r.Err == nil && w.paused {
		w.Warnf("%s sampling has resumed", r.At.Format(time.TimeOnly))
	}
	w.paused, w.refused = r.Err != nil, refused || w.refused && r.Err != nil
	mute(w.Factory, &r)
	for _, f := range r.Findings {
		describe, mention := w.news(f, r.At)
		w.show(func(page *output.Page) {
			p := printer{Page: page}
			if describe {
				p.finding(f, nil)
				p.Line("")
			} else if mention {
				p.Line("%s  %s", text.Clean(f.Last.Format(time.TimeOnly)), p.title(f))
			}
		})
	}
}

// news decides how to print a finding. A bug is described once for each group of keys, and again when
// it is more certain. Further incidents of a high one get a line each, with growing pauses if they do not stop.
func (w *follower) news(f trace.Finding, now time.Time) (describe, mention bool) {
	const shortestPause, longestPause, maxShown = 5 * time.Second, 15 * time.Minute, 10_000
	own, group := [2]string{f.ID, f.Key}, [2]string{f.ID, dialect.GroupOf(f.Key)}
	before, kind := w.shown[own], w.described[group]
	describe = f.Confidence > kind.confidence
	again := f.Count > before.count || f.Confidence > before.confidence
	mention = describe || again && f.Severity == string(inspect.High) && now.Sub(kind.at) >= kind.pause
	if !mention {
		return false, false
	}
	if len(w.shown) >= maxShown {
		clear(w.shown)
		clear(w.described)
	}
	pause := shortestPause
	if now.Sub(kind.at) < 2*kind.pause {
		pause = min(2*kind.pause, longestPause)
	}
	w.shown[own] = shownFinding{confidence: f.Confidence, count: f.Count}
	w.described[group] = shownFinding{confidence: max(f.Confidence, kind.confidence), at: now, pause: pause}
	return describe, true
}
