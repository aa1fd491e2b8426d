package watchcmd

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/text"
)

// emptyRecording warns of a recording without locks. Most locks are not under the default glob, and the user would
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
	globs := text.Shell(f.Settings.Globs()...)
	return " under " + string(text.Escaped(globs)) + "; give a GLOB that matches your keys, or add --all"
}
