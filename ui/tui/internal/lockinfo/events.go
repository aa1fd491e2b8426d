package lockinfo

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/words"
)

// Restated are those of the events that only repeat an operator's action: the release that
// follows a force-release, and the acquisition that follows an undo.
func Restated(events []inspect.Event) map[*inspect.Event]bool {
	type effect struct {
		kind       inspect.EventKind
		key, token string
	}
	actions := make(map[effect][]*inspect.Event)
	for i := range events {
		if e := &events[i]; e.Forced() {
			k := effect{inspect.Released, e.Key, e.Token}
			actions[k] = append(actions[k], e)
		} else if words.Restores(e) {
			k := effect{inspect.Taken, e.Key, e.Token}
			actions[k] = append(actions[k], e)
		}
	}

	restated := make(map[*inspect.Event]bool)
	for i := 0; i < len(events) && len(actions) > 0; i++ {
		e := &events[i]
		k := effect{e.Kind, e.Key, e.Token}
		// Each action has one effect: the next holder may use the same value.
		n := slices.IndexFunc(actions[k], func(a *inspect.Event) bool { return words.Follows(e.At, a) })
		if n < 0 {
			continue
		}
		hasOtherCause := e.Forgotten() || e.PossiblyEvicted() || e.Retaken()
		if !hasOtherCause {
			restated[e] = true
			actions[k] = slices.Delete(actions[k], n, n+1)
		}
	}
	return restated
}
