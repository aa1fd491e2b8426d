package lockdesc

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
)

// StatusOf is the status that a person reads. A possible loss comes before its symptoms: the locks that
// one restart lost then read alike. JSON and metrics have [inspect.Lock.Status], which alerts depend on.
func StatusOf(l *inspect.Lock) inspect.Status { return Shown(l, l.Status()) }

// Shown is [StatusOf] for a lock that was assessed to have a status.
func Shown(l *inspect.Lock, s inspect.Status) inspect.Status {
	isSymptom := s.Name == inspect.StatusPartial || s.Name == inspect.StatusNoExpiry
	if !isSymptom || l.State != inspect.Partial || l.Muted {
		return s
	}
	isLoss := func(f inspect.Finding) bool { return f.ID == evidence.FindingLost }
	if slices.ContainsFunc(l.Findings, isLoss) {
		return inspect.Status{Name: inspect.StatusLost, Unconfirmed: true}
	}
	return s
}

// OnScreen is a status as screens name it. EXPIRING is only a mark on a held lock there.
func OnScreen(s inspect.Status) inspect.Status {
	if s.Name == inspect.StatusExpiring {
		s.Name = inspect.StatusHeld
	}
	return s
}

// InLiveView is [OnScreen] for a screen that refreshes. HOT only compares holds with the refresh interval, and would
// come and go under a steady load. The view has its own, steady label for a lock that keeps changing hands.
func InLiveView(s inspect.Status) inspect.Status {
	if s.Name == inspect.StatusHot {
		s.Name = inspect.StatusHeld
	}
	return OnScreen(s)
}

// StatusCell is the status in capitals, as screens name it.
func (d Description) StatusCell() text.Safe { return text.Capitals(OnScreen(d.Status).String()) }
