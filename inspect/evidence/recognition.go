package evidence

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"dlock/inspect/dialect"
)

// Recognition is a decoded value without its holders: library, kind of lock and library behaviour. It is
// immutable, and shared by nearly all locks of a library.
type Recognition struct {
	dialect.Decoded // without its Holders
	Dialect         dialect.Dialect
	release         Releaser // replaces Dialect in stores other than Redis
	Listing         *Listing // everything that such a store has reported; may be nil
}

// Divided reports whether the lock may consist of several keys.
func (r *Recognition) Divided() bool {
	_, ok := r.Dialect.(dialect.Divided)
	return ok
}

// unrecognised is the recognition of what was not decoded.
var unrecognised = new(Recognition)

// recognitions caches the latest Recognition of each library and kind. It is read concurrently for every
// value and rarely changes, so the map is copied on write.
var recognitions struct {
	last atomic.Pointer[map[recognitionKey]*Recognition]
	mu   sync.Mutex // held by writers
}

type recognitionKey struct{ library, kind string }

// recognitionOf returns the shared Recognition for d. by is nil if the library format is unknown.
func recognitionOf(d dialect.Decoded, by dialect.Dialect) *Recognition {
	d.Holders = nil
	key := recognitionKey{d.Library, d.Kind}
	known := recognitions.last.Load()
	if known != nil {
		if last := (*known)[key]; last != nil && last.Dialect == by && last.Equal(d) {
			return last
		}
	}

	d.Candidates = slices.Clone(d.Candidates)
	one := &Recognition{Decoded: d, Dialect: by}

	recognitions.mu.Lock()
	defer recognitions.mu.Unlock()
	next := make(map[recognitionKey]*Recognition)
	known = recognitions.last.Load()
	if known != nil {
		maps.Copy(next, *known)
	}
	next[key] = one
	recognitions.last.Store(&next)
	return one
}
