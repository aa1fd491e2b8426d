package exported

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
)

// maxLooseKeys bounds the keys outside the exporter's known globs that are added to a scan one by one.
const maxLooseKeys = 200

// AddTo makes an inspector of the same servers start with the evidence. Its own statements win.
func (e *Evidence) AddTo(c *inspect.Config, now func() time.Time) {
	own := len(c.Statements)
	c.Statements = c.Statements.With(e.Statements)
	c.Statements = c.Statements[:min(len(c.Statements), max(own, inspect.MaxStatements))]
	c.FirstKeys = e.FirstKeys
	c.Reported = e.Holds.OfNamed
	if e.target.Store == "" {
		c.Reported = e.reportOf
		c.WatchedElsewhere = e.watched()
	}
	if e.IsUnconfirmed {
		return
	}

	if len(e.Leaders.Leaders) > 0 {
		c.EarlierLeaders = func() []inspect.Leadership { return e.Leaders.AsOf(now()) }
	}
	saved := c.Groups
	c.Groups = func() inspect.Groups {
		if saved == nil {
			return e.Groups
		}
		return saved().Merged(e.Groups)
	}
}

func (e *Evidence) reportOf(id inspect.ID, token string, ends inspect.Expiry, used time.Time) judge.Report {
	r := e.Holds.Of(id, token, ends, used)
	if e.IsUnconfirmed && ends.Never { // other servers may well have the same key with the value 1
		r.SinceIfRepeated = time.Time{}
		r.NotBefore = time.Time{}
	}
	return r
}

// watched adds the worst locks to the globs, which an older exporter does not send.
func (e *Evidence) watched() []string {
	globs := slices.Clone(e.Globs)
	for _, key := range e.FirstKeys {
		isLoose := !dialect.MatchesAny(e.Globs, key) && !dialect.GlobMatches(inspect.DefaultMatch, key)
		if isLoose && len(globs) < len(e.Globs)+maxLooseKeys {
			globs = append(globs, literalGlob(key))
		}
	}
	return globs
}

func literalGlob(key string) string {
	glob := dialect.PrefixGlob(key)
	return glob[:len(glob)-1]
}
