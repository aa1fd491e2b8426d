package tui

import (
	"slices"
	"strings"

	"dlock/demo"
	"dlock/ui/tui/draw"
	"dlock/ui/words"
)

// What can be asked of a demo or a tour, by a key or on the command line.

const notDemo = "there is no demo here: only dlock demo can be broken"

// ofDemo tells the commands that make sense in a demo only.
func ofDemo(name string) bool { return name == "fault" || name == "mode" || name == "scenario" }

func modeWords(a *App) []string {
	return each(a.demo.latest.Scenario.Modes, func(m demo.Mode) string { return string(m) })
}

func scenarioWords() []string {
	var out []string
	for _, s := range demo.Scenarios {
		out = append(out, s.Name)
	}
	return out
}

// faultOptions go on with a fault's name, or with its target.
func faultOptions(a *App, begun string) []string {
	name, target, inTarget := strings.Cut(begun, " ")
	var out []string
	if !inTarget {
		for _, f := range demo.Faults {
			out = append(out, f.Name)
		}
	} else if f, ok := demo.FindFault(name); ok {
		for _, c := range targetChoices(f, &a.demo.latest) {
			out = append(out, f.Name+" "+c.wish.act.Target)
		}
	}
	return slices.DeleteFunc(out, func(s string) bool { return !strings.HasPrefix(s, strings.TrimRight(name+" "+target, " ")) })
}

// breakBy does a fault as a script would.
func (a *App) breakBy(arg string) cmd {
	acts, err := demo.ParseScript("0s " + arg)
	switch {
	case arg == "":
		return a.complain("fault NAME, where it needs one a target, and a time such as 5s")
	case err != nil:
		// The line of a script is this one.
		_, why, _ := strings.Cut(err.Error(), ": ")
		return a.complain(words.Prose(why))
	case len(acts) != 1:
		return a.complain("one fault at a time")
	}
	return a.ask(wish{act: acts[0]})
}

func (a *App) setMode(arg string) cmd {
	if !slices.Contains(modeWords(a), arg) {
		return a.complain("mode: one of " + words.Join(", ", cleaned(modeWords(a))...))
	}
	return a.ask(wish{mode: demo.Mode(arg)})
}

func (a *App) setScenario(arg string) cmd {
	if !slices.Contains(scenarioWords(), arg) {
		return a.complain("scenario: one of " + words.Join(", ", cleaned(scenarioWords())...))
	}
	return a.ask(wish{scenario: arg})
}

func (a *App) onMenuKey(k draw.Key) cmd {
	c := a.menu.onKey(k, &a.demo.latest)
	if c.closed {
		a.menu = nil
	}
	if c.note != "" {
		a.complain(c.note)
	}
	if c.wish.none() {
		return nil
	}
	return a.ask(c.wish)
}

// ask asks something of the demo, which may take a while.
func (a *App) ask(w wish) cmd {
	if to := words.Prose(string(w.mode) + w.scenario); to != "" {
		a.demo.changing, a.demo.waysBack = append(a.demo.changing, to), 0
		a.tell("changing to " + to)
		return a.world.changeLab(w)
	}
	return a.world.tellLab(w)
}

// turn goes to another step of the tour.
func (a *App) turn(by int) cmd {
	to := a.tour.wanted + by
	if to < 0 || to >= len(demo.Steps) {
		return a.tell("the tour has no step there; a does this one again")
	}
	a.tour.wanted = to
	return a.goOn()
}
