package listcmd

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// printMissingLeaders follows a list with the stated leaders that are missing, since those may have no row.
// A JSON document has them already, and a list of keys has no place for them.
func (r *lister) printMissingLeaders(s *inspect.Snapshot, failOn []string) error {
	isTable := r.Format == "table" || r.Format == "wide"
	pg := r.NewPage(r.Stdout)
	for _, l := range words.MissingLeaders(s) {
		isSelected := len(r.only) == 0 || l.IsProblem(s.At) && slices.Contains(r.only, inspect.WordProblem)
		switch {
		case isSelected && isTable:
			line := describeMissingLeader(pg.Voice, l, s)
			pg.Paragraph(0, words.Join(": ", text.Clean(r.Deployment), line))
		case isSelected && r.Format == "jsonl":
			if err := document.WriteMissingLeader(pg, r.Deployment, l, s.At); err != nil {
				return err
			}
		case isTable || slices.ContainsFunc(failOn, dependsOnAge): // such a check would pass without a word
			r.Warnf("%s", describeMissingLeader(r.OutputOptions(r.Stderr).Voice, l, s))
		}
	}
	return pg.Print(r.Stdout)
}

func describeMissingLeader(v words.Voice, l inspect.Leadership, s *inspect.Snapshot) text.Safe {
	label := text.Safe("suspect")
	if l.IsProblem(s.At) {
		label = words.NoLeader
	}
	return words.Join(": ", label, v.MissingLeader(l, s.At), v.WhyNoLeader(l))
}
