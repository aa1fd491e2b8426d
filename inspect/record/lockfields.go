package record

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// lockField is a member of a recorded lock that is written when it has changed and needs no
// other part of the codec. docs/internals/recording-format.md lists the keys.
type lockField struct {
	key string
	// same reports whether old, the lock as a reader has it, needs no update.
	same  func(e *encoder, l, old *inspect.Lock) bool
	write func(e *encoder, o *line, l, old *inspect.Lock)
	read  func(s *state, in *scanner, l *inspect.Lock)
}

// lockFields are written in this order. A new key must differ from those in
// [state.lockMember] and [state.copyMember]; older readers skip it.
var lockFields = []lockField{
	field("r", asText, func(l *inspect.Lock) *string { return &l.Resource }),
	field("s", asString[inspect.State](asWord), func(l *inspect.Lock) *inspect.State { return &l.State }),
	field("g", asFlags, func(l *inspect.Lock) *[]inspect.Flag { return &l.Flags }),
	field("cs", asCompanions, func(l *inspect.Lock) *[]inspect.Companion { return &l.Companions }),
	field("to", asStoreDetails, func(l *inspect.Lock) **inspect.Told { return &l.Told }),
	field("F", asDuration, func(l *inspect.Lock) *time.Duration { return &l.FullTTL }),
	field("hs", asTime, func(l *inspect.Lock) *time.Time { return &l.HeldSince }),
	field("hm", asBool, func(l *inspect.Lock) *bool { return &l.HeldIsMinimum }),
	{
		key:   "rn",
		same:  func(_ *encoder, l, old *inspect.Lock) bool { return l.Renewals == old.Renewals },
		write: func(_ *encoder, o *line, l, _ *inspect.Lock) { o.int(int64(l.Renewals)) },
		read: func(s *state, in *scanner, l *inspect.Lock) {
			l.Renewals = in.int()
			l.LastRenewal = s.impliedRenewal(l.Renewals)
		},
	},
	{
		key: "lr",
		same: func(e *encoder, l, old *inspect.Lock) bool {
			if l.Renewals != old.Renewals {
				return sameTime(l.LastRenewal, e.st.impliedRenewal(l.Renewals))
			}
			return sameTime(l.LastRenewal, old.LastRenewal)
		},
		write: func(e *encoder, o *line, l, _ *inspect.Lock) { e.when(o, l.LastRenewal) },
		read:  func(s *state, in *scanner, l *inspect.Lock) { l.LastRenewal = s.when(in) },
	},
	field("rp", asAverage, func(l *inspect.Lock) *time.Duration { return &l.RenewalPeriod }),
	field("fe", asMaybe(asInt64), func(l *inspect.Lock) *inspect.Maybe[int64] { return &l.Fence }),
	field("wt", asMaybe(asInt), func(l *inspect.Lock) *inspect.Maybe[int] { return &l.Waiters }),
	field("wl", waiterFields.list(), func(l *inspect.Lock) *[]dialect.Waiter { return &l.WaiterList }),
	field("wp", asBool, func(l *inspect.Lock) *bool { return &l.WaitersAreProcesses }),
	field("mu", asBool, func(l *inspect.Lock) *bool { return &l.Muted }),
	field("of", asBool, func(l *inspect.Lock) *bool { return &l.OnlyFound }),
	field("fi", asList(asFinding), func(l *inspect.Lock) *[]inspect.Finding { return &l.Findings }),
	field("st", asStats, func(l *inspect.Lock) **inspect.Stats { return &l.Stats }),
	field("ga", asTime, func(l *inspect.Lock) *time.Time { return &l.GoneAt }),
	field("es", asTime, func(l *inspect.Lock) *time.Time { return &l.EstimatedSince }),
	field("rf", asInt, func(l *inspect.Lock) *int { return &l.Refused }),
	field("ro", asBool, func(l *inspect.Lock) *bool { return &l.RefusedAtOnce }),
	{
		key:   "cu",
		same:  func(_ *encoder, l, old *inspect.Lock) bool { return l.CountsUp() == old.CountsUp() },
		write: func(_ *encoder, o *line, l, _ *inspect.Lock) { o.bool(l.CountsUp()) },
		read:  func(_ *state, in *scanner, l *inspect.Lock) { l.SetCountsUp(in.bool()) },
	},
	{key: "sd", same: sameStated, write: writeStated, read: readStated},
	field("hd", traceResultFields.optional(), func(l *inspect.Lock) **inspect.TraceResult { return &l.TraceResult }),
	{key: "tr", same: sameTraced, write: writeTraced, read: readTraced},
}

// impliedRenewal is the time of the last renewal on a line that has a new count and no "lr".
func (s *state) impliedRenewal(renewals int) time.Time {
	if renewals == 0 {
		return time.Time{}
	}
	return s.time(s.at)
}

// writeFields writes the members of [lockFields] that have changed.
func (e *encoder) writeFields(o *line, l, old *inspect.Lock) {
	for i := range lockFields {
		if f := &lockFields[i]; !f.same(e, l, old) {
			f.write(e, o.key(f.key), l, old)
		}
	}
}

// readField reads a member of [lockFields], and skips one that a later version has added.
func (s *state) readField(in *scanner, l *inspect.Lock, key string) {
	for i := range lockFields {
		if f := &lockFields[i]; f.key == key {
			f.read(s, in, l)
			return
		}
	}
	in.skip()
}

// codec compares, writes and reads values of one type.
type codec[T any] struct {
	same  func(a, b T) bool
	write func(e *encoder, o *line, v T)
	read  func(s *state, in *scanner) T
}

// field makes the row for a field that depends on no other.
func field[T any](key string, c codec[T], of func(*inspect.Lock) *T) lockField {
	return lockField{
		key:   key,
		same:  func(_ *encoder, l, old *inspect.Lock) bool { return c.same(*of(l), *of(old)) },
		write: func(e *encoder, o *line, l, _ *inspect.Lock) { c.write(e, o, *of(l)) },
		read:  func(s *state, in *scanner, l *inspect.Lock) { *of(l) = c.read(s, in) },
	}
}

func equal[T comparable](a, b T) bool { return a == b }

var (
	asBool = codec[bool]{
		same:  equal[bool],
		write: func(_ *encoder, o *line, v bool) { o.bool(v) },
		read:  func(_ *state, in *scanner) bool { return in.bool() },
	}
	asInt = codec[int]{
		same:  equal[int],
		write: func(_ *encoder, o *line, n int) { o.int(int64(n)) },
		read:  func(_ *state, in *scanner) int { return in.int() },
	}
	asInt64 = codec[int64]{
		same:  equal[int64],
		write: func(_ *encoder, o *line, n int64) { o.int(n) },
		read:  func(_ *state, in *scanner) int64 { return in.int64() },
	}
	asTime     = codec[time.Time]{same: sameTime, write: (*encoder).when, read: (*state).when}
	asDuration = via(asInt64, time.Duration.Milliseconds, func(n int64) time.Duration {
		return time.Duration(n) * time.Millisecond
	})
	// asAverage is for a duration that varies a little on each line, which is not worth recording.
	asAverage = codec[time.Duration]{
		same:  func(a, b time.Duration) bool { return (a-b).Abs() <= jitter && (a == 0) == (b == 0) },
		write: asDuration.write,
		read:  asDuration.read,
	}
	asFinding = codec[inspect.Finding]{same: equal[inspect.Finding], write: (*encoder).finding, read: (*state).finding}
	asText    = codec[string]{
		same:  equal[string],
		write: func(_ *encoder, o *line, s string) { o.text(s) },
		read:  func(_ *state, in *scanner) string { return in.text() },
	}
	asWord   = codec[string]{same: equal[string], write: (*encoder).word, read: (*state).word}
	asMicros = via(asInt64, time.Duration.Microseconds, func(n int64) time.Duration {
		return time.Duration(n) * time.Microsecond
	})
	asBit = via(asInt64, bit, func(n int64) bool { return n != 0 })
	// asStats writes zeros for nil.
	asStats = via(statsFields.optional(),
		func(st *inspect.Stats) *inspect.Stats { return cmp.Or(st, &statsFields.zero) },
		func(st *inspect.Stats) *inspect.Stats {
			if st == nil || *st == statsFields.zero {
				return nil
			}
			return st
		})
	asMaybeDuration = asMaybe(asDuration)
	asTexts         = asList(asText)
	asWords         = asList(asWord)
	asFlags         = asList(asString[inspect.Flag](asWord))
	asAsked         = asList(codec[asked]{same: equal[asked], write: (*encoder).askedAt, read: (*state).askedAt})
	asNodeFindings  = nodeFindingFields.list()
	asOwners        = ownerFields.list()
	asCompanions    = companionFields.list()
)

// asMaybe writes null for a value that is not known.
func asMaybe[T any](c codec[T]) codec[inspect.Maybe[T]] {
	return codec[inspect.Maybe[T]]{
		same: func(a, b inspect.Maybe[T]) bool { return a.Known == b.Known && (!a.Known || c.same(a.Value, b.Value)) },
		write: func(e *encoder, o *line, m inspect.Maybe[T]) {
			if !m.Known {
				o.null()
				return
			}
			c.write(e, o, m.Value)
		},
		read: func(s *state, in *scanner) inspect.Maybe[T] {
			if in.null() {
				return inspect.Maybe[T]{}
			}
			return inspect.Known(c.read(s, in))
		},
	}
}

func asList[T any](c codec[T]) codec[[]T] {
	return codec[[]T]{
		same: func(a, b []T) bool { return slices.EqualFunc(a, b, c.same) },
		write: func(e *encoder, o *line, list []T) {
			o.open('[')
			for _, v := range list {
				c.write(e, o, v)
			}
			o.close(']')
		},
		read: func(s *state, in *scanner) (list []T) {
			in.list(func(int) { list = append(list, c.read(s, in)) })
			return list
		},
	}
}

// via derives a codec from that of another type, with a conversion in each direction.
func via[T, U any](c codec[U], to func(T) U, from func(U) T) codec[T] {
	return codec[T]{
		same:  func(a, b T) bool { return c.same(to(a), to(b)) },
		write: func(e *encoder, o *line, v T) { c.write(e, o, to(v)) },
		read:  func(s *state, in *scanner) T { return from(c.read(s, in)) },
	}
}

func asString[T ~string](c codec[string]) codec[T] {
	return via(c, func(v T) string { return string(v) }, func(s string) T { return T(s) })
}

func asNumber[T ~uint8 | ~uint32]() codec[T] {
	return via(asInt64, func(v T) int64 { return int64(v) }, func(n int64) T { return T(n) })
}

func bit(set bool) int64 {
	if set {
		return 1
	}
	return 0
}

func (e *encoder) finding(o *line, f inspect.Finding) { findingFields.write(e, o, &f) }

// finding restores the facts that recordings of 0.21.0 and earlier have only in the text.
func (s *state) finding(in *scanner) (f inspect.Finding) {
	findingFields.read(s, in, &f)
	return f.Recovered(s.time(s.at))
}
