package cmdutil

import (
	"context"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// WholeKeys maps each name to the lock that exists under the prefix and that name, for a hint.
func (f *Factory) WholeKeys(ctx context.Context, in Inspector, s inspect.Snapshot, names []string) map[string]string {
	if len(names) == 0 || !s.Target.OnRedis() {
		return nil
	}
	prefix := f.Settings.Prefix()
	var keys []string
	for _, name := range names {
		keys = append(keys, KeysFor(prefix, name)[1:]...)
	}
	read, _ := in.Get(ctx, keys...) // a failed read costs only the hint
	locks := LocksByKey(read.Locks)
	whole := make(map[string]string)
	for _, name := range names {
		key := ResolveName(prefix, name, func(key string) bool {
			l := locks[key]
			return key != name && l != nil && l.Companion == nil && IsStored(l)
		})
		if key != name {
			whole[name] = key
		}
	}
	return whole
}

// IsStored reports whether a reachable node has the key.
func IsStored(l *inspect.Lock) bool {
	return slices.ContainsFunc(l.Copies, func(c inspect.Copy) bool {
		return c.Answer == inspect.AnswerHeld || c.Answer == inspect.AnswerOther
	})
}

// WholeKeyHint returns the advice for a key that [Factory.WholeKeys] has found.
func WholeKeyHint(key string) string {
	return string(text.Argument(key)) + " exists; use the full key"
}

// LocksByKey indexes locks by their keys.
func LocksByKey(locks []*inspect.Lock) map[string]*inspect.Lock {
	index := make(map[string]*inspect.Lock, len(locks))
	for _, l := range locks {
		index[l.ID.Key] = l
	}
	return index
}

// AllDenied reports whether every node denies reading the lock.
func AllDenied(l inspect.Lock) bool {
	return len(l.Copies) > 0 && !slices.ContainsFunc(l.Copies, func(c inspect.Copy) bool {
		return c.Answer != inspect.AnswerDenied
	})
}

// MissingKeyHint helps with the commonest reasons why nothing is found under a key: the
// shell took the quotes away with which dlock prints it, it is a pattern, or it has a stray character.
func MissingKeyHint(key string) string {
	stray := StrayCharacter(key)
	switch {
	case WithoutFileMarks(key) != key:
		return "the key has a byte order mark or a carriage return; save the list as plain UTF-8 with Unix line ends"
	case strings.Contains(key, `\`):
		return `in a shell, wrap a quoted key in single quotes: '"…"'`
	case strings.ContainsAny(key, "*?"):
		return "an exact key is required; ls and watch accept patterns"
	case stray != "":
		return "the name has " + stray
	}
	return ""
}
