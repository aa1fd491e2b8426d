package exported

import (
	"fmt"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

// This file decides which keys a command reads because the exporter does.

const (
	maxFirstKeys = 1000
	// maxGuessedGlobs is small, since each key of a scan is compared with each glob.
	maxGuessedGlobs = 50
)

// takeGlobs keeps the globs that say where locks are. An exporter that searches all keys has locks outside them.
func (e *Evidence) takeGlobs(match []string) {
	isSearch := func(glob string) bool { return glob == "" || !dialect.Names(glob) }
	e.guessesGlobs = slices.ContainsFunc(match, isSearch)
	e.globs = slices.DeleteFunc(match, isSearch)

	// A statement's own rules decide whether its key is a lock.
	for _, s := range e.statements {
		e.globs = slices.DeleteFunc(e.globs, func(glob string) bool { return glob == s.Pattern() })
	}

	// A masked glob matches no key, so the reported keys have to show where those locks are.
	e.guessesGlobs = e.guessesGlobs || slices.ContainsFunc(e.globs, dialect.IsMaskedName)
	e.globs = slices.DeleteFunc(e.globs, dialect.IsMaskedName)
}

// CheckMasked returns an error if the exporter has masked a statement that a command does not have itself.
func (e *Evidence) CheckMasked(own inspect.Statements) error {
	for _, theirs := range e.masked {
		if own.RealGlob(theirs.Glob) == "" {
			return fmt.Errorf("masks its statement about %s; to check it here, add it to your profile with its real glob",
				text.Name(theirs.Glob))
		}
	}
	return nil
}

// addKey takes the keys in the order of the reply, so the worst locks get the room.
func (e *Evidence) addKey(key string, status inspect.StatusName) {
	if status == inspect.StatusPerhaps || status == inspect.StatusData || e.target.Store != "" {
		return
	}
	isFirst := status != inspect.StatusHeld && len(e.firstKeys) < maxFirstKeys && !dialect.IsMaskedName(key)
	if isFirst && !slices.Contains(e.firstKeys, key) {
		e.firstKeys = append(e.firstKeys, key)
	}

	hasRoom := e.guessesGlobs && e.guessed < maxGuessedGlobs
	if hasRoom && key != "" && !dialect.GlobMatches(inspect.DefaultMatch, key) && !dialect.MatchesAny(e.globs, key) {
		e.globs = append(e.globs, globOf(key))
		e.guessed++
	}
}

// globOf returns the glob of a key's group if that is narrow and safe to send, and else that of the key alone.
func globOf(key string) string {
	group := dialect.GroupOf(key)
	isNarrow := !strings.HasPrefix(group, "*") && !strings.ContainsAny(key, `*?[\`)
	if isNarrow && !isCostly(group) && dialect.GlobMatches(group, key) {
		return group
	}
	shown, isMasked := dialect.BeforeMask(key)
	if isMasked && shown != "" {
		return dialect.PrefixGlob(shown)
	}
	return strings.TrimSuffix(dialect.PrefixGlob(key), "*")
}
