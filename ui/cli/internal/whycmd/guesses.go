package whycmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
)

// A search lists no key whose content it does not understand. This file finds those with a lock word among the scanned
// names, and reads them once at the end, which shows whether they have stayed.

const (
	// A million lockouts or healthy locks must not crowd out a rare name.
	maxNamesOfGroup  = 100
	maxNameGroups    = 2000
	maxUnlistedReads = 500
	unlistedReadTime = 3 * time.Second
)

// lockWordSearch keeps the scanned names that have a lock word.
type lockWordSearch struct {
	mu     sync.Mutex
	groups map[string]*nameGroup
	isFull bool // a group was dropped
}

type nameGroup struct {
	scanned map[string]time.Time // when each name was first seen
	isFull  bool                 // a name was dropped
}

type scannedName struct {
	key     string
	at      time.Time
	group   *nameGroup
	inGroup int // its position there
}

// mayHaveLockWord rules out most of millions of names quickly.
func mayHaveLockWord(name string) bool {
	lower := strings.ToLower(name)
	parts := []string{"lock", "lck", "mutex", "lease", "semaphore"}
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(lower, part) })
}

func (n *lockWordSearch) add(name string) {
	if !mayHaveLockWord(name) || !dialect.MentionsLock(name) {
		return
	}
	pattern := dialect.GroupOf(name)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.groups == nil {
		n.groups = make(map[string]*nameGroup)
	}
	group := n.groups[pattern]
	switch {
	case group == nil && len(n.groups) == maxNameGroups:
		n.isFull = true
	case group == nil:
		n.groups[pattern] = &nameGroup{scanned: map[string]time.Time{name: time.Now()}}
	case !group.scanned[name].IsZero():
	case len(group.scanned) == maxNamesOfGroup:
		group.isFull = true
	default:
		group.scanned[name] = time.Now()
	}
}

// unlisted returns the names to read, one of each group in turn.
func (n *lockWordSearch) unlisted(listed []*inspect.Lock, skippedGlobs []string) (names []scannedName, hasMore bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	locks := cmdutil.LocksByKey(listed)
	for _, group := range n.groups {
		first := len(names)
		for _, key := range slices.Sorted(maps.Keys(group.scanned)) {
			if locks[key] == nil && !dialect.MatchesAny(skippedGlobs, key) {
				names = append(names, scannedName{key, group.scanned[key], group, len(names) - first})
			}
		}
	}
	slices.SortFunc(names, func(a, b scannedName) int { return cmp.Or(a.inGroup-b.inGroup, cmp.Compare(a.key, b.key)) })
	return names[:min(len(names), maxUnlistedReads)], n.isFull || len(names) > maxUnlistedReads
}

// addTo gives the survey the keys that still exist. It does so after Ctrl+C too, which asks for the answer.
func (n *lockWordSearch) addTo(ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, s *diagnosis.Survey) {
	names, hasMore := n.unlisted(s.Locks, slices.Concat(f.Settings.Look.Data, f.Settings.Mute))
	if len(names) == 0 {
		return
	}

	keys := make([]string, len(names))
	for i, name := range names {
		keys[i] = name.key
	}
	if s.Stalled {
		s.MoreGuesses = true
		s.UnreadGuesses = keys
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlistedReadTime)
	defer cancel()
	read, err := f.GetOnce(ctx, in, keys)
	s.MoreGuesses = hasMore
	addRead(s, names, read, err != nil)
}

// addRead gives the survey the keys that a read has found, and those about which it has learnt nothing.
func addRead(s *diagnosis.Survey, names []scannedName, read inspect.Snapshot, hasFailed bool) {
	locks := cmdutil.LocksByKey(read.Locks)
	for _, name := range names {
		l := locks[name.key]
		switch {
		case l != nil && cmdutil.IsStored(l):
			s.AddUnlisted(diagnosis.Of(&read, l), name.at)
			s.MoreGuesses = s.MoreGuesses || name.group.isFull && !l.IsCertain()
		case l == nil && hasFailed, l != nil && l.State == inspect.Unknown:
			s.MoreGuesses = true
			s.UnreadGuesses = append(s.UnreadGuesses, name.key)
		}
	}
}

func (p printer) guesses() {
	line := p.survey.GuessLine(p.page.Voice)
	if line != "" {
		p.headline(line, output.Plain)
	}
}

type jsonGuesses struct {
	Keys      []jsonGuess `json:"data_or_locks,omitempty"`
	Truncated bool        `json:"data_or_locks_truncated,omitempty"`
}

type jsonGuess struct {
	document.Key
	DB int `json:"db"`
}

func newGuesses(s *diagnosis.Survey) jsonGuesses {
	out := jsonGuesses{Truncated: s.MoreGuesses}
	for _, c := range s.Guesses() {
		out.Keys = append(out.Keys, jsonGuess{Key: document.KeyOf(c.Lock.ID.Key)})
	}
	return out
}
