package whycmd

import (
	"cmp"
	"context"
	"time"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
	"dlock/ui/internal/lanes"
)

// lastOverlap returns the source of [diagnosis.Run.EarlierOverlap] for the keys of a database.
func lastOverlap(in *cmdutil.Connection, db int) func(key string) time.Time {
	return func(key string) time.Time {
		if in.State == nil {
			return time.Time{}
		}
		return in.State.LastOverlap(db, key)
	}
}

// earlierOverlaps returns the overlaps that only the live view or an earlier run has seen, or nil. The answer about a
// named lock includes its own.
func earlierOverlaps(f *cmdutil.Factory, in *cmdutil.Connection, s *diagnosis.Survey) *cmdutil.OverlapNotes {
	if in.State == nil || len(s.Keys) > 0 {
		return nil
	}
	earlier := in.State.Overlaps(s.Target.DB)
	for _, key := range s.Overlaps() {
		earlier.Remove(key)
	}
	notes := f.NewOverlapNotes(earlier)
	notes.Add(s.Locks, s.At)
	notes.AddUnlisted(s.At)
	return notes
}

// answerWithOverlaps names the earlier overlaps last, since a present problem comes first.
func answerWithOverlaps(f *cmdutil.Factory, in *cmdutil.Connection, o *observer, s *diagnosis.Survey) error {
	notes := earlierOverlaps(f, in, s)
	s.FollowsOverlap = !notes.IsEmpty()
	err := o.databases.write(f, s, o)
	notes.Warn()
	return err
}

// conclude completes the survey from the last report and a few single reads, and writes the answer.
func conclude(ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, o *observer, report who.Report) error {
	o.take(report)
	o.run.Interrupted = ctx.Err() != nil
	s := o.survey()
	nodes := cmdutil.CompletenessOf(report.Polling.Last)
	if s.Target.Up() == 0 {
		return nodes.Err()
	}

	mayRead := !s.Stalled && ctx.Err() == nil
	if mayRead && s.IsMissing() {
		// This read searches the other databases and a fair lock's queue. A failure costs only that.
		read, _ := in.Get(ctx, s.Keys[0])
		s.RecordMissing(read)
	}
	s = s.ByName(lastOverlap(in, s.Target.DB))
	if o.candidates.findUnscanned(ctx, f, in, s) || o.candidates.findScanned(ctx, in, s) {
		return nil // the next pass answers
	}
	if mayRead && s.IsTriedButFree() {
		read, _ := in.Get(ctx, s.Asked.Lock.ID.Key) // a failure costs only the queue
		s.RecordQueue(read)
	}
	if in.State != nil {
		_ = in.State.SaveOverlaps(s.Target.DB, s.Overlaps()) // an unwritable folder must not cost this answer
	}
	if in.State != nil && !f.HasExporterEvidence() {
		_ = in.State.SaveVerdicts(s.At, answeredLocks(s))
	}
	if o.search.hasBegun.Load() {
		return concludeSearch(ctx, f, in, o, s)
	}
	readStored(ctx, f, in, s, o.entry)
	o.addUnlisted(ctx, f, in, s)

	s = o.databases.decide(ctx, f, s)
	err := answerWithOverlaps(f, in, o, s)
	if s.NodeTrouble {
		f.Warnf("%s", nodes.Message)
	}
	return o.databases.end(f, s, err)
}

// addUnlisted reads the scanned keys that polling does not list.
func (o *observer) addUnlisted(ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, s *diagnosis.Survey) {
	o.lockWords.addTo(ctx, f, in, s)
	o.fairQueues.addTo(ctx, f, in, s)
}

// writeFirstAnswer prints what a usual run would, before the search goes on. JSON is one document, so it has only the
// answer that stands in the end.
func writeFirstAnswer(ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, o *observer, s *diagnosis.Survey) error {
	o.addUnlisted(ctx, f, in, s)
	if f.Format == "json" {
		return nil
	}
	if err := answerWithOverlaps(f, in, o, s); err != nil {
		return err
	}
	return printNote(f, searchGoesOn, false)
}

// concludeSearch replaces the first answer if the longer search has found something.
func concludeSearch(ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, o *observer, s *diagnosis.Survey) error {
	if !s.Interrupted { // the first answer has the guesses so far
		o.addUnlisted(ctx, f, in, s)
	}
	answersAgain := o.search.hasNews(s) || o.search.foundOtherHolds(s)
	result := searchResult(s, answersAgain)
	answer := o.search.first
	if answersAgain {
		readStored(ctx, f, in, s, o.entry)
		answer = s
	}
	answer.SearchResult = result
	answer = o.databases.decide(ctx, f, answer)

	var err error
	switch {
	case f.Format == "json":
		err = answerWithOverlaps(f, in, o, answer)
	case answersAgain:
		err = cmp.Or(printNote(f, result+" The answer is now:", true), answerWithOverlaps(f, in, o, answer))
	default:
		err = printNote(f, result, false)
	}
	if s.NodeTrouble {
		f.Warnf("%s", cmdutil.CompletenessOf(o.last.Polling.Last).Message)
	}
	return o.databases.end(f, answer, err)
}

// answeredLocks leaves out the locks that were only polled beside a named one, whose waiters may not have been traced.
func answeredLocks(s *diagnosis.Survey) []*inspect.Lock {
	if s.Asked != nil {
		return []*inspect.Lock{s.Asked.Lock, s.Cause.Lock}
	}
	if s.MayAlarm != nil {
		return withoutWithheldAlarms(s)
	}
	return s.Locks
}

func writeAnswer(f *cmdutil.Factory, s *diagnosis.Survey, o *observer) (longerRun, error) {
	access := f.Settings.ReleaseAccess()
	if f.Format == "json" {
		return longerRun{}, document.Write(f.Stdout, newDocument(s, access), true)
	}
	p := printer{
		page:      f.NewPage(f.Stdout),
		survey:    s,
		access:    access,
		asked:     o.options,
		discovers: f.SearchesOtherNames(),
		notes:     notesAfter(s),
	}
	p.chart = func(l *inspect.Lock) lanes.Chart {
		traced, listed := s.Samples[l.ID.Key]
		if !listed {
			traced = who.Lock{Key: l.ID.Key, State: l}
		}
		return lanes.FromTrace(o.best, traced)
	}
	ending := p.write()
	return ending, p.page.Print(f.Stdout)
}

// end returns the exit code, as dlock doctor does. Suspects do not change it.
func end(s *diagnosis.Survey, format string) error {
	problems := s.Count() + s.CountVoteProblems()
	switch {
	case problems > 0 && format == "json":
		return exit.Errorf(exit.Trouble, "found %s", output.Count(problems, "problem"))
	case problems > 0:
		return exit.Silent(exit.Trouble)
	case !s.IsComplete():
		return exit.Silent(exit.Incomplete)
	}
	return nil
}
