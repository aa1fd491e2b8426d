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
	c.Statements = c.Statements.With(e.statements)
	c.Statements = c.Statements[:min(len(c.Statements), max(own, inspect.MaxStatements))]
	c.StuckAfter = cmp.Or(e.StuckAfter, c.StuckAfter)
	c.FirstKeys = e.firstKeys
	c.Reported = e.holds.OfNamed
	if e.target.Store == "" {
		c.Reported = e.reportOf
		c.WatchedElsewhere = e.globs
	}
	if e.IsUnconfirmed {
		return
	}

	if len(e.leaders.Leaders) > 0 {
		c.EarlierLeaders = func() []inspect.Leadership { return e.leaders.AsOf(now()) }
	}
	saved := c.Groups
	c.Groups = func() inspect.Groups {
		if saved == nil {
			return e.groups
		}
		return saved().Merged(e.groups)
	}
}

func (e *Evidence) reportOf(id inspect.ID, token string, ends inspect.Expiry, used time.Time) judge.Report {
	r := e.holds.Of(id, token, ends, used)
	if e.IsUnconfirmed && ends.Never { // other servers may well have the same key with the value 1
		r.SinceIfRepeated = time.Time{}
		r.NotBefore = time.Time{}
	}
	return r
}

// Outdates reports whether the exporter has other statements, globs or another --stuck-after than in some earlier
// evidence, or has found the locks that it lacked then.
func (r *Reply) Outdates(earlier *Evidence) bool {
	return !slices.ContainsFunc(r.deployments, func(e *Evidence) bool {
		hasSameScope := e.name == earlier.name && slices.Equal(e.ownGlobs, earlier.ownGlobs)
		hasSameRules := e.ownStuckAfter == earlier.ownStuckAfter && slices.Equal(e.statements, earlier.statements)
		hasCaughtUp := earlier.isIncomplete && !e.isIncomplete
		return hasSameScope && hasSameRules && !hasCaughtUp
	})
}
