package redis

import (
	"context"
	"math"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// maxNames bounds the names of a pass. A Stream keeps none of its locks, and so has no bound.
func (srv *server) maxNames(s *scanState) int {
	if s.shared {
		return math.MaxInt
	}
	return srv.MaxKeys
}

// selectLocks returns the names from the main pass that are to be read as locks. It reuses the slice.
func (srv *server) selectLocks(ctx context.Context, c *cost, s *scanState, names []string) ([]string, error) {
	libraries := &srv.of.libraries
	serverHasMatched := len(s.patterns) == 1 && s.pattern == s.patterns[0]
	if s.forms.counter != nil {
		s.forms.counter.addPage(names, libraries.Expects)
	}
	locks := names[:0]
	var unexpected []string
	for _, name := range names {
		if s.siblings != nil {
			s.siblings.add(name, libraries)
		}
		if srv.Scanned != nil {
			srv.Scanned(name)
		}
		inScope := serverHasMatched || srv.isInScope(s, name)
		isSampled := !inScope && s.discover && s.cacheSample.picks(name, libraries)
		keepsRow := !inScope && s.forms.isEnabled && s.filter.wasListed(name)
		if inScope {
			s.survey.inside++
		}
		switch {
		case srv.NamesOnly, s.isLeftToStream(name):
		case libraries.IsIsolated(name):
			locks = append(locks, name)
		case !inScope && !isSampled && !keepsRow:
			srv.leaveOut(s, name)
		case len(s.sightings) >= srv.maxNames(s):
			s.Cut = true
		case !s.others.hasRoom(name):
			s.filter.capped++
		case srv.collectCompanion(s, name):
			s.others.admit(name)
		case libraries.Expects(name):
			s.others.admit(name)
			locks = append(locks, name)
		default:
			s.remember(name)
			unexpected = append(unexpected, name)
		}
	}
	filtered, err := srv.filterKeys(ctx, c, s, unexpected)
	return append(locks, filtered...), err
}

// selectEarlyLocks is selectLocks for the names from a [matchedPass]. It does not add to the counts of unread and
// denied keys, since the main pass returns the same names later and would count them twice.
func (srv *server) selectEarlyLocks(ctx context.Context, c *cost, s *scanState, names []string) ([]string, error) {
	var locks, unexpected []string
	for _, name := range names {
		if srv.Scanned != nil {
			srv.Scanned(name)
		}
		switch {
		case srv.NamesOnly, !srv.isInScope(s, name), !s.others.hasRoom(name):
		case srv.collectCompanion(s, name):
			s.others.admit(name)
		case srv.of.libraries.Expects(name):
			s.others.admit(name)
			locks = append(locks, name)
		default:
			unexpected = append(unexpected, name)
		}
	}
	unread := s.filter.unread
	denied := s.filter.denied
	filtered, err := srv.filterKeys(ctx, c, s, unexpected)
	s.filter.unread = unread
	s.filter.denied = denied
	return append(locks, filtered...), err
}

// isInScope reports whether the scan is to consider a name. That is so if the name matches a glob. A scan that
// discovers locks also considers a name that [server.discovers] accepts, or whose group is followed.
func (srv *server) isInScope(s *scanState, name string) bool {
	if dialect.MatchesAny(s.patterns, name) {
		return true
	}
	return s.discover && (srv.discovers(name) || srv.of.libraries.IsFollowed(name))
}

// discovers reports whether a key outside the globs is worth reading. With Redlock every key is, whatever its name,
// since the same token on two independent nodes shows that the key is a lock.
func (srv *server) discovers(name string) bool {
	return srv.of.topology == evidence.Redlock || srv.of.libraries.Discovers(name)
}

func (srv *server) leaveOut(s *scanState, name string) {
	s.remember(name)
	s.survey.outside++
	if s.survey.running && (srv.of.libraries.Suggests(name) || srv.of.libraries.IsUsed(name)) {
		s.survey.others++
	}
}

// union returns the names of both lists, each once.
func union(names, more []string) []string {
	if len(more) == 0 {
		return names
	}
	names = slices.Concat(names, more)
	slices.Sort(names)
	return slices.Compact(names)
}
