package store

import (
	"hash/maphash"
	"sync"
)

// NameSet is a set of key names that stores only 64-bit hashes. Among a million names, a collision has
// a probability below 1 in 10^7. A scan looks up every name, which is several times slower in a map.
type NameSet struct {
	mu   sync.Mutex
	seed maphash.Seed
	// slots is a hash table with linear probing. At least half of the slots are free, which is 0.
	slots []uint64
	used  int

	hashes []uint64 // a reused buffer for one page of names
}

// minSlots is the initial size of the table, a power of two.
const minSlots = 1024

// NewNameSet returns an empty set.
func NewNameSet() *NameSet {
	return &NameSet{seed: maphash.MakeSeed(), slots: make([]uint64, minSlots)}
}

// Add inserts a name, and reports whether it was new.
func (o *NameSet) Add(name string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.put(o.hashOf(name))
}

// Missing filters names in place to those that are not in the set.
func (o *NameSet) Missing(names []string) []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.hash(names)
	out := names[:0]
	for n, h := range o.hashes {
		if o.slots[o.find(h)] != h {
			out = append(out, names[n])
		}
	}
	return out
}

// Sift inserts names while the set has fewer than most, and filters them in place to the new ones.
// full means that the limit stopped it.
func (o *NameSet) Sift(names []string, most int) (fresh []string, full bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.hash(names)
	fresh = names[:0]
	for n, h := range o.hashes {
		if o.used >= most {
			return fresh, true
		}
		if o.put(h) {
			fresh = append(fresh, names[n])
		}
	}
	return fresh, false
}

func (o *NameSet) put(h uint64) bool {
	at := o.find(h)
	if o.slots[at] == h {
		return false
	}
	o.slots[at] = h
	o.used++
	if 2*o.used > len(o.slots) {
		before := o.slots
		o.slots = make([]uint64, 2*len(before))
		for _, h := range before {
			if h != 0 {
				o.slots[o.find(h)] = h
			}
		}
	}
	return true
}

// Has reports whether the name is in the set.
func (o *NameSet) Has(name string) bool {
	h := o.hashOf(name)
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.slots[o.find(h)] == h
}

// find returns the slot that has the hash, or the one where it belongs.
func (o *NameSet) find(h uint64) uint64 {
	last := uint64(len(o.slots) - 1)
	at := h & last
	for o.slots[at] != h && o.slots[at] != 0 {
		at = (at + 1) & last
	}
	return at
}

// hash hashes all names before any lookup, so that the processor can overlap the cache misses.
func (o *NameSet) hash(names []string) {
	o.hashes = o.hashes[:0]
	for _, name := range names {
		o.hashes = append(o.hashes, o.hashOf(name))
	}
}

func (o *NameSet) hashOf(name string) uint64 { return max(1, maphash.String(o.seed, name)) }

// Len counts the names.
func (o *NameSet) Len() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.used
}

// Reset empties the set and keeps its memory.
func (o *NameSet) Reset() {
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.slots)
	o.used = 0
}
