package tui

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// tracedProblems is what the traces of one database have shown. A snapshot without alarms does not prove
// that they showed none: an alarm ends with its lock, or after some minutes.
type tracedProblems struct {
	status *screen.TracedProblem // the latest of waiterStatuses on a traced lock
	worst  *screen.TracedProblem
}

// waiterStatuses are the problems that a trace shows by finding waiters. The others come from bugs or from polling.
var waiterStatuses = []inspect.StatusName{inspect.StatusBlocking, inspect.StatusConvoy, inspect.StatusDeadlock}

func (a *App) updateTracedProblems(s *inspect.Snapshot) {
	if a.traced == nil { // no trace was started
		return
	}
	p := a.problems[s.Target.DB]
	for _, l := range s.Locks {
		if !isBeingTraced(s, l) {
			continue
		}
		if a.mutes.covers(l.ID.Key) {
			l = l.Mute()
		}
		status := l.Status()
		if slices.Contains(waiterStatuses, status.Name) {
			p.status = &screen.TracedProblem{Name: words.StatusWord(status), Key: l.ID.Key, At: s.At}
			break
		}
	}
	p.worst = p.status
	// A bug comes first unless it is less severe, since it has the time of the incident.
	bug, found := a.worstTracedBug(s.Target.DB)
	if found && (p.status == nil || alarmOf(bug) == inspect.High) {
		doubt := fn.OnlyIf(bug.Confidence < trace.Confirmed, " ("+text.Clean(who.ConfidenceWord(bug.Confidence))+")")
		p.worst = &screen.TracedProblem{Name: text.Clean(bug.ID) + doubt, Key: bug.Key, At: bug.Last}
	}
	if a.problems == nil {
		a.problems = make(map[int]tracedProblems)
	}
	a.problems[s.Target.DB] = p
}

// worstTracedBug returns the latest of the most severe bugs. Those of low severity are advice, and no problem.
func (a *App) worstTracedBug(db int) (worst trace.Finding, found bool) {
	if a.conf.TracedBugs == nil {
		return worst, false
	}
	bugs := slices.DeleteFunc(slices.Clone(a.conf.TracedBugs(db)), func(f trace.Finding) bool {
		return alarmOf(f) == inspect.Low || f.Confidence < trace.Confirmed && a.mutes.covers(f.Key)
	})
	if len(bugs) == 0 {
		return worst, false
	}
	return slices.MinFunc(bugs, func(x, y trace.Finding) int {
		return cmp.Or(cmp.Compare(alarmOf(x).Rank(), alarmOf(y).Rank()), y.Last.Compare(x.Last))
	}), true
}

func alarmOf(f trace.Finding) inspect.Severity { return inspect.Severity(f.AlarmSeverity()) }
