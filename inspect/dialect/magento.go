package dialect

import (
	_ "embed"
	"strings"
)

//go:embed magento.lua
var magentoSource string

var magentoScript = comparing(magentoSource)

// magento is Cm_RedisSession, the session handler of Magento and OpenMage. The lock is a field in
// the session's own hash. Each attempt adds 1 to "lock"; the request that gets 1 holds the lock and
// writes "pid" and "req". Saving the session sets "lock" to 0.
// Its values are not unique: a process serves one request after another.
type magento struct{ repeating }

const magentoPrefix = "sess_"

func (magento) Name() string { return "magento-session" }

func (magento) naming() Naming { return NamesProcess }

func (magento) Patterns() []string { return []string{magentoPrefix + "*"} }

func (magento) Recognise(e Entry) (Decoded, bool) {
	if e.Type != "hash" || !strings.HasPrefix(e.Key, magentoPrefix) {
		return Decoded{}, false
	}

	lock, _ := e.Item("lock")
	process, _ := e.Item("pid")
	request, hasRequest := e.Item("req")
	attempts, _ := countIn(lock)
	if lock == "0" {
		// The session is not locked, so a search among all keys treats it as data.
		return Decoded{Kind: Mutex}, true
	}
	// Without a request, only another client's failed attempt shows that the lock is held.
	if attempts == 0 || attempts == 1 && !hasRequest {
		return Decoded{}, false
	}

	h, ok := processIn(process, '|')
	if !ok {
		return Decoded{}, false
	}
	h.Token = process
	h.Count = 1
	h.Mode = forRequest(request)
	return Decoded{Confidence: Certain, Kind: Mutex, Holders: []Holder{h}, Habits: Habits{
		Consequence: "the session is kept, and only its lock field is set to 0; " +
			"once another request acquires the lock, the old request cannot save its changes",
	}}, true
}

// Questions rereads the wait field only if there are waiters. Reading resets the key's idle time, which
// waiters do anyway.
func (magento) Questions(e Entry, _ Decoded) [][]string {
	wait, _ := e.Item("wait")
	if n, _ := countIn(wait); n == 0 {
		return nil
	}
	return [][]string{{"HMGET", e.Key, "wait"}}
}

func (magento) Learn(e Entry, _ *Decoded, answers []any) Extra {
	wait, _ := e.Item("wait")
	if len(answers) == 1 {
		if now := wordsIn(answers[0]); len(now) == 1 {
			wait = now[0]
		}
	}
	n, ok := countIn(wait)
	return Extra{Waiting: n, WaitingKnown: ok}
}

func (m magento) Release(e Entry, h Holder) (Release, error) {
	if _, err := known(m, e, h); err != nil {
		return Release{}, err
	}
	writes, _ := e.Item("writes")
	return Release{script: magentoScript, keys: []string{e.Key}, args: []string{h.Token, writes}}, nil
}
