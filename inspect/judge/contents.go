package judge

import (
	"fmt"
	"slices"
	"strings"

	"dlock/inspect/dialect"
)

// The limits on how much of a collection is shown: items, and characters per name or value.
const (
	itemsShown = 8
	itemLength = 80
)

// contents returns a sentence, with a leading space, that lists the items of a collection in an unknown
// format: process and job IDs help to find the program that wrote it. It is "" if there is none.
func (ballots Ballots) contents() string {
	n := slices.IndexFunc(ballots, func(b *Ballot) bool { return b.wrongType() && len(b.Sample.Reading.Entry().Items) > 0 })
	if n < 0 {
		return ""
	}
	e := ballots[n].Sample.Reading.Entry()
	var shown []string
	for _, i := range e.Items[:min(itemsShown, len(e.Items))] {
		switch name := excerpt(i.Name); {
		case e.Type == "zset":
			shown = append(shown, name+" (score "+excerpt(i.Value)+")")
		case e.Type != "hash":
			shown = append(shown, name)
		case confidential(i.Name):
			shown = append(shown, name+" (not shown)")
		default:
			shown = append(shown, name+"="+excerpt(i.Value))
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

// excerpt truncates s. The result is raw bytes, like all server data in findings.
func excerpt(s string) string {
	if s == "" {
		return dialect.Quote(s)
	}
	if head := fmt.Sprintf("%.*s", itemLength, s); len(head) < len(s) {
		return head + "..."
	}
	return s
}

// confidential reports whether a field's value must stay out of logs and recordings: the hash may be user data.
func confidential(field string) bool {
	field = strings.ToLower(field)
	return slices.ContainsFunc([]string{"pass", "pwd", "secret", "token", "key", "credential", "cookie"},
		func(word string) bool { return strings.Contains(field, word) })
}
