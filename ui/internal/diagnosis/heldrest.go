package diagnosis

import (
	"cmp"
	"slices"

	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file has the line after the table of held locks. It names the likeliest possible locks that have no row, since
// old flags and healthy locks can take all rows.

// HeldRest is about the groups that have no row in the table of held locks.
type HeldRest struct {
	count     int
	likeliest []text.Safe
	where     text.Safe
}

// Lines has only the names that fit into lines of this width. The commands follow them on the same line, or on
// a second one if mayAddLine. Without a name there is one line, whatever its width.
func (r HeldRest) Lines(width int, mayAddLine bool) []text.Safe {
	if r.count == 0 {
		return nil
	}
	summary := "and " + text.Count(r.count) + " more"
	commands := "(see " + r.where + ")"
	room := width
	if !mayAddLine {
		room -= text.Width(" " + commands)
	}

	var names text.Safe
	for _, key := range r.likeliest {
		longer := words.Join(", ", names, key)
		if text.Width(summary+suchAs+longer) <= room {
			names = longer
		}
	}
	summary += onlyIf(names != "", suchAs+names)
	line := summary + " " + commands
	if names != "" && text.Width(line) > width {
		return []text.Safe{summary, commands}
	}
	return []text.Safe{line}
}

const suchAs = ", such as "

// likeliestKeys has one key of a group, in the order of [Survey.Guesses].
func (h Held) likeliestKeys(w Writer) (keys []text.Safe) {
	const mostNamed = 2
	guessed := slices.DeleteFunc(slices.Clone(h), func(g *heldGroup) bool { return g.likeliest == nil })
	slices.SortFunc(guessed, func(a, b *heldGroup) int { return cmp.Compare(a.guessIndex, b.guessIndex) })
	for _, group := range guessed[:min(len(guessed), mostNamed)] {
		keys = append(keys, w.Voice.Key(group.likeliest.ID.Key))
	}
	return keys
}

// whereListed names the commands that list the keys of these groups.
func (h Held) whereListed(w Writer) text.Safe {
	hasHolds := slices.ContainsFunc(h, func(g *heldGroup) bool { return !g.first.isGuess })
	hasGuesses := slices.ContainsFunc(h, func(g *heldGroup) bool { return g.first.isGuess })
	db := w.databaseOption()
	return words.Join(" and ", onlyIf(hasHolds, "dlock ls"+db), onlyIf(hasGuesses, "dlock why -o json"+db))
}
