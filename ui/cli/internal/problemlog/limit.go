package problemlog

import (
	"context"
	"log/slog"
	"time"
)

const (
	linesPerMinute = 60
	// A problem that found no room gets its line later, if it lasts. Such lines leave half of the room for new problems.
	deferredPerMinute = linesPerMinute / 2
	// omittedEvery is the least time between two counts of the problems that found no room.
	omittedEvery = 30 * time.Second
)

// limiter writes the lines for which there is room.
type limiter struct {
	handler     slog.Handler
	minuteBegan time.Time
	written     int // in this minute
	// ends wait for room, or their problems would seem to last for good. Each has had a line, which bounds their number.
	ends []slog.Record

	omitted   int
	countedAt time.Time
}

// advance begins each poll.
func (m *limiter) advance(now time.Time) {
	if m.written == 0 || now.Sub(m.minuteBegan) >= time.Minute {
		m.minuteBegan = now
		m.written = 0
	}
	for len(m.ends) > 0 && m.hasRoomForDeferred() && m.write(m.ends[0]) {
		m.ends = m.ends[1:]
	}
}

func (m *limiter) hasRoomForDeferred() bool { return m.written < deferredPerMinute }

// admits reports whether a problem may have its line now, and otherwise defers it.
func (m *limiter) admits(isDeferred *bool) bool {
	if m.hasRoomForDeferred() || !*isDeferred && m.written < linesPerMinute {
		return true
	}
	m.omit(isDeferred)
	return false
}

// omit counts each problem once.
func (m *limiter) omit(isDeferred *bool) {
	if !*isDeferred {
		m.omitted++
	}
	*isDeferred = true
}

// writeStart reports whether the line was written, and otherwise defers its problem.
func (m *limiter) writeStart(now time.Time, fields []slog.Attr, isDeferred *bool) bool {
	if !m.write(newRecord(now, slog.LevelWarn, "problem", fields...)) {
		m.omit(isDeferred)
		return false
	}
	*isDeferred = false
	return true
}

func (m *limiter) writeEnd(now time.Time, fields []slog.Attr) {
	r := newRecord(now, slog.LevelInfo, "problem ended", fields...)
	if m.written >= linesPerMinute || !m.write(r) {
		m.ends = append(m.ends, r)
	}
}

// reportOmitted ends each poll.
func (m *limiter) reportOmitted(now time.Time) {
	if now.Sub(m.countedAt) >= omittedEvery {
		m.writeOmitted(now)
	}
}

func (m *limiter) writeOmitted(now time.Time) {
	if m.omitted == 0 {
		return
	}
	m.countedAt = now
	if m.write(newRecord(now, slog.LevelWarn, "more problems than can be logged", slog.Int("count", m.omitted))) {
		m.omitted = 0
	}
}

// write counts a line that fails too, so that a blocked stderr causes no more work than another.
func (m *limiter) write(r slog.Record) bool {
	m.written++
	return m.handler.Handle(context.Background(), r) == nil
}

// newRecord takes the time of the poll, since a line may be written later.
func newRecord(at time.Time, level slog.Level, message string, fields ...slog.Attr) slog.Record {
	r := slog.NewRecord(at, level, message, 0)
	r.AddAttrs(fields...)
	return r
}
