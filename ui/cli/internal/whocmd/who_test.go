package whocmd

import (
	"errors"
	"testing"

	"dlock/inspect"
	"dlock/inspect/who"
)

func TestAfterAFailoverTheNewPrimaryDecidesTheResult(t *testing.T) {
	for name, c := range map[string]struct {
		err                 error
		incomplete, refused bool
	}{
		"sampled":     {},
		"unreachable": {err: errors.New("connection refused"), incomplete: true},
		"denied":      {err: &who.Refusal{Cause: who.Denied}, incomplete: true, refused: true},
	} {
		for _, shard := range []bool{false, true} {
			r := result{Report: who.Report{Servers: []who.Server{{Shard: shard, Samples: 3, Replaced: true}, {Shard: shard, Samples: 1, Err: c.err}}}}
			if incomplete(r) != c.incomplete || refused(r.Report) != c.refused {
				t.Errorf("%s, shard %t: incomplete %t, refused %t", name, shard, incomplete(r), refused(r.Report))
			}
		}
	}
}

func TestANamedKeyThatHasExpiredIsKeptUnlessItWasData(t *testing.T) {
	for flag, unused := range map[inspect.Flag]bool{inspect.Perhaps: false, inspect.Data: true} {
		r := result{named: []string{"k"}, existed: make(map[string]bool)}
		r.markExisting(&inspect.Lock{ID: inspect.ID{Key: "k"}, Flags: []inspect.Flag{flag}, Copies: []inspect.Copy{{Answer: inspect.AnswerHeld}}})
		if r.unused(who.Lock{Key: "k", State: &inspect.Lock{State: inspect.Expired}}) != unused {
			t.Errorf("with the flag %s, unused is %t", flag, !unused)
		}
	}
}
