package release

import (
	"slices"
	"strings"
	"sync"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// maxUsedKeys bounds the keys that an [OwnerTrace] remembers.
const maxUsedKeys = 1000

// OwnerTrace searches the samples of a trace for evidence that a holder is running: any command that has its name in
// a value. Polls miss short jobs and refused attempts. It is safe for concurrent use.
type OwnerTrace struct {
	names []string

	mu         sync.Mutex
	hasSamples bool
	hasCommand bool
	usedKeys   map[string]bool // of those commands
}

// Trace returns what takes the samples of a trace, once all holds are added. otherNames are further
// names by which the user has selected them.
func (w *Watch) Trace(otherNames ...string) *OwnerTrace {
	names := slices.DeleteFunc(slices.Concat(w.owner.names, otherNames), func(name string) bool {
		return name == "" || dialect.Filler(name)
	})
	slices.Sort(names)
	w.owner.trace = &OwnerTrace{names: slices.Compact(names), usedKeys: make(map[string]bool)}
	return w.owner.trace
}

// Add takes the output of MONITOR.
func (t *OwnerTrace) Add(sample string) {
	hasCommand := false
	var used []string
	for keys, values := range trace.Values(sample) {
		if slices.ContainsFunc(values, t.isInValue) {
			hasCommand = true
			used = append(used, keys...)
		}
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.hasSamples = true
	t.hasCommand = t.hasCommand || hasCommand
	for _, key := range used {
		if len(t.usedKeys) < maxUsedKeys {
			t.usedKeys[strings.Clone(key)] = true
		}
	}
}

// isInValue also decodes the value, since a library may store the parts of a name apart.
func (t *OwnerTrace) isInValue(value string) bool {
	holder := withValue(inspect.Owner{}, "", value).Name
	return slices.ContainsFunc(t.names, func(name string) bool { return name == holder || ContainsWord(value, name) })
}

// NoteTrace takes the evidence that the trace has found so far, and reports whether it has had any sample.
func (w *Watch) NoteTrace() (hasSamples bool) {
	t := w.owner.trace
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	w.owner.isRunning = w.owner.isRunning || t.hasCommand
	return t.hasSamples
}

func (t *OwnerTrace) hasUsed(key string) bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.usedKeys[key]
}

// Suggested returns for which of the locks that are left out as [OwnerRunning] to suggest a release by key.
// A restarted process that waits for the lock of its earlier run is evidence too, so of many locks these are
// the ones that it has asked for, if there are any.
func (w *Watch) Suggested(spared []*inspect.Lock) []Omitted {
	var requested Omission
	all := Omission{Count: len(spared)}
	for _, l := range spared {
		one := Omitted{l, l.Demand()}
		all.name(one)
		if w.owner.trace.hasUsed(l.ID.Key) {
			requested.name(one)
		}
	}
	if len(spared) > MaxSuggested && len(requested.Named) > 0 {
		return requested.Named
	}
	return all.Suggested()
}
