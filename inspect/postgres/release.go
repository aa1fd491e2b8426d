package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"dlock/inspect/access"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// ending returns the function that plans a holder's release: a guarded pg_terminate_backend.
func (l *lock) ending(user string) func(dialect.Holder) (evidence.Ending, error) {
	return func(holder dialect.Holder) (evidence.Ending, error) {
		at := slices.IndexFunc(l.holders, func(h hold) bool { return h.token() == holder.Token })
		if at < 0 {
			return evidence.Ending{}, errors.New("no holder has this token")
		}
		h := l.holders[at]
		if why := h.refusal(user); why != "" {
			return evidence.Ending{}, errors.New(why)
		}
		return l.terminationOf(h), nil
	}
}

// terminationOf describes the termination of a holder's session, with its guards and warnings.
func (l *lock) terminationOf(h hold) evidence.Ending {
	g := guard{
		sessionID:  h.sessionID,
		advisory:   l.id,
		target:     l.target,
		virtual:    h.virtual,
		locks:      h.digest,
		committing: h.committing,
	}
	end := evidence.Ending{
		Also:     h.others(h.place),
		Warnings: []string{h.effectOnHolder()},
		Does:     fmt.Sprintf("terminates the session of backend PID %d", h.pid),
	}
	if h.committing {
		end.Note = commitStands
	}
	if root := h.rootBlocker(); root != "" {
		end.Does += ", which is itself waiting for the root blocker " + root
		end.Warnings = append(end.Warnings,
			"This holder is itself blocked. The root blocker is "+root+". Check that session first.")
	}

	if l.kind == dialect.Row {
		g.xid, _ = strconv.ParseUint(h.xid, 10, 64) // with 0 the guard matches nothing
	} else if l.advisory() {
		end.Warnings = append(end.Warnings, poolerWarning)
		held := guard{sessionID: h.sessionID, advisory: l.id, anyWork: true}
		end.IfHeld = &evidence.Action{Command: held.statement(), Guard: held}
	}

	if h.changed.UnixMicro() > 0 { // else track_activities is off
		quiet := g
		quiet.quietSince = h.changed.UnixMicro()
		if l.advisory() {
			end.IfActive = &evidence.Action{Command: g.statement(), Guard: g}
			g = quiet
		} else {
			end.IfQuiet = &evidence.Action{Command: quiet.statement(), Guard: quiet}
		}
	}
	end.Command = g.statement()
	end.Guard = g
	return end
}

// refusal says why this user cannot end the session, "" if nothing is known against it.
func (s *session) refusal(user string) string {
	switch {
	case s.prepared():
		return "a prepared transaction has no session to terminate. " + s.preparedAdvice()
	case s.backend == "startup":
		return "the holder is the standby's recovery process, which is replaying a lock from the primary. " +
			"End that transaction on the primary."
	case s.ours:
		return "a pooler assigned the holder's own session to dlock. Connect to PostgreSQL directly."
	case s.outranks:
		return "only a superuser can terminate a superuser's session. Connect as a superuser, or stop the holder."
	case s.hidden() && !s.mayTerminate:
		return "this user cannot see or terminate the holder's session. " + grant(readStats+", "+signalBackend, user)
	case s.hidden():
		return "this user cannot see the session's start time, " +
			"which is needed to distinguish it from a later session. " + grant(readStats, user)
	case !s.mayTerminate:
		return "this user cannot terminate the holder's session. " + grant(signalBackend, user)
	}
	return ""
}

// effectOnHolder explains what terminating the session does to its client. The guard keeps that true.
func (s *session) effectOnHolder() string {
	const unaware = "The holder is not stopped: its next query on this connection fails, " +
		"and a pool may hide that by reconnecting."
	switch {
	case s.committing:
		return commitStands + " The holder gets an error and may repeat the work."
	case s.backend == "autovacuum worker":
		return "The server will restart this vacuum; an anti-wraparound vacuum must finish eventually."
	case !s.inTransaction():
		return unaware
	case s.idle():
		return unaware + " Its open transaction is rolled back."
	}
	return "The holder is not stopped: its running query fails and its transaction is rolled back. " +
		"It may reconnect and continue without the lock."
}

const commitStands = "The holder's commit is not rolled back: " +
	"it was only waiting for a synchronous standby, and a failover may lose it."

// poolerWarning applies in every state of a session, since the server does not show whether its client is a pooler.
const poolerWarning = "Behind a pooler such as PgBouncer, this session may now serve an unrelated client, " +
	"which the release would disconnect."

const sessionChanged = "the session's transaction or locks have changed since they were read, " +
	"so it was not terminated; check the lock again"

// The first pause and the time limit of the wait for a terminated session to exit.
const (
	endingPause = 10 * time.Millisecond
	endingWait  = 5 * time.Second
)

func (s *server) Release(ctx context.Context, a evidence.Action) (dialect.Effect, error) {
	g, ok := a.Guard.(guard)
	if s.ReadOnly {
		return 0, access.ErrReadOnly
	} else if !ok {
		return 0, &evidence.Failure{
			Cause:  evidence.OtherCause,
			Text:   "the release plan is not for PostgreSQL",
			Unsent: true,
		}
	}

	ctx, done, err := s.acquireConn(ctx)
	if err == nil {
		defer done()
		// The statement is never repeated, and the connection may have closed while the user was at the prompt.
		err = s.read(ctx, func(ctx context.Context) error { return s.conn.Ping(ctx) })
	}
	if err != nil {
		unsent := *failure(err)
		unsent.Unsent = true
		return 0, &unsent
	}

	if by, ok := s.ended[g.sessionID]; ok && by != g {
		return dialect.Deleted, nil // by the release of another lock of that session
	}
	effect, err := s.end(ctx, g)
	if err != nil {
		return 0, failure(err)
	}
	s.released[a.Key] = true
	return effect, nil
}

// end sends the statement, and waits until the session has released the lock.
func (s *server) end(ctx context.Context, g guard) (dialect.Effect, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout+endingWait)
	defer cancel()
	tag, err := s.conn.Exec(ctx, g.statement())
	if err != nil {
		return 0, err
	}

	left := fmt.Sprintf(ownQuery+"select pg_is_in_recovery(), count(*), count(*) filter (where pid = %d) "+
		"from pg_locks where %s", g.pid, g.lock())
	for pause := endingPause; ; pause *= 2 {
		var standby bool
		var all, own int
		switch err := s.conn.QueryRow(ctx, left).Scan(&standby, &all, &own); {
		case err != nil:
			return 0, err
		case tag.RowsAffected() == 0 && own > 0:
			return s.whyNotTerminated(ctx, g)
		case tag.RowsAffected() == 0 && standby:
			return 0, &evidence.Failure{Cause: evidence.OtherCause, Text: onStandby}
		case tag.RowsAffected() == 0 && all == 0:
			return dialect.Gone, nil
		case tag.RowsAffected() == 0:
			return dialect.Other, nil
		case own == 0:
			s.ended[g.sessionID] = g
			return dialect.Deleted, nil
		}
		if store.Sleep(ctx, pause) != nil {
			return 0, &evidence.Failure{
				Cause: evidence.TimedOut,
				Text:  "the session was signalled but has not terminated yet",
			}
		}
	}
}

// whyNotTerminated distinguishes a session that has only run a statement from one whose transaction
// or locks have changed.
func (s *server) whyNotTerminated(ctx context.Context, g guard) (dialect.Effect, error) {
	var onlyActive bool
	if g.quietSince != 0 {
		g.quietSince = 0
		query := ownQuery + "select exists (select from pg_stat_activity where " + g.session() + ")"
		if s.conn.QueryRow(ctx, query).Scan(&onlyActive) == nil && onlyActive {
			return dialect.Anew, nil
		}
	}
	return 0, &evidence.Failure{Cause: evidence.OtherCause, Text: sessionChanged}
}
