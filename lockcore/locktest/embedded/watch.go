package embedded

import "slices"

// watches follows which keys a connection watches. Redis ignores a WATCH of such a key, but miniredis
// would forget that the key has been written, and run a transaction that must fail.
type watches struct {
	db      string
	inMulti bool
	keys    map[watchedKey]bool
}

type watchedKey struct{ db, key string }

func newWatches() *watches { return &watches{db: "0", keys: make(map[watchedKey]bool)} }

// withoutRepeats returns the arguments of a command, except for the keys that a WATCH repeats.
func (w *watches) withoutRepeats(command string, args []string) []string {
	if command != "WATCH" || w.inMulti {
		return args
	}
	return slices.DeleteFunc(slices.Clone(args), func(key string) bool { return w.keys[watchedKey{w.db, key}] })
}

// follow takes a command that the server is about to run.
func (w *watches) follow(command string, args []string) {
	endsMulti := w.inMulti && (command == "EXEC" || command == "DISCARD")
	switch {
	case command == "SELECT" && len(args) == 1:
		w.db = args[0]
	case command == "MULTI":
		w.inMulti = true
	case endsMulti:
		w.inMulti = false
		clear(w.keys)
	case command == "UNWATCH":
		clear(w.keys)
	case command == "WATCH" && !w.inMulti:
		for _, key := range args {
			w.keys[watchedKey{w.db, key}] = true
		}
	}
}
