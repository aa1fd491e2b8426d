package exported

import (
	"maps"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
)

// This file adds the exporter's problems to a command's locks. Package judge decides whether one still applies.

// Own is what the user has said about keys. The exporter's problems do not overrule it.
type Own struct {
	// Exempt has the globs of mute and data.
	Exempt     []string
	Statements inspect.Statements
	// StuckAfter is zero unless the user has set it.
	StuckAfter time.Duration
	// Keys are those that the user has named, which replace their masks.
	Keys []string
}

// Overlay serves one read or one Watch. It is for one goroutine.
type Overlay struct {
	evidence *Evidence
	own      Own

	// list is the one from which the other fields follow, or nil.
	list *problemList
	// matches has nil for a lock without a problem. An unchanged lock stays the same pointer, by which readers skip it.
	matches inspect.LockTable[*match]
	// listed has the names of the problems whose locks the last snapshot, or all batches of a Stream, have had.
	listed map[string]bool
}

// match is a lock with the problems that the list has under a name.
type match struct {
	name string
	lock *inspect.Lock
}

// Overlay returns one for the evidence, which may be nil.
func (e *Evidence) Overlay(own Own) *Overlay {
	return &Overlay{evidence: e, own: own, listed: make(map[string]bool)}
}

// hasProblems moves on to the latest list. Servers that may be others give none.
func (o *Overlay) hasProblems() bool {
	if o.evidence == nil || o.evidence.IsUnconfirmed {
		return false
	}
	latest := o.evidence.problems.Load()
	if latest != o.list {
		o.list = latest
		o.matches = inspect.LockTable[*match]{}
	}
	return o.list != nil
}

// AddToLocks returns the locks with their problems, in the same order.
func (o *Overlay) AddToLocks(locks []*inspect.Lock) []*inspect.Lock {
	if !o.hasProblems() {
		return locks
	}
	locks = slices.Clone(locks)
	for i, l := range locks {
		m := o.match(l)
		if m != nil {
			o.listed[m.name] = true
			locks[i] = m.lock
		}
	}
	return locks
}

// AddToScan returns the snapshot of a scan with the problems of its locks, and with the rows of [Overlay.Unlisted].
func (o *Overlay) AddToScan(s inspect.Snapshot) inspect.Snapshot {
	if !o.hasProblems() {
		return s
	}
	clear(o.listed)
	o.matches.Update(s.Locks, nil, o.match)
	var changed []*inspect.Lock
	locks := make([]*inspect.Lock, 0, len(s.Locks)+len(o.list.byKey))
	for i, m := range o.matches.Values {
		if m == nil {
			locks = append(locks, s.Locks[i])
			continue
		}
		o.listed[m.name] = true
		changed = append(changed, m.lock)
	}
	changed = append(changed, o.Unlisted(&s)...)

	// Likely waiters move a lock in the order.
	slices.SortFunc(changed, inspect.CompareLocks)
	places := make([]int, len(changed))
	for i, l := range changed {
		at, _ := slices.BinarySearchFunc(locks, l, inspect.CompareLocks)
		places[i] = at + i
	}
	s.Locks = inspect.InsertAt(locks, places)
	for i, l := range changed {
		s.Locks[places[i]] = l
	}
	return s
}

// Unlisted returns a row for each key in the scope of a scan that has an overlap or a loss, and was not listed.
func (o *Overlay) Unlisted(s *inspect.Snapshot) (rows []*inspect.Lock) {
	if !o.hasProblems() || !s.Target.OnRedis() || s.Quorum().Pending > 0 {
		return nil
	}
	searchesAll := s.Scan.Chosen != nil
	for _, name := range slices.Sorted(maps.Keys(o.list.byKey)) {
		if o.listed[name] || !slices.ContainsFunc(o.list.byKey[name], (*judge.ReportedProblem).OutlastsHold) {
			continue
		}
		key := o.unmasked(name, s.Scan.Match)
		if !searchesAll && !dialect.MatchesAny(s.Scan.Match, key) {
			continue
		}
		row := o.withProblems(s.UnlistedLock(key), name)
		if row.ReportedProblem() != nil {
			rows = append(rows, row)
		}
	}
	return rows
}

// unmasked returns the key that the user has named for a masked name, or else that name.
func (o *Overlay) unmasked(name string, globs []string) string {
	if !dialect.IsMaskedName(name) {
		return name
	}
	named := slices.Clone(o.own.Keys)
	for _, glob := range globs {
		key, isKey := dialect.GlobName(glob)
		if isKey {
			named = append(named, key)
		}
	}
	for _, key := range named {
		if dialect.MaskName(key) == name {
			return key
		}
	}
	return name
}

func (o *Overlay) match(l *inspect.Lock) *match {
	name := o.list.nameOf(l.ID.Key)
	if name == "" {
		return nil
	}
	return &match{name, o.withProblems(l, name)}
}

func (o *Overlay) withProblems(l *inspect.Lock, name string) *inspect.Lock {
	if o.isExempt(l.ID.Key) {
		return l
	}
	for _, p := range o.list.byKey[name] {
		if p.OutlastsHold() || !o.allowsHold(l, p) && !o.allowsAge(l, p) {
			l = l.WithReportedProblem(p)
		}
	}
	return l
}

// isExempt errs on the user's side for a key that is masked.
func (o *Overlay) isExempt(key string) bool {
	return slices.ContainsFunc(o.own.Exempt, func(glob string) bool {
		shown, isMasked := dialect.BeforeMask(key)
		reachesIntoMask := isMasked && shown != "" && strings.HasPrefix(glob, shown)
		return dialect.GlobMatches(glob, key) || reachesIntoMask
	})
}

// allowsHold reports whether the user has a statement that the exporter lacks, and by which the hold is not too long.
func (o *Overlay) allowsHold(l *inspect.Lock, p *judge.ReportedProblem) bool {
	own := o.own.Statements.Of(l.ID.Key)
	if own == nil || l.State != inspect.Held || l.IsPastLimit(p.At) {
		return false
	}
	theirs := o.evidence.statements.Of(l.ID.Key)
	return theirs == nil || own.MaxHold != theirs.MaxHold || own.Leaders != theirs.Leaders
}

// allowsAge reports whether the problem may rest on the exporter's --stuck-after, while the hold is within the user's.
// That setting has no part in the problem of a younger, a stated or an overdue hold.
func (o *Overlay) allowsAge(l *inspect.Lock, p *judge.ReportedProblem) bool {
	mayRestOnAge := p.Status.Name == inspect.StatusBlocking || p.Status.Name == inspect.StatusNoExpiry
	if !mayRestOnAge || l.State != inspect.Held || l.Stated != nil || l.Overdue() {
		return false
	}
	theirs := o.evidence.ownStuckAfter
	isPastTheirs := l.HeldSince.IsZero() || p.At.Sub(l.HeldSince) >= theirs
	return o.own.StuckAfter > theirs && isPastTheirs && !l.Has(inspect.Stuck)
}
