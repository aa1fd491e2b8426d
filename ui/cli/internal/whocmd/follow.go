package whocmd

import (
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
	*cmdutil.Factory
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

// follow runs until ctx ends or the time is over.
func follow(ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, r who.Request, named []string, d time.Duration) (who.Report, error) {
	w := follower{Factory: f, status: f.NewStatusLine(), shown: make(map[[2]string]shownFinding), described: make(map[[2]string]shownFinding)}
	last, err := f.Observe(ctx, in, cmdutil.Observation{
		Request: r, Named: named, Limit: d, Interval: time.Second,
		Connected: func() {
			if !w.status.Visible() && d >= time.Minute {
				f.Warnf("connected; watching until %s", time.Now().Add(d).Format(time.DateTime))
			}
		},
		Update: func(latest who.Report) (bool, error) { return false, w.update(latest, d) },
	})
	w.status.Clear()
	if err != nil || last.Polling == nil {
		return last, err
	}
	w.warnOthers(last)
	return last, w.heading()
}

// heading separates the final report from the findings that were printed before.
func (w *follower) heading() error {
	if len(w.shown) == 0 || w.Format == "json" {
		return nil
	}
	p := w.NewPage(w.Stdout)
	p.Line("\n%s\n", p.Paint(output.Bold, "Summary"))
	return p.Print(w.Stdout)
}

// warnOthers says once that there are locks under other names.
func (w *follower) warnOthers(r who.Report) {
	if others := words.ShowsOthers(r.Polling.Last.Scan, "--all"); !w.warned && others != "" {
		w.warned = true
		w.Warnf("not polled: %s", others)
	}
}

// update prints what is new in a report.
func (w *follower) update(r who.Report, limit time.Duration) error {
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
	p := printer{Page: w.NewPage(w.Stdout), result: result{Report: r}}
	for _, f := range r.Findings {
		switch describe, mention := w.news(f, r.At); {
		case describe && w.Format != "json":
			p.finding(f, nil)
			p.Line("")
		case mention && w.Format != "json":
			p.Line("%s  %s", text.Clean(f.Last.Format(time.TimeOnly)), p.title(f))
		case mention: // standard output is one document
			w.Warnf("%s found %s on %s (%s, %s)", f.Last.Format(time.TimeOnly), f.ID, text.Argument(f.Key), f.Severity, who.ConfidenceWord(f.Confidence))
		}
	}
	return p.Print(w.Stdout)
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
