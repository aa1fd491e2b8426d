package diagnosis

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A MONITOR sample can stall a server. A client's attempt may then time out, and still be granted when the server
// resumes. The client does not know that it has the lock, and never releases it. This file keeps an answer from blaming
// the application for such a lock.

// StallNotice says that a sample has stalled a server.
func StallNotice(srv who.Server) text.Safe {
	return "dlock's own trace stalled " + text.Clean(srv.Addr) + " at " + text.Clean(srv.Stall.From.Format(time.TimeOnly)) +
		", since MONITOR blocks a server while it escapes a large value. Clients may have timed out, and left tokens " +
		"behind or lost a lock, through no fault of theirs. Use --no-monitor on a server that gets such values."
}

func (s *Survey) stallNotices() (paragraphs []text.Safe) {
	for _, srv := range s.StalledByTrace {
		paragraphs = append(paragraphs, StallNotice(srv))
	}
	return paragraphs
}

// mayStemFromStall reports whether the lock was written to a server at about the time when a sample stalled that
// server.
func (c explainedLock) mayStemFromStall() bool {
	return slices.ContainsFunc(c.Run.StalledByTrace, func(srv who.Server) bool {
		// The server runs the waiting commands after the stall, and the next poll finds their tokens.
		const pollDelay = 2 * time.Second
		isDuring := func(at time.Time) bool { return at.After(srv.Stall.From) && at.Before(srv.Stall.To.Add(pollDelay)) }
		return slices.ContainsFunc(c.Lock.Copies, func(one inspect.Copy) bool {
			isStored := one.Answer == inspect.AnswerHeld || one.Answer == inspect.AnswerOther
			isOnServer := one.Node == srv.Name || c.Snapshot.Target.Quorum < 2
			wasWritten := isDuring(c.Lock.HeldSince) || one.Change != inspect.Renewed && isDuring(one.ChangedAt)
			return isStored && isOnServer && wasWritten
		})
	})
}

// withOwnStall changes the answer about a lock that was stored while dlock's own trace stalled the server. The answer
// then names that stall as the likely cause, instead of advising a change to the application.
func (c explainedLock) withOwnStall(a Answer) Answer {
	if c.Class() == Other || c.Holder.Renews() || !c.mayStemFromStall() {
		return a
	}
	a.Sentence = words.Join(" ", a.Sentence, "It was written as dlock's own trace stalled the server, "+
		"so its client may have timed out without knowing that it has the lock.")
	a.Steps = slices.DeleteFunc(slices.Clone(a.Steps), func(step Step) bool { return step.Kind == StepFix })
	return a
}
