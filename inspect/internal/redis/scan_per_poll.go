package redis

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// Other databases get 1/othersShare of a poll's scan time while the inspected one is being scanned.
const othersShare = 4

// discover finds the names of locks for one poll. It continues the scan if that is due, and in a Watch adds the keys
// that tracking has reported. With an error, it returns what it has found until then.
func (srv *server) discover(
	ctx context.Context, r *report, s *scanState, f *store.Find, retry bool,
) (names []string, companions []evidence.Sighting, err error) {
	c := &r.cost
	if !s.survey.last.IsZero() && s.survey.last.Before(srv.known().Restarted) {
		// The server has restarted since the survey, and may have lost the keys that were counted.
		s.Others = 0
		s.Outside = 0
		s.survey.last = time.Time{}
	}
	s.survey.wanted = f.Survey
	if s.isRepeated {
		if err := srv.readFirstFacts(ctx, c); err != nil {
			return nil, nil, err
		}
		r.Written = srv.track(ctx, s, f, retry)
		s.IsPreview = false
		s.wantsOnlyLocks = s.Passes == 0 && srv.OnlyLockNames != nil && srv.OnlyLockNames()
		s.pacer.allow(srv.allowanceOf(s, f))
		if s.Passes == 0 && srv.keyCount() > largeKeyspace {
			// Counting the names outside the globs would slow the first pass, which a user waits for. A later pass
			// counts them.
			s.survey.wanted = false
		}
	}

	if retry {
		s.forms.nextDue = time.Time{}
	}
	wasPostponed := s.awaitsSpotCheck()
	due := !wasPostponed && (retry || s.due(srv.Now(), f.Background))
	limit := srv.scanOtherDatabases(ctx, s, f, due, retry)
	if due {
		if names, companions, err = srv.search(ctx, c, s, limit); err != nil {
			return names, companions, err
		}
	}
	maySpotCheck := s.awaitsSpotCheck() && !s.givesUp(names)
	if maySpotCheck && (wasPostponed || !srv.postponesSpotCheck(s)) {
		sampled, err := srv.runSpotCheck(ctx, c, s)
		names = union(names, sampled)
		if err != nil {
			return names, companions, err
		}
	}
	if s.isRepeated {
		srv.startReaders(ctx, s, f)
		s.MatchPercent, s.LockNamesPercent = srv.matchedPercents(s)
	}
	if f.Survey && srv.lacksFirstSurvey(s) {
		s.Counting = true
		s.nextDue = time.Time{}
	}

	names, err = srv.findFollowed(ctx, c, s, names)
	if err == nil {
		names, err = srv.findNamedSiblings(ctx, c, s, names)
	}
	if err != nil || len(r.Written) == 0 {
		return names, companions, err
	}
	locks, more, err := srv.splitWritten(ctx, c, f, r.Written)
	return union(names, locks), append(companions, more...), err
}

// scanOtherDatabases counts the locks of the other databases, and returns the limit that is left for the inspected one.
// due says that this poll scans the inspected database too.
func (srv *server) scanOtherDatabases(ctx context.Context, s *scanState, f *store.Find, due, retry bool) store.Limit {
	s.Counting = false
	if !f.OtherDatabases {
		return f.Limit
	}
	share := f.Limit
	if due {
		share.Wall /= othersShare
		share.Server /= othersShare
	}
	began := srv.Now()
	spent := srv.countOthers(ctx, s, f, share, retry)
	if s.isPaced() {
		s.pacer.charge(spent, began)
	}
	left := f.Limit
	left.Server -= min(share.Server, spent)
	return left
}

// lacksFirstSurvey reports whether the first pass has ended without a survey, so that a second pass must follow at
// once.
func (srv *server) lacksFirstSurvey(s *scanState) bool {
	if s.Passes != 1 || !s.survey.last.IsZero() {
		return false
	}
	return len(s.patterns) > 0 && !slices.Contains(s.patterns, allNames) && srv.allowed("SCAN")
}

// readFirstFacts reads the server's size and memory before a first scan, so that tracking can
// begin before the scan does.
func (srv *server) readFirstFacts(ctx context.Context, c *cost) error {
	if !srv.known().At.IsZero() {
		return nil
	}
	if err := srv.refreshFacts(ctx, c); err != nil {
		return err
	}
	// The round trip above included connecting, which makes its reading of the server's clock inexact. Setting
	// connectedAt to just after the facts' time makes this poll read the facts again at its end.
	srv.mu.Lock()
	defer srv.mu.Unlock()
	srv.connectedAt = srv.facts.At.Add(1)
	return nil
}
