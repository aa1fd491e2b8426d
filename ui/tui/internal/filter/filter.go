// Package filter parses the filter line, and matches locks and events. A view with other rows
// matches those itself, through [Keep] or [Filter.Match].
package filter

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
)

// Filter is what the filter line means: every term must hold. It is cheap
// enough to run over every lock on each snapshot.
type Filter struct {
	Source string
	Terms  []Term
	// host is this machine's name, lower case, for is:mine.
	host string
	// at is the moment of the snapshot, by which a holder is silent or not.
	at time.Time
}

// OnHost is the filter with the name of this machine, for is:mine.
func (f Filter) OnHost(name string) Filter {
	f.host = fold(name)
	return f
}

// ForSnapshot is the filter for the locks of a snapshot.
func (f Filter) ForSnapshot(s *inspect.Snapshot) Filter {
	f.at = s.At
	return f
}

// Term is one condition of a filter, such as orders, !state:held or a|b.
type Term struct {
	Not   bool
	Field string // "" for plain text
	Value string // lower case, without quotes
	// exact says that the value is a whole name; globs are set where it may be a glob.
	exact bool
	globs []string
	// Either are the alternatives of a|b.
	Either []Term
	Typed  string // the whole term as it was typed
}

// Fields are the words that may stand before a colon. Keys are full of
// colons, so everything else is plain text.
var Fields = []string{"state", "owner", "node", "flag", "library", "kind", "finding", "is"}

// Presets are the operands of is:, the questions that are asked most often.
var Presets = []string{"problem", "no-expiry", "waiting", "stuck", "mine", "muted"}

// Unknown says which operand there is nothing of, such as a state that no lock
// can be in; "" if all are known.
func (f Filter) Unknown(nodes []inspect.NodeStatus) text.Safe {
	for _, t := range f.Terms {
		if len(t.Either) > 0 {
			if why := (Filter{Terms: t.Either, host: f.host}).Unknown(nodes); why != "" {
				return why
			}
			continue
		}
		var known []string
		switch t.Field {
		case "state":
			statuses := fn.Map(inspect.Statuses(), inspect.Status.String)
			known = slices.Concat(statuses, []string{lockdesc.Free}, SignWords, FlagWords, kindWords, NodeStateWords)
		case "flag":
			known = slices.Concat(SignWords, FlagWords, kindWords)
		case "node":
			if slices.ContainsFunc(nodes, func(n inspect.NodeStatus) bool { return t.Equals(n.Name) }) {
				continue
			}
			return "no such node: " + words.Prose(t.Value)
		case "is":
			if t.Value == "mine" && f.host == "" {
				return "cannot determine the local hostname"
			}
			known = Presets
		default:
			continue
		}
		if !slices.ContainsFunc(known, func(word string) bool { return t.Contains(word) }) {
			return text.Clean("unknown value "+t.Field+":") + words.Prose(t.Value)
		}
	}
	return ""
}

// StatusNames has each name of a status once, the worst first.
var StatusNames = func() (names []inspect.StatusName) {
	for _, s := range inspect.Statuses() {
		if !slices.Contains(names, s.Name) {
			names = append(names, s.Name)
		}
	}
	return names
}()

// StateWords are the statuses that state: looks for.
func StateWords() []string {
	return append(fn.Map(StatusNames, func(name inspect.StatusName) string { return string(name) }), lockdesc.Free)
}

// The other words that state: and flag: look for, of locks, nodes and events.
var (
	FlagWords = []string{
		string(inspect.NoExpiry),
		string(inspect.Stuck),
		string(inspect.Expiring),
		string(inspect.Degraded),
		string(inspect.Leftover),
	}
	SignWords      = []string{inspect.WordBlocking, inspect.WordSilent}
	NodeStateWords = []string{
		string(inspect.NodeUp), string(inspect.NodeDown), string(inspect.NodeReplica),
		string(inspect.NodeDenied), string(inspect.NodePending),
	}
	kindWords = []string{string(inspect.Taken), string(inspect.Renewed), string(inspect.Released),
		string(inspect.Ended), string(inspect.HandedOver), string(inspect.LostNode),
		string(inspect.GainedNode), string(inspect.WentSplit), string(inspect.WentNoTTL), string(inspect.NodeWentUp),
		string(inspect.NodeFell), string(inspect.Operator), string(inspect.Gap),
		string(inspect.AlarmRaised), string(inspect.AlarmEnded),
		"acquired", "handover", "key-lost", "key-added", "two-holders?", "lost?", "forced", "attempted", "undo"}
)

// NamesState reports whether a term selects by state, so that it may be meant to find ended locks.
func (f Filter) NamesState() bool {
	return slices.ContainsFunc(f.Terms, func(t Term) bool {
		return t.Field == "state" || (Filter{Terms: t.Either}).NamesState()
	})
}

// Empty reports that every row matches.
func (f Filter) Empty() bool { return len(f.Terms) == 0 }

// Match reports whether a row passes, of which holds tells whether a term is true.
func (f Filter) Match(holds func(*Term) bool) bool {
	for i := range f.Terms {
		t := &f.Terms[i]
		found := holds(t)
		for j := 0; !found && j < len(t.Either); j++ {
			found = holds(&t.Either[j])
		}
		if found == t.Not {
			return false
		}
	}
	return true
}

// Keep returns the rows that pass a filter; holds tells whether a term is true of a row.
func Keep[R any](f Filter, rows []R, holds func(*Term, *R) bool) []R {
	if f.Empty() {
		return rows
	}
	var out []R
	for i := range rows {
		if f.Match(func(t *Term) bool { return holds(t, &rows[i]) }) {
			out = append(out, rows[i])
		}
	}
	return out
}

// Title is what ends the title of a list with this filter.
func (f Filter) Title() text.Safe { return fn.OnlyIf(!f.Empty(), "   filter: "+words.Prose(f.Source)) }
