package poll

import (
	"time"

	"dlock/inspect/store"
)

const (
	// initialKeysPerPoll is how many keys of the rotation a poll reads until the cost of reading a key has been
	// measured.
	initialKeysPerPoll = 500
	// minKeysPerPoll is the least number of keys of the rotation that a poll reads, however slow the server.
	minKeysPerPoll = 100
)

// keysPerPoll returns how many keys of the rotation a server can be queried for in one poll. In server time, these
// reads may cost half of the budget minus the cost of reading the visible locks. In elapsed time, they may take a
// quarter of the interval.
func (m *member) keysPerPoll(interval time.Duration, budget float64) int {
	p := m.pace
	if p.rotated == 0 || p.wall == 0 {
		return initialKeysPerPoll
	}
	share := time.Duration(float64(interval)*budget/2) - time.Duration(p.keys)*p.visible
	return max(minKeysPerPoll, int(min(share/p.rotated, interval/4/p.wall)))
}

// keyFloor is the least server time charged for a key. That time is estimated as the round trip minus the network's
// latency, which can come out too low.
const keyFloor = time.Microsecond

// pace is the measured cost of reading one key on a server.
type pace struct {
	wall    time.Duration // elapsed time for a key that is read in rotation
	rotated time.Duration // server time for such a key
	visible time.Duration // server time for a key that every poll reads
	keys    int           // how many keys every poll reads
}

// learn updates the pace from what a poll has spent on the keys that every poll reads (keys), and on the keys of the
// rotation (rotated). A slow machine or network can only inflate the measured server time, so the estimate falls at
// once and rises gradually.
func (p *pace) learn(keys, rotated store.Spending) {
	least := func(old *time.Duration, s store.Spending) {
		if s.Keys == 0 {
			return
		}
		one := max(keyFloor, s.Server/time.Duration(s.Keys))
		if *old > 0 {
			one = min(one, *old+*old/32+1)
		}
		*old = one
	}
	least(&p.visible, keys)
	least(&p.rotated, rotated)
	p.keys = keys.Keys
	if rotated.Keys > 0 {
		p.wall = max(1, (p.wall+rotated.Wall/time.Duration(rotated.Keys))/2)
	}
}
