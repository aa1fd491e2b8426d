package poll

import (
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// survival determines up to when a server has kept its writes through a restart or failover. A server loses its
// newest writes first. So a surviving write proves that all earlier ones have survived, and nothing about later ones.
type survival struct {
	// resumed is when the new server was first queried, zero if there was no outage. Samples from before that time come
	// from the old server.
	resumed time.Time
	before  evidence.Facts // the old server's last facts
	// newest is the latest time at which one of the surviving locks was known not to exist yet. That lock was written
	// later, so all writes up to newest have survived.
	newest   time.Time
	survivor bool // some lock has survived
}

// compare checks whether a key has survived the outage, given a sample from before it and a sample from after it. An
// equal value is not enough to advance s.newest, since a client may have written the value again; the expiry must be
// unchanged too.
func (s *survival) compare(before, after *evidence.Sample) {
	spansOutage := before.Sent().Before(s.resumed) && !after.Sent().Before(s.resumed)
	if !spansOutage || before.Presence != evidence.Present {
		return
	}
	if before.Content() != evidence.Legible || !evidence.SameValue(*before, *after) {
		return
	}
	tokens := before.Reading.Tokens()
	unique := len(tokens) > 0 && !before.Reading.Repeats(tokens[0])
	unchanged := evidence.SameGrant(*before, *after) && (!before.Never || unique)
	s.survivor = s.survivor || unchanged || unique
	if unchanged && before.AbsentAt().After(s.newest) {
		s.newest = before.AbsentAt()
	}
}

// keptThrough returns a time such that all earlier writes have survived the outage, or zero if no such time is known. f
// are the server's facts after the outage.
func (s *survival) keptThrough(f *evidence.Facts) time.Time {
	old := &s.before
	// The size of the append-only file counts only if the same server has restarted. A promoted replica has a file of
	// its own, whose size does not show whether the replica had received all writes.
	restarted := f.Restarted.After(old.At) && !f.Promoted
	aofKeptSize := old.AOFSize.Known && f.AOFSize.Known && f.AOFSize.Value >= old.AOFSize.Value
	aofLoaded := restarted && s.survivor && aofKeptSize
	wasItsReplica := old.Role == "replica" && old.ReplID != "" && old.ReplID == f.ReplID
	if aofLoaded || wasItsReplica {
		return s.resumed
	}
	// A poll reads the replication offset after its keys, so a server that has reached that offset has all locks of
	// that poll. But those locks are dated by their classification, slightly later than old.At. Adding MinInterval
	// moves the result past that date, so that they count as kept.
	read := old.At.Add(MinInterval)
	if hasReplicated(f, old) && read.After(s.newest) {
		return read
	}
	return s.newest
}

// hasReplicated reports whether the server with the facts f has received all writes that the old primary had when the
// facts old were read.
func hasReplicated(f, old *evidence.Facts) bool {
	if old.ReplID == "" || !old.ReplOffset.Known {
		return false
	}
	// During a failover, the address may lead to the replica before the replica has been promoted.
	if f.Role == "replica" && f.ReplID == old.ReplID {
		return f.ReplOffset.Known && f.ReplOffset.Value >= old.ReplOffset.Value
	}
	return f.FormerReplID == old.ReplID && f.FormerReplEnd > old.ReplOffset.Value
}

// reportSurvivingWrites passes to package judge what a reply shows of the writes that a member kept through its
// last outage.
func (in *inspection) reportSurvivingWrites(m *member, answers []store.Question) {
	if m.survival.resumed.IsZero() {
		return
	}
	for n := range answers {
		m.survival.compare(&answers[n].Before, &answers[n].Sample)
	}
	in.history.Kept(m.status.Name, m.survival.keptThrough(&m.facts))
}
