package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/evidence"
)

// sessionID identifies a session permanently; a PID alone can be reused.
type sessionID struct {
	pid   int32 // of the server's process, not the client's; 0 for a prepared transaction
	start int64 // in microseconds; 0 where we may not see it
}

// session is a row of pg_stat_activity, or represents a prepared transaction.
type session struct {
	sessionID
	database, user, application, host string
	port                              int32
	state, backend, query             string
	changed                           time.Time // when the state began
	began                             time.Time // the open transaction
	isAgeMinimum                      bool      // began is only when dlock first saw that transaction
	leaderPID                         int32
	leader                            *session // of a parallel worker
	hashed                            string   // the name that the query gives to hashtext
	hash32, hash64                    int64    // of that name
	// outranks says that the session is a superuser's, and ours is not.
	ours, outranks, mayTerminate bool
	// committing says that its COMMIT is durable here and waits for a synchronous standby.
	committing bool
	pooled     bool   // a pooler has lent it to dlock while it held an advisory lock
	virtual    string // its virtual transaction ID, which ends in /0 between transactions
	gid        string // of a prepared transaction

	digest int64 // see digestOfLocks

	holds  []string // the keys of its locks twice over, see others
	wait   *claim   // nil if it does not wait
	awaits *lock    // nil too if it waits for what is not listed
	polls  *lock    // the advisory lock that its last statement failed to acquire

	// Cached, since a session may have thousands of locks:
	details   []evidence.Detail
	summary   evidence.SQLSession // set with details
	blockedBy []*session
	roots     *string
}

func (s *session) prepared() bool { return s.pid == 0 }
func (s *session) hidden() bool   { return s.start == 0 && !s.prepared() }
func (s *session) idle() bool     { return strings.HasPrefix(s.state, "idle") }

func (s *session) inTransaction() bool {
	return s.virtual != "" && !strings.HasSuffix(s.virtual, "/0") && !s.ours
}

func (s *session) token() string {
	switch {
	case s.prepared():
		return "prepared:" + s.virtual
	case s.hidden():
		return fmt.Sprintf("%d@hidden", s.pid)
	}
	return fmt.Sprintf("%d@%d", s.pid, s.start)
}

// owner has the form label/host, as the owners of dlock's own locks.
func (s *session) owner() string {
	if s.prepared() {
		return strings.TrimSpace("prepared transaction " + s.gid)
	}
	name := cmp.Or(s.application, s.user, s.backend, "the server itself")
	if s.pooled {
		name = "unknown pooler client"
	}
	if s.host != "" {
		name += "/" + s.host
	}
	return name
}

// notInHolds is the place of a lock that session.holds does not have.
const notInHolds = -1

// others returns the keys of the session's locks except the n-th. holds lists them twice, so that
// this needs no copy.
func (s *session) others(n int) []string {
	if n == notInHolds {
		return slices.Clip(s.holds[:len(s.holds)/2])
	}
	end := n + len(s.holds)/2
	return s.holds[n+1 : end : end]
}

// inactiveSince is the time since which the session cannot have acquired a lock; zero if it is active.
func (s *session) inactiveSince() time.Time {
	switch {
	case s.idle():
		return s.changed
	case s.wait != nil:
		return s.wait.since
	}
	return time.Time{}
}

// describe tells what a person needs to find the client, and what the session is doing.
func (s *session) describe() []evidence.Detail {
	if s.details != nil || s.prepared() {
		return s.details
	}
	add := func(label, text string) { s.details = append(s.details, evidence.Detail{Label: label, Text: text}) }

	s.summary = s.summarize()
	add("session", s.summary.Description)

	if s.wait != nil {
		add(evidence.FindingWaiting, "for "+s.chain())
		if root := s.rootBlocker(); root != "" {
			add("root", root)
		}
	}
	if s.committing {
		add(evidence.FindingWaiting, "for "+standbyWait)
	}
	if query := withoutLiterals(s.query); s.idle() && query != "" {
		add("last ran", query)
	} else if s.summary.Statement != "" {
		add("running", s.summary.Statement)
	}
	if n := len(s.holds) / 2; n > 1 {
		add("holds", fmt.Sprintf("%d locks in this session; releasing one releases all", n))
	}
	return s.details
}

func (s *session) summarize() evidence.SQLSession {
	who := fmt.Sprintf("backend PID %d", s.pid)
	if s.state != "" {
		who += ", " + s.state
	}
	if s.user != "" {
		who += ", user " + s.user
	}
	if s.host != "" {
		who += fmt.Sprintf(", from %s port %d", s.host, s.port)
	}
	summary := evidence.SQLSession{Description: who}
	if !s.idle() && !s.hidden() {
		summary.Statement = withoutLiterals(s.query)
	}
	return summary
}

const standbyWait = "a synchronous standby to confirm its COMMIT"

// chain describes what a session waits for, and what its blockers wait for in turn.
func (s *session) chain() string {
	const most = 6
	var links []string
	for at := s; at.wait != nil; {
		blockers := at.blockers()
		if len(blockers) == 0 {
			links = append(links, at.wait.describeClaim())
			break
		}
		if len(links) == most {
			links = append(links, "more locks")
			break
		}
		next := blockers[0]
		links = append(links, at.awaits.key+", held by "+next.owner())
		at = next
		if at == s {
			links[len(links)-1] += ": a deadlock, which PostgreSQL resolves after deadlock_timeout"
			break
		}
		if at.committing {
			links = append(links, standbyWait)
		}
	}
	return strings.Join(links, ", which is waiting for ")
}
