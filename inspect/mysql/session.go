package mysql

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"dlock/inspect/evidence"
)

// session is a row of the process list. One that the list does not show has only its id, which is 0 if
// it has no connection.
type session struct {
	id                        int64
	user, address, database   string
	command, state, statement string
	isWaiting                 bool      // for a lock outside InnoDB
	since                     time.Time // of the statement or of the idle period
	waitingSince              time.Time
	transaction               *transaction // nil if none is known

	awaits *lock
}

func (s *session) isHidden() bool { return s.command == "" }
func (s *session) isIdle() bool   { return s.command == "Sleep" }

// isClient reports whether an application has opened the session, and not the server for replication or an event.
func (s *session) isClient() bool {
	return s.id != 0 && s.user != "system user" && s.user != "event_scheduler"
}

func (s *session) waitsForName() bool   { return s.isWaiting && s.state == "User lock" }
func (s *session) waitsForObject() bool { return s.isWaiting && !s.waitsForName() }
func (s *session) waitsForRow() bool {
	if s.isIdle() || s.isWaiting {
		return false
	}
	return s.transaction != nil && s.transaction.waitsForRow()
}

func (s *session) token() string {
	if s.id == 0 && s.transaction != nil {
		return "transaction:" + s.transaction.id
	}
	return strconv.FormatInt(s.id, 10)
}

// host is the address without its port. The server writes an IPv6 address without brackets.
func (s *session) host() string {
	host, _, _ := strings.CutLast(s.address, ":")
	return host
}

// owner has the form label/host, as the owners of dlock's own locks.
func (s *session) owner() string {
	switch {
	case s.id == 0:
		return "transaction without a session"
	case s.isHidden():
		return fmt.Sprintf("connection %d", s.id)
	}
	return strings.TrimSuffix(s.user+"/"+s.host(), "/")
}

func (s *session) activity() string {
	switch {
	case s.transaction != nil && s.transaction.isRollingBack:
		return "rolling back"
	case s.isHidden():
		return "state hidden"
	case s.isIdle() && s.transaction != nil:
		return "idle in transaction"
	case s.isIdle():
		return "idle"
	case !s.waitingSince.IsZero():
		return "waiting"
	}
	return "active"
}

// name identifies the session in a sentence.
func (s *session) name() string {
	if s.isHidden() {
		return s.owner()
	}
	return fmt.Sprintf("%s (connection %d, %s)", s.owner(), s.id, s.activity())
}

// inactiveSince is the time since which the session cannot have acquired a lock; zero if it is active.
func (s *session) inactiveSince() time.Time {
	if s.isIdle() {
		return s.since
	}
	return s.waitingSince
}

func (s *session) summarize() evidence.SQLSession {
	from := cmp.Or(s.address, "the server itself")
	return evidence.SQLSession{
		Description: fmt.Sprintf("connection %d, %s, user %s, from %s", s.id, s.activity(), s.user, from),
		Statement:   withoutLiterals(s.statement),
	}
}

// describe has what a person needs to find the client, and what the session is doing.
func (s *session) describe() (details []evidence.Detail) {
	add := func(label, text string) { details = append(details, evidence.Detail{Label: label, Text: text}) }
	if s.isHidden() {
		return nil
	}

	summary := s.summarize()
	add("session", summary.Description)
	if s.awaits != nil {
		add(evidence.FindingWaiting, "for "+s.awaits.key)
		root := s.awaits.rootBlocker()
		if root != nil {
			add("root", root.name())
		}
	}
	if s.statement != "" {
		add("running", summary.Statement)
	}
	return details
}
