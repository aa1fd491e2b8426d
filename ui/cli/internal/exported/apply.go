package exported

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

// AddTo makes an inspector of the same servers start with the evidence. Its own statements win.
func (e *Evidence) AddTo(c *inspect.Config, now func() time.Time) {
	own := len(c.Statements)
	c.Statements = e.withUnmasked(c.Statements).With(e.statements)
	c.MaskedStatements = e.masked
	c.Statements = c.Statements[:min(len(c.Statements), max(own, inspect.MaxStatements))]
	c.StuckAfter = cmp.Or(e.StuckAfter, c.StuckAfter)
	c.FirstKeys = e.firstKeys
	e.AddAgesTo(c, now)
	if e.isOfRedis() {
		c.WatchedElsewhere = e.globs
	}
}

// withUnmasked adds to a command's statements the exporter's masked ones whose real globs it has, since it may have
// stated only the limit or only the leaders. It drops the copies of their masks, whose leaders would seem to be missing.
func (e *Evidence) withUnmasked(own inspect.Statements) inspect.Statements {
	own = slices.Clone(own)
	for _, theirs := range e.masked {
		own = slices.DeleteFunc(own, func(s inspect.Statement) bool { return s.Glob == theirs.Glob })
		theirs.Glob = own.RealGlob(theirs.Glob)
		if theirs.Glob != "" {
			own = own.With(inspect.Statements{theirs})
		}
	}
	return own
}

// AddAgesTo is [Evidence.AddTo] without the statements and globs, which can make a key count as a lock.
func (e *Evidence) AddAgesTo(c *inspect.Config, now func() time.Time) {
	c.Memory = informedMemory{judge.MemoryOrNone(c.Memory), e, now}
}

func (e *Evidence) isOfRedis() bool { return e.target.Store == "" }

// informedMemory adds an exporter's evidence to what this machine has saved.
type informedMemory struct {
	judge.Memory
	evidence *Evidence
	now      func() time.Time
}

func (m informedMemory) Reported(id inspect.ID, token string, ends inspect.Expiry, used time.Time) judge.Report {
	e := m.evidence
	if !e.isOfRedis() {
		return e.holds.OfNamed(id, token, ends, used)
	}
	r := e.holds.Of(id, token, ends, used)
	if e.IsUnconfirmed && ends.Never { // other servers may well have the same key with the value 1
		r.SinceIfRepeated = time.Time{}
		r.NotBefore = time.Time{}
	}
	return r
}

func (m informedMemory) Groups() inspect.Groups {
	saved := m.Memory.Groups()
	if m.evidence.IsUnconfirmed {
		return saved
	}
	return saved.WithReported(m.evidence.groups, m.now())
}

func (m informedMemory) Leaders() []inspect.Leadership {
	e := m.evidence
	if e.IsUnconfirmed || len(e.leaders.Leaders) == 0 {
		return m.Memory.Leaders()
	}
	return e.leaders.AsOf(m.now())
}

// Outdates reports whether the exporter has other statements, globs or another --stuck-after than in some earlier
// evidence, or has found the locks that it lacked then.
func (r *Reply) Outdates(earlier *Evidence) bool {
	return !slices.ContainsFunc(r.deployments, func(e *Evidence) bool {
		hasSameScope := e.name == earlier.name && slices.Equal(e.ownGlobs, earlier.ownGlobs)
		hasSameStatements := slices.Equal(e.statements, earlier.statements) && slices.Equal(e.masked, earlier.masked)
		hasSameRules := e.ownStuckAfter == earlier.ownStuckAfter && hasSameStatements
		hasCaughtUp := earlier.isIncomplete && !e.isIncomplete
		return hasSameScope && hasSameRules && !hasCaughtUp
	})
}
