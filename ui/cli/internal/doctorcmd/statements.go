package doctorcmd

import (
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/exported"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// statementMatches counts the keys that a statement matches now.
type statementMatches struct {
	document.Statement
	Locks int `json:"locks"`
	// Possible keys may be data, so that no limit is checked on them.
	Possible int `json:"possible"`
}

func matchStatements(s *inspect.Snapshot) (all []statementMatches) {
	for i := range s.Statements {
		statement := &s.Statements[i]
		m := statementMatches{Statement: document.StatementOf(statement)}
		for _, l := range s.Locks {
			switch {
			case l.Stated == nil, l.State == inspect.Expired, !statement.Matches(l.ID.Key):
			case l.IsCertain():
				m.Locks++
			default:
				m.Possible++
			}
		}
		all = append(all, m)
	}
	return all
}

func writeStatements(pg *output.Page, s *inspect.Snapshot) {
	if len(s.Statements) == 0 {
		return
	}
	table := output.Table{Columns: []output.Column{{Title: "STATEMENT", Whole: true}, {Title: "STATES"}, {Title: "MATCHES NOW"}}}
	hasPossible := false
	hasUnmatched := false
	for i, m := range matchStatements(s) {
		matches := words.Plural(m.Locks, "lock", "locks")
		if m.Possible > 0 {
			matches += ", and " + words.PossibleLocks(m.Possible)
		}
		hasPossible = hasPossible || m.Possible > 0
		hasUnmatched = hasUnmatched || m.Locks+m.Possible == 0
		statement := &s.Statements[i]
		table.Rows = append(table.Rows, []output.Cell{
			{Text: text.Name(statement.Glob)}, {Text: words.Statement(statement)}, {Text: matches},
		})
	}

	pg.Line("")
	pg.Table(&table)
	for _, l := range words.MissingLeaders(s) {
		pg.Paragraph(2, pg.MissingLeader(l, s.At)+": "+pg.WhyNoLeader(l)+".")
	}
	if hasUnmatched {
		pg.Paragraph(2, "A job's glob matches only while the job runs; an exporter knows when it last did. "+
			"It must match the whole key, with a prefix such as lock:.")
	}
	if hasPossible {
		pg.Paragraph(2, `No limit is checked on a possible lock. Correct the glob, or add it to "locks" in the config file.`)
	}
}

// writeSightings tells a job that is not running now from a misspelt glob.
func writeSightings(pg *output.Page, seen exported.Sightings) {
	if len(seen.Statements) == 0 {
		return
	}
	length := func(ms int64) text.Safe { return text.Steady(time.Duration(ms) * time.Millisecond) }
	table := output.Table{Columns: []output.Column{{Title: "EXPORTER'S STATEMENT", Whole: true}, {Title: "LAST MATCHED"}}}
	hasUnmatched := false
	for _, one := range seen.Statements {
		last := "never in " + length(seen.WatchedMS)
		if one.LastSeenMS != nil {
			last = length(*one.LastSeenMS) + " ago"
		}
		hasUnmatched = hasUnmatched || one.LastSeenMS == nil
		table.Rows = append(table.Rows, []output.Cell{{Text: text.Name(one.Glob)}, {Text: last}})
	}
	pg.Table(&table)
	if hasUnmatched {
		pg.Paragraph(2, "If a job has held its lock for longer than a poll in that time, check its glob.")
	}
}
