package record

import (
	"sync"
	"time"

	"dlock/inspect"
)

// This file encodes the user's statements, and what was seen of the stated leaders. The fields are built on first
// use. They have no words, since an earlier reader that skips them would lose count.

var statementFields = sync.OnceValue(func() *tuple[inspect.Statement] {
	return tupleOf(1,
		elementOf(asText, func(v *inspect.Statement) *string { return &v.Glob }),
		elementOf(via(asInt64, maxHoldToMillis, maxHoldOfMillis), func(v *inspect.Statement) *time.Duration { return &v.MaxHold }),
		elementOf(asMaybe(asInt), func(v *inspect.Statement) *inspect.Maybe[int] { return &v.Leaders }),
		elementOf(asText, func(v *inspect.Statement) *string { return &v.LeaderGlob }),
	)
})

var leaderFields = sync.OnceValue(func() *tuple[inspect.Leadership] {
	lapsed := tupleOf(1,
		elementOf(asText, func(v *inspect.LapsedLeader) *string { return &v.Key }),
		elementOf(asTime, func(v *inspect.LapsedLeader) *time.Time { return &v.Expiry }),
	)
	return tupleOf(1,
		elementOf(asText, func(v *inspect.Leadership) *string { return &v.Glob }),
		elementOf(asInt, func(v *inspect.Leadership) *int { return &v.Stated }),
		elementOf(asInt, func(v *inspect.Leadership) *int { return &v.Leading }),
		elementOf(asTime, func(v *inspect.Leadership) *time.Time { return &v.MissingSince }),
		elementOf(asBool, func(v *inspect.Leadership) *bool { return &v.MissingIsMinimum }),
		elementOf(asBool, func(v *inspect.Leadership) *bool { return &v.Unread }),
		elementOf(lapsed.list(), func(v *inspect.Leadership) *[]inspect.LapsedLeader { return &v.Lapsed }),
	)
})

const anyLengthMillis = -1

func maxHoldToMillis(d time.Duration) int64 {
	if d == inspect.AnyLength {
		return anyLengthMillis
	}
	return d.Milliseconds()
}

func maxHoldOfMillis(ms int64) time.Duration {
	if ms == anyLengthMillis {
		return inspect.AnyLength
	}
	return time.Duration(ms) * time.Millisecond
}

// stated writes the statements and the leaders of a snapshot, if they have changed.
func (e *encoder) stated(s *inspect.Snapshot) {
	statements := statementFields().list()
	if !statements.same(e.st.statements, s.Statements) {
		e.put("sm", func(o *line) { statements.write(e, o, s.Statements) })
	}
	leaders := leaderFields().list()
	if !leaders.same(e.st.leaders, s.Leaders) {
		e.put("ld", func(o *line) { leaders.write(e, o, s.Leaders) })
	}
}

func sameStated(_ *encoder, l, old *inspect.Lock) bool {
	if l.Stated == nil || old.Stated == nil {
		return l.Stated == old.Stated
	}
	return statementFields().same(l.Stated, old.Stated)
}

func writeStated(e *encoder, o *line, l, _ *inspect.Lock) {
	statementFields().optional().write(e, o, l.Stated)
}

func readStated(s *state, in *scanner, l *inspect.Lock) {
	l.Stated = statementFields().optional().read(s, in)
}
