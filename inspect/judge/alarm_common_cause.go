package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

// Stuck locks that have one cause are one problem: the overdue holds of a group that has stopped releasing,
// and locks whose holders wait for another lock. One of them has the alarm, and the others point to it.

// leak has the overdue holds of one group that no client waits for or renews.
type leak struct {
	pattern string
	members map[string]leakMember // by key
	// first is the member that has the alarm, or "" while there are too few. It stays the same while it is held,
	// but a muted one gives way to any that is not muted.
	first string
	// standby is a member that is classified in each step. It can therefore take the alarm in the very step in which
	// first ends, and no snapshot lacks the leak.
	standby  string
	earliest string // the oldest member
	size     int
	oldest   time.Time
	newest   time.Time
	usual    string // see [stuckCase.usualText]
	group    *Group // may be nil
	changed  bool   // in the current step
}

type leakMember struct {
	since time.Time // since when it is held
	muted bool
	step  int // in which it was last classified
}

// groupPattern also works for a hold that is overdue by a statement, whose group may have no statistics.
func (s *stuckCase) groupPattern(key string) string {
	if s.group == nil {
		return dialect.GroupOf(key)
	}
	return s.group.Pattern
}

func (t *History) joinLeak(key string, a *alarm, s *stuckCase) {
	pattern := s.groupPattern(key)
	if a.leak != nil && a.leak.pattern != pattern {
		t.leaveLeak(key, a)
	}
	k := t.leaks[pattern]
	if k == nil {
		k = &leak{pattern: pattern, members: make(map[string]leakMember)}
		t.leaks[k.pattern] = k
	}
	if k.members == nil { // a copy, see [History.Extract]
		a.leak = k
		return
	}
	since := cmp.Or(s.Since, s.Start)
	muted := slices.ContainsFunc(t.Muted, func(glob string) bool { return dialect.GlobMatches(glob, key) })
	k.members[key] = leakMember{since, muted, t.steps}
	if a.leak == nil {
		a.leak = k
		k.changed = true
		k.usual = s.usualText()
		k.group = s.group
	}
	if since.After(k.newest) {
		k.newest = since
	}
}

func (t *History) leaveLeak(key string, a *alarm) {
	if k := a.leak; k != nil && k.members != nil {
		delete(k.members, key)
		k.changed = true
	}
	a.leak = nil
}

// updateLeaks chooses the member of each leak that has its alarm. It returns the keys whose findings are then outdated.
func (t *History) updateLeaks() (outdated []string) {
	for pattern, k := range t.leaks {
		if !k.changed {
			continue
		}
		before := k.first
		k.changed = false
		k.size = len(k.members)
		k.chooseFirst(t.steps)
		if k.chooseStandby() {
			outdated = append(outdated, k.standby)
		}
		switch {
		case k.size == 0:
			delete(t.leaks, pattern)
		case (before == "") != (k.first == ""):
			outdated = slices.AppendSeq(outdated, maps.Keys(k.members))
		case k.first != "":
			outdated = append(outdated, k.first)
			_, isMember := k.members[before]
			if isMember && before != k.first {
				outdated = append(outdated, before)
			}
		}
	}
	return outdated
}

// chooseFirst prefers a member that is not muted, since a muted one would suppress the alarm of all the others.
func (k *leak) chooseFirst(step int) {
	if !k.isLargeEnough() {
		k.first = ""
		return
	}
	first, stays := k.members[k.first]
	_, hasEarliest := k.members[k.earliest]
	if !stays || first.muted || !hasEarliest {
		k.earliest = k.oldestMember(func(leakMember) bool { return true })
	}
	k.oldest = k.members[k.earliest].since
	if stays && !first.muted {
		return
	}

	var successor string
	if k.first != "" {
		successor = k.oldestMember(func(m leakMember) bool { return !m.muted && m.step == step })
	}
	k.first = cmp.Or(successor, k.oldestMember(func(m leakMember) bool { return !m.muted }), k.earliest)
}

// chooseStandby takes the newest member, which lasts longest. It reports whether there is a new one.
func (k *leak) chooseStandby() bool {
	_, stays := k.members[k.standby]
	if stays && k.first != "" && k.standby != k.first {
		return false
	}
	k.standby = ""
	if k.first == "" {
		return false
	}
	for key, m := range k.members {
		isNewest := k.standby == "" || k.compare(key, k.standby) > 0
		if isNewest && key != k.first && !m.muted {
			k.standby = key
		}
	}
	return k.standby != ""
}

func (k *leak) oldestMember(meets func(leakMember) bool) (oldest string) {
	for key, m := range k.members {
		if meets(m) && (oldest == "" || k.compare(key, oldest) < 0) {
			oldest = key
		}
	}
	return oldest
}

// compare puts the older of two members first.
func (k *leak) compare(a, b string) int {
	return cmp.Or(k.members[a].since.Compare(k.members[b].since), strings.Compare(a, b))
}

// text gives lower bounds, since a leak leaves out the locks that clients want and those that no scan has reached.
func (k *leak) text(now time.Time) string {
	text := fmt.Sprintf("At least %d locks in %s are overdue", k.size, clip(k.pattern))
	if span := k.newest.Sub(k.oldest); span >= time.Second {
		perMinute := float64(k.size-1) / span.Minutes()
		text += ", acquired over " + timetext.Rounded(span.Round(time.Second)) +
			" at " + rounded(perMinute) + " or more a minute"
	}
	text += "; " + k.usual + "."
	if k.group == nil {
		return text
	}
	if last := k.group.LastRelease; !last.IsZero() && last.Before(k.newest) {
		text += " No release was seen since " + clock(last, now) + "."
	}
	return text
}

func rounded(x float64) string {
	if x < 10 {
		return fmt.Sprintf("%.1f", x)
	}
	return fmt.Sprintf("%.0f", x)
}

const (
	leakAdvice = "Look for a deploy or a crash at the time of the oldest, and for a path that skips the release. " +
		"Release the locks once their holders are gone."
	deadlockAdvice = "Stop one of the holders and release its lock. Then acquire these locks in the same order everywhere."
	ownLockAdvice  = "Stop the holder and release its lock. Then do not acquire the lock again while holding it, or use a reentrant lock."
)

// relate adds the findings that depend on other locks, to a lock that is not published yet.
func (t *History) relate(j alarmedLock) {
	key := j.ID.Key
	a := j.alarm
	path, cycle := t.waitPath(key)
	root := path[len(path)-1]
	waitsForStuckLock := root != key && t.alarms[root] != nil && t.alarms[root].stuck
	switch {
	case cycle && a.evidence.wait.deadlocked:
		members := slices.DeleteFunc(slices.Clone(path), func(key string) bool { return t.alarms[key] == nil })
		if first := slices.Min(members); first != key {
			j.defers(Finding{
				ID:       evidence.FindingChained,
				Severity: Low,
				Text:     "It is part of the deadlock that is reported on " + clip(first) + ".",
				Advice:   deadlockAdvice,
			})
			return
		}
		text, advice := describeDeadlock(path)
		j.add(Finding{ID: evidence.FindingDeadlock, Severity: High, Unconfirmed: true, Text: text, Advice: advice})
	case !cycle && a.stuck && waitsForStuckLock:
		advice := "The cause is " + clip(root) + ", which is stuck; check that lock."
		j.defers(Finding{
			ID:       evidence.FindingChained,
			Severity: Low,
			Text:     "Its holder is running, and waits for " + clip(a.evidence.wait.key) + ".",
			Advice:   advice,
		})
	case a.leak == nil || a.leak.first == "":
	case a.leak.first == key:
		j.lower()
		j.add(Finding{ID: evidence.FindingLeak, Severity: Medium, Text: a.leak.text(t.now), Advice: leakAdvice})
	default:
		j.defers(Finding{
			ID:       evidence.FindingLeaked,
			Severity: Low,
			Text:     "It is one of many overdue locks in " + clip(a.leak.pattern) + ", which are reported as one leak.",
			Advice:   leakAdvice,
		})
	}
}

// waitPath follows each holder to the lock that it waits for. cycle says that this leads back to the first.
func (t *History) waitPath(key string) (path []string, cycle bool) {
	path = []string{key}
	for next := t.alarms[key].evidence.wait.key; next != ""; {
		if slices.Contains(path, next) {
			return path, next == key
		}
		path = append(path, next)
		next = t.awaitedByHolder(next)
	}
	return path, false
}

// awaitedByHolder returns the lock that the holder of another one waits for, or "".
func (t *History) awaitedByHolder(key string) string {
	_, _, waits := t.Holds.Traced(key)
	a := t.alarms[key]
	if waits.WaitsFor == "" && a != nil {
		return a.evidence.wait.key
	}
	return waits.WaitsFor
}

func describeDeadlock(cycle []string) (text, advice string) {
	const doubt = " Independent tasks that share a connection or token look the same."
	if len(cycle) == 1 {
		return "Its holder keeps trying to acquire it again." + doubt, ownLockAdvice
	}
	text = "Its holder waits for " + clip(cycle[1])
	for _, key := range cycle[2:] {
		text += ", whose holder waits for " + clip(key)
	}
	return text + ", whose holder waits for this lock." + doubt, deadlockAdvice
}

// add does not change the slice of findings, which other locks may share.
func (l *Lock) add(f Finding) {
	l.Findings = append([]Finding{f}, l.Findings...)
	slices.SortStableFunc(l.Findings, bySeverity)
}

// defers makes a stuck lock point to the one that has its alarm.
func (l *Lock) defers(f Finding) {
	l.lower()
	l.add(f)
}

// lower takes the severity off the findings that say that the lock is stuck.
func (l *Lock) lower() {
	l.Findings = slices.Clone(l.Findings)
	for i := range l.Findings {
		switch f := &l.Findings[i]; f.ID {
		case evidence.FindingOverdue, evidence.FindingUnrenewed, evidence.FindingStuck,
			evidence.FindingLikelyWaiters, evidence.FindingBlocking, evidence.FindingRenewalStopped:
			f.Severity = Low
		}
	}
}

// chained reports whether the lock's holder waits for another lock, which has the alarm.
func (l *Lock) chained() bool { return l.hasFinding(evidence.FindingChained) }
