package tui

import (
	"slices"

	"dlock/ui/tui/internal/helpview"
)

// groupScreen is the heading of the keys that act on the present screen.
const groupScreen group = "THIS SCREEN"

// helpHeadings are in the order of the help.
var helpHeadings = []group{groupDemo, helpview.CommonKeys, groupTour, groupTime, groupScreen, groupSort, groupLeave, groupMove}

// commonKeys names the bindings that the help of the table of locks begins with. Only a replay has "play", and it
// has no release.
var commonKeys = []string{"open", "filter", "waiting", "who", "release", "undo", "play", "mute", "all", "back", "quit"}

// helpHeading merges the small groups, so that a screen's own keys stand together.
func (b *binding) helpHeading(in view) group {
	if in == viewLocks && slices.Contains(commonKeys, b.name) {
		return helpview.CommonKeys
	}
	switch b.group {
	case groupViews, groupFind, groupWrite:
		return groupScreen
	case groupShow, groupCopy, groupMove:
		if b.in != 0 {
			return groupScreen
		}
		if b.group != groupMove {
			return groupLeave
		}
	}
	return b.group
}

// viewHelpKeys are the keys of the present view, in the order of the help.
func (a *App) viewHelpKeys() (all []helpview.Key) {
	for _, g := range groups {
		for _, b := range a.keys {
			if b.group != g || b.label == "" || !b.worksIn(a.view) || !a.offers(b.name) {
				continue
			}
			triggers := b.triggersIn(a.view)
			if a.view == a.home {
				triggers = a.keys.triggersAtHome(b, a.home)
			}
			all = append(all, helpview.Key{
				Group:  b.helpHeading(a.view),
				Keys:   keysText(&a.styles.Glyph, triggers...),
				Label:  b.label,
				Name:   b.name,
				WhyOff: b.whyOff(a),
			})
		}
	}
	slices.SortStableFunc(all, func(x, y helpview.Key) int {
		if x.Group == helpview.CommonKeys && y.Group == x.Group {
			return slices.Index(commonKeys, x.Name) - slices.Index(commonKeys, y.Name)
		}
		return slices.Index(helpHeadings, x.Group) - slices.Index(helpHeadings, y.Group)
	})
	return all
}

// offers reports whether the help and the command line list an action. They leave out what can never work in
// this run. Using it still says why.
func (a *App) offers(name string) bool {
	switch name {
	case "release", "undo", "interval", "db":
		return !a.recorded()
	case "jump", "speed":
		return a.recorded()
	}
	return a.conf.Lab != nil || !ofDemo(name)
}
