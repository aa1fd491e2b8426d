package tui

import (
	"cmp"
	"slices"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/helpview"
	"dlock/ui/tui/internal/screen"
)

// group is a heading of the help screen.
type group = text.Safe

const (
	groupMove  group = "NAVIGATION"
	groupViews group = "VIEWS"
	groupFind  group = "FILTER AND MARK"
	groupSort  group = "SORT"
	groupShow  group = "DISPLAY"
	groupCopy  group = "COPY AND EXPORT"
	groupWrite group = "ACTIONS"
	groupDemo  group = "DEMO"
	groupTour  group = "TOUR"
	groupTime  group = "RECORDING"
	groupLeave group = "GENERAL"
)

// groups are the headings in order: first what people came for.
var groups = []group{groupDemo, groupTour, groupTime, groupViews, groupFind, groupWrite, groupSort, groupShow, groupCopy, groupLeave, groupMove}

// binding is all there is to a key: what the key does, its help and why it is off.
type binding struct {
	// name is what the command line takes in place of the keys.
	name string
	keys []string
	// in are the views in which the keys work; none stands for all.
	in view
	// notIn are the views in which one of the keys does something else.
	notIn map[string]view
	// homeKeys work only on the first screen, while nothing is open above it. There they come before all others.
	homeKeys []string
	// group and label are for the help screen, which lists no binding without a label.
	group group
	label text.Safe
	// hint is the word in the key line; none means never there. Where the
	// line is short, hints of small weight go first.
	hint   text.Safe
	weight int

	do func(*App) cmd

	// Each of the following may be nil.

	// off is why the key does not work now, "" when it does. The help shows the
	// reason, the key line dims the key or leaves it out, and pressing the key says the reason.
	off func(*App) text.Safe
	// idle reports that the key has nothing to do, so that its hint would be in the way.
	idle func(*App) bool
	// stays reports that the key is off or idle only for the selected row. The key line then dims it, since
	// rows change by themselves, and the other keys must keep their places.
	stays func(*App) bool
	// undo is the hint while the next press takes back the last, else "".
	undo func(*App) text.Safe
	// inHelp is what the key does while the help is open.
	inHelp func(*App) cmd
}

func (b *binding) worksIn(v view) bool { return b.in == 0 || b.in&v != 0 }

func (b *binding) keysIn(v view) []string {
	return slices.DeleteFunc(slices.Clone(b.keys), func(key string) bool { return b.notIn[key]&v != 0 })
}

// triggersIn is what to press or type in a view: the binding's keys, or its command if it has none.
func (b *binding) triggersIn(v view) []string {
	if len(b.keys) == 0 {
		return []string{":" + b.name}
	}
	return b.keysIn(v)
}

// howTo says what to press or type.
func (b *binding) howTo() text.Safe {
	if len(b.keys) == 0 {
		return "type :" + text.Clean(b.name)
	}
	return "press " + text.Clean(b.keys[0])
}

func (b *binding) whyOff(a *App) text.Safe {
	if b.off == nil {
		return ""
	}
	return b.off(a)
}

// press does what the key stands for, or says why that cannot be done.
func (b *binding) press(a *App) cmd {
	if why := b.whyOff(a); why != "" {
		return a.complain(why)
	}
	return b.do(a)
}

// keyMap is what keys do. It is the one source of the help screen, of the key
// line and of what happens.
type keyMap []*binding

// lookup finds the binding of a key in a view, and named the binding of a name in
// any view. Both return nil where there is none.
func (m keyMap) lookup(v view, key string) *binding {
	return fn.Find(m, func(b *binding) bool { return b.worksIn(v) && slices.Contains(b.keys, key) && b.notIn[key]&v == 0 })
}

// lookupAtHome finds the binding that has a key among its homeKeys, or nil.
func (m keyMap) lookupAtHome(key string) *binding {
	return fn.Find(m, func(b *binding) bool { return slices.Contains(b.homeKeys, key) })
}

// triggersAtHome is [binding.triggersIn] for the first screen.
func (m keyMap) triggersAtHome(b *binding, home view) []string {
	own := *b
	own.keys = slices.DeleteFunc(slices.Clone(b.keys), func(key string) bool { return m.lookupAtHome(key) != nil })
	own.keys = append(own.keys, b.homeKeys...)
	return own.triggersIn(home)
}

func (m keyMap) named(name string) *binding {
	return fn.Find(m, func(b *binding) bool { return b.name == name })
}

func (m keyMap) allKeys() (keys []string) {
	for _, b := range m {
		keys = append(keys, b.keys...)
	}
	return keys
}

// withoutKeysOf takes the keys of other bindings away. A binding that has none left can still be typed by its name.
func (m keyMap) withoutKeysOf(others keyMap) keyMap {
	for _, b := range m {
		b.keys = slices.DeleteFunc(b.keys, func(key string) bool { return others.lookup(allViews, key) != nil })
	}
	return m
}

// keysText is how keys are written.
func keysText(g *draw.Glyphs, keys ...string) text.Safe {
	written := map[string]text.Safe{" ": "space", "up": g.Up, "down": g.Down, "right": g.Arrow, "left": g.Back, "pgdown": "pgdn"}
	var out text.Safe
	for _, k := range keys {
		if len(k) > 1 && k[0] == 'f' {
			k = "F" + k[1:]
		}
		out = words.Join(" ", out, cmp.Or(written[k], text.Clean(k)))
	}
	return out
}

// keyHints are the hints for the keys that work in the view. Help stands first, the
// way out last.
func (a *App) keyHints() []screen.Hint {
	const undoWeight = 77 // the way back comes before the ways on
	var hints []screen.Hint
	for _, b := range a.keys {
		if b.hint == "" || !b.worksIn(a.view) {
			continue
		}
		isOff := b.whyOff(a) != "" || b.idle != nil && b.idle(a)
		stays := b.stays != nil && b.stays(a)
		if isOff && !stays {
			continue
		}
		h := screen.Hint{Key: keysText(&a.styles.Glyph, b.triggersIn(0)[0]), Word: b.hint, Weight: b.weight}
		h.Off = isOff
		if h.Key[0] >= '0' && h.Key[0] <= '9' {
			h.Key = "[" + h.Key + "]" // "2 nodes" reads as a count
		}
		if b.undo != nil && b.undo(a) != "" {
			h.Word = b.undo(a)
			h.Weight = max(b.weight, undoWeight)
		}
		if b.name == "tour-again" {
			hints = append(hints, screen.Hint{Key: a.styles.Glyph.UpDown, Word: "event", Weight: b.weight + 1})
		}
		if a.view == viewTour && b.group != groupTour && b.group != groupLeave && b.name != "locks" {
			continue // a newcomer needs few keys; the help has the others
		}
		hints = append(hints, h)
	}
	return hints
}

// backFromHelp clears the filter of the help, or else closes the help.
func (a *App) backFromHelp() cmd {
	if a.narrowed() {
		return a.setFilter("")
	}
	return closeHelp(a)
}

// helpKeys are the keys that work in the menu, or else in the view, in the order of their groups.
func (a *App) helpKeys(sc *screen.Context) (all []helpview.Key) {
	if a.menu != nil {
		for _, h := range a.menu.Keys(sc, &a.demo.Latest) {
			all = append(all, helpview.Key{Group: groupDemo, Keys: h.Key, Label: h.Word})
		}
		for _, b := range []*binding{a.keys.named("help"), a.keys.named("quit-now")} {
			all = append(all, helpview.Key{Group: b.group, Keys: keysText(&a.styles.Glyph, b.keys...), Label: b.label, Name: b.name})
		}
		return all
	}
	return a.viewHelpKeys()
}
