package helpview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// legendWidth fits a status and its meaning.
const legendWidth = 46

func legendRow(sc *screen.Context, w int, st draw.Style, glyph, meaning text.Safe) string {
	ln := draw.NewLine(w).Add(st, glyph)
	return ln.Add(sc.Plain, " ").To(14).Add(sc.Plain, sc.Truncate(meaning, ln.Room())).String()
}

// onlyOnRedis are the statuses that need votes, a trace, or keys that may be data.
var onlyOnRedis = []inspect.StatusName{
	inspect.StatusSplit, inspect.StatusPartial, inspect.StatusDegraded, inspect.StatusConvoy,
	inspect.StatusExpiring, inspect.StatusPerhaps, inspect.StatusData, inspect.StatusNoLock,
}

// hasOwnBadge is false for the statuses that the live view shows as HELD.
func hasOwnBadge(name inspect.StatusName) bool {
	return lockdesc.InLiveView(inspect.Status{Name: name}).Name == name
}

// canOccur reports whether the deployments on the screen can show a status under its own name.
func canOccur(sc *screen.Context, name inspect.StatusName) bool {
	if !hasOwnBadge(name) {
		return false
	}
	if !sc.Target().OnRedis() && !sc.Several {
		return !slices.Contains(onlyOnRedis, name)
	}
	switch name {
	case inspect.StatusDegraded, inspect.StatusSplit, inspect.StatusPartial:
		// On one server, only a lock of several keys has votes.
		return hasVotes(sc) || sc.Counts.ByStatus[inspect.Status{Name: name}] > 0
	}
	return true
}

// legend explains the statuses, and the votes if there are any.
func legend(sc *screen.Context, w int) []string {
	width := columnWidth(w, legendWidth)
	row := func(st draw.Style, sign, s text.Safe) string { return legendRow(sc, width, st, sign, s) }
	var statuses []string
	for _, name := range filter.StatusNames {
		if !canOccur(sc, name) {
			continue
		}
		st, badge := sc.Badge(inspect.Status{Name: name})
		statuses = append(statuses, row(st, badge, meaning(sc, name)))
		if name == inspect.StatusDegraded && hasVotes(sc) {
			statuses = append(statuses, row(sc.Plain, "", "with no redundancy left"))
		}
	}
	onRedis := sc.Target().OnRedis() || sc.Several
	if onRedis {
		statuses = append(statuses, row(sc.Dim, "HELD "+sc.Glyph.Expiring, meaning(sc, inspect.StatusExpiring)))
	}
	statuses = append(statuses, row(sc.Plain, words.Blocking+"?", "? marks an unconfirmed status"))
	lines := section(sc, w, "STATUSES, by severity", statuses, width)
	if !onRedis || !hasVotes(sc) {
		return lines
	}

	replica, replicaStyle := sc.NodeGlyph(inspect.NodeReplica)
	votes := []string{
		row(sc.Calm, sc.Glyph.This, "has the holder's token"),
		row(sc.Other, sc.Glyph.Other, "has another token"),
		row(sc.Dim, sc.Glyph.Free, "key not present"),
		row(sc.Weak, sc.Glyph.Silent, "unreachable"),
		row(sc.Weak, sc.Glyph.Unknown, "not readable"),
		row(replicaStyle, replica, "replica or quarantined"),
		row(sc.Plain, "quorum", "more than half of the nodes"),
		row(sc.Plain, "drift", "allowance for clock error"),
		row(sc.Plain, "fence", "fencing token"),
	}
	return append(lines, section(sc, w, "VOTES AND TERMS", votes, width)...)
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
