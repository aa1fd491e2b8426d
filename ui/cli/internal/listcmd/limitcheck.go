package listcmd

import (
	"context"
	"errors"
	"time"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

// limitCheck finds the locks whose stated limit cannot be checked. It sees them before --only, which lists none of them.
type limitCheck struct {
	cmdutil.Inspector
	f      *cmdutil.Factory
	state  *agecache.Cache // may be nil
	isLive bool
	// unchecked may be past their limit, unless an exporter or an earlier run has bounded their ages.
	unchecked someKeys
}

func newLimitCheck(f *cmdutil.Factory, c *cmdutil.Connection, isLive bool) *limitCheck {
	return &limitCheck{Inspector: c.Inspector, f: f, state: c.State, isLive: isLive}
}

func (c *limitCheck) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := c.Inspector.Look(ctx)
	if !errors.Is(err, inspect.ErrTooMany) { // a Stream follows
		c.note(s.At, s.Locks)
	}
	return s, err
}

func (c *limitCheck) Stream(ctx context.Context, emit func(time.Time, []*inspect.Lock) error) (inspect.Snapshot, error) {
	return c.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		c.note(at, locks)
		return emit(at, locks)
	})
}

func (c *limitCheck) note(now time.Time, locks []*inspect.Lock) {
	for _, l := range locks {
		if l.Muted || l.Standing(now) != inspect.AgeUnknown {
			continue
		}
		limit, _ := l.Stated.Limit()
		left, expires := l.Expiry.Remaining(now)
		canOutlast := !expires || left > limit
		// A file does not say what its writer knew, so a lower bound in it counts as a check.
		hasSavedAge := !c.isLive && !l.Age(now).Latest.IsZero()
		if canOutlast && !hasSavedAge {
			c.unchecked.add(l.ID.Key)
		}
	}
}

// report names the unchecked locks after a table or a check by age. It returns the end of such a check on the nodes,
// if that has found nothing else.
func (c *limitCheck) report() error {
	f := c.f
	hasHistory := c.isLive && (f.Settings.HasExporter() || !c.state.IsFirstRun())
	isTable := f.Format == "table" || f.Format == "wide"
	if c.unchecked.n == 0 || hasHistory || !isTable && !f.ChecksAges {
		return nil
	}
	if !c.isLive {
		f.Warnf("the file has no age, so the stated limit is not checked: %s", c.unchecked.names())
		return nil
	}
	f.Warnf("may be older than the stated limit: %s; no earlier run has saved ages, "+
		"so keep XDG_STATE_HOME between runs, or add --exporter", c.unchecked.names())
	if f.ChecksAges {
		return exit.Silent(exit.Incomplete)
	}
	return nil
}
