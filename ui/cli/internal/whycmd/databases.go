package whycmd

import (
	"cmp"
	"context"
	"time"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file repeats the question for a second database, if [diagnosis.Survey.NextDatabase] names one.

// databaseSearch is shared by the observations of one run.
type databaseSearch struct {
	mayGoOn bool
	began   time.Time

	// alone is the first answer as it stands without the second database, or nil if the run does not go on.
	alone     *diagnosis.Survey
	aloneJSON jsonAnswer
	next      int

	// answers has those that were given, from the first of a run that goes on.
	answers   []*diagnosis.Survey
	documents []jsonAnswer
	// longerRun belongs to the last answer that was printed in full. It may be zero.
	longerRun longerRun
	// prefixHint comes last, since a reader in a hurry copies the last command. It may be "".
	prefixHint text.Safe
}

func newDatabaseSearch(f *cmdutil.Factory, duration time.Duration) *databaseSearch {
	// Statements and an exporter describe one database, and --for sets the time of the whole run.
	describesOne := len(f.Settings.Statements) > 0 || f.Settings.HasExporter()
	return &databaseSearch{mayGoOn: !describesOne && duration == 0, began: time.Now()}
}

// ask answers the user's question.
func (d *databaseSearch) ask(ctx context.Context, f *cmdutil.Factory, first pass) error {
	result := d.askDatabases(ctx, f, first)
	defer f.WarnIfAny(d.prefixHint)
	if d.longerRun.isZero() {
		return result
	}
	page := f.NewPage(f.Stdout)
	d.longerRun.addTo(page)
	return cmp.Or(page.Print(f.Stdout), result)
}

// askDatabases runs the passes for the first database, and again if its answer goes on to a second one.
func (d *databaseSearch) askDatabases(ctx context.Context, f *cmdutil.Factory, first pass) error {
	firstResult := runPasses(ctx, f, first)
	if len(d.answers) == 0 {
		return firstResult
	}

	if f.Format != "json" {
		note := "dlock now checks database " + words.Number(d.next) + ". Ctrl+C stops it."
		if err := printNote(f, note, true); err != nil {
			return err
		}
	}
	if err := f.Settings.UseDatabase(d.next); err != nil {
		return d.giveUp(ctx, f, err)
	}
	secondResult := runPasses(ctx, f, first)
	if len(d.answers) == 1 {
		return d.giveUp(ctx, f, secondResult)
	}
	if f.Format == "json" {
		if err := document.Write(f.Stdout, d.joinedDocument(), true); err != nil {
			return err
		}
	}
	return cmp.Or(secondResult, firstResult)
}

// prepare tells the observation of the second database about the first.
func (d *databaseSearch) prepare(run *diagnosis.Run) {
	if d.alone != nil {
		run.Pair = &diagnosis.Pair{Other: d.alone.Target.DB, IsOptional: d.alone.IsComplete()}
		run.NamesDatabase = false // dlock has chosen it
	}
}

// scanLimit is for how long an observation may last in order to finish the scan of lock names, or zero if it must not.
// A run has one such search, and ends within longestSearch.
func (d *databaseSearch) scanLimit(s *diagnosis.Survey) time.Duration {
	if d.alone != nil {
		if d.alone.SearchResult != "" {
			return 0
		}
		earlier := time.Since(d.began) - s.Elapsed()
		return longestSearch - earlier
	}
	db, exists := s.NextDatabase()
	switch {
	case !d.mayGoOn || !exists:
		return longestSearch
	case s.Checked == 0 && s.HasSignOfLocks(db): // a large cache must not delay the database that has the locks
		return 0
	}
	return longestSearch - extendedLimit
}

// decide takes the last survey of a database, and returns the one to answer with.
func (d *databaseSearch) decide(ctx context.Context, f *cmdutil.Factory, s *diagnosis.Survey) *diagnosis.Survey {
	db, exists := s.NextDatabase()
	if !d.mayGoOn || !exists || ctx.Err() != nil {
		return s
	}
	d.alone = s
	d.next = db
	if f.Format == "json" { // later its commands would have the options of the second database
		d.aloneJSON = newDocument(s, f.Settings.ReleaseAccess())
	}
	return s.Before(db)
}

// write prints an answer. JSON is one document, so that of two databases has to wait for both.
func (d *databaseSearch) write(f *cmdutil.Factory, s *diagnosis.Survey, o *observer) (err error) {
	if s.Pair != nil && f.Format == "json" {
		d.documents = append(d.documents, newDocument(s, f.Settings.ReleaseAccess()))
		return nil
	}
	page := f.NewPage(f.Stdout)
	isSecond := len(d.answers) > 0
	allClear := text.Safe("")
	if isSecond {
		allClear = s.AllClear(page.Voice)
	}
	if allClear == "" {
		d.longerRun, err = writeAnswer(f, s, o)
		return err
	}

	hasAllLocks := s.Asked == nil && s.Checked > 0 && d.alone.Checked == 0
	if hasAllLocks {
		d.longerRun.step = s.WatchLonger(s.Writer(page.Voice, f.Settings.ReleaseAccess()))
	}
	page.Paragraph(0, allClear)
	return page.Print(f.Stdout)
}

// end returns the result of the answer that stands for a database, given the error of writing it.
func (d *databaseSearch) end(f *cmdutil.Factory, s *diagnosis.Survey, err error) error {
	if err != nil {
		return err
	}
	if s.Pair != nil {
		d.answers = append(d.answers, s)
	}
	return end(s, f.Format)
}

// giveUp ends a run whose second database has no answer, as when the ACL denies SELECT. The user has not asked for
// that database, so the first answer keeps its result.
func (d *databaseSearch) giveUp(ctx context.Context, f *cmdutil.Factory, cause error) error {
	result := end(d.alone, f.Format)
	reason := text.Safe("dlock was interrupted")
	if ctx.Err() != nil {
		result = exit.Silent(exit.Incomplete)
	} else {
		reason = words.Prose(f.Settings.Secrets().Redact(cmdutil.ErrorText(cause)))
	}
	note := "Database " + words.Number(d.next) + " was not checked: " + reason + "."

	if f.Format == "json" {
		d.aloneJSON.Notes = append(d.aloneJSON.Notes, note)
		d.aloneJSON.Complete = result == nil
		return cmp.Or(document.Write(f.Stdout, d.aloneJSON, true), result)
	}
	page := f.NewPage(f.Stdout)
	page.Paragraph(0, note)
	return cmp.Or(page.Print(f.Stdout), result)
}
