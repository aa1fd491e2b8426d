package document

import (
	"errors"
	"math"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

// maxStatedLapsed bounds the locks that another machine lists for one statement.
const maxStatedLapsed = 100

// Checked reads statements and leaders that come from another machine, as of a time by this one's clock. It leaves out
// the kinds of statement that it does not know, and rejects values that no setting allows.
func (d Stated) Checked(at time.Time) (inspect.Statements, []inspect.Leadership, error) {
	isTooLong := len(d.Statements) > inspect.MaxStatements || len(d.Leaders) > inspect.MaxStatements
	if isTooLong || slices.ContainsFunc(d.Statements, Statement.isInvalid) || slices.ContainsFunc(d.Leaders, Leadership.isInvalid) {
		return nil, nil, errors.New("a statement is out of range")
	}
	s := inspect.Snapshot{At: at}
	d.addTo(&s)
	for i := range s.Statements {
		s.Statements[i].MaxHold, _ = judge.LimitOf(s.Statements[i].MaxHold)
		s.Statements[i].LeaderGlob = ""
	}
	isUnknown := func(one inspect.Statement) bool { return one.MaxHold == 0 && !one.IsLeader() }
	return inspect.Statements{}.With(slices.DeleteFunc(s.Statements, isUnknown)), s.Leaders, nil
}

func (j Statement) isInvalid() bool {
	_, isValidLimit := judge.LimitOf(ofMillis(j.MaxHoldMS))
	hasInvalidLimit := !isDuration(j.MaxHoldMS) || j.MaxHoldMS != 0 && !isValidLimit
	return j.Glob == "" || hasInvalidLimit || !judge.IsLeaderCount(valueOf(j.Leaders))
}

func (j Leadership) isInvalid() bool {
	hasInvalidTTL := slices.ContainsFunc(j.Lapsed, func(one jsonLapsed) bool { return !isDuration(one.TTLMS) })
	return hasInvalidTTL || len(j.Lapsed) > maxStatedLapsed || !isDuration(valueOf(j.MissingMS))
}

func isDuration(ms int64) bool { return 0 <= ms && ms <= time.Duration(math.MaxInt64).Milliseconds() }
