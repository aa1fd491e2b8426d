package document

import (
	"errors"
	"slices"
	"time"

	"dlock/inspect"
)

// These bound what another machine can state.
const (
	maxStatedMS      = 100 * 365 * 24 * 3600 * 1000
	maxStatedLeaders = 100_000
	maxStatedLapsed  = 100
)

// Checked reads statements and leaders that come from another machine, as of a time by this one's clock. It leaves out
// the kinds of statement that it does not know, and rejects values that no setting allows.
func (d Stated) Checked(at time.Time) (inspect.Statements, []inspect.Leadership, error) {
	isTooLong := len(d.Statements) > inspect.MaxStatements || len(d.Leaders) > inspect.MaxStatements
	if isTooLong || slices.ContainsFunc(d.Statements, Statement.isInvalid) || slices.ContainsFunc(d.Leaders, Leadership.isInvalid) {
		return nil, nil, errors.New("a statement is out of range")
	}
	s := inspect.Snapshot{At: at}
	d.addTo(&s)
	isUnknown := func(one inspect.Statement) bool { return one.MaxHold == 0 && !one.IsLeader() }
	return inspect.Statements{}.With(slices.DeleteFunc(s.Statements, isUnknown)), s.Leaders, nil
}

func (j Statement) isInvalid() bool {
	isValidLimit := j.MaxHoldMS == 0 || time.Second.Milliseconds() <= j.MaxHoldMS && j.MaxHoldMS <= maxStatedMS
	return j.Glob == "" || !isValidLimit || !isUpTo(int64(valueOf(j.Leaders)), maxStatedLeaders)
}

func (j Leadership) isInvalid() bool {
	hasInvalidTTL := slices.ContainsFunc(j.Lapsed, func(one jsonLapsed) bool { return !isUpTo(one.TTLMS, maxStatedMS) })
	return hasInvalidTTL || len(j.Lapsed) > maxStatedLapsed || !isUpTo(valueOf(j.MissingMS), maxStatedMS)
}

func isUpTo(n, most int64) bool { return 0 <= n && n <= most }
