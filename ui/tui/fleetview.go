package tui

import (
	"cmp"
	"slices"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// The header and the lists of several deployments. Each row is drawn by its own deployment.

// contexts has the context of each App, in the size and the style of the screen.
func (f *fleet) contexts(frame *screen.Context) []*screen.Context {
	return fn.Map(f.apps, func(a *App) *screen.Context {
		sc := a.screenContext()
		sc.Styles = frame.Styles
		sc.Layout = frame.Layout
		return sc
	})
}

// headerLines is how many lines the header takes of a screen's h.
func (f *fleet) headerLines(h int) int {
	const leastForList = 10 // below this height the table needs the lines
	if h < leastForList {
		return 1
	}
	return 1 + min(len(f.apps), max(2, h/6))
}

// Header has a line for each deployment. Where those are too many, the worst have a line
// and the others share the last.
func (f *fleet) Header(sc *screen.Context) []string {
	dialog := f.focus.dialog.Open()
	if dialog && !sc.Layout.Boxed {
		sc.Layout.Header = 1 // the dialog needs the room, and is about one deployment
	}

	top := *sc
	contexts := f.contexts(sc)
	top.Title = f.focus.conf.Deployment + "  " + sc.Title
	if sc.Env == f.focus.conf.Deployment {
		top.Title = sc.Title
	}
	if f.joint() && !dialog {
		// The lines below tell of a deployment that lags. Without them the worst has to.
		top = *slices.MaxFunc(contexts, func(a, b *screen.Context) int {
			return cmp.Or(
				fn.TrueFirst(screen.AnyNodeReplied(b.Snap), screen.AnyNodeReplied(a.Snap)),
				screen.DataAt(a.Snap).Compare(screen.DataAt(b.Snap)),
			)
		})
		if sc.Layout.Header == 1 {
			top = *contexts[slices.Index(f.apps, f.worst())]
		}
		top.Title = string(words.Plural(len(f.apps), "deployment", "deployments"))
		top.Env = ""
		top.ReadOnly = ""
	}

	out := []string{top.Headline()}
	listed := f.apps
	var others []*App
	if room := sc.Layout.Header - 1; room == 0 {
		return out
	} else if room < len(listed) {
		listed = slices.SortedStableFunc(slices.Values(listed), byHealth)
		listed, others = listed[:room-1], listed[room-1:]
	}
	for _, a := range listed {
		out = append(out, f.line(contexts[slices.Index(f.apps, a)], a))
	}
	if len(others) == 0 {
		return out
	}

	l := draw.NewLine(sc.Layout.Width).Add(sc.Dim, "  "+text.Count(len(others))+" more:")
	for _, a := range others {
		l.Add(sc.Plain, "  "+a.name())
		if a.shown.Quorum().HidesAllLocks() {
			l.Add(sc.Plain, " ").Add(sc.Alarm, screen.NoQuorumTag(a.shown.Quorum()))
		} else if words.NoNewLocks(&a.shown) != "" {
			l.Add(sc.Plain, " ").Add(sc.Alarm, " "+words.NoNewLocksWord(&a.shown)+" ")
		} else if a.counts.Trouble > 0 {
			l.Add(sc.Plain, " ").Add(sc.Look, text.Count(a.counts.Trouble)+" unhealthy")
		}
	}
	return append(out, l.String())
}

func (f *fleet) nameCells(sc *screen.Context) int {
	return draw.Widest(f.apps, 2, sc.Layout.Width/6, (*App).name)
}

// line is the header line with one deployment's status.
func (f *fleet) line(sc *screen.Context, a *App) string {
	cursor := text.Safe(" ")
	if a == f.focus && !f.joint() {
		cursor = sc.Glyph.Cursor
	}
	l := draw.NewLine(sc.Layout.Width).Add(sc.Strong, cursor)
	l.Add(sc.EnvStyle(sc.Strong), " "+sc.FitMiddle(a.name(), f.nameCells(sc))+" ")
	if tag := words.Prose(sc.Env); tag != "" && sc.Env != a.conf.Deployment {
		l.Add(sc.Tag(sc.EnvColor), " "+sc.TruncateMiddle(tag, sc.Layout.Width/4)+" ")
	}
	if sc.ReadOnly != "" && sc.Replay == nil {
		tag := text.Safe(" READ-ONLY ")
		if sc.Layout.Width < screen.UsualTable {
			tag = " RO "
		}
		l.Add(sc.Plain, " ").Add(sc.Notice, tag)
	}

	switch t := sc.Target(); {
	case !sc.Loaded:
	case !screen.AnyNodeReplied(sc.Snap):
		st := sc.Alarm
		if words.Pending(t) {
			st = sc.Dim
		}
		l.Add(sc.Plain, " ").Add(st, " "+words.NoAnswer(t)+" ")
	case sc.Quorum().HidesAllLocks():
	case sc.StreamError != "" || sc.Stale() || sc.Replay != nil && sc.ReplayLags():
		l.Add(sc.Plain, " ").Add(sc.Warn, " STALE ").Add(sc.Plain, " "+words.Coarse(sc.Now, screen.DataAt(sc.Snap)))
	case sc.Snap.Blind():
		l.Add(sc.Strong, " incomplete:")
	}

	rest := *sc
	rest.Layout.Width = l.Room()
	return l.Raw(rest.CountsAndNodes(), l.Room()).String()
}

// mergedRows is the visible part of the list of all deployments, nil unless that is shown. f may be nil.
func (f *fleet) mergedRows(sc *screen.Context) *screen.MergedRows {
	if !f.joint() {
		return nil
	}
	rows := f.window()
	return &screen.MergedRows{
		Views:     fn.Map(f.apps, f.list),
		Contexts:  f.contexts(sc),
		Focus:     slices.Index(f.apps, f.focus),
		Worst:     slices.Index(f.apps, f.worst()),
		Rows:      rows,
		Cursor:    f.cursor - f.offset,
		Offset:    f.offset,
		Height:    f.height(),
		Total:     f.length(),
		NameWidth: f.nameCells(sc),
	}
}
