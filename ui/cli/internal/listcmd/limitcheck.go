package listcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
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
	// followsValues says that a lock past its limit would fail the check, so that its runs compare the values.
	followsValues bool
	values        *agecache.CheckedValues // nil before the first read, and unless followsValues
	// unchanged have had one value for longer than their limit. Renewals and new holds with that value look the same.
	unchanged someKeys
}

func newLimitCheck(f *cmdutil.Factory, c *cmdutil.Connection, isLive bool, failOn []string) *limitCheck {
	failsPastLimit := func(word string) bool {
		return word == inspect.WordProblem || word == string(inspect.Stuck) || word == string(inspect.StatusOverdue)
	}
	followsValues := isLive && c.State != nil && slices.ContainsFunc(failOn, failsPastLimit)
	return &limitCheck{Inspector: c.Inspector, f: f, state: c.State, isLive: isLive, followsValues: followsValues}
}

func (c *limitCheck) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := c.Inspector.Look(ctx)
	if c.followsValues {
		c.values = c.state.CheckedValues(s.Target.DB, c.scope(s.Statements))
	}
	if !errors.Is(err, inspect.ErrTooMany) { // a Stream follows
		c.checkLocks(s.At, s.Locks)
	}
	return s, err
}

func (c *limitCheck) Stream(ctx context.Context, emit func(time.Time, []*inspect.Lock) error) (inspect.Snapshot, error) {
	return c.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		c.checkLocks(at, locks)
		return emit(at, locks)
	})
}

// scope tells this check from those of other keys. A changed limit leaves it the same.
func (c *limitCheck) scope(statements inspect.Statements) string {
	var limited []string
	for _, s := range statements {
		_, isLimited := s.Limit()
		if isLimited {
			limited = append(limited, s.Glob)
		}
	}
	slices.Sort(limited)
	return fmt.Sprintf("%q %q", c.f.Settings.Globs(), limited)
}

func (c *limitCheck) checkValue(now time.Time, l *inspect.Lock) {
	limit, isLimited := l.Stated.Limit()
	if c.values == nil || !isLimited || !l.OnRedis() || !l.IsCertain() {
		return
	}
	isUnchanged := c.values.Record(l, now) > limit
	if isUnchanged && !l.Muted && l.Standing(now) != inspect.PastLimit {
		c.unchanged.add(l.ID.Key)
	}
}

func (c *limitCheck) checkLocks(now time.Time, locks []*inspect.Lock) {
	for _, l := range locks {
		c.checkValue(now, l)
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

// report follows the list s. It returns the end of a check on the nodes, if that has found nothing else.
func (c *limitCheck) report(s inspect.Snapshot) error {
	return cmp.Or(c.reportUnchecked(), c.reportUnchanged(s))
}

func (c *limitCheck) reportUnchanged(s inspect.Snapshot) error {
	if c.values == nil {
		return nil
	}
	_ = c.values.Save(!s.Blind()) // the ages cannot be saved either then, of which a check warns
	if c.unchanged.n == 0 {
		return nil
	}
	c.f.Warnf("the same value in each run for longer than the stated limit: %s; "+
		"a hung holder and a busy lock both look like that, so run dlock why KEY", c.unchanged.names())
	return exit.Silent(exit.Incomplete)
}

// reportUnchecked names those locks after a table or a check by age.
func (c *limitCheck) reportUnchecked() error {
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
