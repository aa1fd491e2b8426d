package demo

import (
	"math/bits"
	"slices"
	"sync"
	"time"

	"dlock/demo/store"
)

// ModeTally is what has happened in one mode of one scenario, over all the time
// that it was on. Counts that a mode cannot have are 0.
type ModeTally struct {
	Scenario string
	Mode     Mode
	// Weather is that of the [Scenario], "" if the mode ran without those faults.
	Weather string
	// Ran is for how long the mode has been on.
	Ran time.Duration
	// Visits counts how often a worker got in, whatever came of it.
	Visits uint64
	// Operations counts finished visits, with something done or not, such as
	// a buyer who found the shelf empty; Writes those that wrote.
	Operations, Writes uint64
	// WaitP50 and WaitP99 are how long workers waited from asking until they
	// were inside, within an eighth; WaitMax is the longest wait. A wait that
	// did not lead inside counts with what it has lasted.
	WaitP50, WaitP99, WaitMax time.Duration
	// Unserved counts the waits that are on, or were when the mode ended.
	Unserved uint64
	// Standstill is for how long workers waited while none worked, in
	// stretches of half a second or more.
	Standstill time.Duration
	// Ticks counts the jobs that were due, in a scenario with a clock; Missed
	// those that the store knows nothing of.
	Ticks, Missed uint64
	// Deadlocks counts the circles of workers that waited for each other.
	Deadlocks uint64
	// Needed is how many operations a second the flash sale asks for, 0 in
	// scenarios that have nothing to do with the sale.
	Needed int
	// Shortfall says in a few words what work was left undone, "" if none.
	// It breaks no promise. Why is its cause, "" if that is not known.
	Shortfall, Why string
	// Contended counts the waits that found somebody inside.
	Contended uint64
	// DoubleEntries counts the Visits in which a worker entered a resource that
	// another was still inside; Violations are those in which both held locks
	// that were valid at that moment. The first includes a holder that has
	// been told that its lock is lost and has not left yet, and one that was
	// stopped past its lease.
	DoubleEntries, Violations uint64
	// Refused counts writes that the store refused for their fencing token,
	// Conflicts those that it refused for their version.
	Refused, Conflicts uint64
	// Losses counts locks lost while held, NoQuorum how often the nodes were
	// asked and too few answered, GaveUp visits that did not get their second lock, Stuck
	// locks left behind that nothing will ever end.
	Losses, NoQuorum, GaveUp, Stuck uint64
	// Died and Stalled count the workers that died inside or stood still there.
	Died, Stalled uint64
	// Failed counts visits that ended with another error of the store.
	Failed uint64
	// TurnedAway counts buyers who found the queue full.
	TurnedAway uint64
	// Store is what the database says about all of it. It is at most a
	// second old, and final after [Demo.Finish].
	Store store.Audit
	// Sale is the worst flash sale, and of equals the latest.
	Sale Sale
	// Voided names the faults that have happened in this mode and that it
	// does not cover: what it promises is off from the first of them.
	Voided []string
	// Broken says in a sentence each what was promised and did not hold.
	// It must be empty.
	Broken []string
}

// tally counts for one mode of one scenario. It is safe for concurrent use by way of
// count.
type tally struct {
	mode ModeInfo
	// minRate is the ops/s below which the mode is too slow for its scenario, 0 if there is none.
	minRate int

	mu sync.Mutex
	// ModeTally has what is counted directly. Its Ran is that of rounds that are over.
	ModeTally
	on                           *round // nil while the mode is not on
	progress                     progress
	circle                       Circle // the last deadlock
	outage, slowNode             string // see recordOutage
	refusal                      string // why the nodes last gave no quorum
	broken                       uint64 // violations before anything was voided
	past, audit                  books  // of rounds that are over, of the present one
	voidedExclusion, voidedStore []string
	worstSales                   worstSales
}

func (t *tally) count(add func(*tally)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	add(t)
}

// summary is the tally as it stands.
func (t *tally) summary() ModeTally {
	t.mu.Lock()
	defer t.mu.Unlock()
	s, m, books := t.ModeTally, t.mode, t.past.add(t.audit)
	s.Store, s.Ticks, s.Missed, s.Voided = books.Audit, books.ticks, books.missed, slices.Clone(t.voidedExclusion)
	for _, v := range t.voidedStore {
		if !slices.Contains(s.Voided, v) {
			s.Voided = append(s.Voided, v)
		}
	}
	var now time.Time
	if t.on != nil {
		now = t.on.now()
		s.Ran += now.Sub(t.on.started)
	}
	t.progress.fill(&s, now)
	s.Shortfall, s.Why = t.shortfall(s)
	if m.PromisesExclusion && t.broken > 0 {
		s.Broken = append(s.Broken, string(m.Mode)+" guarantees mutual exclusion, but two workers held valid locks at once")
	}
	if m.PromisesStore && len(t.voidedStore) == 0 && s.Store.Damaged() {
		s.Broken = append(s.Broken, string(m.Mode)+" guarantees that no update is lost, but the database has lost updates")
	}
	return s
}

// histogram counts durations in classes an eighth apart.
type histogram struct {
	classes [64 * 8]uint64
	total   uint64
}

func (h *histogram) add(d time.Duration) {
	h.classes[classOf(d)]++
	h.total++
}

// classOf numbers the class of a duration: its highest bit, and the three bits
// after it.
func classOf(d time.Duration) int {
	v := uint64(max(d, 1))
	top := bits.Len64(v) - 1
	if top < 3 {
		return int(v)
	}
	return top*8 + int(v>>(top-3)&7)
}

// least is the smallest duration of a class.
func least(class int) time.Duration {
	top, rest := class/8, class%8
	if top < 3 {
		return time.Duration(rest)
	}
	return time.Duration(uint64(8+rest) << (top - 3))
}

// quantile returns what a share q of the durations does not exceed, 0 if there
// are none.
func (h *histogram) quantile(q float64) time.Duration {
	want := uint64(q * float64(h.total))
	var seen uint64
	for i, n := range h.classes {
		if seen += n; n > 0 && seen > want {
			return least(i)
		}
	}
	return 0
}
