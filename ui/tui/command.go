package tui

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/lockcore/typed"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockview"
	"dlock/ui/tui/internal/screen"
)

// command is one word of the command line that takes an argument. Besides
// these, each action of the key map that works in the view can be typed by its
// name.
type command struct {
	name string
	// args is what may follow, for the person who types.
	args text.Safe
	// options are the arguments that begin with what is there; nil for none.
	options func(a *App, begun string) []string
	run     func(a *App, arg string) cmd
}

// commands returns the words of the command line. It is a function and no
// variable because what they do leads back here.
func commands() []*command {
	return []*command{
		{"filter", "TEXT", filterOptions, func(a *App, arg string) cmd { return a.filterBy(arg) }},
		{"sort", "COLUMN [reverse]", oneOf(func(*App) []string { return lockview.OrderCompletions() }), (*App).sortBy},
		{"lock", "NAME", lockOptions, (*App).openByName},
		{"mark", "all, none, owner or overdue", fixed("all", "none", "owner", "overdue"), (*App).markBy},
		{"release", "[marked, owner or held TIME [GLOB]]", fixed("marked", "owner", "held"), (*App).releaseBy},
		{"unmute", "[GROUP]", oneOf(func(a *App) []string { return slices.Compact(a.mutedOnView()) }), (*App).unmuteBy},
		{"db", "NUMBER", oneOf(databaseOptions), (*App).showDatabaseBy},
		{"interval", "TIME", fixed("500ms", "1s", "2s", "5s", "10s", "30s"), (*App).setIntervalBy},
		{"theme", "NAME", fixed(draw.Themes()...), (*App).setTheme},
		{"ascii", "on or off", fixed("on", "off"), (*App).setASCII},
		{"save", "[FILE]", nil, (*App).saveAs},
		{"copy", "[name, cli or json]", fixed("name", "cli", "json"), (*App).copyBy},
		{"fault", "NAME [TARGET] [TIME]", faultOptions, (*App).breakBy},
		{"mode", "NAME", oneOf(modeWords), (*App).setMode},
		{"scenario", "NAME", oneOf(func(*App) []string { return scenarioWords() }), (*App).setScenario},
		{"jump", "TIME, +TIME, -TIME, start or end", fixed("start", "end"), (*App).jumpTo},
		{"speed", "FACTOR", fixed("0.25", "0.5", "1", "2", "5", "10", "30", "60"), (*App).setSpeed},
	}
}

// commandNamed finds a command; it returns nil where there is none.
func commandNamed(name string) *command {
	return fn.Find(commands(), func(c *command) bool { return c.name == name })
}

// fixed offers fixed arguments.
func fixed(list ...string) func(*App, string) []string {
	return oneOf(func(*App) []string { return list })
}

// oneOf offers the arguments of a list that go on with what is there.
func oneOf(list func(*App) []string) func(*App, string) []string {
	return func(a *App, begun string) []string { return beginning(begun, list(a)) }
}

// beginning are the words of a list that go on with what is begun.
func beginning(begun string, list []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(w string) bool { return !strings.HasPrefix(w, begun) })
}

// maxOptions bounds how many names are offered.
const maxOptions = 40

func lockOptions(a *App, begun string) []string {
	var out []string
	for i := range a.shown.Locks {
		name := text.Quote(a.shown.Locks[i].ID.Key)
		if strings.HasPrefix(name, begun) || strings.HasPrefix(a.shown.Locks[i].Resource, begun) {
			if out = append(out, name); len(out) == maxOptions {
				break
			}
		}
	}
	return out
}

// filterOptions go on with the last word of a filter.
func filterOptions(a *App, begun string) []string {
	begins := strings.LastIndexByte(begun, ' ') + 1
	head, last := begun[:begins], begun[begins:]
	if strings.HasPrefix(last, "!") {
		head, last = head+"!", last[1:]
	}
	var all []string
	field, _, inValue := strings.Cut(last, ":")
	switch {
	case !inValue:
		for _, f := range filter.Fields {
			all = append(all, f+":")
		}
	case field == "is":
		all = prefixed(field+":", filter.Presets)
	case field == "state" && a.view == viewNodes:
		all = prefixed(field+":", filter.NodeStateWords)
	case field == "state":
		all = prefixed(field+":", filter.StateWords())
	case field == "flag":
		all = prefixed(field+":", slices.Concat(filter.SignWords, filter.FlagWords))
	case field == "node":
		for _, n := range a.shown.Target.Nodes {
			all = append(all, "node:"+n.Name)
		}
	}
	return prefixed(head, beginning(last, all))
}

func prefixed(head string, list []string) []string {
	return fn.Map(list, func(w string) string { return head + w })
}

// typedActions are the actions that can be typed, by name. Moving about is not
// among them while it has a key, nor is what has a command of its own.
func (a *App) typedActions() []string {
	var out []string
	for _, b := range a.keys {
		movesByKey := b.group == groupMove && len(b.keys) > 0
		hasCommand := strings.HasPrefix(b.name, "sort-") || b.name == "command" || commandNamed(b.name) != nil
		if b.label != "" && b.worksIn(a.view) && !movesByKey && !hasCommand {
			out = append(out, b.name)
		}
	}
	return out
}

// commonCommands are offered first, since the line has room for about ten.
var commonCommands = []string{
	"jump", "speed", "locks", "nodes", "events", "findings", "filter", "sort", "release", "save", "quit",
}

func commandRank(name string) int {
	i := slices.Index(commonCommands, name)
	if i < 0 {
		return len(commonCommands)
	}
	return i
}

// options are the whole lines that go on with what is typed.
func (a *App) options(line string) []string {
	name, arg, hasArg := strings.Cut(strings.TrimLeft(line, " "), " ")
	if !hasArg {
		names := a.typedActions()
		for _, c := range commands() {
			names = append(names, c.name)
		}
		names = slices.DeleteFunc(names, func(name string) bool { return !a.offers(name) })
		slices.Sort(names)
		slices.SortStableFunc(names, func(x, y string) int { return commandRank(x) - commandRank(y) })
		return beginning(name, names)
	}
	c := commandNamed(name)
	if c == nil || c.options == nil {
		return nil
	}
	return prefixed(name+" ", c.options(a, strings.TrimLeft(arg, " ")))
}

// usage is what may follow the word that is typed.
func usage(line string) text.Safe {
	name, _, _ := strings.Cut(strings.TrimLeft(line, " "), " ")
	if c := commandNamed(name); c != nil {
		return text.Clean(c.name+" ") + c.args
	}
	return ""
}

// openLine opens the command line. Commands are about the view, so the help gives way.
func (a *App) openLine() { a.help, a.line = nil, draw.NewCommandLine(a.past) }

// runLine carries out what was typed.
func (a *App) runLine(line string) cmd {
	line = strings.Trim(line, " ")
	name, arg, _ := strings.Cut(line, " ")
	arg = strings.TrimLeft(arg, " ")
	a.notice = notice{} // it was about the line before
	switch name {
	case "":
		return nil
	case "q", "quit", "exit":
		return quit
	}
	switch c, b := commandNamed(name), a.keys.named(name); {
	case ofDemo(name) && a.conf.Lab == nil:
		return a.complain(notDemo)
	case c != nil:
		return c.run(a, arg)
	case b == nil || b.label == "":
		return a.complain("unknown command " + text.CleanMax(name, 40) + "; press tab for a list")
	case !slices.Contains(a.typedActions(), name):
		return a.complain(words.Prose(name) + " is not available here")
	case arg != "":
		return a.complain(words.Prose(name) + " takes no arguments")
	default:
		return b.press(a)
	}
}

func (a *App) filterBy(arg string) cmd {
	if a.activeFilter() == nil {
		a.goTo(viewLocks)
	}
	if slices.Contains(filter.Presets, arg) {
		return a.setFilter("is:" + arg)
	}
	return a.chooseByFilter(arg)
}

func (a *App) sortBy(arg string) cmd {
	word, rest, _ := strings.Cut(arg, " ")
	by, found := lockview.OrderNamed(word)
	if !found || rest != "" && rest != "reverse" {
		orders := words.Join(", ", screen.CleanAll(lockview.OrderCompletions())...)
		return a.complain("sort by " + orders + " [reverse]")
	}
	a.goTo(viewLocks)
	return a.sortLocks(by, rest == "reverse")
}

// openByName shows a lock by its key, or by its key without the prefix.
func (a *App) openByName(arg string) cmd {
	name, err := text.Unquote(arg)
	if err != nil || name == "" {
		return a.complain("usage: lock NAME (double-quote names with special characters)")
	}
	hasName := func(l *inspect.Lock) bool {
		return dialect.StandsFor(name, l.ID.Key) || dialect.StandsFor(name, l.Resource)
	}
	for _, o := range slices.Compact(append([]*App{a}, a.onView()...)) {
		if l := fn.Find(o.shown.Locks, hasName); l != nil {
			o.focused().openLock(*l)
			return nil
		}
	}
	return a.complain("no lock named " + screen.Live.Key(name))
}

func (a *App) setIntervalBy(arg string) cmd {
	d, err := typed.Duration(arg)
	if a.recorded() {
		return a.complain("a recording has no interval; use :speed to set the playback speed")
	}
	if err != nil || d < intervals[0] || d > time.Hour {
		return a.complain("interval must be a duration such as 2s, at least " + words.Interval(intervals[0]) + " and at most 1h")
	}
	return a.looksEvery(d)
}

func (a *App) setTheme(arg string) cmd { return a.dressIn(arg, a.styles.ASCII) }

func (a *App) setASCII(arg string) cmd {
	if arg != "on" && arg != "off" {
		return a.complain("usage: ascii on|off")
	}
	return a.dressIn(a.conf.Theme, arg == "on")
}

// dressIn draws everything in another theme from now on.
func (a *App) dressIn(theme string, ascii bool) cmd {
	k, err := a.dress(theme, ascii)
	if err != nil {
		return a.complain(words.Prose(err.Error()))
	}
	a.styles, a.conf.Theme = k, theme
	return redraw
}

func (a *App) copyBy(arg string) cmd {
	b := a.keys.named(map[string]string{"": "copy", "name": "copy", "cli": "copy-redis-cli", "json": "copy-json"}[arg])
	if b == nil {
		return a.complain("usage: copy [name|cli|json]")
	}
	if !b.worksIn(a.view) {
		return a.complain("cannot copy that in this view")
	}
	return b.press(a)
}

func (a *App) jumpTo(arg string) cmd {
	if !a.recorded() {
		return a.complain(notRecording)
	}
	at, ok := a.position.ParseMoment(arg)
	if !ok {
		return a.complain("jump to a time (12:04:31), an offset (+30s, -2m), start or end")
	}
	return a.backend.steer(func(r Recording) text.Safe { r.JumpTo(at); return screen.OutsideRecording(r.Position(), at) })
}

func (a *App) setSpeed(arg string) cmd {
	if !a.recorded() {
		return a.complain(notRecording)
	}
	f, err := strconv.ParseFloat(strings.TrimPrefix(arg, "x"), 64)
	if err != nil || !(f >= speeds[0] && f <= speeds[len(speeds)-1]) {
		return a.complain("speed must be from " + screen.SpeedText(speeds[0]) + " to " + screen.SpeedText(speeds[len(speeds)-1]))
	}
	return a.backend.steer(func(r Recording) text.Safe { r.Speed(f); return "playback speed " + screen.SpeedText(f) })
}

const notRecording text.Safe = "only available when replaying a recording"
