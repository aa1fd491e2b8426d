package poll

import (
	"context"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/store"
)

// keepNames saves the names of the listed Redis locks when a Watch ends. The next Watch reads them before its scan
// reaches them.
func (w *watch) keepNames() {
	if w.layout.Store != dialect.Redis || len(w.shown) == 0 {
		return
	}
	var names []string
	for _, l := range w.shown[:min(len(w.shown), refreshMost)] {
		if l.Companion == nil {
			names = append(names, l.ID.Key)
		}
	}
	w.inspector.mu.Lock()
	defer w.inspector.mu.Unlock()
	w.inspector.earlier = names
}

// earlierNames returns those of the names saved by keepNames that still match the globs.
func (w *watch) earlierNames() []string {
	w.inspector.mu.Lock()
	defer w.inspector.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.inspector.earlier), func(key string) bool {
		return !dialect.MatchesAny(w.match, key)
	})
}

// nameSorter is the type of [store.Find.Sort]. It splits the key names that a scan has found into questions for the
// scanned server (about) and names that belong to another server of the cluster (others).
type nameSorter = func(names []string) (about []store.Question, others []string)

// withNames returns a nameSorter that calls sort as if the scan had also found the keys in presumed.
func withNames(sort nameSorter, presumed []string) nameSorter {
	if len(presumed) == 0 {
		return sort
	}
	return func(names []string) ([]store.Question, []string) {
		return sort(slices.Compact(slices.Sorted(slices.Values(slices.Concat(names, presumed)))))
	}
}

// showFirstKeys reads and shows Config.FirstKeys before the scan begins. Among many locks on a slow link, the scan's
// first result takes seconds.
func (w *watch) showFirstKeys(ctx context.Context) {
	keys := slices.DeleteFunc(slices.Clone(w.inspector.config.FirstKeys), func(key string) bool {
		return w.layout.Store != dialect.Redis || !dialect.MatchesAny(w.match, key)
	})
	if len(keys) == 0 || len(w.earlierNames()) > 0 {
		return
	}
	w.followServers(ctx)
	w.mu.Lock()
	for _, key := range slices.Concat(keys, w.leaderKeys()) {
		w.mark(w.admit(key))
	}
	w.mu.Unlock()
	w.startPoll(ctx, func(*member, *job) {})
	w.awaitReplies(ctx)
	w.confirm(ctx, false)
	w.show(ctx)
}

// continuePreviews resumes the scans that have stopped early so that the first locks could be shown quickly, see
// [store.Limit.MayPreview]. It does so at once, and without rereading the locks already shown, since a pause or a
// reread would delay the full list.
func (w *watch) continuePreviews(ctx context.Context) {
	hasLaunched := false
	for _, m := range w.members {
		if m.scanned.IsPreview && m.answers() && !m.busy {
			j := job{budget: w.inspector.config.ScanBudget, facts: true}
			w.addScan(m, &j)
			w.launch(ctx, m, j)
			hasLaunched = true
		}
	}
	if !hasLaunched {
		return
	}
	w.awaitReplies(ctx)
	w.confirm(ctx, false)
	w.show(ctx)
}

// leaderKeys returns the keys that the user has stated must always have a holder (a leader), in Config.Statements. Even
// the snapshot before the first scan must include them, or it would report the leaders as missing.
func (w *watch) leaderKeys() (keys []string) {
	for _, s := range w.inspector.config.Statements {
		key, isWhole := s.Key()
		if isWhole && s.Leaders.Value > 0 && slices.Contains(w.match, s.Pattern()) {
			keys = append(keys, key)
		}
	}
	return keys
}
