package store

import (
	"hash/maphash"
	"sync"
)

// NameSet is a set of names that has a hash of each: that two of a million names share
// one, and the second is taken for the first, has a probability of 1 to 10^7. It is
// asked about each name that a scan finds, which a map of this size makes several
// times as slow.
type NameSet struct {
	mu   sync.Mutex
	seed maphash.Seed
	// slots has each hash at the first free place from where its low bits point. Half
	// of them at least are free, and 0.
	slots []uint64
	used  int

	hashes []uint64 // room for those of a page
}

// slotsLeast is for how many slots there is room at first, a power of two.
const slotsLeast = 1024

// NewNameSet makes an empty set.
func NewNameSet() *NameSet {
	return &NameSet{seed: maphash.MakeSeed(), slots: make([]uint64, slotsLeast)}
}

// Add reports whether the name was not in the set.
func (o *NameSet) Add(name string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.put(o.hashOf(name))
}

// Missing keeps those names in the list that are not in the set.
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

// Sift adds names to the set as long as it has fewer than most, and keeps those in the
// list that were not there. full says that some may be missing for want of room.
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
	if o.used++; 2*o.used > len(o.slots) {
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

// hash works out the hashes of several names. All at once, since each of their slots is
// somewhere else in a large memory, for which the processor can then wait for several at
// a time.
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

// Reset takes all names out of the set and keeps its room.
func (o *NameSet) Reset() {
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.slots)
	o.used = 0
}
