package holds

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"dlock/inspect/dialect"
)

// A possible lock may be data, so its holds count in no group. They are set aside, since evidence that it is a lock
// often comes only with the hold that hangs, and the earlier ones are all that show what is usual.

// maxPossibleGroups bounds the groups whose holds are set aside. Each has up to maxRecent.
const maxPossibleGroups = 100

// possibleHold has the arguments of a call of [Log.Polled] that was put off.
type possibleHold struct {
	key      string
	hold     Hold
	at       time.Time
	interval time.Duration
}

// PolledPossible is [Log.Polled] for a possible lock. The hold counts only after [Log.ConfirmGroup].
func (l *Log) PolledPossible(key string, h Hold, now time.Time, interval time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.possible == nil {
		l.possible = make(map[string][]possibleHold)
	}
	pattern := dialect.GroupOf(key)
	earlier := l.possible[pattern]
	if earlier == nil && len(l.possible) >= maxPossibleGroups {
		l.dropLeastUsefulPossible()
	}
	l.possible[pattern] = append(earlier[max(0, len(earlier)+1-maxRecent):], possibleHold{key, h, now, interval})
}

// dropLeastUsefulPossible prefers a group with one hold, so that names which occur once displace no history.
func (l *Log) dropLeastUsefulPossible() {
	worst := slices.MinFunc(slices.Collect(maps.Keys(l.possible)), func(a, b string) int {
		x := l.possible[a]
		y := l.possible[b]
		return cmp.Or(
			cmp.Compare(min(len(x), 2), min(len(y), 2)),
			x[len(x)-1].at.Compare(y[len(y)-1].at),
			cmp.Compare(a, b),
		)
	})
	delete(l.possible, worst)
}

// ConfirmGroup adds the holds that were set aside for the group of a key, which has turned out to be a lock.
func (l *Log) ConfirmGroup(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.possible) == 0 {
		return
	}
	pattern := dialect.GroupOf(key)
	for _, p := range l.possible[pattern] {
		l.addPolled(p.key, p.hold, p.at, p.interval)
		// The first record is dropped next, and that must not be the running hold that a trace has added meanwhile.
		slices.SortStableFunc(l.find(p.key).records, func(a, b *Record) int { return a.hold().Start.Compare(b.hold().Start) })
	}
	delete(l.possible, pattern)
}
