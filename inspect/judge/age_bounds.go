package judge

import (
	"time"

	"dlock/inspect/evidence"
)

// This file has the record of what is known of a hold's start. Each bound has its source, and the source says on which
// side of the start it lies, and whether a release may rely on it.

// startSource is where a bound on the start of a hold comes from.
type startSource uint8

const (
	firstPoll       startSource = iota // the first poll of this run that saw the hold
	earlierSighting                    // an earlier run on this machine saw it, or a store other than Redis has dated it
	grant                              // the time in the fencing keys of dlock's own lock
	idleTime                           // the key's idle time, or a saved age that may rest on one
	exporter                           // a [Report]
	pollWithout                        // the last poll at which the holder did not have its quorum yet
	runWithout                         // the same according to an earlier run, or to a [Report]

	// These are taken from the value at each step, so a [Track] does not keep them.
	valueStamp // a timestamp that the holder has written
	defaultTTL // the library's default TTL minus the remaining one

	// Only a [Lock] has these.
	releaseWatch // the watch of a release has ruled out another hold since then
	givenAge     // the lock was read from a file, or built by another package, so the source is not known

	numKeptSources = valueStamp
)

// startSide says how a bound relates to the start of the hold.
type startSide uint8

const (
	existed  startSide = iota // the hold existed at that time
	notBegun                  // it had not begun
)

// startSources has the properties of each source. A new hold can inherit an idle time, a holder's clock may be wrong,
// and another machine may have other servers, so none of those is proof.
var startSources = [...]struct {
	side    startSide
	isProof bool
}{
	firstPoll:       {existed, true},
	earlierSighting: {existed, true},
	grant:           {existed, true},
	idleTime:        {existed, false},
	exporter:        {existed, false},
	pollWithout:     {notBegun, false},
	runWithout:      {notBegun, false},
	valueStamp:      {existed, false},
	defaultTTL:      {existed, false},
	releaseWatch:    {existed, true},
	givenAge:        {existed, false},
}

func (s startSource) side() startSide { return startSources[s].side }
func (s startSource) isProof() bool   { return startSources[s].isProof }

// isSighting reports whether dlock itself saw the hold then. A grant proves an age too, but not that no renewal followed.
func (s startSource) isSighting() bool { return s.isProof() && s != grant }

// isLocal reports whether the bound is a sighting or an idle time of this machine.
func (s startSource) isLocal() bool { return s.isSighting() || s == idleTime }

// bound is one piece of evidence about the start of a hold. Its time is zero if there is none.
type bound struct {
	at     evidence.Moment
	source startSource
}

// startBounds has the best bound from each source, or zero.
type startBounds [numKeptSources]evidence.Moment

// tighten keeps a time if it is a closer bound than the earlier ones from its source.
func (b *startBounds) tighten(source startSource, t time.Time) {
	at := evidence.MomentOf(t)
	isCloser := at > b[source]
	if source.side() == existed {
		isCloser = at < b[source] || b[source] == 0
	}
	if at != 0 && isCloser {
		b[source] = at
	}
}

// earliest is the first time at which the hold existed according to some of the sources.
func (b *startBounds) earliest(counts func(startSource) bool) (first bound) {
	for source := range numKeptSources {
		at := b[source]
		isEarlier := at != 0 && (first.at == 0 || at < first.at)
		if isEarlier && source.side() == existed && counts(source) {
			first = bound{at, source}
		}
	}
	return first
}

// lockStart is what a [Lock] keeps of the bounds. It is zero unless [History.Step] has built the lock.
type lockStart struct {
	// seen is the first sighting on which a release may rely, or zero.
	seen evidence.Moment
	// rewritten is when another holder may last have written the same value, or zero. No proof begins earlier.
	rewritten evidence.Moment
	// doubtfulIdle is the start according to an idle time that may be inherited, if that is before HeldSince.
	doubtfulIdle evidence.Moment
	// own is what HeldSince was before a [Report] replaced it, and ownIsMinimum is its HeldIsMinimum.
	own          bound
	ownIsMinimum bool

	source     startSource // of HeldSince
	hasSource  bool
	hasReport  bool // there was a [Report], even if it has added nothing to the age
	isRecalled bool // see [Case.recallsStart]
}

// ageSource is the source of HeldSince. Stored formats have no field for it, but they write the two kinds of estimate
// a second time.
func (l *Lock) ageSource() startSource {
	if l.start.hasSource {
		return l.start.source
	}
	owner, _ := l.Holder()
	switch {
	case l.HeldSince.Equal(l.EstimatedSince):
		return defaultTTL
	case l.OnRedis() && l.HeldSince.Equal(owner.Since):
		return valueStamp
	}
	return givenAge
}

// setAge makes a bound the lock's HeldSince.
func (l *Lock) setAge(since bound, isMinimum bool) {
	l.HeldSince = since.at.Time()
	l.HeldIsMinimum = isMinimum
	l.start.source = since.source
	l.start.hasSource = true
	if since.source == defaultTTL {
		l.EstimatedSince = l.HeldSince
	}
}

// firstSeen is when this run first saw the tracked holder.
func (tr *Track) firstSeen() evidence.Moment { return tr.start[firstPoll] }
