package postgres

import (
	"strings"
	"time"
)

// dlock takes no advisory locks, so a session that holds one during or directly after a query of
// dlock is shared by a pooler, and the lock was leaked. Both must be true at the same moment:
// between two queries, a healthy client can commit and return its session to the pool.
//
// The application_name is no evidence. Any client can choose it, and PgBouncer leaves dlock's name
// on the session for the next client that has none.

// markPooled marks the sessions whose last query was dlock's when the claims were read.
// sessionsQuery checks the session that it runs in itself.
func (c *catalog) markPooled() {
	for i := range c.claims {
		one := &c.claims[i]
		s := c.sessions[one.pid]
		if s == nil || one.kind != onAdvisory || !one.held {
			continue
		}
		isUnchanged := !s.changed.IsZero() && s.changed.Before(c.claimsAt)
		if s.pid == c.claimsReader || s.ranOwnQuery() && isUnchanged {
			s.pooled = true
		}
	}
}

func (s *session) ranOwnQuery() bool { return s.ours || strings.HasPrefix(s.query, ownQuery) }

// clearOwnActivity drops what describes dlock instead of the holder.
func (s *session) clearOwnActivity() {
	if s.ranOwnQuery() {
		s.application = ""
		s.query = ""
	} else if s.application == ownName {
		s.application = ""
	}
	if s.ours {
		s.state = ""
		s.changed = time.Time{}
		if s.pooled {
			s.state = "idle"
		}
	}
}
