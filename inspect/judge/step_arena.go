package judge

import "slices"

// Shelf is an arena allocator: Reset frees all its values at once for reuse. A nil Shelf allocates on the heap.
type Shelf[T any] struct {
	blocks [][]T
	next   int // the first unused block
	free   []T // the unused rest of the block before
}

// arenaBlock is the number of values by which a [Shelf] grows.
const arenaBlock = 256

// Take allocates a slice of n zero values.
func (s *Shelf[T]) Take(n int) []T {
	if s == nil {
		return make([]T, n)
	}
	for ; len(s.free) < n; s.next++ {
		if s.next == len(s.blocks) {
			s.blocks = append(s.blocks, make([]T, max(n, arenaBlock)))
		}
		s.free = s.blocks[s.next]
	}
	out := s.free[:n:n]
	s.free = s.free[n:]
	clear(out)
	return out
}

// One allocates a zero value.
func (s *Shelf[T]) One() *T {
	if s == nil {
		return new(T)
	}
	return &s.Take(1)[0]
}

// Reset makes all memory available again, which invalidates the values allocated so far.
func (s *Shelf[T]) Reset() {
	if s != nil {
		s.next = 0
		s.free = nil
	}
}

// Room has the arenas for classified locks. Its zero value allocates on the heap.
type Room struct {
	locks  *Shelf[Lock]
	copies *Shelf[Copy]
	owners *Shelf[Owner]
	nodes  *Shelf[nodeTrack]
}

// NewRoom returns arenas for locks that are all discarded at once.
func NewRoom() Room {
	return Room{new(Shelf[Lock]), new(Shelf[Copy]), new(Shelf[Owner]), new(Shelf[nodeTrack])}
}

// Reset invalidates all locks allocated so far, and reuses their memory.
func (r Room) Reset() {
	r.locks.Reset()
	r.copies.Reset()
	r.owners.Reset()
	r.nodes.Reset()
}

// Clone returns a copy that stays valid when the lock's [Room] is reset, as that of a Stream is after each batch.
func (l *Lock) Clone() *Lock {
	out := *l
	out.Copies = slices.Clone(l.Copies)
	out.Owners = slices.Clone(l.Owners)
	return &out
}
