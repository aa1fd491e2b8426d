package poll

import "slices"

const (
	// visibleMost is how many keys count as visible at most, and visibleUsual
	// how many from the top of the list do while nobody has said which are.
	visibleMost  = 1000
	visibleUsual = 200
	// refreshMost is how many values are read again at once because a person
	// wants to be sure; of more locks it is those on top.
	refreshMost = 4000
)

// SetVisible says which locks a person looks at: of many locks a Watch asks about
// these in each look, and about the others in turn. Without any it is those on
// top of the last snapshot's list. Keys beyond the first thousand count as not
// visible, and those that are no locks do no harm. It does not wait, holds until
// the next call, and may be called at any time from any goroutine; the next look
// goes by it.
func (i *Inspector) SetVisible(keys []string) {
	keys = slices.Clone(keys[:min(len(keys), visibleMost)])
	i.mu.Lock()
	i.visible = keys
	i.mu.Unlock()
}

func (i *Inspector) nowVisible() []string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.visible
}

// onScreen yields the keys that each look asks about in any case: visible locks
// with all their keys, those whose values a refresh wants, and companions that
// are watched for standing without their lock. Some may come twice.
func (in *inspection) onScreen(yield func(*knownKey)) {
	known := func(key string) {
		if k := in.known[key]; k != nil {
			yield(k)
		}
	}
	lock := func(key string) {
		known(key)
		for _, part := range in.folds.parts[key] {
			known(part)
		}
	}
	visible, top := in.inspector.nowVisible(), 0
	if len(visible) == 0 {
		top = visibleUsual
	}
	if slices.ContainsFunc(in.members, func(m *member) bool { return m.fresh }) {
		top = refreshMost
	}
	for n := range min(top, len(in.shown)) {
		lock(in.shown[n].ID.Key)
	}
	for key := range in.folds.orphans {
		known(key)
	}
	// What comes last is asked about most closely.
	for _, key := range visible {
		lock(key)
	}
}

// freshKeys says whose values a refresh reads: all, or those on top of the list
// if there are very many.
func (w *watch) freshKeys() func(*knownKey) bool {
	if len(w.known) <= refreshMost || len(w.shown) == 0 {
		return everyKey
	}
	top := make(map[*knownKey]struct{}, refreshMost)
	w.onScreen(func(k *knownKey) { top[k] = struct{}{} })
	return func(k *knownKey) bool { _, ok := top[k]; return ok }
}
