package tui

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/ui/internal/playback"
	"dlock/ui/tui/internal/screen"
)

// fakeRecording is a player that is only told about.
type fakeRecording struct {
	*fakeSource
	pos  playback.Position
	did  []string
	more bool
}

func (r *fakeRecording) Position() playback.Position { return r.pos }
func (r *fakeRecording) Play()                       { r.did, r.pos.Playing = append(r.did, "play"), true }
func (r *fakeRecording) Pause()                      { r.did, r.pos.Playing = append(r.did, "pause"), false }
func (r *fakeRecording) Follow() {
	r.did, r.pos.Playing, r.pos.Following, r.pos.Moment = append(r.did, "follow"), true, true, r.pos.To
}
func (r *fakeRecording) Step(n int) {
	r.did = append(r.did, "step")
	r.pos.Moment = r.pos.Moment.Add(time.Duration(n) * time.Second)
}
func (r *fakeRecording) Speed(f float64)    { r.did, r.pos.Speed = append(r.did, "speed"), f }
func (r *fakeRecording) JumpTo(t time.Time) { r.did, r.pos.Moment = append(r.did, "jump"), t }
func (r *fakeRecording) ToEvent(step int) bool {
	r.did = append(r.did, fmt.Sprintf("event %+d", step))
	return r.more
}
func (r *fakeRecording) ToChange(step int) bool { return r.ToEvent(step) }
func (r *fakeRecording) ToFinding(step int) bool {
	r.did = append(r.did, fmt.Sprintf("finding %+d", step))
	return r.more
}

// replayed is a screen over a recording of the incident, an hour and more ago.
func replayed(t testing.TB) (*testScreen, *fakeRecording) {
	rec := &fakeRecording{fakeSource: &fakeSource{snap: incident()}, pos: playback.Position{Moment: t0, From: t0.Add(-time.Hour), To: t0.Add(time.Hour), Speed: 1}}
	s := newScreen(t, 120, 36, plain, Config{})
	w := s.app.backend
	w.source, w.recording = rec, rec
	later := t0.Add(26 * time.Hour)
	s.now = later
	s.app = newApp(Config{Title: "incident.jsonl"}, s.app.styles, w, later)
	s.run(s.app.Init())
	s.resize(120, 36)
	s.load(incident())
	s.tick()
	return s, rec
}

func TestReplayShowsItsMoment(t *testing.T) {
	s, rec := replayed(t)
	s.mustShow("REPLAY", "Mar 14 12:04:31", "paused", "of Mar 14 11:04:31 to Mar 14 13:04:31", " 12s   ")
	s.mustNotShow(" LIVE", "STALE", "READ-ONLY")
	s.now = s.now.Add(time.Hour)
	s.tick()
	s.mustShow("12:04:31", " 12s   ") // it stands still
	s.press(" ")
	s.mustShow("x1")
	s.now = s.now.Add(4 * time.Second)
	s.app.at(s.now)
	s.mustShow("12:04:35", " 8s   ") // countdowns go with the recording
	s.press(" ", ".", ",", "}", "{", ")", "(", "+")
	if want := []string{"play", "pause", "step", "step", "event +1", "event -1", "finding +1", "finding -1", "speed"}; !slices.Equal(rec.did, want) {
		t.Fatalf("did %q, want %q", rec.did, want)
	}
	if rec.pos.Speed != 2 {
		t.Errorf("+ plays at %v", rec.pos.Speed)
	}
	s.press("-", "-")
	if rec.pos.Speed != 0.5 {
		t.Errorf("- plays at %v", rec.pos.Speed)
	}
	s.press("}")
	s.mustShow("no more events")
	s.press("(")
	s.mustShow("no earlier findings")
	rec.pos.To = s.now.Add(-2 * time.Second) // it is still being written
	s.press("F")
	s.mustShow(rec.pos.To.Format(time.Stamp), "following, 2s old")
}

// Nobody asks the nodes of a recording again, whatever key is pressed.
func TestReplayDoesNotPromiseToAskNodes(t *testing.T) {
	s, _ := replayed(t)
	someDown := incident()
	for _, snap := range []inspect.Snapshot{unreached(), someDown} {
		for i := range snap.Target.Nodes {
			snap.Target.Nodes[i].NextTry = t0.Add(3 * time.Second)
		}
		s.load(snap)
		for _, key := range []string{"1", "2", "3", "6"} {
			s.press(key)
			s.mustNotShow("r to retry now", "r to retry all", "retry in", "trying")
		}
	}
}

// What cannot be read, or was not looked at, is not passed off for what was then.
func TestReplaySaysHowOldItsDataIs(t *testing.T) {
	for _, width := range []int{80, 120} {
		s, rec := replayed(t)
		s.resize(width, 24)
		s.mustNotShow("STALE")
		rec.pos.Moment = incident().At.Add(time.Minute)
		s.press(".")
		s.mustShow("STALE", "data 1m0")
		rec.pos.Playing, rec.pos.Speed = true, 60
		s.press(".")
		s.mustNotShow("STALE")
	}
}

func TestReplayReleasesNothing(t *testing.T) {
	for _, keys := range [][]string{{"X"}, {"m", "X"}, {"enter", "X"}} {
		s, rec := replayed(t)
		s.press(keys...)
		s.mustShow("release is disabled: this is a recording")
		if s.app.asking() || len(rec.executed)+rec.dryRuns > 0 {
			t.Errorf("%q opens a dialog", keys)
		}
	}
	s, _ := replayed(t)
	s.typeLine("release owner")
	s.mustShow("release is disabled")
}

func TestReplayJumps(t *testing.T) {
	for typed, want := range map[string]time.Time{
		"12:30": t0.Truncate(time.Minute).Add(26 * time.Minute), "11:10:05": time.Date(2026, 3, 14, 11, 10, 5, 0, time.UTC),
		"+30s": t0.Add(30 * time.Second), "-2m": t0.Add(-2 * time.Minute), "2026-03-14T12:00:00Z": time.Date(2026, 3, 14, 12, 0, 0, 0, time.UTC),
	} {
		s, rec := replayed(t)
		s.typeLine("jump " + typed)
		if !rec.pos.Moment.Equal(want) {
			t.Errorf("%s leads to %v, want %v", typed, rec.pos.Moment, want)
		}
	}
	s, rec := replayed(t)
	s.typeLine("jump soon")
	s.mustShow("jump to a time (")
	s.typeLine("speed 61")
	s.mustShow("speed must be from x0.25 to x60")
	s.typeLine("speed 10")
	if rec.pos.Speed != 10 {
		t.Errorf("plays at %v", rec.pos.Speed)
	}
	s.typeLine("jump end")
	s.mustShow("end")
	for typed, want := range map[string]string{
		"start": "start (truncated)", "10:00": "data from Mar 14 09:04:31 to Mar 14 11:04:31 is no longer available", "20:00": "nothing was recorded after Mar 14 13:04:31",
	} {
		rec.pos.Began = rec.pos.From.Add(-2 * time.Hour)
		s.typeLine("jump " + typed)
		s.mustShow(want)
	}
	rec.pos.Began = time.Time{}
	s.typeLine("jump 10:00")
	s.mustShow("nothing was recorded before Mar 14 11:04:31")
	// Over midnight a time of day is that of the next day.
	night := playback.Position{From: time.Date(2026, 1, 1, 23, 0, 0, 0, time.UTC), To: time.Date(2026, 1, 2, 2, 0, 0, 0, time.UTC)}
	if at, ok := night.ParseMoment("01:00"); !ok || at.Day() != 2 {
		t.Errorf("01:00 is %v", at)
	}
	// Of several days it is the one that is looked at.
	days := playback.Position{From: time.Date(2026, 1, 1, 20, 0, 0, 0, time.UTC), To: time.Date(2026, 1, 5, 18, 0, 0, 0, time.UTC)}
	for _, c := range []struct{ moment, day int }{{1, 2}, {3, 3}, {5, 4}} {
		days.Moment = time.Date(2026, 1, c.moment, 0, 0, 0, 0, time.UTC)
		if c.moment == 1 {
			days.Moment = days.From
		}
		if at, ok := days.ParseMoment("19:07"); !ok || at.Day() != c.day || at.Hour() != 19 {
			t.Errorf("on day %d 19:07 is %v", c.moment, at)
		}
	}
}

// Whatever is pressed over a recording, the screen is whole and nothing is
// released.
func TestEveryKeyOverARecording(t *testing.T) {
	var keys []string
	for _, b := range newKeyMap(false, false, true) {
		if b.name != "save" {
			keys = append(keys, b.keys...)
		}
	}
	rapid.Check(t, func(rt *rapid.T) {
		s, rec := replayed(t)
		w, h := rapid.IntRange(screen.MinWidth, 180).Draw(rt, "w"), rapid.IntRange(screen.MinHeight, 60).Draw(rt, "h")
		s.resize(w, h)
		for range rapid.IntRange(1, 25).Draw(rt, "n") {
			s.press(rapid.SampledFrom(keys).Draw(rt, "key"))
			if s.app.asking() {
				rt.Fatal("a dialog is open")
			}
			checkScreen(rt, s.view(), w, h)
		}
		if len(rec.executed)+rec.dryRuns > 0 {
			rt.Fatal("something was released")
		}
	})
}
