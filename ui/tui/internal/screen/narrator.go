package screen

import (
	"slices"

	"dlock/ui/internal/lanes"
	"dlock/ui/internal/text"
)

// Narrator knows more about the locks than their servers show. The view of locks takes its panel and its
// lanes from one, if it has one, and draws the table as always.
type Narrator interface {
	// Panel replaces the summary. It stays until the user chooses a row, also while a lock has a problem.
	Panel(sc *Context) Panel
	// Lanes replaces [lanes.Strips] with a title and the same rows. keys has the lock of each chart, or "" for a group.
	Lanes(sc *Context, keys []string, nodes lanes.Chart, charts []lanes.Chart, o lanes.Options) (text.Safe, lanes.Picture)
	// Keys names the locks that always have a row, also while no reachable node stores them.
	Keys() []string
}

// Panel is a text below or beside the table of locks.
type Panel struct {
	Title, Remark text.Safe
	// Lines draws the text into at most h lines of w cells.
	Lines func(w, h int) []string
}

// KeyIsTaken reports whether a key of the live view has another use on this screen, so that no hint may name it.
func (sc *Context) KeyIsTaken(key string) bool { return slices.Contains(sc.TakenKeys, key) }
