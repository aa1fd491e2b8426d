package diagnosis

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// An answer without a problem also has a table of the locks that stay held, but are no suspects. The stuck lock may be
// among them, since a trace misses waiters that only read it, increment it or try it rarely.

// staysHeld reports whether a key belongs in the table of locks that are still held. The caller has checked that it is
// no problem, suspect or guess.
func (s *Survey) staysHeld(c Case) bool {
	l := c.Lock
	mayBeLock := l.Companion == nil && !l.Has(inspect.Data)
	switch {
	case s.Asked != nil, l.State != inspect.Held, l.Muted, !mayBeLock:
		return false
	case s.beganMeanwhile(c):
		// The hold may only seem new: if waiters try the lock with INCR, each new value looks like a new hold.
		return c.seemsIncremented() && !c.FreesItself
	}
	return c.isOld(s.At) || l.Expiry.Never
}

// hasPossibleLocks reports whether the survey has a long-lived key that is not a suspect, and may be either data or a
// lock.
func (s *Survey) hasPossibleLocks() bool {
	return len(s.guessed) > 0 || slices.ContainsFunc(s.OtherHolds, func(l *inspect.Lock) bool { return !l.IsCertain() })
}

// Held has the keys for the table of locks that are still held, with one element for each group, in the order of the
// table's rows. The keys are a survey's guesses, and its long holds that are neither problems nor suspects
// ([Survey.OtherHolds]).
type Held []*heldGroup

type heldGroup struct {
	first    heldKey
	keys     []heldKey
	priority rowPriority
	// likeliest is the group's first key in [Survey.Guesses], or nil. guessIndex is its index there.
	likeliest  *inspect.Lock
	guessIndex int
}

// rowPriority decides which groups get a row if the table has no room for all of them; a higher priority wins. Choosing
// the oldest groups instead would fill the table with permanent data keys, which are older than any stuck lock.
type rowPriority uint8

const (
	priorityOther rowPriority = iota
	// priorityChanging is for a key whose value keeps changing. It has no age, and would otherwise come last.
	priorityChanging
	// priorityYoungest is for the group of the youngest guess that already had an age when the run began. Guesses that
	// seem even newer get priorityRecent, but they may be old data: age is estimated from idle time, which any read
	// resets.
	priorityYoungest
	priorityCertain
	priorityRecent
)

type heldKey struct {
	lock  *inspect.Lock
	group rowGroup
	rank  heldRank
	// age is the hold's age at the start of the run. It is zero unless the hold is known to have begun before the run.
	age                           time.Duration
	isGuess, renews, changesValue bool
}

// heldRank orders the rows by how certain it is that a key is a lock. Rows are sorted by rank first and by age second.
// Otherwise old data keys, such as feature flags, would come before a dead holder's lock.
type heldRank int

const (
	heldCertain heldRank = iota
	heldPossible
	// heldUnlisted is the first of the ranks for keys that dlock ls does not list. Such a key has the rank heldUnlisted
	// + [Case.guessRank], so that the likelier locks among them come first.
	heldUnlisted
)

func (a heldKey) compare(b heldKey) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.age, a.age), cmp.Compare(a.lock.ID.Key, b.lock.ID.Key))
}

// Held returns the keys for the table of locks that are still held, but not seen to block work. It is empty if the
// survey has a problem, or is about a named lock.
func (s *Survey) Held() Held {
	if s.Count() > 0 {
		return nil
	}

	groups := make(heldGroups)
	for _, l := range s.OtherHolds {
		groups.add(s.heldKeyOf(newCase(l, s.assess(l), s.At)))
	}
	var guessed []heldKey
	for i, c := range s.Guesses() {
		key := s.guessedKeyOf(*c)
		groups.add(key)
		group := groups[key.group]
		if group.likeliest == nil {
			group.likeliest = c.Lock
			group.guessIndex = i
		}
		guessed = append(guessed, key)
	}
	groups.preferRecent(guessed)
	return slices.SortedFunc(maps.Values(groups), func(a, b *heldGroup) int { return a.first.compare(b.first) })
}

type heldGroups map[rowGroup]*heldGroup

func (groups heldGroups) add(key heldKey) {
	group := groups[key.group]
	if group == nil {
		group = &heldGroup{first: key, priority: priorityOther}
		groups[key.group] = group
	}
	if key.compare(group.first) < 0 {
		group.first = key
	}
	if key.rank == heldCertain {
		group.priority = priorityCertain
	}
	if key.changesValue {
		group.priority = max(group.priority, priorityChanging)
	}
	group.keys = append(group.keys, key)
}

// preferRecent raises the priority of the groups whose keys were used most recently. guessed is in the order of
// [Survey.Guesses].
func (groups heldGroups) preferRecent(guessed []heldKey) {
	const mostRecent = 3
	guessed = slices.DeleteFunc(guessed, func(key heldKey) bool { return key.lock.Has(inspect.Data) })
	slices.SortStableFunc(guessed, func(a, b heldKey) int { return cmp.Compare(a.rank, b.rank) })

	youngest := slices.IndexFunc(guessed, func(key heldKey) bool { return key.rank == heldPossible && key.age > 0 })
	recent := 0
	for i, key := range guessed {
		group := groups[key.group]
		switch {
		case group.priority != priorityRecent && recent < mostRecent:
			group.priority = priorityRecent
			recent++
		case i == youngest:
			group.priority = max(group.priority, priorityYoungest)
		}
	}
}

func (s *Survey) heldKeyOf(c Case) heldKey {
	key := heldKey{lock: c.Lock, group: s.rowGroupOf(c.Lock), renews: c.Holder.Renews(), changesValue: s.beganMeanwhile(c)}
	if !c.Lock.IsCertain() || key.changesValue {
		key.rank = heldPossible
	}
	since := c.Age.Since()
	if !since.IsZero() {
		key.age = max(0, s.Began.Sub(since).Truncate(time.Second))
	}
	return key
}

func (s *Survey) guessedKeyOf(c Case) heldKey {
	key := s.heldKeyOf(c)
	key.isGuess = true
	key.changesValue = false
	key.rank = heldPossible
	if c.guessRank() > 0 || !c.Lock.Expiry.Never {
		key.rank = heldUnlisted + heldRank(c.guessRank())
	}
	return key
}

// List returns the table, with one row for a group and at most the given number of rows. rest describes the groups that
// have no row, and is zero if there are none.
func (h Held) List(w Writer, rows int) (list List, rest HeldRest) {
	list.Title = "Still held, but not seen to block work; dlock why KEY" + w.databaseOption() + " explains each:"
	byPriority := slices.SortedStableFunc(slices.Values(h), func(a, b *heldGroup) int {
		return cmp.Compare(b.priority, a.priority)
	})
	shown := byPriority[:min(rows, len(h))]

	var omitted Held
	for _, group := range h {
		if slices.Contains(shown, group) {
			list.Rows = append(list.Rows, group.row(w))
			continue
		}
		list.Omitted += len(group.keys)
		omitted = append(omitted, group)
	}
	if len(omitted) == 0 {
		return list, HeldRest{}
	}
	return list, HeldRest{count: list.Omitted, likeliest: omitted.likeliestKeys(w), where: omitted.whereListed(w)}
}

// row returns the group's row. It names no holder, since the value may be data.
func (g *heldGroup) row(w Writer) Row {
	row := w.briefRow(g.first.lock)
	row.Others = len(g.keys) - 1
	row.Note = g.first.rowNote(w.Snapshot.At)
	if g.first.changesValue {
		row.Age = "?" // dlock knows only when the value last changed, not when the hold began
	}
	return row
}

func (a heldKey) rowNote(now time.Time) text.Safe {
	switch {
	case a.changesValue:
		return noteChanges
	case !a.lock.IsCertain():
		return words.Join(", ", words.PossibleLock, onlyIf(a.renews, noteRenewed))
	case a.lock.Stated.IsLeader() && a.renews:
		return NoteStatedLeader
	case a.lock.Standing(now) == inspect.WithinLimit:
		return noteWithinLimit
	case a.renews:
		return noteRenewed
	}
	return ""
}

// HeldKey is one of the keys that a row of [Held.List] stands for.
type HeldKey struct {
	Lock *inspect.Lock
	// Age is zero if it is unknown.
	Age    inspect.Age
	Renews bool
	Note   text.Safe
}

// Keys returns the keys of all groups, in the order of the rows.
func (h Held) Keys(now time.Time) (all []HeldKey) {
	for _, group := range h {
		for _, key := range slices.SortedFunc(slices.Values(group.keys), heldKey.compare) {
			one := HeldKey{Lock: key.lock, Renews: key.renews, Note: key.rowNote(now)}
			if !key.changesValue {
				one.Age = lockdesc.AgeOf(key.lock, now).Age
			}
			all = append(all, one)
		}
	}
	return all
}

// The rest of this file has the line "and N more, such as …" after the table. It names the likeliest possible locks
// that have no row, since old data keys and healthy locks can fill the table.

// HeldRest is about the groups that have no row in the table of held locks.
type HeldRest struct {
	count     int
	likeliest []text.Safe
	where     text.Safe
}

// Lines returns the text "and N more, such as KEY (see COMMAND)", with as many example keys as fit into width columns.
// If mayAddLine is true, the part in parentheses may move to a second line. If no key fits, the result is a single line
// without keys, which may be wider than width.
func (r HeldRest) Lines(width int, mayAddLine bool) []text.Safe {
	if r.count == 0 {
		return nil
	}
	summary := "and " + text.Count(r.count) + " more"
	commands := "(see " + r.where + ")"
	room := width
	if !mayAddLine {
		room -= text.Width(" " + commands)
	}

	var names text.Safe
	for _, key := range r.likeliest {
		longer := words.Join(", ", names, key)
		if text.Width(summary+suchAs+longer) <= room {
			names = longer
		}
	}
	summary += onlyIf(names != "", suchAs+names)
	line := summary + " " + commands
	if names != "" && text.Width(line) > width {
		return []text.Safe{summary, commands}
	}
	return []text.Safe{line}
}

const suchAs = ", such as "

// likeliestKeys returns one key from each of the first few groups, in the order of [Survey.Guesses].
func (h Held) likeliestKeys(w Writer) (keys []text.Safe) {
	const mostNamed = 2
	guessed := slices.DeleteFunc(slices.Clone(h), func(g *heldGroup) bool { return g.likeliest == nil })
	slices.SortFunc(guessed, func(a, b *heldGroup) int { return cmp.Compare(a.guessIndex, b.guessIndex) })
	for _, group := range guessed[:min(len(guessed), mostNamed)] {
		keys = append(keys, w.Voice.Key(group.likeliest.ID.Key))
	}
	return keys
}

// whereListed names the commands with which the user can see all keys of the groups in h: dlock ls, or dlock why -o
// json for guesses.
func (h Held) whereListed(w Writer) text.Safe {
	hasHolds := slices.ContainsFunc(h, func(g *heldGroup) bool { return !g.first.isGuess })
	hasGuesses := slices.ContainsFunc(h, func(g *heldGroup) bool { return g.first.isGuess })
	db := w.databaseOption()
	return words.Join(" and ", onlyIf(hasHolds, "dlock ls"+db), onlyIf(hasGuesses, "dlock why -o json"+db))
}
