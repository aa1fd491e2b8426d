package redis

import (
	"strconv"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestKeysThatMostlyExpireAreNotSearchedInEachPass(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for name, c := range map[string]struct {
		deleted, expired int
		want             bool
	}{
		"released locks":     {40, 0, true},
		"a crashed process":  {0, 3, true},
		"some locks expire":  {40, 15, true},
		"short-lived tokens": {5, 40, false},
	} {
		followed := &followedForm{present: make(map[string]evidence.Expiry)}
		for n := range c.deleted + c.expired {
			ttl := time.Minute
			if n < c.expired {
				ttl = -time.Second
			}
			followed.present[strconv.Itoa(n)] = evidence.Expiry{At: now.Add(ttl)}
		}
		followed.countEnded(nil, now)
		state := spotCheckState{isEnabled: true, nextDue: now.Add(time.Second)}
		state.followed = map[uint64]*followedForm{1: followed}
		state.begin(now)
		isSearched := state.counter != nil
		if isSearched != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}
