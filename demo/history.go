package demo

import (
	"slices"
	"sync"
	"time"
)

// Waited is a finished wait of a worker, whether or not it got the lock.
type Waited struct {
	Worker, Resource string
	From, To         time.Time
}

// Renewal is a successful renewal of a worker's lock by its watchdog.
type Renewal struct {
	Worker, Resource string
	At               time.Time
}

// HealedFault is a fault that lasted, and is over.
type HealedFault struct {
	ActiveFault
	Until time.Time
}

// history has what happened beside the visits in the last [insideWindow], each list in the
// order of its ends. It is safe for concurrent use.
type history struct {
	mu       sync.Mutex
	waits    []Waited
	renewals []Renewal
	healed   []HealedFault
}

// recent drops what ended before the window, and all but the newest entries.
func recent[T any](all []T, end func(T) time.Time) []T {
	all = all[max(0, len(all)-visits):]
	for len(all) > 0 && time.Since(end(all[0])) > insideWindow {
		all = all[1:]
	}
	return all
}

func (h *history) addWait(w Waited) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.waits = recent(append(h.waits, w), func(w Waited) time.Time { return w.To })
}

func (h *history) addRenewal(worker, resource string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.renewals = append(h.renewals, Renewal{worker, resource, time.Now()})
	h.renewals = recent(h.renewals, func(r Renewal) time.Time { return r.At })
}

// addHealed records the faults that were active before a change, and are not after it.
func (h *history) addHealed(before, after []ActiveFault) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, f := range before {
		if !slices.Contains(after, f) {
			h.healed = append(h.healed, HealedFault{f, time.Now()})
			h.healed = recent(h.healed, func(f HealedFault) time.Time { return f.Until })
		}
	}
}

// fill copies the history into a status.
func (h *history) fill(s *Status) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s.Waits = slices.Clone(h.waits)
	s.Renewals = slices.Clone(h.renewals)
	s.Healed = slices.Clone(h.healed)
}
