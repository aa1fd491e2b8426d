package releasedialog

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/release"
)

func TestOnlyAnAgeThatTheUserHasTypedSelectsALockThatIsStatedToLastLonger(t *testing.T) {
	stated := func(s inspect.Statement) storedLock {
		l := oldLock
		l.adjust = func(l *inspect.Lock) { l.Stated = &s }
		return l
	}
	stored := map[string]storedLock{
		"lock:any":      stated(inspect.Statement{MaxHold: inspect.AnyLength}),
		"lock:leader":   stated(inspect.Statement{Leaders: inspect.Known(1), MaxHold: time.Second}),
		"lock:long":     stated(inspect.Statement{MaxHold: 2 * time.Hour}),
		"lock:short":    stated(inspect.Statement{MaxHold: time.Minute}),
		"lock:unstated": oldLock,
	}
	for sparesStated, want := range map[bool][]string{
		true: {"lock:short ", "lock:unstated "},
		false: {
			"lock:any stated with any length", "lock:leader stated as a leader", "lock:long stated with a limit of 2h",
			"lock:short ", "lock:unstated ",
		},
	} {
		r := newWatchRig(t, stored)
		c := release.Conditions{HeldFor: time.Minute, SparesStated: sparesStated}
		r.perform(r.OpenReleaseByAge("*", r.locks(), c, Setup{}, r.now))
		r.wait(2 * time.Minute)
		var listed []string
		for _, one := range r.release.asked() {
			listed = append(listed, one.id.Key+" "+string(one.statedMark()))
		}
		if !slices.Equal(listed, want) || len(listed)+r.release.leftOutOfList() != len(stored) {
			t.Errorf("spares %t: %q are listed, and %q", sparesStated, listed, r.release.leftOutLines())
		}
	}
}
