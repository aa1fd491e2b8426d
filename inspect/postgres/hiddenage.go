package postgres

import (
	"cmp"
	"strings"
	"time"
)

// The server hides the start of other users' transactions, but pg_locks shows their IDs to every user.

// transactionID identifies a transaction from one poll to the next.
type transactionID struct {
	pid     int32
	virtual string
}

// firstSeen has the time, by the server's clock, of the first poll that showed each transaction of unknown age.
type firstSeen map[transactionID]time.Time

// ageHiddenTransactions gives each transaction without a start the time of its first poll. It returns what
// the next poll is to remember.
func (c *catalog) ageHiddenTransactions(earlier firstSeen) firstSeen {
	open := make(firstSeen)
	for i := range c.claims {
		one := &c.claims[i]
		s := c.sessions[one.pid]
		isBetweenTransactions := strings.HasSuffix(one.virtual, "/0")
		if s == nil || isBetweenTransactions || !s.began.IsZero() {
			continue
		}
		if !s.hidden() && s.state != "disabled" { // the state of all sessions while track_activities is off
			continue
		}
		id := transactionID{one.pid, one.virtual}
		open[id] = cmp.Or(earlier[id], c.clock.Server)
		s.began = open[id]
		s.isAgeMinimum = true
	}
	return open
}
