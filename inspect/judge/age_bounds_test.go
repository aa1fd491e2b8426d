package judge

import (
	"testing"
	"time"
)

// seenMemory has seen each hold since a time.
type seenMemory struct {
	fakeMemory
	seen time.Time
}

func (m *seenMemory) SeenSince(ID, string, Sighting) time.Time { return m.seen }

func TestOnlySightingsProveAnAge(t *testing.T) {
	now := time.Now()
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	saved := fakeMemory{own: ago(time.Hour), word: ago(time.Hour)}
	reported := saved
	reported.report = func() Report { return Report{Since: ago(2 * time.Hour), SinceIfRepeated: ago(2 * time.Hour)} }
	for name, c := range map[string]struct {
		memory        seenMemory
		idle          time.Duration
		shown, proven time.Duration
	}{
		"an idle time":             {idle: time.Hour + time.Second, shown: time.Hour},
		"a saved age":              {memory: seenMemory{fakeMemory: saved}, shown: time.Hour},
		"an earlier sighting":      {memory: seenMemory{saved, ago(time.Minute)}, shown: time.Hour, proven: time.Minute},
		"that, and another's word": {memory: seenMemory{reported, ago(time.Minute)}, shown: 2 * time.Hour, proven: time.Minute},
	} {
		s := newStage(t, 1, Rules{Memory: &c.memory})
		s.now = now
		l, _ := s.after(0, idleFor(c.idle, has(randomToken, time.Hour)))
		shown := now.Sub(l.LikelySince())
		proven := l.ProvenAge(now).AtLeast
		if shown != c.shown || proven != c.proven || l.SeenUnrenewedFor(now) != c.proven {
			t.Errorf("%s: %v is shown, and %v proven", name, shown, proven)
		}
	}
}
