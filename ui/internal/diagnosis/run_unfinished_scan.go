package diagnosis

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// In a large keyspace or over a slow link, the scan takes longer than a normal run. This file has the step that
// finishes the scan. A run may also go on until the scan is done, and this file keeps that extra time from raising
// alarms that a normal run would not raise.

// LockNamesPercent is the progress, from 0 to 100, of the scan for keys that match the configured globs or contain
// "lock".
func (s *Survey) LockNamesPercent() int {
	if s.Scan.Passes > 0 {
		return 100
	}
	return min(s.Scan.MatchPercent, s.Scan.LockNamesPercent)
}

// AwaitsLockNames reports whether the scan for keys that are named like locks is unfinished, and more time would
// advance it. It is false if the user has named a key.
func (s *Survey) AwaitsLockNames() bool {
	if s.Asked != nil || s.Stalled || s.Scan.Cut {
		return false
	}
	return s.Target.OnRedis() && s.LockNamesPercent() < 100 && !s.cannotScan()
}

func (s *Survey) cannotScan() bool {
	return s.Scan.Percent == 0 && (s.NodeTrouble || !s.Target.OnRedis())
}

// finishScan is the step that completes the scan. It suggests a longer run if that would end soon enough, and otherwise
// dlock ls, which runs until its scan is done.
func (s *Survey) finishScan(w Writer) Step {
	if s.ScanGoesOn || s.cannotScan() {
		return Step{}
	}
	longer := func(lead text.Safe, until time.Time) Step {
		return Step{Kind: StepWait, Lead: lead, Commands: w.command("why", s.Globs, w.forOption(until)...), IsLongerRun: true}
	}
	allKeys := s.endOfScan(s.Scan.Percent, 0)
	lockNames := s.endOfScan(s.LockNamesPercent(), inspect.LongWait) // plus time to watch the last lock found
	switch {
	case w.canWaitUntil(allKeys):
		return longer("To scan all keys:", allKeys)
	case s.AwaitsLockNames() && w.canWaitUntil(lockNames):
		return longer("To finish the scan of lock names:", lockNames)
	case s.AwaitsLockNames():
		const lead = "To finish the scan of lock names, and list the locks with their ages:"
		return Step{Kind: StepDetails, Lead: lead, Commands: w.command("ls", s.lockNameGlobs())}
	}
	glob := onlyIf(len(s.Globs) == 0, " or its glob (dlock why 'billing:*')")
	return Step{Advice: "For a quicker answer, give the lock's key" + glob + ", or run dlock closer to the server."}
}

// endOfScan estimates when a scan that has covered this percentage will end, and adds a margin. It is zero if the scan
// has made no progress.
func (s *Survey) endOfScan(percent int, margin time.Duration) time.Time {
	if percent == 0 {
		return time.Time{}
	}
	return s.Began.Add(s.Elapsed()*100/time.Duration(percent) + margin)
}

// lockNameGlobs returns the globs for a dlock ls that lists all locks: those that the user has given or configured, or
// else *[Ll]ock*.
func (s *Survey) lockNameGlobs() []string {
	switch {
	case len(s.Globs) > 0:
		return s.Globs
	case len(s.Scan.Match) > 0 && s.Scan.Match[0] != inspect.DefaultMatch: // the user has configured a glob
		return s.Scan.Match[:1]
	}
	return []string{"*[Ll]ock*"}
}
