package judge

// Shelf has memory for things that are all forgotten at once, so that the next ones
// need no new memory. A nil shelf has none: what is taken from it lasts.
type Shelf[T any] struct {
	blocks [][]T
	next   int // the first block that nothing was taken from
	free   []T // the rest of the one before
}

// shelfBlock is by how many things a shelf grows.
const shelfBlock = 256

// Take returns some zero values side by side.
func (s *Shelf[T]) Take(n int) []T {
	if s == nil {
		return make([]T, n)
	}
	for ; len(s.free) < n; s.next++ {
		if s.next == len(s.blocks) {
			s.blocks = append(s.blocks, make([]T, max(n, shelfBlock)))
		}
		s.free = s.blocks[s.next]
	}
	out := s.free[:n:n]
	s.free = s.free[n:]
	clear(out)
	return out
}

// One returns a zero value.
func (s *Shelf[T]) One() *T {
	if s == nil {
		return new(T)
	}
	return &s.Take(1)[0]
}

// Reset takes back all that was taken.
func (s *Shelf[T]) Reset() {
	if s != nil {
		s.next, s.free = 0, nil
	}
}

// Room has the memory for locks that are judged. Its zero value takes memory that lasts.
type Room struct {
	locks  *Shelf[Lock]
	copies *Shelf[Copy]
	owners *Shelf[Owner]
	nodes  *Shelf[nodeTrack]
}

// NewRoom makes a room for locks that are all forgotten at once.
func NewRoom() Room {
	return Room{new(Shelf[Lock]), new(Shelf[Copy]), new(Shelf[Owner]), new(Shelf[nodeTrack])}
}

// Reset takes back the memory of all locks.
func (r Room) Reset() {
	r.locks.Reset()
	r.copies.Reset()
	r.owners.Reset()
	r.nodes.Reset()
}
