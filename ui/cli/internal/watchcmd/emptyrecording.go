package watchcmd

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/text"
)

// emptyRecording warns of a recording without locks. Many locks are not named like locks, and the user would
// otherwise find out only after the incident.
type emptyRecording struct {
	hasLock bool
	warned  bool
}

// observe warns once if the first scan has found no lock.
func (e *emptyRecording) observe(f *cmdutil.Factory, s *inspect.Snapshot) {
	isLock := func(l *inspect.Lock) bool { return !l.Has(inspect.Data) && l.Companion == nil }
	e.hasLock = e.hasLock || slices.ContainsFunc(s.Locks, isLock)
	if e.hasLock || e.warned || s.Blind() {
		return
	}
	e.warned = true
	f.Warnf("no lock has been recorded so far%s", scopeHint(f, s))
}

// end warns if no snapshot had a lock.
func (e *emptyRecording) end(f *cmdutil.Factory, last *inspect.Snapshot) {
	wasRead := !last.At.IsZero()
	if wasRead && !e.hasLock {
		f.Warnf("no lock was recorded%s", scopeHint(f, last))
	}
}

// scopeHint says how to watch more keys, or is "" if all are watched.
func scopeHint(f *cmdutil.Factory, s *inspect.Snapshot) string {
	if !s.Target.OnRedis() || f.Settings.Look.All {
		return ""
	}
	scope := string(text.Escaped(text.Shell(f.Settings.Globs()...)))
	if f.SearchesOtherNames() {
		scope += " or a name like a lock's"
	}
	return " under " + scope + "; give a GLOB that matches your keys, or add --all"
}
