package screen

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
)

// View is what fills the screen between the header and the key line. A view is a struct that
// can be copied: saving draws a copy outside the event loop.
type View interface {
	// Render draws the view in at most Layout.Body lines.
	Render(sc *Context) []string
	// Resize is called for every view, shown or not, whenever the layout changes.
	Resize(l Layout)
	Navigate(m draw.Move)
	// Length is how many rows the view has, or lines if the view is one text.
	Length() int
}

// A view may implement the following interfaces, and [Mergeable].

// Loader is a view whose rows are computed from all locks. It is given snapshots only while
// it is on the screen.
type Loader interface {
	// Load prepares the work on a snapshot.
	Load(s *inspect.Snapshot, now time.Time) LoadFunc
}

// LoadFunc computes a view's rows. It may run outside the event loop, so it must not touch
// the view; take runs on the loop and stores the result.
type LoadFunc func() (take func())

// Linker is a view whose rows lead elsewhere on enter; ok is false for a row that does not.
type Linker interface{ Link() (to Link, ok bool) }

// Link is what a row is about. One of its fields is set.
type Link struct {
	Lock   inspect.ID // the lock in full
	Node   string     // the node in the view of nodes
	Filter string     // the rows that this filter lets pass
}

// HeaderRenderer is a view with a header of its own, in place of [Context.Header].
type HeaderRenderer interface{ Header(sc *Context) []string }

// Filterable is a view with a filter of its own; ListFilter is nil while it shows no list.
type Filterable interface{ ListFilter() *filter.Filter }

// Filtered is the filter of a list, and how many rows the list has without it. A view that
// embeds Filtered and passes its rows through [filter.Keep] gets the filter field, esc and
// :filter.
type Filtered struct {
	Filter     filter.Filter
	Unfiltered int
}

func (v *Filtered) ListFilter() *filter.Filter { return &v.Filter }

// CountTitle follows the name of a list in its title: "[3]", or "[3 of 7]" and the filter.
func (v *Filtered) CountTitle(sc *Context, rows int) text.Safe {
	total := fn.OnlyIf(!v.Filter.Empty(), " of "+text.Count(v.Unfiltered))
	return "[" + sc.CountText(rows) + total + "]" + v.Filter.Title()
}

// NoMatchText is the sentence for a list without rows, "" unless the filter is the cause.
func (v *Filtered) NoMatchText(sc *Context, row text.Safe) text.Safe {
	noMatch := words.Join(": ", "No "+row+"s match the filter", v.Filter.Unknown(sc.Target().Nodes))
	return fn.OnlyIf(!v.Filter.Empty() && v.Unfiltered > 0 && !sc.Loading,
		noMatch+". Press esc to clear the filter.")
}
