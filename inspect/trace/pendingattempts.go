package trace

import (
	"strings"
	"time"
)

// Attempt is a command that tried to acquire a key with a random token and a TTL. Its result is unknown.
type Attempt struct {
	Key, TokenHash, Addr string
	// Expiry is when the key expires if the attempt has succeeded.
	At, Expiry time.Time
}

// Attempts returns those on the keys that follow selects, from samples as [Replay.ReadSample] takes them. A sample
// may end anywhere, so this also works for one that is still running.
func Attempts(follow func(db int, key string) bool, samples ...string) (all []Attempt) {
	r := New(Config{Follow: follow})
	for _, output := range samples {
		_, _, _ = r.ReadSample(strings.NewReader(output)) // the operations up to an error remain valid
		for _, o := range r.pending {
			isAttempt := o.kind == opTry || o.kind == opTake
			if o.kind == opRefused && o.askedTTL().Duration > 0 { // the other nodes of a Redlock may have granted it
				isAttempt = true
				o.until = o.at + o.askedTTL().Duration
			}
			hasTTL := o.until != 0 && o.until != never
			identifiesClient := o.tokens[0].class == random && o.client.addr != ""
			if isAttempt && hasTTL && identifiesClient {
				all = append(all, Attempt{
					Key:       o.lock.key,
					TokenHash: o.tokens[0].String(),
					Addr:      o.client.addr,
					At:        timeOf(o.at),
					Expiry:    timeOf(o.until),
				})
			}
		}
	}
	return all
}
