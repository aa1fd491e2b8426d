package dialect

import (
	"encoding/binary"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// spring is the RedisLockRegistry of Spring Integration. Up to version 4.3 it
// wrote a record of host, key, thread and time. Since then it writes a UUID
// that is the same in all locks of one registry, as do other libraries, so
// that only its channels tell it apart.
type spring struct{ text }

func (spring) Name() string { return "spring" }

func (spring) naming() Naming { return NamesProcess }

func (spring) settings(string) Settings { return Settings{TTL: "expireAfter"} }

// usual: the versions up to 6.1 checked the owner, if at all, in a step of its
// own.
func (spring) usual() Habits { return Habits{Careless: true} }

func (spring) Recognise(e Entry) (Decoded, bool) {
	h, ok := springRecord(e)
	if !ok {
		return Decoded{}, false
	}
	return mutex(e, Certain, h), true
}

// repeats: the UUID is made once for all locks of a registry.
func (spring) repeats(token string) bool { return isUUID4(token) }

// springRecord reads the record of the old versions: host, key and thread,
// each with its length in front, and milliseconds.
func springRecord(e Entry) (Holder, bool) {
	rest := e.text()
	var parts [3]string
	for i := range parts {
		if rest == "" {
			return Holder{}, false
		}
		n := int(rest[0])
		if len(rest) < 1+n {
			return Holder{}, false
		}
		parts[i], rest = rest[1:1+n], rest[1+n:]
	}
	host, key, thread := parts[0], parts[1], parts[2]
	if len(rest) != 8 || key == "" || !strings.HasSuffix(e.Key, key) || !isText(host) {
		return Holder{}, false
	}
	since := time.UnixMilli(int64(binary.BigEndian.Uint64([]byte(rest))))
	return Holder{Owner: host, Host: host, Thread: thread, Since: since}, plausible(since)
}

func (spring) Release(e Entry, h Holder) (Release, error) { return deleteAndWake(e, h) }

// askSpring asks for the channels on which older versions of Spring tell their
// waiters, where the lock may be Spring's.
func askSpring(e Entry, d Decoded) [][]string {
	if !slices.Contains(d.Candidates, spring{}.Name()) {
		return nil
	}
	stem := e.Key[:strings.LastIndexByte(e.Key, ':')+1]
	if last := lastSpringQuestion.Load(); last != nil && last.stem == stem {
		return last.questions
	}
	question := []string{"PUBSUB", "NUMSUB"}
	for _, r := range springRegistries(stem) {
		question = append(question, r+"-channel")
	}
	if len(question) == 2 {
		return nil
	}
	questions := [][]string{question}
	lastSpringQuestion.Store(&springQuestion{stem, questions})
	return questions
}

// springQuestion is what [askSpring] returns for all keys with one stem, the part up to the
// last colon. It is never changed.
type springQuestion struct {
	stem      string
	questions [][]string
}

// lastSpringQuestion saves building the same question for each lock of a long list.
var lastSpringQuestion atomic.Pointer[springQuestion]

// learnSpring takes subscribers of such a channel as a sign of Spring. They stay
// when they no longer wait, so they are not counted as waiters.
func learnSpring(d *Decoded, answer any) {
	pairs, _ := answer.([]any)
	for i := 1; i < len(pairs); i += 2 {
		if n, _ := pairs[i].(int64); n > 0 {
			*d = d.likely(spring{}.Name())
		}
	}
}

// springRegistries returns what may be the name of the registry in a key, which
// is the registry and the lock with a colon between them. Both may have more.
func springRegistries(key string) []string {
	const enough = 8
	var out []string
	for i := range len(key) {
		if key[i] == ':' && i > 0 && len(out) < enough {
			out = append(out, key[:i])
		}
	}
	return out
}
