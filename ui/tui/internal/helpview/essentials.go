package helpview

import (
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// essentialKeys names the keys that an incident needs, in the order in which it needs them.
var essentialKeys = []string{
	"play", "step-back", "step-on", "who", "next-trouble", "waiting", "filter", "all",
	"open", "nodes", "events", "alive", "release", "undo", "mute", "quit",
}

// essentials is the first screen of the help for a view of locks, and fits 80x24. It is empty for other views.
func essentials(sc *screen.Context, all []Key, w int) []string {
	const keysWidth, statusesWidth = 32, 44
	if !slices.ContainsFunc(all, func(k Key) bool { return k.Name == "release" }) {
		return nil
	}
	blank := []string{draw.NewLine(w).String()}
	var both []string
	if w >= keysWidth+statusesWidth {
		both = draw.SideBySide(w, essentialKeyLines(sc, all, keysWidth), essentialStatusLines(sc, w-keysWidth))
	} else {
		both = slices.Concat(essentialKeyLines(sc, all, w), blank, essentialStatusLines(sc, w))
	}
	more := draw.NewLine(w).Add(sc.Dim, "All keys, filter terms, columns and symbols are below.").String()
	return slices.Concat(both, blank, []string{more}, blank)
}

func essentialKeyLines(sc *screen.Context, all []Key, w int) []string {
	lines := []string{draw.NewLine(w).Add(sc.Strong, "IN AN INCIDENT").String()}
	for _, name := range essentialKeys {
		i := slices.IndexFunc(all, func(k Key) bool { return k.Name == name })
		if i < 0 {
			continue
		}
		firstKey, _, _ := strings.Cut(string(all[i].Keys), " ")
		ln := draw.NewLine(w).Add(sc.Key, text.Clean(firstKey)).Add(sc.Plain, " ").To(6)
		lines = append(lines, ln.Add(sc.Plain, sc.Truncate(all[i].Label, ln.Room()-1)).String())
	}
	return lines
}

func essentialStatusLines(sc *screen.Context, w int) []string {
	lines := []string{draw.NewLine(w).Add(sc.Strong, "MAIN STATUSES").String()}
	names := []inspect.StatusName{
		inspect.StatusBlocking,
		inspect.StatusNoExpiry,
		inspect.StatusUnknown,
		inspect.StatusHeld,
	}
	if sc.Target().OnRedis() {
		names = slices.Insert(names, 1,
			inspect.StatusDeadlock, inspect.StatusConvoy, inspect.StatusLeak,
			inspect.StatusOverdue, inspect.StatusTwoHolders, inspect.StatusLost)
		if hasVotes(sc) {
			names = slices.Insert(names, len(names)-2, inspect.StatusSplit, inspect.StatusPartial)
		}
	}
	for _, name := range names {
		st, badge := sc.Badge(inspect.Status{Name: name})
		lines = append(lines, legendRow(sc, w, st, badge, meaning(sc, name)))
	}
	return append(lines, legendRow(sc, w, sc.Plain, words.Blocking+"?", "? marks an unconfirmed status"))
}

func hasVotes(sc *screen.Context) bool { return sc.Several || len(sc.Target().Nodes) > 1 }

// storeMeanings has the meanings that differ outside Redis.
var storeMeanings = map[inspect.StatusName]text.Safe{
	inspect.StatusBlocking: "has waiters; long hold or wait",
	inspect.StatusNoExpiry: "no session or lease to expire",
	inspect.StatusUnknown:  "not reported by server",
	inspect.StatusHeld:     "granted by the server",
}

// meaning explains a status for the deployment on the screen.
func meaning(sc *screen.Context, name inspect.StatusName) text.Safe {
	switch {
	case !sc.Target().OnRedis() && storeMeanings[name] != "":
		return storeMeanings[name]
	case name == inspect.StatusHeld && !hasVotes(sc):
		return "the key exists"
	case name == inspect.StatusData:
		return "does not look like a lock"
	case name == inspect.StatusNoLock:
		return "a helper key without its lock"
	}
	return words.StatusMeaning(name)
}
