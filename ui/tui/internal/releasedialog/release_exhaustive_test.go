package releasedialog

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/tuitest"
)

// step is one thing that can happen to an open dialog.
type dialogStep struct {
	name string
	do   func(d *releaseDialog, now time.Time) Effect
	// takes is how long it takes.
	takes time.Duration
}

func dialogKey(name string, takes time.Duration) dialogStep {
	return dialogStep{name, func(d *releaseDialog, now time.Time) Effect {
		k := draw.Key{Name: name, At: now}
		if len(name) == 1 {
			k.Typed = name
		}
		return d.onKey(k)
	}, takes}
}

func dialogRead(name string, s inspect.Snapshot, err error) dialogStep {
	return dialogStep{name, func(d *releaseDialog, now time.Time) Effect {
		d.onRead(d.pending, s, err, now)
		return Effect{}
	}, 0}
}

// TestReleaseExhaustively goes through every sequence of events up to a length,
// from the opening of the dialog and from right before enter, and holds
// each release that is sent against a record of its own: what the newest good
// read said, when it came, and what was typed since.
func TestReleaseExhaustively(t *testing.T) {
	const word = releaseWord
	alphabet := []dialogStep{
		{"the word", func(d *releaseDialog, now time.Time) Effect {
			for _, c := range word {
				d.onKey(draw.Key{Name: string(c), Typed: string(c), At: now})
			}
			return Effect{}
		}, quietCap},
		dialogKey("z", quiet), dialogKey("backspace", quiet), dialogKey("tab", quiet),
		dialogKey("enter", quiet), dialogKey("enter", 0), dialogKey("esc", quiet), dialogKey("ctrl+d", quiet),
		{"time passes", func(d *releaseDialog, now time.Time) Effect { return d.onTick(now) }, freshness + time.Second},
		{"the reread is due", func(d *releaseDialog, now time.Time) Effect { return d.onTick(now) }, reread},
		dialogRead("same owner", tuitest.Fresh(5, tuitest.HeldLock()), nil), dialogRead("other owner", tuitest.Fresh(5, tuitest.OtherOwner()), nil),
		dialogRead("two owners", tuitest.Fresh(5, tuitest.LockOf("lock:search:reindex", "hhoof", inspect.Split, time.Minute)), nil),
		dialogRead("gone", tuitest.Fresh(5), nil), dialogRead("no quorum", tuitest.Fresh(2, tuitest.HeldLock()), nil),
		dialogRead("failed", inspect.Snapshot{}, tuitest.ErrBoom),
		{"an answer", func(d *releaseDialog, now time.Time) Effect {
			return d.onResult(d.single().pending, inspect.Result{Outcome: inspect.OutReleased}, nil, now)
		}, 0},
	}
	ready := []int{10, 0} // read, typed: one enter away from sending
	explored, sent := 0, 0
	var explore func(d releaseDialog, now time.Time, changed bool, depth int, path []string)
	explore = func(d releaseDialog, now time.Time, changed bool, depth int, path []string) {
		if depth == 0 || d.step == releaseClosed {
			return
		}
		for _, s := range alphabet {
			next, at := d.Clone(), now.Add(s.takes)
			awaited := next.pending != 0 && (next.step == releaseReading || next.step == releaseConfirming || next.step == releaseChoosing)
			before := d
			e := s.do(&next, at)
			explored++
			seen := changed || awaited && before.step == releaseConfirming && (s.name == "other owner" || s.name == "two owners" || s.name == "gone")
			if e.Sends() && !e.DryRun {
				sent++
				switch {
				case changed:
					t.Fatalf("%q, %s: sent though the owner had changed meanwhile", path, s.name)
				case s.name != "enter":
					t.Fatalf("%q: %s sends", path, s.name)
				case before.typed != word:
					t.Fatalf("%q, %s: sent with %q typed", path, s.name, before.typed)
				case at.Sub(before.readAt) > freshness:
					t.Fatalf("%q, %s: sent on facts %v old", path, s.name, at.Sub(before.readAt))
				case at.Sub(before.began) < settle:
					t.Fatalf("%q, %s: sent %v after the first letter", path, s.name, at.Sub(before.began))
				case next.single().Plan.Token != tuitest.TokenA || next.single().Plan.ID.Key != "lock:search:reindex":
					t.Fatalf("%q, %s: sent for %q", path, s.name, next.single().Plan.Token)
				}
			}
			if next.single().stage == stageOvertaken && next.armed() {
				t.Fatalf("%q, %s: armed though it can never be again", path, s.name)
			}
			explore(next, at, seen, depth-1, append(path[:len(path):len(path)], s.name))
		}
	}
	depth := 4
	if testing.Short() {
		depth = 3
	}
	d, _ := newRelease("", tuitest.Refs(tuitest.HeldLock()), nil, tuitest.Now)
	d.seen = true // there is no screen
	explore(*d, tuitest.Now, false, depth, nil)
	now := tuitest.Now
	for _, i := range ready {
		now = now.Add(alphabet[i].takes)
		alphabet[i].do(d, now)
	}
	if !d.armed() {
		t.Fatal("the dialog is not ready")
	}
	explore(*d, now, false, depth, []string{"ready"})
	t.Logf("%d events, %d releases", explored, sent)
	if sent == 0 {
		t.Fatal("nothing was ever sent")
	}
}
