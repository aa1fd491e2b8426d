package lockcore

import (
	"cmp"
	"errors"
	"testing"
	"time"
)

// What a node tells comes on two connections, and so in any order. A hand-over
// that comes late must not bring back a grant that has ended since: the lease
// would count from the newest answer, when another client had the lock.
func TestWhichHandOversAreBelieved(t *testing.T) {
	pushed := func(fence int64) event { return event{pushed: true, vote: vote{verdict: granted, fence: fence}} }
	answer := func(v verdict, fence int64) event { return event{vote: vote{verdict: v, fence: fence}} }
	failed := event{vote: vote{err: errors.New("no answer")}}
	late := func(e event) event { e.sent = time.UnixMilli(5000); return e }
	misled := false
	for name, c := range map[string]struct {
		incoming []event
		want     bool
		has      int64
	}{
		"the first news":                          {[]event{pushed(5)}, true, 5},
		"after a refusal":                         {[]event{answer(refused, 4), pushed(5)}, true, 5},
		"after no answer":                         {[]event{answer(refused, 4), failed, pushed(5)}, true, 5},
		"before the refusal that was given first": {[]event{pushed(5), answer(refused, 4)}, true, 5},
		"twice":                                {[]event{pushed(5), pushed(5)}, true, 5},
		"after the answer that tells of it":    {[]event{answer(granted, 5), pushed(5)}, true, 5},
		"the next one":                         {[]event{pushed(5), answer(refused, 6), pushed(7)}, true, 7},
		"somebody had it since":                {[]event{answer(refused, 6), pushed(5)}, false, 6},
		"somebody has it now":                  {[]event{pushed(5), answer(refused, 6)}, false, 6},
		"and it is told again":                 {[]event{pushed(5), answer(refused, 6), pushed(5)}, false, 6},
		"somebody had it, and no answer since": {[]event{answer(refused, 6), failed, pushed(5)}, false, 0},
		"a client without a number has it":     {[]event{pushed(5), answer(refused, 5), pushed(5)}, false, 5},
		"the node forgot":                      {[]event{answer(uninitialized, 0), pushed(5)}, false, 0},
		"the node is in quarantine":            {[]event{answer(quarantined, 0), pushed(5)}, false, 0},
		"the token was released":               {[]event{answer(gone, 4), pushed(5)}, false, 4},
		"the node has been in quarantine":      {[]event{answer(quarantined, 0), answer(refused, 2), pushed(5)}, false, 2},
		"it may have been":                     {[]event{answer(refused, 4), late(answer(refused, 2)), pushed(5)}, false, 2},
		"it may have lost its grant":           {[]event{pushed(5), late(answer(refused, 2))}, false, 2},
		"a later grant than the answer":        {[]event{answer(granted, 5), pushed(4)}, true, 5},
	} {
		believed := func(mutation Option) ballot {
			cfg := config{ttl: time.Second, roundLimit: roundLimit}.with([]Option{mutation})
			can := &attempt{
				locker: &Locker{marker: "lock:node"}, cfg: &cfg, window: cfg.queueWindow(), ballots: []ballot{{asked: time.UnixMilli(0), queued: true}},
			}
			for i, e := range c.incoming {
				e.sent = cmp.Or(e.sent, time.UnixMilli(int64(i)))
				can.apply(e, e.sent)
			}
			return can.ballots[0]
		}
		if b := believed(nil); b.granted != c.want || b.vote.fence != c.has {
			t.Errorf("%s: granted %v with %d, want %v with %d", name, b.granted, b.vote.fence, c.want, c.has)
		}
		if CanMutate() && !c.want {
			misled = misled || believed(Mutation(t, "stale handover")).granted
		}
	}
	if CanMutate() && !misled {
		t.Error("the mutation was not noticed")
	}
}
