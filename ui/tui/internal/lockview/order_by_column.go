package lockview

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// Order is what the table of locks is sorted by.
type Order int

const (
	ByTrouble Order = iota
	ByName
	ByTTL
	ByHeld
	ByWaiters
	ByOwner
	NumOrders // how many there are
)

// OrderWords has the word that the user types for each order, and orderLabels its name in the table's border.
var (
	OrderWords  = []string{"state", "name", "ttl", "age", "waiters", "holder"}
	orderLabels = [NumOrders]text.Safe{"state, name", "name", "TTL", "age", "waiters", "holder"}
)

// severityWord is what the table's border calls [ByTrouble].
const severityWord = "severity"

// OrderCompletions are the words that the command line completes.
func OrderCompletions() []string { return slices.Concat(OrderWords, []string{severityWord}) }

// OrderNamed returns the order for a typed word.
func OrderNamed(word string) (by Order, found bool) {
	if word == severityWord {
		return ByTrouble, true
	}
	i := slices.Index(OrderWords, word)
	return Order(i), i >= 0
}

// ranked is a lock's index in the snapshot (i), together with the values by which the lock is sorted.
type ranked struct {
	i      int32
	gone   bool
	rank   int64
	holder text.Safe // only in the order by holder
}

func rankedAt(locks []*inspect.Lock, i int, by Order) ranked {
	r := ranked{i: int32(i), gone: words.IsOver(locks[i]), rank: rank(locks[i], by)}
	if by == ByOwner {
		r.rank, r.holder = rankHolder(locks[i])
	}
	return r
}

// The order by holder lists locks with a named holder first, then those with only a token, then those with neither.
const (
	namedHolder int64 = iota
	onlyValue
	noHolder
)

// rankHolder returns the sort key of a lock in the order by holder: one of the ranks above, and the first holder's name
// or token without additions such as "last: ".
func rankHolder(l *inspect.Lock) (int64, text.Safe) {
	c := lockdesc.HoldersOf(lockdesc.WithLastHolder(l)).First()
	switch {
	case c.IsKnown():
		return namedHolder, c.Series()
	case l.State == inspect.Expired && lockdesc.LastHold(l).Addr != "":
		return namedHolder, screen.ClientName(lockdesc.LastHold(l).Addr)
	case c.Identity == lockdesc.Unidentified:
		return noHolder, ""
	}
	return onlyValue, c.ID(lockdesc.Format{Live: true})
}

// compareHolders compares two locks of the same rank by holder. Numbers in names sort by value, but random tokens sort
// as text.
func compareHolders(a, b ranked) int {
	if a.rank == namedHolder {
		return compareNames(string(a.holder), string(b.holder))
	}
	return cmp.Compare(a.holder, b.holder)
}

// compareRanked compares two locks in a sort order, and breaks a tie by their keys.
func compareRanked(locks []*inspect.Lock, a, b ranked, by Order, reverse bool) int {
	// Ended locks come last, also in a reversed order.
	if a.gone != b.gone {
		return fn.TrueFirst(!a.gone, !b.gone)
	}
	c := cmp.Compare(a.rank, b.rank)
	if c == 0 && by == ByOwner {
		c = compareHolders(a, b)
	}
	if c != 0 {
		if reverse {
			return -c
		}
		return c
	}
	la := locks[a.i]
	lb := locks[b.i]
	c = compareNames(la.ID.Key, lb.ID.Key)
	if reverse && by == ByName {
		c = -c
	}
	return cmp.Or(c, cmp.Compare(la.ID.DB, lb.ID.DB))
}

// rank returns the number by which a lock is sorted, smallest first. The first lock is the one that expires first, is
// held longest or has the most waiters.
func rank(l *inspect.Lock, by Order) int64 {
	switch by {
	case ByTrouble:
		return lockinfo.Rank(l)
	case ByTTL:
		switch end, _ := l.LeaseEnd(); {
		case l.State == inspect.Expired:
			return math.MaxInt64
		case end.Never:
			return math.MaxInt64 - 1
		case end.At.IsZero():
			return math.MaxInt64 - 2
		default:
			return end.At.UnixNano()
		}
	case ByHeld:
		// Rank by when the hold began, not by its age: the sorter keeps the rank of an unchanged lock across snapshots.
		since, _ := lockdesc.AgeOf(l, lockinfo.ReadAt(l)).Shown()
		since = cmp.Or(since, l.HeldSince)
		if since.IsZero() || l.State == inspect.Expired {
			return math.MaxInt64
		}
		return since.UnixNano()
	case ByWaiters:
		return int64(lockdesc.WaitersOf(l).Rank())
	default:
		return 0
	}
}

// cursorRest is how long the cursor must have been still before rows move again.
const cursorRest = 2 * time.Second

// keepOrder sorts the wanted rows, and their IDs in ids, into the order that they had in before. Rows that before lacks
// go to the end. This keeps rows from moving while the user is about to press a key.
func keepOrder(before []inspect.ID, wanted []int, ids []inspect.ID) ([]int, []inspect.ID) {
	if slices.Equal(before, ids) {
		return wanted, ids
	}
	at := make(map[inspect.ID]int, len(wanted))
	for n, id := range ids {
		at[id] = n
	}
	order := make([]int, 0, len(wanted))
	for _, id := range slices.Concat(before, ids) {
		if n, ok := at[id]; ok {
			order = append(order, n)
			delete(at, id)
		}
	}
	return fn.Map(order, func(n int) int { return wanted[n] }), fn.Map(order, func(n int) inspect.ID { return ids[n] })
}

// compareNames compares bytes, except that a number comes before one with more digits: order:2 before order:10.
func compareNames(a, b string) int {
	same := 0
	for same < len(a) && same < len(b) && a[same] == b[same] {
		same++
	}
	digitsA := leadingDigits(a[same:])
	digitsB := leadingDigits(b[same:])
	continuesNumber := same > 0 && isDigit(a[same-1])
	areNumbers := continuesNumber || digitsA > 0 && digitsB > 0
	if areNumbers && digitsA != digitsB {
		return cmp.Compare(digitsA, digitsB)
	}
	return strings.Compare(a[same:], b[same:])
}

func leadingDigits(s string) (n int) {
	for n < len(s) && isDigit(s[n]) {
		n++
	}
	return n
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
