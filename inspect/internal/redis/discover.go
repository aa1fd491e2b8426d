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

// discover finds names for one poll: by the scan if that is due, and in a Watch by tracking. With an error it returns
// what it has found until then.
func (p *probe) discover(
	ctx context.Context, r *report, s *scanState, f *store.Find, retry bool,
) (names []string, companions []evidence.Sighting, err error) {
	c := &r.cost
	if !s.survey.last.IsZero() && s.survey.last.Before(p.known().Restarted) {
		// The count is of keys that the restart may have lost.
		s.Others = 0
		s.Outside = 0
		s.survey.last = time.Time{}
	}
	s.survey.wanted = f.Survey
	if s.isRepeated {
		if err := p.readFirstFacts(ctx, c); err != nil {
			return nil, nil, err
		}
		r.Written = p.track(ctx, s, f, retry)
		s.IsPreview = false
		s.wantsOnlyLocks = s.Passes == 0 && p.OnlyLockNames != nil && p.OnlyLockNames()
		s.pacer.allow(p.allowanceOf(s, f))
		if s.Passes == 0 && p.keyCount() > largeKeyspace {
			s.survey.wanted = false // a user waits for the first pass, and the survey can follow
		}
	}

	if retry {
		s.forms.nextDue = time.Time{}
	}
	wasPostponed := s.awaitsFormSearch()
	due := !wasPostponed && (retry || s.due(p.Now(), f.Background))
	limit := p.scanOtherDatabases(ctx, s, f, due, retry)
	if due {
		if names, companions, err = p.search(ctx, c, s, limit); err != nil {
			return names, companions, err
		}
	}
	maySearchForms := s.awaitsFormSearch() && !s.givesUp(names)
	if maySearchForms && (wasPostponed || !p.postponesFormSearch(s)) {
		sampled, err := p.searchForms(ctx, c, s)
		names = union(names, sampled)
		if err != nil {
			return names, companions, err
		}
	}
	if s.isRepeated {
		p.startReaders(ctx, s, f)
		s.MatchPercent, s.LockNamesPercent = p.matchedPercents(s)
	}
	if f.Survey && p.lacksFirstSurvey(s) {
		s.Counting = true
		s.nextDue = time.Time{}
	}

	names, err = p.findFollowed(ctx, c, s, names)
	if err == nil {
		names, err = p.findNamedSiblings(ctx, c, s, names)
	}
	if err != nil || len(r.Written) == 0 {
		return names, companions, err
	}
	locks, more, err := p.hinted(ctx, c, f, r.Written)
	return union(names, locks), append(companions, more...), err
}

// scanOtherDatabases returns the limit that is left for the inspected one. due says that it is being scanned too.
func (p *probe) scanOtherDatabases(ctx context.Context, s *scanState, f *store.Find, due, retry bool) store.Limit {
	s.Counting = false
	if !f.OtherDatabases {
		return f.Limit
	}
	share := f.Limit
	if due {
		share.Wall /= othersShare
		share.Server /= othersShare
	}
	began := p.Now()
	spent := p.countOthers(ctx, s, f, share, retry)
	if s.isPaced() {
		s.pacer.charge(spent, began)
	}
	left := f.Limit
	left.Server -= min(share.Server, spent)
	return left
}

func (p *probe) lacksFirstSurvey(s *scanState) bool {
	if s.Passes != 1 || !s.survey.last.IsZero() {
		return false
	}
	return len(s.patterns) > 0 && !slices.Contains(s.patterns, allNames) && p.allowed("SCAN")
}

// readFirstFacts reads the server's size and memory before a first scan, so that tracking can
// begin before the scan does.
func (p *probe) readFirstFacts(ctx context.Context, c *cost) error {
	if !p.known().At.IsZero() {
		return nil
	}
	if err := p.refreshFacts(ctx, c); err != nil {
		return err
	}
	// That round trip included connecting, so the clock is read again at the end of the poll.
	p.mu.Lock()
	defer p.mu.Unlock()
	p.connectedAt = p.facts.At.Add(1)
	return nil
}
