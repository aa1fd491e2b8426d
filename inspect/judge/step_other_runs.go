package judge

import (
	"time"

	"dlock/inspect/evidence"
)

// Memory is what other runs of dlock have seen, on this machine or on an exporter's. Several goroutines call it at
// a time. Times are by this process's clock, and zero if they are unknown.
//
// The methods about a hold are called for a holder that predates the first poll. In stores other than Redis, its token
// is [Lock.HoldName]. The same token may belong to another hold, which shows in the expiry and in used, the key's
// last access.
type Memory interface {
	// Since returns when an earlier run first saw a hold. own applies to a random token, and word to any other
	// value.
	Since(id ID, token string, ends evidence.Expiry, used time.Time) (own, word time.Time)
	// SeenSince is the part of Since that rests on no idle time, and that a new read confirms.
	SeenSince(id ID, token string, read Sighting) time.Time
	// UsedBefore is called for a hold that Since knows. If the key's last access was dlock's own read, it returns
	// the last access by another client.
	UsedBefore(id ID, token string, used time.Time) time.Time
	// RenewedBefore is called for a Redis hold that Since knows. It returns the last renewal that follows from what
	// earlier runs saw, and the renewal period or 0.
	RenewedBefore(id ID, token string, ends evidence.Expiry) (last time.Time, period time.Duration)
	// YoungSince returns the [Lock.StartBound] that an earlier run had for a token. It is called for Redis locks
	// that have no TTL or have a statement.
	YoungSince(id ID, token string) time.Time
	// HungAt returns the [Lock.HungAt] that an earlier run had for a token in Redis, if that is recent.
	HungAt(id ID, token string) time.Time
	// Reported returns what another machine has seen of a hold. That counts in each verdict, but not in [Lock.ProvenAge].
	Reported(id ID, token string, ends evidence.Expiry, used time.Time) Report

	// Groups returns the statistics of other runs. It is called once for each Look, Get, Stream and Watch.
	Groups() Groups
	// Leaders returns the [Snapshot.Leaders] of another run. They count until this one has seen the leader.
	// It is called for each snapshot, and for each lock of a stated leader.
	Leaders() []Leadership
}

// NoMemory is a [Memory] that knows nothing. One that knows only some things embeds it.
type NoMemory struct{}

// Since implements [Memory].
func (NoMemory) Since(ID, string, evidence.Expiry, time.Time) (own, word time.Time) { return own, word }

// SeenSince implements [Memory].
func (NoMemory) SeenSince(ID, string, Sighting) time.Time { return time.Time{} }

// UsedBefore implements [Memory].
func (NoMemory) UsedBefore(ID, string, time.Time) time.Time { return time.Time{} }

// RenewedBefore implements [Memory].
func (NoMemory) RenewedBefore(ID, string, evidence.Expiry) (last time.Time, period time.Duration) {
	return last, 0
}

// YoungSince implements [Memory].
func (NoMemory) YoungSince(ID, string) time.Time { return time.Time{} }

// HungAt implements [Memory].
func (NoMemory) HungAt(ID, string) time.Time { return time.Time{} }

// Reported implements [Memory].
func (NoMemory) Reported(ID, string, evidence.Expiry, time.Time) Report { return Report{} }

// Groups implements [Memory].
func (NoMemory) Groups() Groups { return nil }

// Leaders implements [Memory].
func (NoMemory) Leaders() []Leadership { return nil }

// MemoryOrNone returns m, or [NoMemory] if that is nil.
func MemoryOrNone(m Memory) Memory {
	if m == nil {
		return NoMemory{}
	}
	return m
}

// Sighting is what one read shows of whether a hold is still the one that an earlier run has seen.
type Sighting struct {
	Expiry evidence.Expiry
	// Trip is the round trip of the read, and so by how much Expiry may be early.
	Trip time.Duration
	// Used is the last access according to the idle time, or zero.
	Used time.Time
	// Repeats says that the next holder may write the same value.
	Repeats bool
}

// LongestTrip is [Sighting.Trip] for the copies of a lock.
func (l *Lock) LongestTrip() (trip time.Duration) {
	for i := range l.Copies {
		if l.Copies[i].Answer == AnswerHeld {
			trip = max(trip, l.Copies[i].RTT)
		}
	}
	return trip
}

func (c *Case) sighting(token string, used time.Time) Sighting {
	read := Sighting{Expiry: c.verdict.Expiry, Used: used, Repeats: c.track.lastRead.Repeats(token)}
	for _, b := range c.ballots {
		if b.Answers && b.present() {
			read.Trip = max(read.Trip, b.Sample.Received().Sub(b.Sample.Sent()))
		}
	}
	return read
}
