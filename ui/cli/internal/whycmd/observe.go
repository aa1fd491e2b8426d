package whycmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/text"
)

// Among very many locks a survey takes long. Those before the last get one in surveyShare of the time,
// so that polling has the rest. Ending the run and writing the answer take about as long as
// endingSurveys of them.
const (
	surveyShare   = 10
	endingSurveys = 4
)

// observeAndAnswer writes no answer if it finds candidates, since its scope lacks keys that the user may have meant.
func observeAndAnswer(
	ctx context.Context,
	f *cmdutil.Factory,
	in *cmdutil.Connection,
	request who.Request,
	o *observer,
) error {
	request.Wanted = true
	request.AllNodes = true
	request.Budget = o.budget
	request.Abandoned = func() bool { return o.search.hasBegun.Load() && ctx.Err() != nil } // the user has an answer
	status := f.NewStatusLine()
	limit := cmp.Or(o.duration, defaultLimit)
	status.Show("Connecting")

	lastLimit := extendedLimit
	if len(o.run.Keys) == 0 {
		lastLimit = longestSearch
	}

	var memory cmdutil.TightMemory
	defer memory.End() // the last survey and the answer need the most

	var surveyed time.Time
	var cost time.Duration
	var rows rowReader
	var extra extension
	observing, abandon := context.WithCancel(ctx)
	defer abandon()
	report, err := f.Observe(observing, in, cmdutil.Observation{
		Request:  request,
		Named:    o.run.Keys,
		Limit:    cmp.Or(o.duration, lastLimit),
		Interval: 250 * time.Millisecond,
		Connected: func(first inspect.Snapshot) {
			o.run.LacksExporter = f.ExporterState().Failure != ""
			if o.run.LacksExporter {
				status.Clear()
				o.warnOfExporter()
			}
			rows.start(ctx, f, o.run.Keys, limit)
			if len(o.run.Keys) > 0 {
				o.run.EarlierOverlap = lastOverlap(in, first.Target.DB)(o.run.Keys[0])
			}
		},
		Update: func(latest who.Report) (bool, error) {
			memory.LimitFor(len(latest.Polling.Last.Locks))
			o.take(latest)
			isDue := o.duration == 0 && latest.At.Sub(latest.Began)+endingSurveys*cost >= limit
			mayEnd := isDue || extra.reachesExpectedEnd(latest.Polling.Last.At)
			if !mayEnd && time.Since(surveyed) < surveyShare*cost {
				return false, nil
			}
			surveyed = time.Now()
			s := o.interimSurvey().ByName(lastOverlap(in, latest.Polling.Last.Target.DB))
			cost = time.Since(surveyed)
			if o.candidates.findMeanwhile(ctx, f, in, s) {
				abandon()
				return false, nil
			}
			if err := o.writeFirstFact(f, s, status); err != nil {
				return false, err
			}
			if o.search.hasBegun.Load() {
				status.Show(searchProgress(s))
				return isDue || o.search.isOver(s), nil
			}
			if isDue || extra.hasBegun {
				isAtLastLimit := isDue && extra.hasBegun
				isOver := isAtLastLimit || extra.isOver(s)
				scanLimit := o.databases.scanLimit(s)
				if isOver && scanLimit > 0 && o.search.isNeeded(s) {
					first := o.survey()
					o.search.begin(first)
					limit = scanLimit
					status.Clear()
					return false, writeFirstAnswer(ctx, f, in, o, first)
				}
				if isOver {
					o.search.hasEnded = true // another report may arrive while the observation ends
					return true, nil
				}
				limit = extendedLimit
			}
			status.Show(progress(s, limit))
			return o.duration == 0 && s.IsSettled() && !rows.busy.Load(), nil
		},
	})
	o.run.Rows = rows.wait()
	status.Clear()
	if o.candidates.hasFound() {
		return nil
	}
	if err != nil || report.Polling == nil {
		return cmp.Or(err, ctx.Err())
	}
	return conclude(ctx, f, in, o, report)
}

func progress(s *diagnosis.Survey, limit time.Duration) string {
	activity := "Polling and tracing"
	if s.NoTrace != "" {
		activity = "Polling"
	}
	return fmt.Sprintf("%s %s, %s of up to %s: %s. Ctrl+C stops.", activity, output.Count(s.Checked, "lock"),
		text.Duration(s.Elapsed().Truncate(time.Second)),
		text.Duration(limit.Round(time.Second)), output.Count(s.Count(), "problem"))
}
