package tui

import (
	"strings"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// activeFilter is the filter of the list that has the keyboard, nil where no list has.
func (a *App) activeFilter() *filter.Filter {
	if a.help != nil {
		return a.help.ListFilter()
	}
	if v, ok := a.pane().(screen.Filterable); ok && a.menu == nil {
		return v.ListFilter()
	}
	return nil
}

func (a *App) narrowed() bool {
	f := a.activeFilter()
	return f != nil && !f.Empty()
}

// openFilter opens the field, also where there is no list: what follows a slash is
// text, and must press no keys.
func (a *App) openFilter() {
	source := ""
	if f := a.activeFilter(); f != nil {
		source = f.Source
	}
	a.input = draw.NewFilterLine(source)
}

// filterRemark stands behind what is typed into the field.
func (a *App) filterRemark() text.Safe {
	f := a.activeFilter()
	if f == nil {
		return "nothing to filter here"
	}
	return fn.OnlyIf(a.loaded, f.Unknown(a.shown.Target.Nodes))
}

// filterHints is the key line under the field.
func (a *App) filterHints(sc *screen.Context) string {
	if a.activeFilter() == nil {
		return sc.HintLine([]screen.Hint{{Key: "esc", Word: "close", Weight: 1}})
	}
	// The words that a field may have; what else is typed is looked for as it is.
	if begun := a.input.Partly(); strings.Contains(begun[strings.LastIndexByte(begun, ' ')+1:], ":") {
		options := filterOptions(a, begun)
		if len(options) > 1 || len(options) == 1 && options[0] != begun {
			return sc.CompletionLine(a.input, options, "")
		}
	}
	return sc.HintLine([]screen.Hint{
		{Key: "enter", Word: "apply", Weight: 3},
		{Key: "esc", Word: "cancel", Weight: 4},
		{Key: "!a", Word: "not", Weight: 1},
		{Key: "a|b", Word: "or", Weight: 1},
		{Key: "a:*", Word: "glob", Weight: 1},
		{Key: "^a", Word: "start", Weight: 0},
		{Key: "state: owner: node: flag: library: kind: is:", Word: "", Weight: 0},
	})
}

func (a *App) parse(s string) filter.Filter { return filter.Parse(s).OnHost(a.conf.Host) }

func (a *App) setFilter(s string) cmd {
	if a.help != nil {
		a.help.Filter = filter.ParseText(s)
		return nil
	}
	switch f := a.activeFilter(); f {
	case nil:
	case &a.locks.Filter:
		return a.setLocksFilter(s)
	case &a.events.Filter:
		*f = a.parse(s)
		a.events.SetData(&a.shown)
	default:
		*f = a.parse(s)
		a.fillView()
	}
	return nil
}

func (a *App) setLocksFilter(s string) cmd {
	isInGroup := a.locks.Opened != "" && a.locks.Filter.Source == a.locks.Opened
	if isInGroup && s == "" { // the cursor returns to the group's row
		a.chooseNextRow()
	}
	a.locks.Filter = a.parse(s)
	return a.fillLocks()
}

func (a *App) onlyWaitedFor() bool {
	_, found := filter.WithoutPresets(a.locks.Filter.Source, "waiting")
	return found >= 0
}

// toggleWaitedFor toggles the filter for locks with waiters.
func (a *App) toggleWaitedFor() cmd {
	left, found := filter.WithoutPresets(a.locks.Filter.Source, "waiting")
	if found < 0 {
		return a.setLocksFilter(filter.WithPreset(left, "waiting"))
	}
	return a.setLocksFilter(left)
}
