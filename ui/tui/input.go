package tui

import (
	"slices"
	"strings"
	"unicode/utf8"

	"dlock/ui/internal/draw"
)

// onKey sends a key to the component that has the input focus.
func (a *App) onKey(k draw.Key) cmd {
	a.at(k.At)
	if second, ok := afterEsc(k); ok && !a.typing() {
		return batch(a.onKey(draw.Key{Name: "esc", At: k.At}), a.onKey(second))
	}
	if k.Name == "ctrl+c" {
		return quit
	}
	if a.lay.TooSmall {
		// Nothing can be seen, so nothing but leaving may happen.
		if (k.Name == "q" || k.Name == "f10") && !a.takesText() {
			return quit
		}
		return nil
	}

	a.dropHint()
	if n := a.notice; n.waits {
		n.waits = false
		a.say(n)
	}
	if k.Name == "ctrl+z" && a.typing() {
		return a.keys.named("suspend").press(a) // it types nothing
	}

	atHome := a.keys.lookupAtHome(k.Name)
	if atHome != nil && a.showsOnlyHome() && !k.Paste {
		return atHome.press(a)
	}

	slash := k.Name == "/" || k.Name == "f4"
	menuIsOnTop := a.menu != nil && a.help == nil
	switch {
	case a.cursorNotice != nil:
		return a.answerCursorNotice(k)
	case a.dialog.Open():
		if e := a.dialogKey(k); !e.Forward {
			return a.perform(e)
		}
	case a.muteQuestion != nil:
		return a.answerMute(k)
	case a.input != nil:
		done := a.input.OnKey(k, func(begun string) []string { return filterOptions(a, begun) })
		text := a.input.Text
		if done {
			a.input = nil
		}
		if done && k.Name == "enter" {
			return a.chooseByFilter(text)
		}
		return a.setFilter(text)
	case a.line != nil:
		done := a.line.OnKey(k, a.options)
		if !done {
			return nil
		}
		line := a.line.Text
		a.line = nil
		a.past = draw.Remember(a.past, line)
		return a.runLine(line)
	case k.Paste:
		return a.tell("paste ignored; press / or : to open an input field")
	case a.menu != nil && k.Name == ":":
		a.menu = nil
	case menuIsOnTop && a.leavesMenu(k):
		a.menu.LeaveFailure()
		a.menu = nil
	case menuIsOnTop && !slash && !slices.Contains(a.keys.named("help").keys, k.Name):
		return a.onMenuKey(k)
	}

	switch b := a.keys.lookup(a.view, k.Name); {
	case b == nil:
	case a.help == nil:
		return b.press(a)
	case b.inHelp != nil:
		return b.inHelp(a)
	}
	return nil
}

// showsOnlyHome reports whether the first screen has the keyboard.
func (a *App) showsOnlyHome() bool {
	isCovered := a.isModal() || a.menu != nil || a.help != nil || a.muteQuestion != nil
	return a.view == a.home && !isCovered && !a.typing()
}

// typing reports whether the filter or the command line is open.
func (a *App) typing() bool { return a.input != nil || a.line != nil }

// takesText reports whether letters go into a field, that of the dialog included.
func (a *App) takesText() bool {
	return a.typing() || a.dialog.TakesText()
}

// afterEsc splits off the key that arrived together with an esc, as on a slow connection. Terminals
// send the same bytes for alt with that key, which dlock does not use.
func afterEsc(k draw.Key) (second draw.Key, ok bool) {
	name, alt := strings.CutPrefix(k.Name, "alt+")
	oneCharacter := utf8.RuneCountInString(name) == 1 || name == "esc" || name == "enter" || name == "ctrl+c"
	if !alt || !oneCharacter {
		return draw.Key{}, false
	}
	return draw.Key{Name: name, At: k.At}, true
}

// onWheel scrolls whatever has the keyboard.
func (a *App) onWheel(rows int) {
	menuIsOnTop := a.menu != nil && a.help == nil
	if a.isModal() || menuIsOnTop || a.lay.TooSmall {
		return
	}
	m := draw.Down
	if rows < 0 {
		m = draw.Up
		rows = -rows
	}
	for range rows {
		a.move(m)
	}
}

// onClick selects the row under the pointer, or sorts by the column whose name is there.
func (a *App) onClick(x, y int) cmd {
	isCovered := a.isModal() || a.menu != nil || a.help != nil
	if isCovered || a.lay.TooSmall || a.view != viewLocks {
		return nil
	}
	row := y - a.lay.Header - 2 // the border or rule, and the columns' names
	if row == -1 {
		return a.sortAt(x)
	}
	from, to := a.locks.Window()
	f := a.fleet
	if f.joint() {
		from, to = f.offset, f.offset+len(f.window())
	}
	if row < 0 || from+row >= to || x >= a.w-a.lay.Beside {
		return nil
	}
	if f.joint() {
		f.choose(from + row)
	} else {
		a.locks.Move(from + row - a.locks.Cursor)
	}
	a.chooseRow()
	return nil
}
