package demoview

import (
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
)

// tip suggests a key to press next, and says what it does.
type tip struct{ keys, does text.Safe }

// tip is the only one on the screen. It leads to the next scene, or first out of the user's own faults.
func (v *View) tip() tip {
	if len(v.shown.InjectedFaults()) > 0 && !v.showsScene() {
		return tip{"H", "to heal all faults"}
	}
	next := v.path.scenes[v.path.next()]
	return tip{"n", sceneTexts[next.Name].does}
}

// hasTip reports whether the demo runs, and is not changing.
func (v *View) hasTip() bool { return v.Known && !v.IsChanging() }

// addTip adds the tip, if there is one.
func (v *View) addTip(sc *screen.Context, ln *draw.Line) *draw.Line {
	if !v.hasTip() {
		return ln
	}
	t := v.tip()
	ln.Add(sc.Dim, "press ").Add(sc.Key, t.keys).Add(sc.Plain, "  ")
	return ln.Add(sc.Plain, screen.FirstWithin(ln.Room(), t.does, "to go on"))
}

func indented(w int) *draw.Line { return draw.NewLine(w).To(1) }
