package dialect

import (
	"strconv"
	"strings"
)

// maxQueueRead is how many waiters of a free lock are read. Expired waiters stay at the head of the
// queue until a client requests the lock, so a few would not do.
const maxQueueRead = 1000

// Queue has the waiters of a fair lock that is free. A missing key shows no library, so only
// Redisson's queue is read, in which a dead waiter blocks for minutes.
type Queue struct {
	Library string
	Length  int
	Waiters []Waiter // in queue order, at most maxQueueRead
}

// QueueQuestions are the commands that read the queue of a free lock. The first counts
// the waiters; where there are none the others need not be sent.
func QueueQuestions(lock string) [][]string {
	tag := redissonTag(lock)
	last := strconv.Itoa(maxQueueRead - 1)
	return [][]string{
		{"LLEN", redissonQueue + tag},
		{"LRANGE", redissonQueue + tag, "0", last},
		{"ZRANGE", redissonDeadlines + tag, "0", last, "WITHSCORES"},
	}
}

// QueueIn parses the replies to [QueueQuestions], which are as for [Curious].
func QueueIn(answers []any) Queue {
	if len(answers) < 3 {
		return Queue{}
	}

	deadlines := make(map[string]string)
	for words := wordsIn(answers[2]); len(words) >= 2; words = words[2:] {
		deadlines[words[0]] = words[1]
	}

	threads := wordsIn(answers[1])
	length, _ := countIn(answers[0])
	q := Queue{Library: redisson{}.Name(), Length: max(length, len(threads))}
	for _, thread := range threads[:min(len(threads), maxQueueRead)] {
		w := Waiter{Token: thread}
		if _, ok := redissonThread(thread); ok {
			w.Owner = thread
		}
		if until, ok := scored(deadlines[thread]); ok {
			w.Until = until
		}
		q.Waiters = append(q.Waiters, w)
	}
	return q
}

// LockOfFairQueue returns the lock of a key that [IsFairQueue]. It is quick enough for each name of a scan.
func LockOfFairQueue(key string) (lock string, isQueue bool) {
	if !strings.HasPrefix(key, redissonQueue) && !strings.HasPrefix(key, redissonDeadlines) {
		return "", false
	}
	place, isCompanion := LockOf(key)
	return place.Lock, isCompanion && IsFairQueue(key, place.Lock)
}

// IsFairQueue reports whether [QueueQuestions] reads this companion of a lock.
func IsFairQueue(key, lock string) bool {
	tag := redissonTag(lock)
	return key == redissonQueue+tag || key == redissonDeadlines+tag
}
