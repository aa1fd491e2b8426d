package who

import (
	"context"
	"maps"
	"slices"
	"time"

	"dlock/inspect/trace"
)

// expiryAge is how long an expiry is taken from the trace before it is read again.
const expiryAge = 10 * time.Second

// knownExpiries saves reading the TTL of a quiet lock after each sample. While samples leave no gap, they
// show each command that could change it.
type knownExpiries struct {
	// tracedSince is when the samples without a gap began, by the server's clock.
	tracedSince time.Time
	lastRead    map[string]trace.Reading
	// confirmed has the readings of the present evaluation that agree with what the Watch has polled.
	confirmed map[string]trace.Reading
}

// quietExpiries is [server.expiries] for keys that no client has used lately.
func (s *server) quietExpiries(ctx context.Context, keys []string) map[string]trace.Reading {
	readings := make(map[string]trace.Reading)
	kept := make(map[string]trace.Reading)
	var unknown []string
	for _, key := range keys {
		if reading, ok := s.tracedExpiry(key); ok {
			readings[key] = reading
			kept[key] = s.lastRead[key]
		} else {
			unknown = append(unknown, key)
		}
	}

	fresh := s.expiries(ctx, unknown)
	maps.Copy(readings, fresh)
	maps.Copy(kept, fresh)
	s.lastRead = kept
	s.confirmed = make(map[string]trace.Reading)
	return readings
}

// tracedExpiry returns a key's last reading as of the end of the last sample, if the samples show that it still holds.
func (s *server) tracedExpiry(key string) (reading trace.Reading, ok bool) {
	reading, ok = s.lastRead[key]
	elapsed := s.sampled.Sub(reading.From)
	isTraced := s.next != nil && !s.tracedSince.IsZero() && reading.From.After(s.tracedSince)
	if !ok || !isTraced || reading.Free {
		return reading, false
	}
	if elapsed < 0 || elapsed > expiryAge || !s.replayed[key].Last.Before(reading.From) {
		return reading, false
	}

	reading.From = s.sampled
	reading.To = reading.To.Add(elapsed)
	if reading.TTL < 0 {
		return reading, true
	}
	reading.TTL -= elapsed
	return reading, reading.TTL > 2*sampleTime // an expiry is no command
}

// remainingExpiries is [server.expiries], but does not read again what this evaluation has confirmed.
func (s *server) remainingExpiries(ctx context.Context, keys []string) map[string]trace.Reading {
	isConfirmed := func(key string) bool {
		_, ok := s.confirmed[key]
		return ok
	}
	readings := s.expiries(ctx, slices.DeleteFunc(slices.Clone(keys), isConfirmed))
	for _, key := range keys {
		if isConfirmed(key) {
			readings[key] = s.confirmed[key]
		}
	}
	s.confirmed = nil
	return readings
}
