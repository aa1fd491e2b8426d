package lockcore

import (
	"errors"
	"testing"

	"github.com/redis/go-redis/v9"
)

func TestServersReadsOnADemotedPrimaryDoNotBarTheVoter(t *testing.T) {
	t.Parallel()
	for _, mutation := range Variants(t, "replica bars") {
		e := borrowEndpoint(t, 3, mutation)
		held := e.hold("job")
		// With a queue, an acquire reads the holder before it tries to write.
		e.must(e.Old.ZAdd(t.Context(), held.keys[2], redis.Z{Score: 1, Member: "waiter"}).Err())
		read := func() error {
			return e.send(
				held.call(holderScript), e.entry("missing").call(extendScript), e.acquireCall(e.entry("job")),
				// The new run ID starts a quarantine, so an admission and a recovery follow a failover.
				&call{script: admitScript, args: []any{1, "lock:node", "an outdated marker", 1, 1, 1}},
				e.entry("missing").call(discardScript, 1), e.entry("job").call(restoreScript, 1, 1000),
			)
		}
		e.must(read())
		e.markAs(e.New)
		e.SwapRoles(t)

		if read() == nil {
			t.Error("replies count without a check-in")
		}
		e.MoveAddress()
		err := read()
		isMutated := mutation != nil
		if (err != nil) != isMutated {
			t.Errorf("mutated: %v, on the new primary: %v", isMutated, err)
		}
	}
}

func TestAWriteBehindARejectedCheckInBarsTheVoter(t *testing.T) {
	t.Parallel()
	writes := map[string]func(*borrowedEndpoint) *call{
		"grant":    func(e *borrowedEndpoint) *call { return e.acquireCall(e.entry("free")) },
		"put-back": func(e *borrowedEndpoint) *call { return e.entry("missing").call(extendScript, 1, 1) },
		"copy":     func(e *borrowedEndpoint) *call { return e.entry("copied").call(restoreScript, 1, 1000) },
		"release":  func(e *borrowedEndpoint) *call { return e.entry("job").call(releaseScript) },
		"possible handover": func(e *borrowedEndpoint) *call {
			waiter := e.entry("handed")
			e.locker.handovers.register(&attempt{entry: waiter}, func(int, int64) {})
			e.must(e.Old.Set(t.Context(), waiter.keys[0], waiter.token, 0).Err())
			return e.acquireCall(e.entry("handed"))
		},
		"queueing": func(e *borrowedEndpoint) *call {
			c := e.acquireCall(e.entry("job"))
			c.window = 1000
			return c
		},
	}
	for _, mutation := range Variants(t, "no promotion") {
		e := borrowEndpoint(t, 3, mutation)
		e.hold("job")
		// These are the replies of a replica that is promoted right after the check-in.
		e.program.AddHook(scriptPipelineHook(func(cmds []redis.Cmder, send func() error) error {
			cmds[0].Args()[1] = `return redis.error_reply("READONLY You can't write against a read only replica.")`
			return send()
		}))

		guard := e.locker.voters[0].restartGuard
		for name, write := range writes {
			guard.unchecked.Store(nil)
			err := e.send(write(e))
			isBarred := errors.Is(err, errUnchecked) && !guard.trusted()
			isMutated := mutation != nil
			if isBarred == isMutated {
				t.Errorf("%s: mutated: %v, barred: %v, error: %v", name, isMutated, isBarred, err)
			}
		}
	}
}
