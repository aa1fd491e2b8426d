package output

import (
	"strings"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

const eventClock = "15:04:05.000  "

// EventLine adds an event after lead: when, what, the key or node if there is one, who, and more.
// That is one line, except on a terminal that would break the line inside a word.
func (pg *Page) EventLine(lead string, e *inspect.Event, about text.Safe) {
	const kindCells = len(inspect.GainedNode) // the longest
	name := pg.Event(e)
	if e.Kind == inspect.Taken {
		name = words.LiveEventName(e.Kind)
	}
	line := lead + e.At.Format(eventClock) + pg.Paint(eventStyle(e.Kind), name)
	voice := pg.Voice
	voice.WholeTokens = pg.Width == 0 // a log is searched for a token
	rest := words.Join("  ", about, voice.EventDetail(e))
	if rest == "" {
		pg.Line("%s", line)
		return
	}

	gap := text.Repeat(" ", kindCells-text.Width(name)) + "  "
	indent := text.Width(text.Clean(lead)) + len(eventClock)
	used := indent + text.Width(name+gap)
	line += string(gap)

	// That name is never broken, so that a key with spaces can be pasted.
	pieces := strings.SplitAfter(string(rest[len(about):]), " ")
	pieces[0] = string(about) + pieces[0]
	for i, piece := range pieces {
		word := rest[:len(strings.TrimRight(piece, " "))]
		mayBreak := pg.Width > 0 && i > 0 && word != ""
		if mayBreak && used+text.Width(word) > pg.Width {
			pg.Line("%s", strings.TrimRight(line, " "))
			line = strings.Repeat(" ", indent)
			used = indent
		}
		line += piece
		used += text.Width(rest[:len(piece)])
		rest = rest[len(piece):]
	}
	pg.Line("%s", line)
}
