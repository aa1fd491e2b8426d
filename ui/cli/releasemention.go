package cli

import (
	"maps"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/text"
	"dlock/ui/words"
)

// mentionedIn reports whether the name of the owner is in the value of a lock whose
// holder dlock cannot tell, such as a hash of an unknown library. Such a lock
// cannot be released, and whoever releases all locks of an owner has to know of it.
func (o releaseOptions) mentionedIn(l inspect.Lock) bool {
	if !o.hasOwner || o.hasToken || len(l.Owners) > 0 || l.State == inspect.Expired || l.Companion != nil {
		return false
	}
	name := o.owner
	if decoded, err := text.Unquote(name); err == nil {
		name = decoded
	}
	for _, c := range l.Copies {
		e, _ := c.Entry()
		if hasWord(e.Value, name) || slices.ContainsFunc(e.Items, func(i dialect.Item) bool { return hasWord(i.Name, name) || hasWord(i.Value, name) }) {
			return true
		}
	}
	return false
}

// similarOwners is the advice for a name that no owner has. A host's name is not taken for
// all of its processes, since some of them may be alive.
func similarOwners(locks []*inspect.Lock, name string) text.Safe {
	const shown = 5
	held := make(map[string]int)
	for _, l := range locks {
		for _, o := range l.Owners {
			if called := o.Called(); l.State != inspect.Expired && called != "" && called != name && (strings.EqualFold(o.Host, name) || hasWord(called, name)) {
				held[called]++
			}
		}
	}
	if len(held) == 0 {
		return "dlock ls shows the owners"
	}
	var list text.Safe
	for _, owner := range slices.Sorted(maps.Keys(held))[:min(shown, len(held))] {
		list = words.Join(", ", list, text.Argument(owner)+" ("+words.Plural(held[owner], "lock", "locks")+")")
	}
	if len(held) > shown {
		list += " and " + text.Count(len(held)-shown) + " more"
	}
	return "--owner takes the whole name: " + list
}

// hasWord reports whether a word stands in s, and not only as a part of a longer one.
func hasWord(s, word string) bool {
	inWord := func(c byte) bool {
		return c >= 0x80 || c == '-' || c == '_' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z'
	}
	for from := 0; word != ""; {
		at := strings.Index(s[from:], word)
		if at < 0 {
			break
		}
		start := from + at
		end := start + len(word)
		if (start == 0 || !inWord(s[start-1])) && (end == len(s) || !inWord(s[end])) {
			return true
		}
		from = start + 1
	}
	return false
}
