package agecache

import (
	"encoding/binary"
	"iter"
)

// entry holds the times of one hold, in milliseconds since 1970.
type entry struct {
	since int64 // there is no evidence of another hold since then
	last  int64 // the last read
	ends  int64 // 0 for never
	// trip is the round trip of the read that has measured ends, which is early by up to that much.
	trip    int64
	certain int64 // the first read of the hold; every later one has confirmed it, and its expiry
	used    int64 // the key's last access by another client, 0 if unknown
	// watched is for how long after last a running watch will have written a newer entry.
	watched int64
	// renewed is the last renewal that a run has seen, and period the time between two. Each is 0 if unknown.
	renewed, period int64
	// young is [inspect.Lock.StartBound] at the last read, or 0.
	young int64
	// first is when a random token was first seen, whatever its renewals since then. It is 0 unless
	// [lastsThroughRenewals].
	first int64
	// key is a hash of the key alone for a random token without a TTL, and else 0.
	key int64
	// keptAccess is that of [evidence.OwnRead] for the last read, or 0.
	keptAccess int64
	// clock is the offset of the server's clock by which the field certain was last checked; see [packedOffset].
	clock int64
	// hung is [inspect.Lock.HungAt], or 0.
	hung int64
}

// entries maps holds to entries in less than half the memory of a plain map, which would be a fifth of what
// a list of a million locks takes.
type entries struct {
	places map[[8]byte]uint32 // a key of bytes needs no padding
	packed []byte             // the times of each hold, as short differences
	origin int64
	ofKey  map[int64]holdHash // the latest hold with each entry.key
}

func (h holdHash) bytes() (b [8]byte) {
	binary.LittleEndian.PutUint64(b[:], uint64(h))
	return b
}

func (all *entries) len() int { return len(all.places) }

func (all *entries) get(h holdHash) (s entry, ok bool) {
	place, ok := all.places[h.bytes()]
	if ok {
		s, _ = all.unpack(place)
	}
	return s, ok
}

// reserve makes room in an empty map for so many holds.
func (all *entries) reserve(holds int) {
	const usualSize = 16
	if all.places == nil {
		all.places = make(map[[8]byte]uint32, holds)
		all.packed = make([]byte, 0, holds*usualSize)
	}
}

func (all *entries) put(h holdHash, s entry) {
	if all.len() == 0 {
		all.reserve(0)
		all.origin = s.last
	}
	if s.key != 0 {
		all.index(h, s)
	}

	b := make([]byte, 0, 15*binary.MaxVarintLen64)
	for _, n := range [...]int64{
		s.last - all.origin, s.since - s.last, s.ends - s.last, s.certain - s.since,
		s.used - s.since, s.watched, s.renewed, s.period, s.young, s.first, s.key, s.keptAccess, s.clock, s.trip,
		s.hung,
	} {
		b = binary.AppendVarint(b, n)
	}

	if place, ok := all.places[h.bytes()]; ok {
		if _, size := all.unpack(place); len(b) <= size {
			copy(all.packed[place:], b)
			return
		}
	}
	all.places[h.bytes()] = uint32(len(all.packed))
	all.packed = append(all.packed, b...)
}

func (all *entries) index(h holdHash, s entry) {
	if all.ofKey == nil {
		all.ofKey = make(map[int64]holdHash)
	}
	other, _ := all.get(all.ofKey[s.key])
	if other.key != s.key || s.last >= other.last {
		all.ofKey[s.key] = h
	}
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
	s.certain = next() + s.since
	s.used = next() + s.since
	s.watched = next()
	s.renewed = next()
	s.period = next()
	s.young = next()
	s.first = next()
	s.key = next()
	s.keptAccess = next()
	s.clock = next()
	s.trip = next()
	s.hung = next()
	return s, size
}

func (all *entries) each() iter.Seq2[holdHash, entry] {
	return func(yield func(holdHash, entry) bool) {
		for h, place := range all.places {
			if s, _ := all.unpack(place); !yield(holdHash(binary.LittleEndian.Uint64(h[:])), s) {
				return
			}
		}
	}
}
