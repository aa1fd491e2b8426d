package cmdutil

import (
	"context"
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// NameMatches maps names that are no keys to the stored locks that have them, by [diagnosis.HasName] or else
// by [diagnosis.HasJoinedName].
type NameMatches map[string][]*inspect.Lock

// MatchNames is [Factory.WholeKeys] under any prefix, for commands that only read. It also returns the snapshot that
// has the locks. It scans only for a person, since a script may check a free lock many times a second.
func (f *Factory) MatchNames(
	ctx context.Context, c *Connection, s inspect.Snapshot, names []string,
) (NameMatches, inspect.Snapshot) {
	const mostRead = 100
	whole := f.WholeKeys(ctx, c, s, names)
	var keys []string
	if f.IsReadByPerson() {
		keys = f.searchNames(ctx, c, names)
		keys = keys[:min(len(keys), mostRead)]
	}
	for _, key := range whole {
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, inspect.Snapshot{}
	}

	slices.Sort(keys)
	read, _ := c.Get(ctx, slices.Compact(keys)...) // a failed read costs only the hint
	matches := make(NameMatches)
	for _, name := range names {
		matches[name] = storedWithName(read.Locks, name, whole[name])
	}
	return matches, read
}

// storedWithName selects the locks that a name may stand for. wholeKey is the name with the prefix, or "".
func storedWithName(locks []*inspect.Lock, name, wholeKey string) []*inspect.Lock {
	var separated, joined []*inspect.Lock
	for _, l := range locks {
		key := l.ID.Key
		switch {
		case !IsStored(l) || key == name:
		case key == wholeKey || diagnosis.HasName(key, name):
			separated = append(separated, l)
		case diagnosis.HasJoinedName(key, name) && IsLockByItself(l):
			joined = append(joined, l)
		}
	}
	if len(separated) == 0 {
		return joined
	}
	return separated
}

// IsLockByItself reports whether a key is a lock without a glob, or has a lock word. A key such as locksmith is
// neither, although a search for smith makes a lock of any token in it.
func IsLockByItself(l *inspect.Lock) bool {
	return l.IsCertainWithoutGlob() || dialect.SaysLock(l.ID.Key)
}

// AssumeLocks says that some globs stand for a key that the user has asked about, and must not unmask its value.
// Call it before adding them to the scan. A glob that the user has also given keeps its effect.
func (f *Factory) AssumeLocks(globs ...string) {
	look := &f.Settings.Look
	for _, glob := range globs {
		if !slices.Contains(f.Settings.Globs(), glob) && !slices.Contains(look.Locks, glob) {
			look.AssumedLocks = append(slices.Clip(look.AssumedLocks), glob)
		}
	}
}

// IsReadByPerson reports whether the output is text on a terminal.
func (f *Factory) IsReadByPerson() bool {
	_, isTerminal := f.Terminal(f.Stdout)
	return isTerminal && f.Format == "text"
}

func (f *Factory) searchNames(ctx context.Context, c *Connection, names []string) []string {
	var globs []string
	for _, name := range names {
		// A glob that is open at both ends misses a lock without a lock word; see [dialect.Names].
		quoted := QuoteGlob(name)
		globs = append(globs, "*"+quoted, quoted+"*", "*"+quoted+"*")
	}
	return slices.DeleteFunc(f.SearchForHint(ctx, c, globs), func(key string) bool {
		hasName := slices.ContainsFunc(names, func(name string) bool { return diagnosis.HasName(key, name) })
		isJoined := slices.ContainsFunc(names, func(name string) bool { return diagnosis.HasJoinedName(key, name) })
		// A glob makes a lock of any token.
		seemsData := dialect.NamedLikeData(key) || dialect.NamedLikeSecret(key)
		isSeparated := hasName && (!seemsData || dialect.SaysLock(key))
		return !isSeparated && !isJoined
	})
}

// Hint names the locks that have a name, or is "".
func (m NameMatches) Hint(name string) string {
	const mostNamed = 5
	locks := m[name]
	switch len(locks) {
	case 0:
		return ""
	case 1:
		return WholeKeyHint(locks[0].ID.Key)
	}
	var listed text.Safe
	for _, l := range locks[:min(len(locks), mostNamed)] {
		status := text.Capitals(lockdesc.Printed.Name(l.Status(), l))
		listed = words.Join(", ", listed, text.Argument(l.ID.Key)+" is "+status)
	}
	if len(locks) > mostNamed {
		listed += ", among others"
	}
	return string(listed) + "; use the full key"
}
