package who

import (
	"slices"
	"time"

	"dlock/inspect/store"
)

const (
	// quietTime is how long the traced node must get no lock command before others are sampled, and the trace may move.
	quietTime = 10 * time.Second
	// The others are then sampled for searchTime, and again after searchPause. The sum divides no minute, so that
	// a search meets a cron job in the end.
	searchTime, searchPause = 5 * time.Second, 18 * time.Second
	// shortestSearch gives each node a sample that overlaps those of the traced one.
	shortestSearch = 2 * time.Second
)

// search moves the trace of a Redlock from a node that gets no lock commands to one that does. Its times are by
// this process's clock.
type search struct {
	// always says that the other nodes are sampled all the time.
	always bool
	// keys are the only ones that count, if there are any.
	keys []string
	// lastUse is the traced node's last lock command, and isQuiet says that its last sample has ended long after that.
	lastUse time.Time
	isQuiet bool
	began   time.Time // of the last search
}

// wantsWitnesses begins a search if one is due.
func (q *search) wantsWitnesses(now time.Time) bool {
	if q.isQuiet && now.Sub(q.began) > searchTime+searchPause {
		q.began = now
	}
	return q.always || q.isQuiet && now.Sub(q.began) < searchTime
}

func (q *search) counts(key string) bool { return len(q.keys) == 0 || slices.Contains(q.keys, key) }

// beginSearch prepares the sampling of a Redlock's other nodes for a request.
func (s *Session) beginSearch(r Request) {
	if len(s.nodes) < 2 || len(s.nodes) > maxVoters || r.selectsNoLock {
		return
	}
	s.search = search{always: r.AllNodes}
	if r.Counted != "" {
		s.search.keys = r.Keys
	}
	s.tokens.reset(s.nodes, r)
	for i := len(s.witnesses); i < len(s.nodes); i++ {
		s.witnesses = append(s.witnesses, &witness{voter: i, servers: make(map[string]*server)})
	}
}

// seekClients moves the trace if, during its samples, only another node has received a lock command.
func (s *Session) seekClients(srv *server) {
	q := &s.search
	if len(s.witnesses) == 0 || srv.voter != s.voters.sampled {
		return
	}
	for key, l := range srv.replayed {
		used := l.Last.Add(-srv.offset)
		if q.counts(key) && !l.Last.IsZero() && used.After(q.lastUse) {
			q.lastUse = used
		}
	}
	q.isQuiet = store.Now().Sub(q.lastUse) > quietTime
	if !q.isQuiet {
		return
	}
	voter, used := s.tokens.usedWithout(srv.voter, q.lastUse.Add(quietTime), q.counts)
	if !used.IsZero() {
		s.voters.moveTo(voter)
		q.lastUse = used
		q.isQuiet = false
	}
}

// isSearching reports whether a short run should go on, since it has found no lock command on the one node that it has
// tried. It does not wait for that node's budget, which can take 20 s.
func (s *Session) isSearching() bool {
	if len(s.witnesses) == 0 {
		return false
	}
	for _, srv := range s.servers {
		if srv.voter == s.voters.sampled && srv.Samples > 0 {
			return s.search.isUnfinished(store.Now()) && !srv.waitsForBudget()
		}
	}
	return true // the trace has just moved
}

func (q *search) isUnfinished(now time.Time) bool {
	return q.isQuiet && (q.began.IsZero() || now.Sub(q.began) < shortestSearch)
}

func (s *server) waitsForBudget() bool {
	if s.stream != nil { // it owns the budget
		return false
	}
	_, full := s.budget.affords(time.Now())
	return !full
}
