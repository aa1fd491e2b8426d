package judge

import (
	"fmt"
	"slices"
	"strings"

	"dlock/inspect/dialect"
)

// itemsShown limits how much of a collection is shown.
const itemsShown = 8

// contents returns a sentence, with a leading space, that lists the items of a collection in an unknown
// format: process and job IDs help to find the program that wrote it. It is "" if there is none.
func (ballots Ballots) contents() string {
	n := slices.IndexFunc(ballots, func(b *Ballot) bool {
		return b.wrongType() && len(b.Sample.Reading.Entry().Items) > 0
	})
	if n < 0 {
		return ""
	}
	e := ballots[n].Sample.Reading.Entry()
	var shown []string
	for _, i := range e.Items[:min(itemsShown, len(e.Items))] {
		switch name := dialect.Excerpt(i.Name); {
		case e.Type == "zset":
			shown = append(shown, name+" (score "+dialect.Excerpt(i.Value)+")")
		case e.Type != "hash":
			shown = append(shown, name)
		case dialect.Confidential(i.Name):
			shown = append(shown, name+" (not shown)")
		default:
			shown = append(shown, name+"="+dialect.Excerpt(i.Value))
		}
	}
	rest := ""
	if more := len(e.Items) - len(shown); e.Cut {
		rest = " and more"
	} else if more > 0 {
		rest = fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf(" The %s on %s contains %s%s.", e.Type, ballots[n].Node.Name, strings.Join(shown, ", "), rest)
}
