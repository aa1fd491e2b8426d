package dialect

import (
	"slices"
	"strconv"
	"strings"
)

// The names that Redisson puts before a lock's name for what stands beside it,
// and for the channels on which it wakes who waits.
const (
	redissonQueue     = "redisson_lock_queue:"
	redissonDeadlines = "redisson_lock_timeout:"
	redissonFence     = "redisson_lock_token:"
	redissonLatch     = "redisson_unlock_latch:"
	redissonLife      = ":rwlock_timeout:"

	redissonChannel   = "redisson_lock__channel:"
	redissonRWChannel = "redisson_rwlock:"
	redissonSemaphore = "redisson_sc:"
)

// redissonTag is a name as it stands in those: in braces, unless it has some.
func redissonTag(name string) string {
	if strings.Contains(name, "{") {
		return name
	}
	return "{" + name + "}"
}

// redissonUntag is the inverse. What is in braces as a whole may be the name
// itself; the name without them is much the likelier.
func redissonUntag(tagged string) (name string, ok bool) {
	if inner, found := strings.CutPrefix(tagged, "{"); found {
		if inner, found = strings.CutSuffix(inner, "}"); found && inner != "" && !strings.Contains(inner, "{") {
			return inner, true
		}
	}
	return tagged, strings.Contains(tagged, "{")
}

// redissonLifeOf names the key that lives for as long as the lease with which a
// reader entered for the nth time.
func redissonLifeOf(lock, reader string, n int) string {
	return redissonTag(lock) + ":" + reader + redissonLife + strconv.Itoa(n)
}

// redissonLives names the lives of the readers in a read-write lock, and whose each
// is. Of very many it has the first.
func redissonLives(e Entry) (lives, readers []string) {
	mode, _ := e.Item("mode")
	holders, _ := redissonThreads(e, mode)
	for _, h := range holders {
		if h.Mode != "read" || h.Count > MaxItems-len(lives) {
			continue
		}
		for n := range h.Count {
			lives, readers = append(lives, redissonLifeOf(e.Key, h.Token, n+1)), append(readers, h.Token)
		}
	}
	return lives, readers
}

// redissonLeft leaves out the readers whose lease is over: their fields stay until
// the key ends. If that is all of them they are kept, since the key keeps writers
// out all the same, and it takes a release to change that.
func redissonLeft(e Entry, holders []Holder, answer any) []Holder {
	lives, readers := redissonLives(e)
	values, _ := answer.([]any)
	if len(values) != len(lives) {
		return holders
	}
	over := make(map[string]bool)
	for n, reader := range readers {
		before, asked := over[reader]
		over[reader] = values[n] == nil && (before || !asked)
	}
	left := slices.DeleteFunc(slices.Clone(holders), func(h Holder) bool { return over[h.Token] })
	if len(left) == 0 {
		return holders
	}
	return left
}

func (redisson) LockOf(key string) (Place, bool) {
	for _, c := range []struct {
		prefix, kind string
		role         Role
	}{
		{redissonQueue, "list", RoleQueue},
		{redissonDeadlines, "zset", RoleQueue},
		{redissonFence, "string", RoleFence},
		{redissonLatch, "string", RoleInfo},
	} {
		rest, found := strings.CutPrefix(key, c.prefix)
		if !found {
			continue
		}
		if c.prefix == redissonLatch {
			at := strings.LastIndexByte(rest, ':')
			if at < 0 || !isHex(rest[at+1:], 32) {
				return Place{}, false
			}
			rest = rest[:at]
		}
		lock, ok := redissonUntag(rest)
		at := Place{Lock: lock, Role: c.role, Type: c.kind}
		if c.kind == "string" {
			at.Wrote = isDigits
		}
		return at, ok
	}
	at := strings.LastIndex(key, redissonLife)
	if at < 0 || !isDigits(key[at+len(redissonLife):]) {
		return Place{}, false
	}
	rest := key[:at]
	for range 3 { // client, thread and perhaps a transaction
		if at = strings.LastIndexByte(rest[:at], ':'); at < 0 {
			break
		}
		if _, isThread := redissonThread(rest[at+1:]); isThread {
			lock, ok := redissonUntag(rest[:at])
			return Place{Lock: lock, Role: RoleInfo, Type: "string", Wrote: isDigits}, ok
		}
	}
	return Place{}, false
}

// Questions asks how many clients listen for the release, on a channel of
// either sort, for a mutex who is in its queue and what its fencing token is, and
// for a read-write lock which of its readers still have a lease.
func (redisson) Questions(e Entry, d Decoded) [][]string {
	tag := redissonTag(e.Key)
	channel := redissonChannel + tag
	switch d.Kind {
	case Semaphore:
		base, _ := redissonPermitsOf(e.Key)
		channel = redissonSemaphore + base
	case ReadWrite:
		channel = redissonRWChannel + tag
	}
	questions := [][]string{{"PUBSUB", "NUMSUB", channel}, {"PUBSUB", "SHARDNUMSUB", channel}}
	if d.Kind == ReadWrite {
		if lives, _ := redissonLives(e); len(lives) > 0 {
			questions = append(questions, append([]string{"MGET"}, lives...))
		}
	}
	if d.Kind == Mutex || d.Kind == Fair {
		last := strconv.Itoa(named - 1)
		questions = append(questions,
			[]string{"GET", redissonFence + tag},
			[]string{"LLEN", redissonQueue + tag},
			[]string{"LRANGE", redissonQueue + tag, "0", last},
			[]string{"ZRANGE", redissonDeadlines + tag, "0", last, "WITHSCORES"})
	}
	return questions
}

// Learn counts the clients that listen, or the threads in the queue of a fair
// lock. That nobody listens does not mean that nobody waits: a server counts its
// own clients only, while they also listen on replicas and on other nodes of a
// cluster, and the waiters of some locks ask again and again instead.
func (redisson) Learn(e Entry, d *Decoded, answers []any) Extra {
	var x Extra
	if len(answers) < 2 {
		return x
	}
	x.Waiting = subscribersIn(answers[0]) + subscribersIn(answers[1])
	x.WaitingKnown, x.WaitingProcesses = x.Waiting > 0, x.Waiting > 0
	if d.Kind == ReadWrite && len(answers) == 3 {
		d.Holders = redissonLeft(e, d.Holders, answers[2])
	}
	if len(answers) < 6 {
		return x
	}
	if x.Fence, x.FenceKnown = numberIn(answers[2]); x.FenceKnown && len(d.Holders) == 1 {
		d.Holders[0].Fence = x.Fence
	}
	length, ok := countIn(answers[3])
	if !ok || length == 0 {
		return x
	}
	d.Kind = Fair
	x.Waiting, x.WaitingKnown, x.WaitingProcesses = length, true, false
	deadlines := wordsIn(answers[5])
	for _, thread := range wordsIn(answers[4]) {
		w := Waiter{Token: thread}
		if _, ok := redissonThread(thread); ok {
			w.Owner = thread
		}
		for i := 0; i+1 < len(deadlines); i += 2 {
			if deadlines[i] == thread {
				w.Until, _ = scored(deadlines[i+1])
			}
		}
		if x.Waiters = append(x.Waiters, w); len(x.Waiters) == named {
			break
		}
	}
	return x
}
