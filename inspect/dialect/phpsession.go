package dialect

import "strings"

// phpSession is the session handler of phpredis with redis.session.locking_enabled:
// host|pid in a key beside the session's own. The lock has no expiry where PHP has no
// time limit.
// Its values are not unique: a process serves one request after another.
type phpSession struct{ repeatingText }

func (phpSession) Name() string { return "phpredis-session" }

func (phpSession) naming() Naming { return NamesProcess }

func (phpSession) Patterns() []string { return []string{"PHPREDIS_SESSION:*_LOCK"} }

func (phpSession) Recognise(e Entry) (Decoded, bool) {
	const shortestID = 22 // the shortest session ID that PHP makes; the key's prefix is configurable
	session, ok := strings.CutSuffix(e.Key, "_LOCK")
	if !ok || len(session) < shortestID && !strings.HasPrefix(session, "PHPREDIS_SESSION:") {
		return Decoded{}, false
	}
	h, ok := processIn(e.text(), '|')
	if !ok {
		return Decoded{}, false
	}
	d := mutex(e, Certain, h)
	d.Habits.Consequence = "the session is kept; if the old request is still running, " +
		"its changes to the session are lost or overwrite those of the next request"
	return d, true
}

func (phpSession) lostExpiry() string {
	return "PHP sets no TTL if redis.session.lock_expire and max_execution_time are 0: " +
		"release the lock if its process is gone, and set one of them."
}
