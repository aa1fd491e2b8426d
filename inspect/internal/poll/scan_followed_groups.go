package poll

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/holds"
	"dlock/inspect/judge"
)

// With Config.Discover or Config.All, a scan also finds locks outside Config.Match. The prefix of each such lock's
// group, such as job: for job:42, is then "followed": it is treated as if Match had job:*. Possible locks under the
// prefix are listed too, and a server that cannot report all writes is asked to report the writes under the prefix.

// maxFollowed bounds the followed prefixes, since the server compares each written key with all of them.
const maxFollowed = 64

// searches reports whether a Redis scan looks for locks among all key names, and not only under prefixes such as lock:.
func (in *inspection) searches() bool {
	return in.layout.Store == dialect.Redis && (in.inspector.config.Discover || slices.Contains(in.match, "*"))
}

// listsIfPossible reports whether a key is listed even if it is only a possible lock.
func (in *inspection) listsIfPossible(key string) bool {
	if !in.inspector.config.Discover || in.purpose == forGet {
		return true
	}
	isChosen := in.layout.ListsPossible != nil && in.layout.ListsPossible(key)
	return isChosen || dialect.MatchesAny(in.match, key) || in.layout.Libraries.IsFollowed(key)
}

// withOrigin returns l with [judge.Lock.OnlyFound] set to whether the key was found outside the user's globs. published
// is the key's lock in the last snapshot. It must not be modified, so l is copied if it is the same pointer.
func (in *inspection) withOrigin(scan judge.Progress, l, published *judge.Lock) *judge.Lock {
	isSampled := in.purpose != forGet && in.layout.AddedToAll != nil && in.layout.AddedToAll(l.ID.Key)
	onlyFound := isSampled || scan.OnlyFound(l.ID.Key)
	if l.OnlyFound == onlyFound {
		return l
	}
	if l == published {
		l = new(*l)
	}
	l.OnlyFound = onlyFound
	return l
}

// isOptional reports whether a list still counts as complete if this key cannot be read. That is so for a key outside
// Config.Match that Discover has added for a person to read: the user has not asked for it.
func (in *inspection) isOptional(key string) bool {
	config := &in.inspector.config
	isList := in.purpose == forLook || in.purpose == forStream
	return isList && config.ForReader && config.Discover && !dialect.MatchesAny(config.Match, key)
}

// inScope reports whether a key's name allows it to be listed: it matches a glob, or Discover is searching all of a
// Redis server's names.
func (in *inspection) inScope(key string) bool {
	return dialect.MatchesAny(in.match, key) || in.inspector.config.Discover && in.layout.Store == dialect.Redis
}

// follow adds the prefix of a key's group to in.followed, unless a glob in in.match other than * matches the key. key
// may also be a group's pattern.
func (in *inspection) follow(key string) {
	if slices.ContainsFunc(in.match, func(glob string) bool { return glob != "*" && dialect.GlobMatches(glob, key) }) {
		return
	}
	if in.purpose == forWatch && in.inspector.config.Discover {
		in.history.Holds.Follow(key, false)
	}
	if len(in.followed) >= maxFollowed || dialect.MatchesAny(in.followed, key) {
		return
	}
	if prefix := holds.Prefix(dialect.GroupOf(key)); prefix != "" && strings.HasPrefix(key, prefix) {
		in.followed = append(slices.Clip(in.followed), dialect.PrefixGlob(prefix))
	}
}

// followEarlier follows the groups that earlier runs have saved, the busiest first, up to half of maxFollowed.
func (in *inspection) followEarlier() {
	if !in.searches() {
		return
	}
	busiest := func(a, b *judge.Group) int { return cmp.Compare(b.Holds(), a.Holds()) }
	for _, g := range slices.SortedStableFunc(slices.Values(in.history.Holds.Groups(in.inspector.now())), busiest) {
		if len(in.followed) < maxFollowed/2 {
			in.follow(g.Pattern)
		}
	}
}

// queueHoldChanges queues a lock for classification if Config.Holds has learned something new about the lock or its
// group. If a trace has seen a lock that the scan has not found yet, its key is added to the table.
func (w *watch) queueHoldChanges() {
	keys, patterns := w.history.Holds.Changes()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, key := range keys {
		if w.inScope(key) {
			w.mark(w.admit(key))
		}
	}
	if w.inspector.config.ForReader {
		w.queueTracedReleases()
	}
	if len(patterns) == 0 {
		return
	}
	inGroups := holds.Prefixes(patterns)
	for key, k := range w.known {
		if k.lock != nil && inGroups.Match(key) {
			w.mark(k)
		}
	}
}
