package lockinfo

import (
	"iter"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/text"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/words"
)

// The order "worst first", and the counts that go with it.

// Counts is what is known of all locks of a snapshot together.
type Counts struct {
	words.Census
	at time.Time // the snapshot's moment
	// asked is when every lock had last been asked about. Very many locks take turns, and
	// a holder is not silent because its renewal has not been seen yet.
	asked   time.Time
	Trouble int
	// Gone counts the locks that are gone, by the word in their rows.
	Gone        map[text.Safe]int
	Possible    int   // listed keys that may be data, which Locks leaves out
	ByCondition []int // as words.AllConditions
	// Queues has the locks that somebody waits for. It never changes once it is counted.
	Queues map[inspect.ID]Queue
}

// Total is the number of locks in the header and the title. It includes the lost locks that
// are gone, because the header's count of LOST does.
func (t *Counts) Total() int { return t.Locks + t.Gone[words.Lost] }

// Queue is what is remembered of a lock for as long as somebody waits for it.
type Queue struct {
	seen time.Time // since when
	// long stays set when the first waiter is served, or the row would jump at each hand-over.
	long bool
}

// Count counts a snapshot's locks; before are the queues of the previous Counts.
func Count(s *inspect.Snapshot, before map[inspect.ID]Queue) Counts {
	return count(s, before, inspect.EachLock(s.Locks))
}

// Counter counts one snapshot after another, and reads only the locks that changed.
type Counter struct{ classes inspect.LockClasses[class] }

// Count returns the same as the function [Count]. The edit since the previous call has every
// lock whose [Counts.Rank] may have changed.
func (c *Counter) Count(s *inspect.Snapshot, before map[inspect.ID]Queue) (Counts, inspect.LockEdit) {
	edit := c.classes.Update(s.Locks, askedAt(s), classOf)
	return count(s, before, c.classes.Representatives()), edit
}

// class is what count reads of a lock that has no queue, lacks no vote and has a known state.
type class struct {
	condition                   int
	end                         text.Safe // the word of a lock that is gone
	sure, allVotes              bool
	waitersKnown, likelyAwaited bool
	stuck, retaken              bool
}

func classOf(l *inspect.Lock) (class, bool) {
	if l.Waiters.Value > 0 {
		return class{}, false
	}
	if IsGone(l) {
		// Without a history, the word depends on the snapshot's events.
		return class{end: words.Headline(&inspect.Snapshot{}, l)}, len(l.History) > 0
	}
	lacksVote := func(c inspect.Copy) bool { return c.Answer == inspect.AnswerFree || c.Answer == inspect.AnswerOther }
	if l.State == inspect.Unknown || slices.ContainsFunc(l.Copies, lacksVote) {
		return class{}, false
	}
	return class{
		condition: words.ConditionRank(l), sure: l.Sure(), allVotes: l.Votes.Agree == l.Votes.Of,
		waitersKnown: l.Waiters.Known, likelyAwaited: l.LikelyAwaited(), stuck: l.Has(inspect.Stuck), retaken: l.Retaken(),
	}, true
}

func askedAt(s *inspect.Snapshot) time.Time { return fn.Earliest(s.At, s.Scan.Oldest) }

// count adds up locks that each stand for n locks. What it reads of them must be in [class].
func count(s *inspect.Snapshot, before map[inspect.ID]Queue, locks iter.Seq2[*inspect.Lock, int]) Counts {
	t := Counts{at: s.At, asked: askedAt(s), Queues: make(map[inspect.ID]Queue)}
	t.ByCondition = make([]int, len(words.AllConditions))
	t.Gone = make(map[text.Safe]int)
	eventsOf := sync.OnceValue(func() map[string][]inspect.Event { return eventsByKey(s.Events) })
	for l, n := range locks {
		t.Waiting += l.Waiters.Value
		if IsGone(l) {
			var own inspect.Snapshot // searching all events for each lock would take quadratic time
			if len(l.History) == 0 {
				own.Events = eventsOf()[l.ID.Key]
			}
			t.Gone[words.Headline(&own, l)] += n
			continue
		}
		c := words.ConditionRank(l)
		if t.ByCondition[c] += n; !l.Sure() {
			t.Possible += n
			continue
		}
		t.Locks += n
		t.AddVotes(l)
		t.AddHints(l, n)
		trouble := words.AllConditions[c].Trouble
		if trouble {
			t.Trouble += n
		}
		if l.Waiters.Value > 0 {
			t.addQueue(l, before[l.ID], trouble)
		}
		if l.Silent(t.asked) {
			if t.Silent += n; t.Oldest == nil || l.HeldSince.Before(t.Oldest.HeldSince) {
				t.Oldest = l
			}
		}
		if l.State == inspect.Unknown && !l.Hot() {
			t.AddLease(l, t.at)
		}
	}
	return t
}

func eventsByKey(events []inspect.Event) map[string][]inspect.Event {
	byKey := make(map[string][]inspect.Event)
	for _, e := range events {
		byKey[e.Key] = append(byKey[e.Key], e)
	}
	return byKey
}

func (t *Counts) addQueue(l *inspect.Lock, q Queue, trouble bool) {
	if q.seen.IsZero() || q.seen.After(t.at) { // a recording can go back
		q = Queue{seen: t.at}
	}
	since := l.WaitingSince()
	// Where a library does not write down since when one waits, what we saw has to do.
	q.long = q.long || t.at.Sub(fn.If(since.IsZero(), q.seen, since)) >= inspect.LongWait
	if l.WaitersHeard() { // they may have waited since the hold began
		q.long = q.long || l.HeldSince.IsZero() || l.HeldIsMinimum || t.at.Sub(l.HeldSince) >= inspect.LongWait
	}
	if !l.OnRedis() {
		// Behind a hold of unknown age a wait may be of any length. Candidates stand by on purpose.
		q.long = l.Kind != dialect.Election && (q.long || l.AwaitedUntimed() && (l.HeldSince.IsZero() || l.HeldIsMinimum))
	}
	if l.Kind != dialect.Election || trouble {
		t.WaitingSince = fn.Earliest(t.WaitingSince, since)
	}
	if t.Queues[l.ID] = q; !q.long && !trouble {
		return // short waits are normal
	}
	if t.Awaited == nil || l.Waiters.Value > t.Awaited.Waiters.Value {
		t.Awaited = l
	}
}

// The groups of the order, the worst first.
const (
	rankSplit = iota
	rankAwaitedTrouble
	rankTrouble
	rankAwaited
	rankLikelyAwaited
	rankRetaken
	rankSilent
	rankLongHeld
	rankWell // these go by name alone, so that their rows stand still
	rankMaybe
)

// Rank is a lock's place in the order, as one number: its group, its place within
// the group, and the second at which it was taken.
func (t *Counts) Rank(l *inspect.Lock) int64 {
	const placeBits, ageBits = 20, 36
	rank := func(group, place int, age int64) int64 { return int64(group<<placeBits|place)<<ageBits | age }
	age := int64(1<<ageBits - 1)
	if !l.HeldSince.IsZero() {
		age = max(0, min(age, l.HeldSince.Unix()))
	}
	awaited, mostFirst := l.Waiters.Value > 0 || l.LikelyAwaited(), max(0, 1<<placeBits-1-l.Waiters.Value)
	switch c := words.ConditionRank(l); {
	case !l.Sure():
		return rank(rankMaybe, 0, 0)
	case words.AllConditions[c].State == inspect.Split:
		return rank(rankSplit, mostFirst, age)
	case words.AllConditions[c].Trouble && awaited:
		return rank(rankAwaitedTrouble, mostFirst, age)
	case words.AllConditions[c].Trouble:
		return rank(rankTrouble, fn.If(l.Contested(), 0, c), age) // what is contested may be split
	case awaited && t.Queues[l.ID].long:
		return rank(rankAwaited, mostFirst, 0)
	case l.LikelyAwaited():
		return rank(rankLikelyAwaited, 0, age)
	case l.Retaken():
		return rank(rankRetaken, 0, 0)
	case l.Silent(t.asked):
		return rank(rankSilent, 0, age)
	case l.Has(inspect.Stuck) && !l.Waiters.Known:
		return rank(rankLongHeld, 0, age)
	}
	return rank(rankWell, 0, 0)
}
