package whycmd

import (
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
)

// longerRun ends the text of a whole run, so it follows the notes on a finished scan or on a second database.
// JSON does not have it. The zero value writes nothing.
type longerRun struct {
	step diagnosis.Step
	// followsCommand says that the answer has a command of its own. A reader in a hurry copies the last one that stands
	// out, so this one then shares a line with its lead.
	followsCommand bool
}

// longerRun is zero if the user has asked for as long a run, or the page so far has the command for a longer one.
func (p printer) longerRun() longerRun {
	if p.asked.duration >= diagnosis.LongerRun || *p.advisesLongerRun {
		return longerRun{}
	}
	var entry []string
	if p.asked.entry != "" {
		entry = []string{"--entry", p.asked.entry}
	}
	return longerRun{step: p.survey.WatchLonger(p.writer(), entry...), followsCommand: *p.hasNextStep}
}

func (r longerRun) isZero() bool { return len(r.step.Commands) == 0 }

func (r longerRun) addTo(page *output.Page) {
	switch {
	case r.isZero():
	case r.followsCommand:
		page.Line("%s %s", r.step.Text(), r.step.Commands[0])
	default:
		page.Line("")
		page.Paragraph(0, r.step.Text())
		page.Line("  %s", page.Paint(output.Bold, r.step.Commands[0]))
	}
}
