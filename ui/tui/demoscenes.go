package tui

// This file has the keys that step through the demo's scenes.

func (a *App) nextScene() cmd {
	a.demo.NextScene()
	return a.startChosenScene()
}

func (a *App) previousScene() cmd {
	if a.demo.InFirstScene() && !a.demo.IsChanging() {
		return a.tell("this is the first scene; press n for the next")
	}
	a.demo.PreviousScene()
	return a.startChosenScene()
}

// startChosenScene requests the scene, unless it has to wait for a change. The end of that change requests it then.
func (a *App) startChosenScene() cmd {
	a.stuck.isRequested = false // an earlier b would add its fault to the scene
	return a.ask(a.demo.ChosenScene())
}
