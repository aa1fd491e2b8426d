package record

import (
	"errors"
	"slices"

	"dlock/inspect"
)

// errScanned ends a scan that has gone far enough.
var errScanned = errors.New("scanned far enough")

// FindChange is [Recording.FindEvent] without renewals. The index has no event kinds, so it reads the lines.
func (r *Recording) FindChange(n, step int) int {
	if step > 0 {
		return r.change(n+1, r.Len(), true)
	}
	// Lines can only be read forwards, from a key frame on.
	for n > 0 {
		from := max(0, r.find(n, -1, func(e *entry) bool { return e.key }))
		if found := r.change(from, n, false); found >= 0 {
			return found
		}
		n = from
	}
	return -1
}

// change is the first or the last snapshot from n to below end that has an event which
// is no renewal. It is -1 if there is none, or if the file cannot be read.
func (r *Recording) change(n, end int, first bool) int {
	found := -1
	if n >= end {
		return found
	}
	err := r.Scan(n, func(f *Frame) error {
		if slices.ContainsFunc(f.Events, func(e inspect.Event) bool { return e.Kind != inspect.Renewed }) {
			found = n
		}
		n++
		if n == end || first && found >= 0 {
			return errScanned
		}
		return nil
	})
	if !errors.Is(err, errScanned) {
		return -1
	}
	return found
}

// ToChange is [Player.ToEvent] without renewals. It returns when it has read the lines on the way;
// the player is not held up meanwhile.
func (p *Player) ToChange(step int) bool {
	at, found := p.nearest(p.Position().Moment, step, (*Recording).FindChange)
	p.change(func() { p.stopAt(at, found) })
	return found
}
