package record

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

// This file records Lock.Traced. Most of its holds are those of the line before, and are written as their index there.

var tracedHoldFields = tupleOf(1,
	elementOf(asTime, func(v *inspect.TracedHold) *time.Time { return &v.Start }),
	elementOf(asTime, func(v *inspect.TracedHold) *time.Time { return &v.End }),
	elementOf(asString[trace.Ending](asText), func(v *inspect.TracedHold) *trace.Ending { return &v.Ending }),
	bitsOf(func(v *inspect.TracedHold) []*bool {
		return []*bool{&v.StartSeen, &v.Constant, &v.Unreleased, &v.ByDesign, &v.Forced}
	}),
	elementOf(asText, func(v *inspect.TracedHold) *string { return &v.Addr }),
	elementOf(asText, func(v *inspect.TracedHold) *string { return &v.TokenHash }),
	elementOf(asInt, func(v *inspect.TracedHold) *int { return &v.Refused }),
	elementOf(asTime, func(v *inspect.TracedHold) *time.Time { return &v.FirstRefused }),
	elementOf(asTime, func(v *inspect.TracedHold) *time.Time { return &v.LastRefused }),
	elementOf(asTime, func(v *inspect.TracedHold) *time.Time { return &v.LateRelease }),
)

var tracedWaitFields = tupleOf(1,
	elementOf(asText, func(v *inspect.TracedWait) *string { return &v.Addr }),
	elementOf(asTime, func(v *inspect.TracedWait) *time.Time { return &v.First }),
	elementOf(asTime, func(v *inspect.TracedWait) *time.Time { return &v.Last }),
	elementOf(asInt, func(v *inspect.TracedWait) *int { return &v.Count }),
)

var asTracedHolds, asTracedWaits = tracedHoldFields.list(), tracedWaitFields.list()

func sameTraced(_ *encoder, l, old *inspect.Lock) bool {
	a, b := l.Traced, old.Traced
	if a == nil || b == nil {
		return a == b
	}
	return a == b || asTracedHolds.same(a.Holds, b.Holds) && asTracedWaits.same(a.Waits, b.Waits)
}

func tracedHolds(l *inspect.Lock) []inspect.TracedHold {
	if l.Traced == nil {
		return nil
	}
	return l.Traced.Holds
}

func writeTraced(e *encoder, o *line, l, old *inspect.Lock) {
	o.open('[')
	defer o.close(']')
	if l.Traced == nil {
		return
	}

	o.open('[')
	for i := range l.Traced.Holds {
		h := &l.Traced.Holds[i]
		isSame := func(was inspect.TracedHold) bool { return tracedHoldFields.same(&was, h) }
		if at := slices.IndexFunc(tracedHolds(old), isSame); at >= 0 {
			o.int(int64(at))
		} else {
			tracedHoldFields.write(e, o, h)
		}
	}
	o.close(']')
	asTracedWaits.write(e, o, l.Traced.Waits)
}

func readTraced(s *state, in *scanner, l *inspect.Lock) {
	before := tracedHolds(l)
	t := new(inspect.Traced)
	readHold := func(int) {
		var h inspect.TracedHold
		if in.peek() == '[' {
			tracedHoldFields.read(s, in, &h)
		} else if at := in.index(len(before)); in.err == nil {
			h = before[at]
		}
		t.Holds = append(t.Holds, h)
	}

	l.Traced = nil
	in.list(func(n int) {
		l.Traced = t
		switch n {
		case 0:
			in.list(readHold)
		case 1:
			t.Waits = asTracedWaits.read(s, in)
		default:
			in.skip()
		}
	})
}
