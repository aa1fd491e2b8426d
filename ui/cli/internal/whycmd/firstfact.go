package whycmd

import (
	"time"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/diagnosis"
)

// writeFirstFact prints [diagnosis.Survey.FirstFact] once. JSON is one document, so it has only the answer.
func (o *observer) writeFirstFact(f *cmdutil.Factory, s *diagnosis.Survey, status *cmdutil.StatusLine) error {
	const shortRun = 3 * time.Second
	answersSoon := o.duration > 0 && o.duration < shortRun
	if o.hasFirstFact || answersSoon || f.Format == "json" {
		return nil
	}
	page := f.NewPage(f.Stdout)
	fact := s.FirstFact(s.Writer(page.Voice, f.Settings.ReleaseAccess()))
	if fact == "" {
		return nil
	}
	o.hasFirstFact = true
	status.Clear()
	page.Paragraph(0, fact)
	page.Line("")
	return page.Print(f.Stdout)
}
