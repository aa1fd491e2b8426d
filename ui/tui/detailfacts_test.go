package tui

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestDetailFoldsTheScriptAway(t *testing.T) {
	t.Parallel()
	s := newScreen(t, 120, 100, plain, Config{})
	s.load(onNodes(1, plainLock("lock:orders:42", "h", time.Minute)))
	s.press("enter")
	s.mustShow("EVAL (script) 1 lock:orders:42", plainToken)
	s.mustNotShow("redis.call", "KEYS[1]")
}

func TestTheDialogAndThePanelAgreeWhetherAHolderIsAlive(t *testing.T) {
	t.Parallel()
	for want, renewals := range map[string]int{"unknown: no renewal observed yet; acquired 2s ago": 0, "renewed 1s ago": 3} {
		l := plainLock("lock:orders:42", "h", time.Minute)
		l.HeldSince, l.HeldIsMinimum, l.Renewals = ago(2*time.Second), false, renewals
		if renewals > 0 {
			l.LastRenewal = ago(time.Second)
		}
		want = want[:len(want)-len("1s ago")] // key presses advance the clock
		s := newScreen(t, 80, 24, plain, Config{})
		s.source.snap = onNodes(1, l)
		s.load(s.source.snap)
		s.press("down")
		if renewals > 0 {
			s.mustShow(want)
		} else {
			s.mustNotShow("unknown", "alive")
		}
		s.press("X")
		s.mustShow("to confirm:", want)
		s.mustNotShow("likely alive", "is alive", "valid for")
	}
}

func TestAgeOfASplitLockIsTheSameInRowAndDetail(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		heldSince   time.Time
		row, detail string
	}{{ago(47 * time.Second), " 47s", "for 47s"}, {time.Time{}, " 13s", "split for 13s"}} {
		l := lockOf("lock:pay", "hhoof", inspect.Split, time.Hour)
		l.HeldSince, l.History = c.heldSince, []inspect.Event{{At: ago(13 * time.Second), Kind: inspect.WentSplit, Token: tokenA}}
		s := newScreen(t, 200, 36, plain, Config{})
		s.load(onNodes(5, &l))
		s.mustShow("●  ●  ◆  ◆  ○   has 2   " + c.row)
		s.press("enter")
		s.mustShow(c.detail)
	}
}
