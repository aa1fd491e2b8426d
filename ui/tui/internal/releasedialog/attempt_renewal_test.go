package releasedialog

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect"
	"dlock/inspect/store"
)

func TestARenewalOfAUniqueValueNeedsASecondConfirmation(t *testing.T) {
	for _, seenByRead := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			m := &modelRedis{hold: modelHold{id: 1, value: "57:5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", end: time.Now().Add(time.Minute)}}
			g := &guardRun{t: t, redis: m, in: inspect.Open([]store.Server{m}, inspect.Config{})}
			d, e := newRelease("", g.read().Locks, nil, time.Now())
			d.onRead(e.ID, g.read(), nil, time.Now())
			d.seen = true
			for _, wantEnded := range []bool{false, true} {
				time.Sleep(time.Until(arm(d, time.Now())))
				m.with(func() { m.hold.end = m.hold.end.Add(time.Minute) })
				if seenByRead {
					d.onRead(d.read(time.Now()).ID, g.read(), nil, time.Now())
				}
				for _, s := range d.press(time.Now()).Send {
					d.onResult(s.ID, g.in.Execute(t.Context(), s.Plan, false), nil, time.Now())
				}
				if ended := len(m.ended) > 0; ended != wantEnded || !ended && !strings.Contains(string(d.single().caution()), "renewed or reacquired") {
					t.Fatalf("seen by a read %v: ended %v, step %d, %s", seenByRead, ended, d.step, d.note)
				}
			}
		})
	}
}
