package dialect

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// crossSlotError is a cluster's reply to a command with keys in different slots.
type crossSlotError struct{}

func (crossSlotError) Error() string { return "CROSSSLOT Keys in request don't hash to the same slot" }
func (crossSlotError) RedisError()   {}

// separateSlots has each key in its own slot, and records the script that it accepts.
type separateSlots struct {
	redis.Scripter
	sha  string
	args []any
}

func (s *separateSlots) EvalSha(_ context.Context, sha string, keys []string, args ...any) *redis.Cmd {
	if len(keys) > 1 {
		return redis.NewCmdResult(nil, crossSlotError{})
	}
	s.sha, s.args = sha, args
	return redis.NewCmdResult(int64(1), nil)
}

// Any 24 random letters and digits under lock: have the format of python-redis-lock.
func TestALockLikePythonRedisLockIsReleasedOnACluster(t *testing.T) {
	e := Text("lock:a", "aB3vwPWKxiTXVZwoupZVvwYn")
	d, by := Recognise(e)
	plain, err := by.Release(e, d.Holders[0])
	if err != nil || len(plain.keys) != 2 {
		t.Fatalf("%s releases %q: %v", d.Library, plain.keys, err)
	}
	other, found := plain.OnCluster().KeyInOtherSlot()
	if found {
		t.Errorf("the release is refused because of %s", other)
	}
	strict, _ := plain.Unchanged(time.Second)
	for name, c := range map[string]struct {
		release Release
		script  script
		args    []any
	}{
		"by its token":            {plain, deleteScript, []any{e.Value}},
		"by its token and expiry": {strict.ExpiringAt(time.UnixMilli(5000)), *deleteScript.strict, []any{e.Value, "5000", "1", "1000"}},
	} {
		var server separateSlots
		effect, err := c.release.Run(t.Context(), &server)
		if err != nil || effect != Deleted {
			t.Errorf("%s: effect %d, %v", name, effect, err)
		}
		if server.sha != c.script.built().run.Hash() || !slices.Equal(server.args, c.args) {
			t.Errorf("%s: sent script %s with %q", name, server.sha, server.args)
		}
	}
}
