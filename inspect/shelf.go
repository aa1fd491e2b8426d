package inspect

// shelf has memory for things that are all forgotten at once, so that the next ones
// need no new memory. A nil shelf has none: what is taken from it lasts.
type shelf[T any] struct {
	items []T
	used  int
}

// shelfLeast is for how many things a shelf has room at first.
const shelfLeast = 256

// take returns some zero values side by side.
func (s *shelf[T]) take(n int) []T {
	if s == nil {
		return make([]T, n)
	}
	if s.used+n > len(s.items) {
		// What was taken before stays where it is.
		s.items, s.used = make([]T, max(2*len(s.items), n, shelfLeast)), 0
	}
	out := s.items[s.used : s.used+n : s.used+n]
	s.used += n
	clear(out)
	return out
}

// one returns a zero value.
func (s *shelf[T]) one() *T {
	if s == nil {
		return new(T)
	}
	return &s.take(1)[0]
}

// reset takes back all that was taken.
func (s *shelf[T]) reset() {
	if s != nil {
		s.used = 0
	}
}

// keyRoom has the memory for what a table knows of keys. Its zero value takes memory
// that lasts.
type keyRoom struct {
	known   *shelf[knownKey]
	samples *shelf[sample]
	tracks  *shelf[track]
}

func newKeyRoom() keyRoom {
	return keyRoom{new(shelf[knownKey]), new(shelf[sample]), new(shelf[track])}
}

func (r keyRoom) reset() {
	r.known.reset()
	r.samples.reset()
	r.tracks.reset()
}

// lockRoom has the memory for locks that are judged. Its zero value takes memory that lasts.
type lockRoom struct {
	locks  *shelf[Lock]
	copies *shelf[Copy]
	owners *shelf[Owner]
	nodes  *shelf[nodeTrack]
}

// newLockRoom makes a room for locks that are all forgotten at once.
func newLockRoom() lockRoom {
	return lockRoom{new(shelf[Lock]), new(shelf[Copy]), new(shelf[Owner]), new(shelf[nodeTrack])}
}

// reset takes back the memory of all locks.
func (r lockRoom) reset() {
	r.locks.reset()
	r.copies.reset()
	r.owners.reset()
	r.nodes.reset()
}
