package who

import (
	"testing"
	"time"

	"dlock/inspect/trace"
)

func TestAnExpiryIsTakenOnlyFromAGaplessTrace(t *testing.T) {
	at := func(seconds int) time.Time { return epoch.Add(time.Duration(seconds) * time.Second) }
	for name, c := range map[string]struct {
		change func(*server)
		known  bool
	}{
		"quiet":             {func(*server) {}, true},
		"used since":        {func(s *server) { s.replayed["k"] = trace.Lock{Last: at(2)} }, false},
		"a gap since":       {func(s *server) { s.tracedSince = at(2) }, false},
		"no sample running": {func(s *server) { s.next = nil }, false},
		"read long ago":     {func(s *server) { s.sampled = at(20) }, false},
		"about to expire":   {func(s *server) { s.lastRead["k"] = trace.Reading{From: at(1), To: at(1), TTL: 3 * time.Second} }, false},
	} {
		s := &server{next: new(sample), sampled: at(3), replayed: make(map[string]trace.Lock)}
		s.tracedSince, s.lastRead = at(0), map[string]trace.Reading{"k": {From: at(1), To: at(1), TTL: time.Minute}}
		c.change(s)
		if reading, known := s.tracedExpiry("k"); known != c.known || known && !expiryOf(reading).Equal(at(61)) {
			t.Errorf("%s: known %v, %+v", name, known, reading)
		}
	}
}
