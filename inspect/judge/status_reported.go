package judge

import (
	"slices"
	"sync"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// An exporter has watched for longer than any command, so its problems are evidence for a lock's status. Each becomes a
// finding, and the worst status wins as always. No release may rest on one: see [Lock.WithoutReportedProblem].

// ReportedProblem is a problem that an exporter has, by this process's clock.
type ReportedProblem struct {
	Status Status
	// Token is that of the lock's first owner, as the exporter shows it. It may be masked or hidden.
	Token string
	// Since is when the problem began, and At when the exporter last had it.
	Since, At time.Time
}

// reportedKind says how a reported status is taken.
type reportedKind struct {
	finding  string
	severity Severity
	advice   string
	// state is that in which the problem's hold lasts. It is "" for a problem that outlasts its hold.
	state State
}

// reportedKinds lacks what only a trace shows, the verdicts on copies that one read shows, and "unknown", which is
// about the exporter's own reads.
var reportedKinds = sync.OnceValue(func() map[Status]reportedKind {
	return map[Status]reportedKind{
		{StatusTwoHolders, true}: {evidence.FindingRetaken, Medium, pastOverlapAdvice, ""},
		{StatusLost, false}:      {evidence.FindingLost, High, goneAdvice, ""},
		{StatusLost, true}:       {evidence.FindingLost, Medium, goneAdvice, ""},
		{StatusDeadlock, true}:   {evidence.FindingDeadlock, Medium, checkHolder, Held},
		{StatusBlocking, false}:  {evidence.FindingBlocking, High, checkHolder, Held},
		{StatusBlocking, true}:   {evidence.FindingUnrenewed, Medium, checkHolder, Held},
		{StatusLeak, false}:      {evidence.FindingLeak, Medium, checkHolder, Held},
		{StatusNoExpiry, false}:  {evidence.FindingNoExpiry, Medium, checkHolder, Held},
		{StatusOverdue, false}:   {evidence.FindingOverdue, Medium, checkHolder, Held},
		{StatusOverdue, true}:    {evidence.FindingRenewalStopped, High, checkHolder, Held},
		{StatusPartial, false}:   {evidence.FindingPartial, Medium, checkHolder, Partial},
	}
})

const checkHolder = "Check whether its holder is still running and making progress."

// Reportable reports whether a command takes this status from an exporter.
func (s Status) Reportable() bool { return reportedKinds()[s].finding != "" }

// OutlastsHold reports whether the problem is an overlap or a loss, which only the exporter can end.
func (p *ReportedProblem) OutlastsHold() bool {
	return p.Status.Reportable() && reportedKinds()[p.Status].state == ""
}

// WithReportedProblem returns a copy of the lock with an exporter's problem, or l itself if that is over or adds nothing.
func (l *Lock) WithReportedProblem(p *ReportedProblem) *Lock {
	kind, isReportable := reportedKinds()[p.Status]
	if !isReportable || l.Muted || l.Companion != nil || l.Status() == p.Status {
		return l
	}
	applies := p.OutlastsHold() || l.hasHoldOf(p) && l.isWorsenedBy(p.Status)
	if !applies {
		return l
	}
	if p.Status.Name == StatusBlocking && p.Status.Unconfirmed && l.Overdue() {
		kind.finding = evidence.FindingLikelyWaiters // its holder may be renewing it
	}
	out := *l
	out.add(Finding{
		ID:            kind.finding,
		Severity:      kind.severity,
		Unconfirmed:   p.Status.Unconfirmed,
		Text:          "The exporter has had this problem since " + p.Since.Format(time.DateTime) + ".",
		Advice:        kind.advice,
		ReportedSince: evidence.MomentOf(p.Since),
	})
	return &out
}

// hasHoldOf reports whether the hold that has the problem may still last.
func (l *Lock) hasHoldOf(p *ReportedProblem) bool {
	if l.State != reportedKinds()[p.Status].state || l.earliestStart(p.At).After(p.At) {
		return false
	}
	if len(l.Owners) == 0 {
		return p.Token == ""
	}
	return dialect.IsHidden(p.Token) || slices.ContainsFunc(l.Owners, func(o Owner) bool {
		for _, token := range []string{l.ReleaseToken(o.Token), l.StoredToken(o.Token)} {
			if p.Token == token || p.Token == dialect.Mask(token) || p.Token == dialect.MaskName(token) {
				return true
			}
		}
		return false
	})
}

// isWorsenedBy is false if the lock has a worse status of its own, or refutes this one.
func (l *Lock) isWorsenedBy(s Status) bool {
	hasTTLNow := s.Name == StatusNoExpiry && !l.Expiry.Never
	hasAlarmElsewhere := s.Name == StatusLeak && l.InLeak() // a leak is one problem, whichever lock stands for it
	return s.Rank() < l.Status().Rank() && !hasTTLNow && !hasAlarmElsewhere
}

// ReportedProblem returns the status and the start of the worst problem that the lock has from an exporter, or nil.
// They follow from its findings alone, so that a recording or a saved list has them too.
func (l *Lock) ReportedProblem() (worst *ReportedProblem) {
	for i := range l.Findings {
		f := &l.Findings[i]
		status, isKnown := f.reportedStatus()
		if isKnown && (worst == nil || status.Rank() < worst.Status.Rank()) {
			worst = &ReportedProblem{Status: status, Since: f.ReportedSince.Time()}
		}
	}
	return worst
}

func (f Finding) isReported() bool { return f.ReportedSince != 0 }

// reportedStatus is the inverse of [Lock.WithReportedProblem].
func (f *Finding) reportedStatus() (_ Status, isKnown bool) {
	if f.ReportedSince == 0 {
		return Status{}, false
	}
	if f.ID == evidence.FindingLikelyWaiters {
		return Status{StatusBlocking, true}, true
	}
	for status, kind := range reportedKinds() {
		if kind.finding == f.ID && status.Unconfirmed == f.Unconfirmed {
			return status, true
		}
	}
	return Status{}, false
}

// HasReportedStatus reports whether the lock would have another status without the exporter's problems.
func (l *Lock) HasReportedStatus() bool {
	return l.ReportedProblem() != nil && l.WithoutReportedProblem().Status() != l.Status()
}

// WithoutReportedProblem returns the lock as this process has classified it.
func (l *Lock) WithoutReportedProblem() *Lock {
	if !slices.ContainsFunc(l.Findings, Finding.isReported) {
		return l
	}
	own := *l
	own.Findings = slices.DeleteFunc(slices.Clone(l.Findings), Finding.isReported)
	return &own
}

// UnlistedLock returns a row without copies for a key that the scan has not found. It is free if the scan has
// covered it and read all that it found, and else unknown.
func (s *Snapshot) UnlistedLock(key string) *Lock {
	l := &Lock{
		ID:        ID{DB: s.Target.DB, Key: key},
		Resource:  key,
		Library:   dialect.Unknown,
		State:     Expired,
		Votes:     Votes{Need: s.Target.Quorum, Of: len(s.Target.Nodes)},
		OnlyFound: s.Scan.OnlyFound(key),
	}
	if s.Target.Topology == evidence.Cluster {
		l.Votes.Of = 1
	}
	isScanned := s.Scan.Covers(l) && !s.Scan.Cut && s.Scan.Pending == 0
	if !isScanned || !s.Quorum().CanRead() {
		l.State = Unknown
	}
	return l
}
