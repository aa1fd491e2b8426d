package poll

import (
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// survival determines up to when a server has kept its writes through a restart or failover. A server loses its
// newest writes first. So a surviving write proves that all earlier ones have survived, and nothing about later ones.
type survival struct {
	// resumed is when the new server was first queried, zero if there was no outage. Earlier samples are
	// those of the old one.
	resumed time.Time
	before  evidence.Facts // the old server's last facts
	// newest is the latest time after which a surviving lock is known to have been written.
	newest   time.Time
	survivor bool // some lock has survived
}

// compare checks by a key's last two samples whether it has survived the outage. Only an unchanged expiry shows that
// no client has written the key again.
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

// keptThrough is the time up to which the server with these facts has all writes, zero if that is unknown.
func (s *survival) keptThrough(f *evidence.Facts) time.Time {
	old := &s.before
	// A promoted replica has its own append-only file, whose size shows nothing about its lag.
	restarted := f.Restarted.After(old.At) && !f.Promoted
	aofKeptSize := old.AOFSize.Known && f.AOFSize.Known && f.AOFSize.Value >= old.AOFSize.Value
	aofLoaded := restarted && s.survivor && aofKeptSize
	wasItsReplica := old.Role == "replica" && old.ReplID != "" && old.ReplID == f.ReplID
	if aofLoaded || wasItsReplica {
		return s.resumed
	}
	// A poll reads the replication offset last, but its locks are dated slightly later, when they are classified.
	read := old.At.Add(MinInterval)
	if hasReplicated(f, old) && read.After(s.newest) {
		return read
	}
	return s.newest
}

// hasReplicated reports whether a server has all writes that the old one had when its facts were read.
func hasReplicated(f, old *evidence.Facts) bool {
	if old.ReplID == "" || !old.ReplOffset.Known {
		return false
	}
	// An endpoint can lead to the replica before its promotion.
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
