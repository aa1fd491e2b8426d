package who

import (
	"testing"
	"time"
)

// The machine has slept, and its wall clock was then set back by an hour.
func TestAServersOffsetIsByTheClockOfObservations(t *testing.T) {
	t.Parallel()
	const ahead = 3 * time.Second
	observed := time.Unix(1_700_000_000, 0)
	sampleAt := func(at time.Time) *sample {
		wall := at.Add(-time.Hour)
		return &sample{observed: at, opened: wall, closed: wall.Add(time.Second), planned: time.Second}
	}
	srv := NewSession(nil, nil, nil).newServer("n1", "n1", 0)

	withLines := sampleAt(observed)
	withLines.first = observed.Add(ahead)
	withLines.last = withLines.first
	srv.replaySample(withLines, true)
	if srv.offset != ahead {
		t.Errorf("the offset is %v, want %v", srv.offset, ahead)
	}

	later := observed.Add(time.Minute)
	start := srv.replaySample(sampleAt(later), true)
	if !start.Equal(later.Add(ahead)) {
		t.Errorf("an empty sample begins at %v, want %v", start, later.Add(ahead))
	}
}
