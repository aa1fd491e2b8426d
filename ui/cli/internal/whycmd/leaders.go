package whycmd

import (
	"context"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
	"dlock/ui/internal/words"
)

// missingLeaders prints the stated leaders that are missing. They have no row, since they may have no key.
func (p printer) missingLeaders() {
	const mostExplained = 3
	all := p.survey.MissingLeaders
	for i, l := range all[:min(len(all), mostExplained)] {
		style := output.Bold
		if l.IsProblem(p.survey.At) {
			style = output.Warning
		}
		answer := p.survey.ExplainLeader(p.writer(), l)
		p.headline(answer.Sentence, style)
		if i > 0 || len(answer.Steps) == 0 {
			continue
		}
		// The step of another lock's problem must stay the only command.
		isSecondProblem := l.IsProblem(p.survey.At) && len(answer.Steps[0].Commands) == 0
		if len(p.survey.Problems) == 0 || isSecondProblem {
			p.step(answer.Steps[0])
		}
	}
	if len(all) > mostExplained {
		others := words.Plural(len(all)-mostExplained, "other statement lacks", "other statements lack")
		p.page.Paragraph(0, others+" a leader too; dlock ls names each.")
	}
}

// jsonLeader is a stated leader that is missing.
type jsonLeader struct {
	document.Leadership
	Text string `json:"text"`
	jsonSteps
}

func newMissingLeaders(s *diagnosis.Survey, w diagnosis.Writer) (all []jsonLeader) {
	for _, l := range s.MissingLeaders {
		answer := s.ExplainLeader(w, l)
		all = append(all, jsonLeader{document.LeadershipOf(l, s.At), string(answer.Sentence), newSteps(answer.Steps...)})
	}
	return all
}

// mayBeStatedClass reports whether an argument that reads as a key may be a stated glob such as lock:shard:[0-2], which
// an alert's command repeats.
func mayBeStatedClass(f *cmdutil.Factory, argument string) bool {
	hasOnlyBrackets := strings.Contains(argument, "[") && !diagnosis.IsGlob(argument)
	return hasOnlyBrackets && (len(f.Settings.Statements) > 0 || f.Settings.HasExporter())
}

// isStatedGlob reads no key. It gets the statements from a snapshot, since that has the exporter's too.
func isStatedGlob(ctx context.Context, in cmdutil.Inspector, glob string) bool {
	s, _ := in.Get(ctx) // the run that follows reports any error
	return slices.ContainsFunc(s.Statements, func(one inspect.Statement) bool { return one.Pattern() == glob })
}
