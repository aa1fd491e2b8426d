package holds

import "time"

// The advice for a hold that is a problem although it is renewed is to stop its holder. The lock then expires
// without a release, which is the end of that problem and not the start of another. A holder that was only paused looks
// the same, until a trace sees it connected or acting again.

// hang is a hold that was a problem while its holder still renewed it on time.
type hang struct {
	tokenHash string
	// seen is when the hold was last seen running.
	seen time.Time
	// connectedAt is when a trace last found the holder connected. It is zero if the holder has disconnected since.
	connectedAt time.Time
}

// RecordHang takes a running hold that has been a problem while it was renewed on time.
func (l *Log) RecordHang(key, tokenHash string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.open(key)
	if k.hang == nil || k.hang.tokenHash != tokenHash {
		k.hang = &hang{tokenHash: tokenHash}
	}
	k.hang.seen = now
}

// DropHang withdraws [Log.RecordHang], since the problem has ended or something else may have stopped the renewals.
// The hang of an earlier holder stays, or its expiry would become an alarm afterwards.
func (l *Log) DropHang(key, tokenHash string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.find(key)
	if k != nil && k.hang != nil && k.hang.tokenHash == tokenHash {
		k.hang = nil
	}
}

// RecordHolderConnection takes whether the server lists a connection of a traced holder.
func (l *Log) RecordHolderConnection(key, tokenHash string, isOpen bool, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.find(key)
	if k == nil || k.hang == nil || k.hang.tokenHash != tokenHash {
		return
	}
	k.hang.connectedAt = time.Time{}
	if isOpen {
		k.hang.connectedAt = now
	}
}

// EndsHang decides [Hold.EndsHang] for an observation that may not be in the log.
func (l *Log) EndsHang(key string, h Hold) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	h.Failover = l.failoverOfExpiry(key, &h)
	return l.endsHang(key, &h)
}

// endsHang needs the hold's Failover.
func (l *Log) endsHang(key string, h *Hold) bool {
	if h.Ending != Expired || h.Failover != NoFailover || !h.LateRelease.IsZero() {
		return false
	}
	k := l.find(key)
	if k == nil || k.hang == nil || k.hang.tokenHash != h.TokenHash {
		return false
	}
	// A token that looks unique may still be one process's for all of its holds.
	beganLater := h.Start.After(k.hang.seen) && (h.Constant || h.StartSeen || h.New)
	endedEarlier := h.End.Before(k.hang.seen.Add(-PollDelay))
	isStillConnected := h.End.Sub(k.hang.connectedAt) < ContentionLasts
	return !beganLater && !endedEarlier && !isStillConnected
}
