package lockcache

import (
	"iter"
	"math"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// Classes partitions the locks of the last snapshot into classes whose members count alike, so
// that totals need to read only two locks of each. The zero value is empty.
type Classes[K comparable] struct {
	table   Table[member]
	now     evidence.Moment
	origin  evidence.Moment // the time from which member.until counts
	numbers map[classKey[K]]int32
	classes []class[K]
	unused  []int32 // numbers of classes that lost their last member
}

// member has no pointers, so the garbage collector need not read the table.
type member struct {
	since evidence.Moment // HeldSince
	class int32           // an index of Classes.classes, or alone
	until uint32          // the second after Classes.origin from which it must be classified again
}

// alone is the class of a lock that stands only for itself, and is classified in each update.
const alone = -1

// classKey adds to the caller's key what time changes, and whether the age is known.
type classKey[K comparable] struct {
	key                   K
	silent, overdue, aged bool
}

type class[K comparable] struct {
	key           classKey[K]
	size          int
	first, oldest int // indexes of locks
	since         evidence.Moment
}

// Update moves on to the next snapshot's locks. classify returns a key that covers all that the
// caller counts of a lock, or false if the lock must be read each time. The key need not cover
// HeldSince, nor [judge.Lock.Silent] and [Overdue] at now, and must not depend on the time otherwise.
func (c *Classes[K]) Update(locks []*judge.Lock, now time.Time, classify func(*judge.Lock) (K, bool)) Edit {
	at := evidence.MomentOf(now)
	back := c.numbers == nil || at < c.now // a recording or the clock can go back
	c.now = at
	if back {
		c.origin = at
		c.numbers = make(map[classKey[K]]int32)
		c.classes = nil
		c.unused = nil
	}

	second := c.second(0)
	isStale := func(m *member) bool { return back || m.until <= second }
	e := c.table.Update(locks, isStale, func(l *judge.Lock) member {
		key, ok := classify(l)
		if !ok {
			return member{class: alone}
		}
		silent, until := c.silence(l, now)
		if left, _ := l.Expiry.Remaining(now); left > 0 {
			until = min(until, c.second(min(left, time.Hour)))
		}
		since := evidence.MomentOf(l.HeldSince)
		full := classKey[K]{key, silent, Overdue(l, now), since != 0}
		return member{since, c.number(full), until}
	})
	c.count()
	return e
}

// Overdue reports whether the expiry that was last read of a lock has passed. Among very many
// locks, the next read may be several polls away.
func Overdue(l *judge.Lock, now time.Time) bool {
	left, ends := l.Expiry.Remaining(now)
	return ends && left == 0
}

// second is a time after the last update, in the unit of member.until.
func (c *Classes[K]) second(after time.Duration) uint32 {
	return uint32((time.Duration(c.now-c.origin) + after) / time.Second)
}

// silence reports whether a lock's holder has stopped renewing, and until when that result is valid.
// Without a new sample it can only change from false to true.
func (c *Classes[K]) silence(l *judge.Lock, now time.Time) (silent bool, until uint32) {
	if l.Silent(now) {
		return true, math.MaxUint32
	}
	ahead := time.Hour
	for ahead >= time.Second && l.Silent(now.Add(ahead)) {
		ahead /= 4
	}
	if ahead < time.Second {
		return false, 0
	}
	return false, c.second(ahead)
}

func (c *Classes[K]) number(key classKey[K]) int32 {
	n, ok := c.numbers[key]
	if ok {
		return n
	}

	if last := len(c.unused) - 1; last >= 0 {
		n = c.unused[last]
		c.unused = c.unused[:last]
	} else {
		n = int32(len(c.classes))
		c.classes = append(c.classes, class[K]{})
	}
	c.numbers[key] = n
	c.classes[n].key = key
	return n
}

// count finds the size and the representatives of each class, and drops the empty ones.
func (c *Classes[K]) count() {
	for n := range c.classes {
		c.classes[n].size = 0
	}
	for i, m := range c.table.Values {
		if m.class == alone {
			continue
		}
		k := &c.classes[m.class]
		k.size++
		if k.size == 1 {
			k.first = i
			k.oldest = i
			k.since = m.since
		} else if m.since < k.since {
			k.oldest = i
			k.since = m.since
		}
	}

	for _, n := range c.numbers {
		if k := &c.classes[n]; k.size == 0 {
			delete(c.numbers, k.key)
			c.unused = append(c.unused, n)
		}
	}
}

// Representatives yields, in the order of the snapshot, the first and the longest-held lock of
// each class, with the number of locks that each stands for.
func (c *Classes[K]) Representatives() iter.Seq2[*judge.Lock, int] {
	return func(yield func(*judge.Lock, int) bool) {
		for i, m := range c.table.Values {
			weight := 1
			if m.class != alone {
				switch k := &c.classes[m.class]; {
				case i == k.first && i == k.oldest:
					weight = k.size
				case i == k.first:
					weight = k.size - 1
				case i != k.oldest:
					continue
				}
			}
			if !yield(c.table.locks[i], weight) {
				return
			}
		}
	}
}

// Members yields, in the order of the snapshot, the locks of the classes that meet a condition, each with its key.
// If there is no such class, it costs nothing for each lock. A lock that stands only for itself is in no class.
func (c *Classes[K]) Members(meets func(K) bool) iter.Seq2[*judge.Lock, K] {
	return func(yield func(*judge.Lock, K) bool) {
		isWanted := make([]bool, len(c.classes))
		left := 0
		for n := range c.classes {
			k := &c.classes[n]
			if k.size > 0 && meets(k.key.key) {
				isWanted[n] = true
				left += k.size
			}
		}
		for i := 0; left > 0; i++ {
			n := c.table.Values[i].class
			if n == alone || !isWanted[n] {
				continue
			}
			left--
			if !yield(c.table.locks[i], c.classes[n].key.key) {
				return
			}
		}
	}
}

// Each is the counterpart of [Classes.Representatives] in which each lock stands for itself.
func Each(locks []*judge.Lock) iter.Seq2[*judge.Lock, int] {
	return func(yield func(*judge.Lock, int) bool) {
		for _, l := range locks {
			if !yield(l, 1) {
				return
			}
		}
	}
}
