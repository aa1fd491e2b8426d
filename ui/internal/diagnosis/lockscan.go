package diagnosis

import (
	"time"

	"dlock/inspect"
)

// In a large keyspace or over a slow link, the scan takes longer than a run. This file has the step that finishes it,
// and keeps a run that goes on for that purpose from raising more alarms.

// LockNamesPercent is how far the scan has come with the names that match its globs or contain "lock".
func (s *Survey) LockNamesPercent() int {
	if s.Scan.Passes > 0 {
		return 100
	}
	return min(s.Scan.MatchPercent, s.Scan.LockNamesPercent)
}

// AwaitsLockNames reports whether the scan has yet to reach some of those names, and is able to.
func (s *Survey) AwaitsLockNames() bool {
	if s.Asked != nil || s.Stalled || s.Scan.Cut {
		return false
	}
	return s.Target.OnRedis() && s.LockNamesPercent() < 100 && !s.cannotScan()
}

func (s *Survey) cannotScan() bool {
	return s.Scan.Percent == 0 && (s.NodeTrouble || !s.Target.OnRedis())
}

// finishScan suggests a scan of all keys only if a person would wait for it.
func (s *Survey) finishScan(w Writer) Step {
	if s.ScanGoesOn || s.cannotScan() {
		return Step{}
	}
	if s.Scan.Percent > 0 && w.canWaitUntil(s.endOfScan(s.Scan.Percent)) {
		longer := w.command("why", s.Globs, w.forOption(s.endOfScan(s.Scan.Percent))...)
		return Step{Kind: StepWait, Lead: "To scan all keys:", Commands: longer}
	}

	glob := onlyIf(len(s.Globs) == 0, " or its glob (dlock why 'billing:*')")
	quicker := "For a quicker answer, give the lock's key" + glob + ", or run dlock closer to the server."
	if !s.AwaitsLockNames() || s.LockNamesPercent() == 0 {
		return Step{Advice: quicker}
	}
	end := s.endOfScan(s.LockNamesPercent()).Add(inspect.LongWait) // the last lock is watched for that long
	return Step{
		Kind:     StepWait,
		Advice:   onlyIf(!w.canWaitUntil(end), quicker),
		Lead:     "To finish the scan of lock names:",
		Commands: w.command("why", s.Globs, w.forOption(end)...),
	}
}

// endOfScan assumes that a scan that has come so far keeps its speed.
func (s *Survey) endOfScan(percent int) time.Time {
	return s.Began.Add(s.Elapsed() * 100 / time.Duration(percent))
}

// withoutLongWatch withholds the alarms that only the extra time for the scan would raise. A leader that renews every
// few minutes looks abandoned to anyone who watches it for one, and a run in a pipe does not.
func (s *Survey) withoutLongWatch(assess func(*inspect.Lock) inspect.Assessment) func(*inspect.Lock) inspect.Assessment {
	if s.MayAlarm == nil {
		return assess
	}
	return func(l *inspect.Lock) inspect.Assessment {
		a := assess(l)
		wasFoundByScan := s.MayAlarm(l.ID.Key) && !a.Age.Earliest.After(s.Began)
		if !a.Status.Problem() || wasFoundByScan {
			return a
		}
		wasStuck := Case{Assessment: a}.isStuck() || a.Status.Name == inspect.StatusLeak
		a.Status = inspect.Status{Name: inspect.StatusHeld}
		a.Hold = a.Status
		a.Conclusion = inspect.SeemsUndecided
		if wasStuck {
			a.Conclusion = inspect.SeemsSuspect
		}
		return a
	}
}
