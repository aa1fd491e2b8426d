package ensemble

import (
	"sync"
	"time"

	"dlock/inspect/evidence"
)

// knownFor is the minimum time for which an unused name is remembered.
const knownFor = 10 * time.Minute

// knownNames are the names that a search has found or that were read as locks. Keys that remain
// under such a name do not keep it from being free. Under any other name they may be a lock of
// a format that dlock does not know.
type knownNames struct {
	mu            sync.Mutex
	recent, older map[string]bool
	rotated       time.Time
}

func (k *knownNames) add(names ...string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.recent == nil || time.Since(k.rotated) > knownFor {
		k.older = k.recent
		k.recent = make(map[string]bool)
		k.rotated = time.Now()
	}
	for _, name := range names {
		k.recent[name] = true
	}
}

func (k *knownNames) has(name string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.recent[name] || k.older[name]
}

// resolve turns the sample of unrecognised keys into that of a free or an unknown lock.
func (k *knownNames) resolve(name string, s evidence.Sample) evidence.Sample {
	known := s.Presence == evidence.Present || k.has(name)
	if known {
		k.add(name)
	}
	switch {
	case s.Presence != evidence.Absent || s.Reading == nil:
		return s
	case known:
		return evidence.Sample{}
	}
	unknown := Unknown(s.Reading.Err)
	unknown.Reading.Unrecognised = true
	return unknown
}
