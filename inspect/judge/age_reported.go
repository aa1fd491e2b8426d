package judge

import (
	"cmp"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// This file keeps what another machine reports about a hold apart from this process's own evidence. A report counts in
// each verdict, but proves nothing to a release and is never saved.

// Report is what another machine has seen of a hold, by this process's clock. Each field is zero if it is unknown.
type Report struct {
	// Since is when a unique token already held the lock, and SinceIfRepeated when a value that may repeat did.
	Since, SinceIfRepeated time.Time
	// NotBefore is a time at which the hold had not begun.
	NotBefore time.Time
	// StartSeen says that the hold began at Since.
	StartSeen     bool
	LastRenewal   time.Time
	RenewalPeriod time.Duration
}

// applyReport follows [Case.recallEarlierRuns], whose evidence it only adds to.
func (c *Case) applyReport() {
	tr := c.track
	token := cmp.Or(c.recalledToken(), tr.tracked.token)
	r := c.Memory.Reported(c.id, token, c.verdict.Expiry, c.lastUse())
	if r == (Report{}) {
		return
	}

	tr.start[exporter] = tr.firstSeen()
	if c.needsUpperBound() {
		tr.start.tighten(runWithout, r.NotBefore)
	}
	since := r.Since
	if !since.Equal(r.SinceIfRepeated) && !tr.lastRead.LooksRandom(token) {
		since = r.SinceIfRepeated
	}
	if since.IsZero() {
		return
	}
	if !c.restartedSince(since) {
		tr.start.tighten(exporter, since)
		tr.reportedStart = r.StartSeen
	}
	if tr.renewals == 0 {
		c.acceptRenewal(since, r.LastRenewal, r.RenewalPeriod)
		tr.reportedRenewal = tr.renewals > 0
	}
}

func (tr *openTrack) hasOnlyReportedRenewal() bool { return tr.reportedRenewal && tr.renewals == 1 }

// forgetReportedRenewal drops a reported renewal once the next one is overdue. It can show that the holder is alive,
// but only a renewal that this machine has seen can show that it has stopped.
func (c *Case) forgetReportedRenewal() {
	tr := c.track
	if !tr.hasOnlyReportedRenewal() {
		return
	}
	reported := holds.Renewals{Last: tr.lastRenewal.Time(), Period: tr.renewalTimer.period(), TTL: tr.fullTTL}
	if !reported.Liveness(c.now).Missed() {
		return
	}
	tr.resetRenewals(tr.firstSeen().Time())
	tr.fullTTL = max(0, reported.TTL-tr.firstSeen().Time().Sub(reported.Last)) // what was left at the first read
}

// addReportedAge lengthens the age of the lock, and notes what it was without the report.
func (c *Case) addReportedAge() {
	l := c.lock
	tr := c.track
	reported := tr.start[exporter]
	if reported == 0 {
		return
	}
	l.renewalIsReported = tr.hasOnlyReportedRenewal()
	l.start.hasReport = true
	own := bound{evidence.MomentOf(l.HeldSince), l.start.source}
	isOlder := reported < tr.firstSeen() && (own.at == 0 || reported < own.at)
	if isOlder && !l.startSeen() {
		l.start.own = own
		l.start.ownIsMinimum = l.HeldIsMinimum
		l.EstimatedSince = time.Time{}
		l.setAge(bound{reported, exporter}, true)
	}
}

// WithoutReport returns the lock with only the age and the renewals that dlock has seen on this machine. Its
// status stays, unless that is a [ReportedProblem]. It returns l itself if there was no report about it.
func (l *Lock) WithoutReport() *Lock {
	l = l.WithoutReportedProblem()
	if !l.start.hasReport {
		return l
	}
	own := *l
	own.start.hasReport = false
	own.start.isRecalled = false
	if l.start.source == exporter {
		own.setAge(l.start.own, l.start.ownIsMinimum)
	}
	// The first renewal may be the reported one, and it takes two more to measure a period.
	if l.Renewals < 3 {
		own.RenewalPeriod = 0
	}
	if l.renewalIsReported {
		own.Renewals = 0
		own.LastRenewal = time.Time{}
	}
	if l.observed != nil {
		own.observed = new(*l.observed)
		own.observed.notBefore = time.Time{}
	}
	return &own
}
