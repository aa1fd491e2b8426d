package cli

import (
	"fmt"
	"strings"

	"dlock/inspect"
	"dlock/ui/text"
)

// troubleWords are what --fail-on takes: see [inspect.Lock.Is].
var troubleWords = []string{
	string(inspect.NoExpiry), string(inspect.Stuck), string(inspect.Split), string(inspect.Partial), string(inspect.Unknown),
	string(inspect.Leftover), string(inspect.Degraded), string(inspect.Expiring), string(inspect.Expired), string(inspect.Held),
	inspect.WordBlocking, inspect.WordSilent,
}

// namedMost is how many keys a sentence names before it counts the others.
const namedMost = 3

// troubled says which of the words are true of which locks, "" if none is.
func troubled(s *inspect.Snapshot, words []string) string {
	var parts []string
	for _, word := range words {
		var keys []string
		for _, l := range s.Locks {
			if l.Is(word, s.At) && s.Watched(l) {
				keys = append(keys, string(text.Argument(l.ID.Key)))
			}
		}
		if len(keys) == 0 {
			continue
		}
		n := len(keys)
		if n > namedMost {
			keys = append(keys[:namedMost], fmt.Sprintf("and %d more", n-namedMost))
		}
		parts = append(parts, fmt.Sprintf("%s %s (%s)", count(n, "lock"), word, strings.Join(keys, ", ")))
	}
	return strings.Join(parts, "; ")
}

// failOn ends a listing: with trouble if some of the locks are what --fail-on
// names, else with what the nodes did not tell.
func (p *program) failOn(s inspect.Snapshot, words []string) error {
	gap := silent(s)
	found := troubled(&s, words)
	if found == "" {
		return gap.err()
	}
	if gap.code != exitOK {
		p.say("%s", gap.sentence)
	}
	return exitWith(exitTrouble, "found %s", text.Escaped(found))
}
