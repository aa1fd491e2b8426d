package releasedialog

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// maxEarlierRows is how many earlier rows a notice names: the latest ones, and the first.
const maxEarlierRows = 3

// CursorNotice comes before the dialog if the user may have checked another lock than the selected one.
type CursorNotice struct {
	Selected NoticeRow
	// Earlier are the rows on which the view has advised before, the latest first.
	Earlier []NoticeRow
	// IsSameLock says that they all show the selected lock, with other holders.
	IsSameLock bool
}

// NoticeRow is a lock, or the leaked locks of a group if Lock is nil.
type NoticeRow struct {
	Lock  *inspect.Lock
	Group string
	// Where follows the name, as " in prod" does. It may be "".
	Where text.Safe
}

// describe fits the row into two lines of a width.
func (r NoticeRow) describe(sc *screen.Context, w int) text.Safe {
	if r.Lock == nil {
		return "the leak of " + sc.TruncateMiddle(words.Prose(r.Group), w) + r.Where
	}
	name := sc.TruncateMiddle(screen.Live.Key(r.Lock.ID.Key), w) + r.Where
	holder := lockdesc.HoldersOf(r.Lock).First()
	if holder.Identity < lockdesc.ByAddress {
		return name
	}
	return name + ", holder " + sc.TruncateMiddle(holder.Label(sc.Format()), w/2)
}

// Render draws the notice over the screen below.
func (n CursorNotice) Render(sc *screen.Context, below []string) []string {
	w, room := dialogSize(sc, true)
	nameWidth := w - draw.LabelWidth
	p := sc.NewPage(w)
	if n.IsSameLock {
		p.Text(sc.Weak, "The holder has changed: this may not be the one that you checked.")
	} else {
		p.Text(sc.Weak, "The cursor has moved: this may not be the lock that you checked.")
	}
	p.Gap()
	p.Styled(sc.Strong, "selected", n.Selected.describe(sc, nameWidth))
	named := n.Earlier
	if len(named) > maxEarlierRows {
		named = slices.Concat(named[:maxEarlierRows-1], named[len(named)-1:])
	}
	for _, row := range named {
		p.Field("earlier", row.describe(sc, nameWidth))
	}
	if len(named) < len(n.Earlier) {
		p.Field("", "and "+words.Number(len(n.Earlier)-len(named))+" more")
	}
	p.Paragraph(sc.Plain, "Press X to continue with the selected row, or esc to go back and check it.")
	dropGapsIfShort(sc, p)

	hints := []screen.Hint{
		{Key: "X", Word: "continue", Weight: 9},
		{Key: "esc", Word: "cancel", Weight: 10},
		{Key: "ctrl+c", Word: "quit", Weight: 1},
	}
	where := words.Servers(sc.Target(), &inspect.Lock{ID: inspect.ID{DB: sc.Target().DB}}, false, 1)
	content := p.Lines[:min(len(p.Lines), room)]
	return dialogOver(sc, below, w, room, "Force-release", where, "esc cancel", content, hints)
}
