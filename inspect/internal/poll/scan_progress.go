package poll

import (
	"cmp"

	"dlock/inspect/judge"
)

// addScanStatus adds to p how far the first scan has come, and how soon a Watch finds new locks. The slowest
// reachable node decides.
func (in *inspection) addScanStatus(p *judge.Progress) {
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
		// CLIENT TRACKING reports only the keys that are written after it was turned on. Older keys must come from a
		// scan, so all keys are known only if the last complete scan began after tracking did.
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

func (in *inspection) progress() judge.Progress {
	p := judge.Progress{Match: in.match, Explicit: in.inspector.config.Explicit, Cut: in.overrun}
	p.BeyondMatch = in.inspector.config.SampleForms && in.inspector.config.Discover && in.searches()
	passes := -1
	for _, m := range in.members {
		p.Keys = max(p.Keys, int64(m.scanned.Names))
		if in.layout.Sharded() {
			p.Others += m.scanned.Others
			p.Unread += m.scanned.Unread
			p.Denied += m.scanned.Denied
			p.MorePossible += m.scanned.MorePossible
			p.Capped += m.scanned.Capped
			p.Outside += m.scanned.Outside
		} else {
			p.Others = max(p.Others, m.scanned.Others)
			p.Unread = max(p.Unread, m.scanned.Unread)
			p.Denied = max(p.Denied, m.scanned.Denied)
			p.MorePossible = max(p.MorePossible, m.scanned.MorePossible)
			// Capped counts the keys that this node's scan has skipped. Each node skips different keys, and a key that
			// any node has found is read on all nodes. So subtract the known keys that came from other nodes.
			foundByOthers := max(0, len(in.known)-m.scanned.Names)
			p.Capped = max(p.Capped, m.scanned.Capped-foundByOthers)
			p.Outside = max(p.Outside, m.scanned.Outside)
		}
		p.Unsurveyed = p.Unsurveyed || m.scanned.Unsurveyed
		p.Unsampled = p.Unsampled || m.scanned.Unsampled
		p.SamplesDenied = p.SamplesDenied || m.scanned.SamplesDenied
		if p.LargestGroup == "" {
			p.LargestGroup = m.scanned.LargestGroup
		}
		p.Cut = p.Cut || m.scanned.Cut
		isScanned := m.answers() && m.status.State != judge.NodeDenied
		if isScanned && (passes < 0 || m.scanned.Passes < passes) {
			passes = m.scanned.Passes
		}
	}
	p.Passes = max(0, passes)
	return p
}
