package tui

import (
	"time"

	"dlock/ui/internal/playback"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// Recording is a source that shows the past: besides the snapshots it has a
// player, which decides what moment they are of. All methods are safe for
// concurrent use and return at once; what they lead to comes as a snapshot.
//
// Over a recording nothing can be released, whatever Config says.
type Recording interface {
	Source
	// Position tells where the player stands.
	Position() playback.Position
	// Play goes on, or begins again at the start when the end is reached;
	// Pause stands still. Follow shows the newest snapshot and what comes, until
	// anything else is asked for.
	Play()
	Pause()
	Follow()
	// Step moves by so many snapshots, back for a negative number.
	Step(n int)
	// Speed sets how fast time goes by; the player bounds it.
	Speed(factor float64)
	// JumpTo moves to a moment, or to the nearer end for one outside.
	JumpTo(at time.Time)
	// ToEvent and ToFinding move to the nearest snapshot that has a new event
	// or a new finding, later for 1 and earlier for -1, and report whether
	// there is one. ToChange is ToEvent without renewals.
	ToEvent(step int) bool
	ToChange(step int) bool
	ToFinding(step int) bool
}

// recordingReason is why nothing can be released over a recording.
const recordingReason = "this is a recording"

// speeds are the steps of + and -.
var speeds = []float64{0.25, 0.5, 1, 2, 5, 10, 30, 60}

// momentNow is the moment of the recording at a time of the clock: since it
// was asked the player has moved on.
func (a *App) momentNow() time.Time {
	p := a.position
	if !p.Playing {
		return p.Moment
	}
	at := p.Moment.Add(time.Duration(float64(a.now.Sub(a.positionAt)) * p.Speed))
	if at.After(p.To) {
		return p.To
	}
	return at
}

// changeSpeed turns to the next speed in steps.
func (a *App) changeSpeed(faster bool) cmd {
	next := neighbour(speeds, a.position.Speed, faster)
	if next == a.position.Speed {
		return a.tell("playback speed " + screen.SpeedText(next) + " (limit reached)")
	}
	a.position.Speed = next // for a key that comes before the answer
	return a.backend.steer(func(r Recording) text.Safe { r.Speed(next); return "playback speed " + screen.SpeedText(next) })
}

// steers is a key that tells the player something.
func steers(tell func(Recording)) func(*App) cmd {
	return func(a *App) cmd { return a.backend.steer(func(r Recording) text.Safe { tell(r); return "" }) }
}

// seeks is a key that has the player look for something, and says so if there is none.
func seeks(find func(Recording, int) bool, step int, none text.Safe) func(*App) cmd {
	return func(a *App) cmd {
		return a.backend.steer(func(r Recording) text.Safe { return fn.OnlyIf(!find(r, step), none) })
	}
}

// seeksEvent is a key that looks for an event. It passes over renewals while they are hidden.
func seeksEvent(step int, none text.Safe) func(*App) cmd {
	return func(a *App) cmd {
		if a.events.Renewals {
			return seeks(Recording.ToEvent, step, none)(a)
		}
		return seeks(Recording.ToChange, step, none)(a)
	}
}

func (a *App) togglePlay() cmd {
	if a.position.Playing {
		return steers(Recording.Pause)(a)
	}
	return steers(Recording.Play)(a)
}
