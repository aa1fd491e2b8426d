package postgres

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dlock/inspect/evidence"
)

// A client that polls with pg_try_advisory_lock is in no queue, and the server's deadlock
// detector does not see it. The only evidence is its last statement.

var (
	tryCall = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)pg_try_advisory_(?:xact_)?lock(?:_shared)?\s*\(([^()]*)`)
	})
	lockCall = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)pg_(?:try_)?advisory_(?:xact_)?lock`)
	})
	aroundNumbers = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`::\s*\w+|['\s]`) })
)

// findPollers assigns each session whose last statement tried an advisory lock to that lock.
func (c *catalog) findPollers(locks []*lock) {
	byNumber := make(map[string]*lock)
	c.hiddenPollers = make(map[string][]*session)
	for _, l := range locks {
		if l.advisory() {
			byNumber[l.database+"/"+l.number] = l
		}
	}

	for _, pid := range slices.Sorted(maps.Keys(c.sessions)) {
		s := c.sessions[pid]
		isLongIdle := s.idle() && c.long(s.changed)
		if s.wait != nil || isLongIdle || strings.HasSuffix(s.state, "(aborted)") {
			continue
		}

		hasHiddenNumber := false
		for _, call := range tryCall().FindAllStringSubmatch(s.query, -1) {
			number := strings.ToLower(aroundNumbers().ReplaceAllString(call[1], ""))
			hash, ok := map[string]int64{"hashtext": s.hash32, "hashtextextended": s.hash64}[number]
			if ok && s.hashed != "" {
				number = strconv.FormatInt(hash, 10)
			}
			l := byNumber[s.database+"/"+number]
			if l != nil && s.polls == nil && l.granted[s] == 0 {
				l.pollers = append(l.pollers, s)
				s.polls = l
			}
			hasHiddenNumber = hasHiddenNumber || strings.Trim(number, "-,0123456789") != ""
		}

		switch {
		case !hasHiddenNumber:
		case len(s.holds) == 0: // otherwise its attempt has probably succeeded
			c.hiddenPollers[s.database] = append(c.hiddenPollers[s.database], s)
		case c.long(s.began):
			c.unmatched = append(c.unmatched, s)
		}
	}
}

// possiblePollers are the sessions that may have tried a lock, with a statement that does not show the
// number. A holder that has just acquired a lock has kept no client waiting, which leaves out most
// locks of a busy job queue.
func (c *catalog) possiblePollers(l *lock) []*session {
	pollers := c.hiddenPollers[l.database]
	if len(pollers) == 0 || !l.advisory() {
		return nil
	}
	hasJustAcquired := func(h hold) bool {
		return !c.long(h.changed) && !c.long(h.began) && lockCall().MatchString(h.query)
	}
	if slices.ContainsFunc(l.holders, hasJustAcquired) {
		return nil
	}
	return pollers
}

func (c *catalog) mayBePolled(l *lock) bool {
	return len(l.pollers)+len(c.possiblePollers(l)) > 0 || l.hadWaiter()
}

// deadlockRemarks has a finding for the first holder that may be in a deadlock of clients that poll.
func (c *catalog) deadlockRemarks(l *lock) []evidence.Remark {
	const advice = "PostgreSQL does not detect a deadlock of clients that poll. " +
		"If neither gives up, stop one of the holders. Acquire locks in the same order everywhere."
	for _, h := range l.holders {
		severity := evidence.Medium
		text := ""
		other := slices.IndexFunc(c.unmatched, func(s *session) bool {
			return s != h.session && s.database == h.database
		})
		if h.polls != nil && h.waitsForItself() {
			text = "Possible deadlock: the holder has just tried to acquire " + h.polls.key +
				", whose holder is waiting for it in turn."
			if !h.inTransaction() || c.long(h.began) { // two short transactions may collide and roll back
				severity = evidence.High
			}
		} else if l.advisory() && other >= 0 && slices.Contains(c.unmatched, h.session) {
			text = fmt.Sprintf("Possible deadlock: the holder and backend PID %d hold locks in long transactions, "+
				"and both have just tried an advisory lock whose number the query does not show.",
				c.unmatched[other].pid)
		} else {
			continue
		}
		return []evidence.Remark{{
			ID:       evidence.FindingPossibleDeadlock,
			Severity: severity,
			Text:     text,
			Advice:   advice,
		}}
	}
	return nil
}

// pollingRemarks are the findings about a lock whose holder or waiters poll.
func (c *catalog) pollingRemarks(l *lock) []evidence.Remark {
	out := c.deadlockRemarks(l)
	if !c.mayBePolled(l) {
		return out
	}

	likely := evidence.Remark{ID: evidence.FindingLikelyWaiters, Severity: evidence.Low, Advice: c.progressAdvice(l)}
	switch {
	case len(l.pollers) > 0:
		likely.Text = "Clients are likely waiting: " + nameSessions(l.pollers) +
			" tried to acquire the lock in the last 10s."
	case l.hadWaiter():
		likely = l.lastWaiter.Remark(likely.Advice)
	default:
		likely.Text = "Clients may be waiting: " + nameSessions(c.possiblePollers(l)) +
			" tried to acquire an advisory lock in the last 10s, and the query does not show which."
	}
	return append(out, likely)
}

func nameSessions(all []*session) string {
	first := fmt.Sprintf("%s (backend PID %d)", all[0].owner(), all[0].pid)
	if len(all) == 1 {
		return first
	}
	return fmt.Sprintf("%s and %d more", first, len(all)-1)
}

// waitsForItself follows both the queues and the polling from a session.
func (s *session) waitsForItself() bool {
	seen := make(map[*session]bool)
	for queue := []*session{s}; len(queue) > 0 && !seen[s]; queue = queue[1:] {
		next := slices.Clone(queue[0].blockers())
		if l := queue[0].polls; l != nil {
			next = slices.AppendSeq(next, maps.Keys(l.granted))
		}
		for _, one := range next {
			if !seen[one] {
				seen[one] = true
				queue = append(queue, one)
			}
		}
	}
	return seen[s]
}
