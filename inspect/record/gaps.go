package record

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/timeorder"
)

// Break is a gap in a recording, from the last snapshot before it to the first after it. Damaged
// says that the file has unreadable lines for that time.
type Break struct {
	From, To time.Time
	Damaged  bool
}

// course follows the snapshots to find discontinuities: breaks between two snapshots that
// no events cover: another run begins, or lines are lost.
type course struct {
	starts  map[int64]bool // the times of the snapshots that follow a header
	last    time.Time
	seq     uint64
	pause   time.Duration // the longest normal interval between two snapshots
	damaged bool          // lines were unreadable since the last snapshot
}

func (r *Recording) starts() map[int64]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	starts := make(map[int64]bool)
	for _, p := range r.files {
		for _, run := range p.spans {
			starts[run.from] = true
		}
	}
	return starts
}

// stale reports whether a frame only repeats the last snapshot, in place of a damaged line.
func (c *course) stale(f *Frame) bool {
	c.damaged = c.damaged || f.damaged || f.gap
	return f.damaged
}

func (c *course) pass(f *Frame) {
	c.last = f.At
	c.damaged = false
	c.seq = f.state.seq
	c.pause = 3*f.state.interval + time.Second
}

func (c *course) seam(f *Frame) bool {
	// A run also writes a header when its file is full, but then continues its sequence numbers.
	newRun := c.starts[f.state.at] && (f.state.seq <= c.seq || f.At.Sub(c.last) > c.pause)
	wentBack := f.At.Before(c.last) || f.state.seq < c.seq
	return newRun || c.damaged || wentBack
}

// Breaks returns a function that is given each frame of one [Recording.Scan], and reports whether a
// break ends with that frame.
func (r *Recording) Breaks() func(*Frame) (Break, bool) {
	c := course{starts: r.starts()}
	var seen time.Time
	return func(f *Frame) (Break, bool) {
		first := seen.IsZero()
		if !first && c.stale(f) {
			return Break{}, false
		}
		b := Break{From: seen, To: f.At, Damaged: c.damaged}
		broken := !first && c.seam(f) && f.At.After(seen)
		seen = timeorder.Later(seen, f.At)
		c.pass(f)
		return b, broken
	}
}

// seam reports whether there is a discontinuity before a frame, and ends what cannot be followed
// across it.
func (m *summing) seam(f *Frame) bool {
	c := &m.course
	s := m.out
	if !c.seam(f) {
		return false
	}
	if f.At.After(s.To) {
		s.Breaks = append(s.Breaks, Break{From: s.To, To: f.At, Damaged: c.damaged})
	}

	for key, h := range m.open {
		h.To = c.last
		m.carried[key] = h
	}
	for _, q := range m.queues {
		q.Cut = true
	}
	m.addOutages(m.periods.EndOutages(c.last), true)

	clear(m.open)
	m.early = 0
	return true
}

// pending reports whether a node has not replied yet, as when a run begins.
func (f *Frame) pending() bool {
	return slices.ContainsFunc(f.Target().Nodes, func(n inspect.NodeStatus) bool {
		return n.State == inspect.NodePending
	})
}
