package record

import (
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/timeorder"
)

// clock is the playback position that the players of several recordings share.
type clock struct {
	players []*Player
	now     func() time.Time

	mu      sync.Mutex
	moment  time.Time // the position; while playing, as it was at the time since
	since   time.Time
	playing bool
	follows bool // plays the end, whatever moment and speed say
	speed   float64
}

// NewPlayers plays the recordings of several deployments by one clock: a command to one player
// moves them all, and a step or a search ends at the nearest snapshot of any.
func NewPlayers(all ...*Recording) []*Player {
	c := &clock{now: time.Now, speed: 1}
	for _, r := range all {
		c.players = append(c.players, &Player{clock: c, rec: r, kick: make(chan struct{}, 1)})
	}
	c.moment, _ = c.span()
	return append([]*Player(nil), c.players...)
}

// span is from the first snapshot of any recording to the last of any.
func (c *clock) span() (from, to time.Time) {
	for i, p := range c.players {
		first, last := p.rec.Span()
		if i == 0 || first.Before(from) {
			from = first
		}
		to = timeorder.Later(to, last)
	}
	return from, to
}

// finder is a search in a recording, such as [Recording.FindEvent].
type finder func(r *Recording, n, step int) int

func neighbour(r *Recording, n, step int) int {
	return r.find(n, step, func(*entry) bool { return true })
}

// nearest is the time of the closest snapshot that find returns in any recording; step is 1 or -1.
func (c *clock) nearest(target time.Time, step int, find finder) (at time.Time, found bool) {
	for _, p := range c.players {
		n := p.rec.Index(target)
		// The moment is that of another recording, so the snapshot that is shown counts too.
		if len(c.players) > 1 && p.rec.Time(n).Compare(target) == step {
			n -= step
		}
		n = find(p.rec, n, step)
		if n >= 0 && (!found || at.Compare(p.rec.Time(n)) == step) {
			at = p.rec.Time(n)
			found = true
		}
	}
	return at, found
}

// maxStartSkew is how far apart the first snapshots of one run's recordings may be.
const maxStartSkew = 2 * time.Second

// notYet is the index of a moment before a recording began.
const notYet = -1

// index is the number of the snapshot to show at a moment, or notYet.
func (p *Player) index(target time.Time) int {
	if len(p.players) > 1 && target.Before(p.rec.Time(0).Add(-maxStartSkew)) {
		return notYet
	}
	return p.rec.Index(target)
}

// snapshot is the n-th. Before the first, all nodes are pending.
func (p *Player) snapshot(n int) (inspect.Snapshot, error) {
	s, err := p.rec.At(max(0, n))
	if n != notYet {
		return s, err
	}
	blank := inspect.Snapshot{
		At:     s.At,
		Target: inspect.Target{Store: s.Target.Store, Topology: s.Target.Topology, Quorum: s.Target.Quorum},
	}
	for _, node := range s.Target.Nodes {
		blank.Target.Nodes = append(blank.Target.Nodes, inspect.NodeStatus{
			Name:  node.Name,
			Addr:  node.Addr,
			State: inspect.NodePending,
		})
	}
	return blank, err
}
