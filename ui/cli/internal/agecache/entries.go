package agecache

import (
	"encoding/binary"
	"iter"
	"math/bits"
	"math/rand/v2"
)

// entry holds the times of one hold, in milliseconds since 1970.
type entry struct {
	since int64 // nothing has shown another hold since then
	last  int64 // the last look
	ends  int64 // 0 for never
	sure  int64 // each look has shown the same hold since then
	used  int64 // the last use of the key that was no look of ours, 0 if not known
}

// entries is a map of holds in less than half the room. A plain map of all that may be
// remembered would be a fifth of the memory that a list of a million locks takes, and its
// cache misses a tenth of the CPU time.
type entries struct {
	// slots has each hold at the first free index from where its hash points. A quarter at least is free.
	slots  []slot
	used   int
	seed   uint64
	packed []byte // the times of each hold, as short differences
	origin int64
}

type slot struct {
	low, high uint32 // of the hash; halves need no padding
	place     uint32 // in packed; 0 for a free slot
}

func (s slot) hash() holdHash { return holdHash(s.high)<<32 | holdHash(s.low) }

func (all *entries) len() int { return all.used }

// find returns the slot of a hold, or the free one where it belongs.
func (all *entries) find(h holdHash) *slot {
	// Seeded, since a file in the order of the slots would fill a smaller table from one end.
	i, _ := bits.Mul64(uint64(h)*all.seed, uint64(len(all.slots)))
	for all.slots[i].place != 0 && all.slots[i].hash() != h {
		if i++; i == uint64(len(all.slots)) {
			i = 0
		}
	}
	return &all.slots[i]
}

func (all *entries) get(h holdHash) (s entry, ok bool) {
	if all.used == 0 {
		return s, false
	}
	place := all.find(h).place
	if place != 0 {
		s, _ = all.unpack(place)
	}
	return s, place != 0
}

// reserve makes room for so many holds in all.
func (all *entries) reserve(holds int) {
	const usualSize = 16
	if 4*holds <= 3*len(all.slots) {
		return
	}
	if all.packed == nil {
		all.packed = make([]byte, 1, 1+holds*usualSize)
	}
	old := all.slots
	all.slots, all.seed = make([]slot, 2*holds), rand.Uint64()|1
	for _, s := range old {
		if s.place != 0 {
			*all.find(s.hash()) = s
		}
	}
}

func (all *entries) put(h holdHash, s entry) {
	if all.used == 0 {
		all.origin = s.last
	}
	b := make([]byte, 0, 5*binary.MaxVarintLen64)
	for _, n := range [...]int64{s.last - all.origin, s.since - s.last, s.ends - s.last, s.sure - s.since, s.used - s.since} {
		b = binary.AppendVarint(b, n)
	}
	all.reserve(all.used + 1)
	at := all.find(h)
	if at.place == 0 {
		all.used++
	} else if _, size := all.unpack(at.place); len(b) <= size {
		copy(all.packed[at.place:], b)
		return
	}
	*at = slot{uint32(h), uint32(h >> 32), uint32(len(all.packed))}
	all.packed = append(all.packed, b...)
}

func (all *entries) unpack(place uint32) (s entry, size int) {
	next := func() int64 {
		n, took := binary.Varint(all.packed[int(place)+size:])
		size += took
		return n
	}
	s.last = next() + all.origin
	s.since = next() + s.last
	s.ends = next() + s.last
	s.sure = next() + s.since
	s.used = next() + s.since
	return s, size
}

func (all *entries) each() iter.Seq2[holdHash, entry] {
	return func(yield func(holdHash, entry) bool) {
		for _, at := range all.slots {
			if at.place == 0 {
				continue
			}
			if s, _ := all.unpack(at.place); !yield(at.hash(), s) {
				return
			}
		}
	}
}
