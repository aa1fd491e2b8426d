package demoview

import (
	"slices"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// This file has the path through the demo's scenes, which n and N follow.

// sceneText has the words of a scene. does leads to it from the scene before, and watch is what to look at.
type sceneText struct{ does, watch text.Safe }

var sceneTexts = map[demo.SceneName]sceneText{
	demo.SceneContention: {"to start again", "the TTLs count down, and the waiters take their turn"},
	demo.SceneStuck:      {"to get a lock stuck", "the lock's queue grow"},
	demo.SceneTwoDown:    {"to take two nodes down", "the locks change hands with two votes missing"},
	demo.SceneNoQuorum:   {"to lose the quorum", "the critical sections end, and no new one begin"},
	demo.SceneNoLock:     {"to see a flash sale oversell without a lock", "the stock fall below zero"},
	demo.SceneLock:       {"to rerun the sale with a lock", "the stock stop at zero"},
	demo.ScenePause:      {"to rerun the sale with the same lock, and pause one holder", "the paused buyer write a stale stock"},
	demo.SceneFencing:    {"to rerun the sale with the same pause, and fencing tokens", "the database reject the stale write"},
}

// path is the user's place among the scenes. A scene that was healed or released looks like the first one,
// so the status alone cannot tell which comes next.
type path struct {
	scenes []demo.Scene
	at     int
	// isPending says that the scene was chosen during another change, and has not been requested yet.
	isPending bool
}

// follow moves to a scene that other keys or the options have set up, and back to the start after a sale.
func (p *path) follow(s *demo.Status) {
	if s.Mode == "" || p.isPending {
		return
	}
	reached := slices.IndexFunc(p.scenes, func(x demo.Scene) bool { return x.Sale && s.Runs(x) || s.Shows(x) })
	hasLeftSales := p.scenes[p.at].Sale && !isSale(s)
	if reached > 0 {
		p.at = reached
	} else if hasLeftSales {
		p.at = 0
	}
}

func (p *path) next() int { return (p.at + 1) % len(p.scenes) }

func (p *path) position() text.Safe {
	return words.Number(p.at+1) + " of " + words.Number(len(p.scenes))
}

// NextScene chooses the next scene, or the first after the last. [View.ChosenScene] requests it.
func (v *View) NextScene() {
	v.path.at = v.path.next()
	v.path.isPending = true
}

// PreviousScene chooses the scene before. In the first one, it chooses that again.
func (v *View) PreviousScene() {
	v.path.at = max(0, v.path.at-1)
	v.path.isPending = true
}

// InFirstScene reports whether there is no scene to go back to.
func (v *View) InFirstScene() bool {
	return v.Known && v.path.at == 0 && v.Latest.Shows(v.path.scenes[0])
}

// ChosenScene returns the action for the last scene that was chosen, once. It is the zero action during a change,
// since two changes could finish in either order.
func (v *View) ChosenScene() Action {
	if !v.path.isPending || v.IsChanging() {
		return Action{}
	}
	v.path.isPending = false
	return Action{Scene: v.path.scenes[v.path.at]}
}

// showsScene reports whether the screen has the present scene, without any change by the user.
func (v *View) showsScene() bool {
	return v.hasTip() && v.shown.Shows(v.path.scenes[v.path.at])
}

// addWatch says what to watch in the present scene.
func (v *View) addWatch(sc *screen.Context, ln *draw.Line) *draw.Line {
	name := v.path.scenes[v.path.at].Name
	ln.Add(sc.Strong, "Scene "+v.path.position()+": ")
	watch := "watch " + sceneTexts[name].watch + "."
	return ln.Add(sc.Plain, screen.FirstWithin(ln.Room(), watch, words.Prose(string(name))+"."))
}

// SceneLine has the scene and the tip in one line, for a screen without the explanation.
func (v *View) SceneLine(sc *screen.Context) string {
	ln := indented(sc.Layout.Width)
	if v.showsScene() && sc.Layout.Width >= 80 {
		v.addWatch(sc, ln).Add(sc.Plain, "  ")
	}
	return v.addTip(sc, ln).String()
}
