package judge

import (
	"fmt"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/timetext"
)

// The findings in this file need only one poll, because they assume the library's default TTL. No server
// knows whether the application has changed it, so their texts state the assumption.

func (c *Case) defaultTTL() time.Duration { return dialect.DefaultLife(c.lock.Library, c.lock.ID.Key) }

func (c *Case) defaultRenewalText() string {
	return fmt.Sprintf("By default %s renews its lock to %s every %s. "+
		"Unless that was changed, the lock has not been renewed for %s: its holder is dead or stalled.",
		c.lock.libraryPhrase(), timetext.Rounded(c.defaultTTL()), timetext.Rounded(c.lock.Habits.Renews),
		timetext.Rounded(c.defaultTTL()-c.left()))
}

// mayHaveDefaultTTL reports whether the library never renews the lock, and its TTL may be the default one.
func (c *Case) mayHaveDefaultTTL() bool {
	l := c.lock
	ttl := c.defaultTTL()
	neverRenewed := c.held() && l.Habits.Renews == 0
	fitsDefault := !l.Expiry.At.IsZero() && l.FullTTL <= ttl
	return ttl > 0 && neverRenewed && fitsDefault
}

func (c *Case) defaultTTLText() string {
	return fmt.Sprintf("A task is running, or has crashed. Unless the task sets a TTL other than the %s default of %s, it started %s ago.",
		timetext.Rounded(c.defaultTTL()), c.lock.libraryPhrase(), timetext.Rounded(max(0, c.defaultTTL()-c.left())))
}

func (c *Case) markedRun() string { return dialect.MarkedRun(c.lock.Library, c.lock.ID.Key) }

func (c *Case) isRunMarker() bool { return c.lock.Habits.Lingers && c.held() && c.markedRun() != "" }

func (c *Case) runMarkerText() string {
	return fmt.Sprintf("A server has claimed the run for %s; %s keeps the key for an hour by design.",
		c.markedRun(), c.lock.libraryPhrase())
}
