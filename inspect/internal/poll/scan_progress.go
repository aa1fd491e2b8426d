package poll

import (
	"cmp"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// Suspend closes the connections on which servers report new keys to a Watch. The Watch opens
// them again by itself. A server also stops reporting within two seconds if the process is stopped.
func (i *Inspector) Suspend() {
	for _, s := range i.deployment.Layout().Servers {
		if server, ok := s.(interface{ Suspend() }); ok {
			server.Suspend()
		}
	}
}

// discovery records how soon a Watch finds new locks. The slowest reachable node decides.
func (in *inspection) discovery(p *judge.Progress) {
	now := in.inspector.now()
	recent := 2 * in.inspector.currentInterval()
	asked := 0
	tracked := 0
	percent := 100
	matchPercent := 100
	lockNamesPercent := 100
	for _, m := range in.members {
		if !m.answers() || m.status.State == judge.NodeDenied {
			continue
		}
		s := &m.scanned
		asked++
		if !s.Tracked.IsZero() {
			tracked++
		}
		if s.Passes == 0 {
			percent = min(percent, s.Percent)
			matchPercent = min(matchPercent, s.MatchPercent)
			lockNamesPercent = min(lockNamesPercent, s.LockNamesPercent)
		}
		p.Untracked = cmp.Or(p.Untracked, s.Untracked)
		// Only a scan that began after tracking did finds what was written before.
		gapless := s.Untracked == "" && !s.Tracked.IsZero() && !s.Tracked.After(s.Began)
		if s.Untracked != "" && s.Every > recent {
			p.Misses = max(p.Misses, s.Every)
		}
		outdated := !gapless && !s.Began.IsZero() && now.Sub(s.Began) > recent
		if outdated && (p.AsOf.IsZero() || s.Began.Before(p.AsOf)) {
			p.AsOf = s.Began
		}
	}
	p.Tracking = tracked > 0 && tracked == asked
	p.Percent = percent % 100
	if percent < 100 {
		p.MatchPercent = matchPercent
		p.LockNamesPercent = lockNamesPercent
	}
}

// keepNames lets the next Watch of a Redis read the present locks before its scan reaches them.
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

// earlierNames returns what keepNames has kept, as far as it still matches.
func (w *watch) earlierNames() []string {
	w.inspector.mu.Lock()
	defer w.inspector.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.inspector.earlier), func(key string) bool {
		return !dialect.MatchesAny(w.match, key)
	})
}

// nameSorter is the Sort of a [store.Find].
type nameSorter = func(names []string) (about []store.Question, others []string)

// withNames adds names to those that a search finds.
func withNames(sort nameSorter, presumed []string) nameSorter {
	if len(presumed) == 0 {
		return sort
	}
	return func(names []string) ([]store.Question, []string) {
		return sort(slices.Compact(slices.Sorted(slices.Values(slices.Concat(names, presumed)))))
	}
}
