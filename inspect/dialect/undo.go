package dialect

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
)

var (
	//go:embed undo.lua
	undoSource string

	undoScript      = newScript(undoSource)
	undoEvictScript = scriptOf(lockcore.UndoEviction)
	// A script, so that a cluster routes the command to the server that has the key.
	clockScript = newScript(`local t = redis.call('TIME') return t[1] * 1000 + math.floor(t[2] / 1000)`)
)

// reversible are the releases that, for a lock's only holder, delete the key and wake the waiters,
// and change nothing else. A release that is not listed cannot be undone.
var reversible = []script{
	deleteScript, deletePublishScript, deleteSignalScript, pythonRedisLockScript,
	redissonLockScript, redissonRWScript, symfonyScript, removeScript, removeHashScript, rawRemoveScript,
}

// Undo is what has to be sent to one node to write a released entry again, where its key
// is free. It is a value and safe for concurrent use.
type Undo struct {
	// Left is the entry's maximum TTL from the call of Run; negative is no TTL.
	Left time.Duration

	script     script
	keys, args []string
}

// Undo returns what reverses this release of an entry. fenced says that the lock has a fencing
// token. The error is a clause that says why that is not safe.
func (r Release) Undo(e Entry, d Decoded, fenced bool) (Undo, error) {
	is := func(s script) bool { return s == r.script }
	by, _ := ByName(d.Library)
	switch by.(type) {
	case bullMQ, bull:
		return Undo{}, errors.New("the queue may immediately assign the job to another worker")
	}

	hasOtherItems := is(removeScript) && len(e.Items) != 1
	mayHaveOtherHolders := len(d.Holders) != 1 || e.Cut || d.Kind == Counter
	switch {
	case mayHaveOtherHolders || hasOtherItems:
		return Undo{}, errors.New("the key is shared with other holders")
	case is(evictScript) && d.Holders[0].Fence > 0:
		return Undo{script: undoEvictScript, keys: r.keys, args: r.args}, nil
	case d.Library == Dlock || fenced:
		return Undo{}, errors.New("it could restore a stale fencing token")
	case !slices.ContainsFunc(reversible, is) || is(redissonRWScript) && d.Holders[0].Mode != "write":
		return Undo{}, fmt.Errorf("dlock cannot restore this %s lock exactly", d.Library)
	}
	return rewriteOf(e)
}

// rewriteOf returns the undo that writes an entry again as it was read.
func rewriteOf(e Entry) (Undo, error) {
	u := Undo{script: undoScript, keys: []string{e.Key}}
	switch e.Type {
	case "string":
		u.args = []string{"SET", e.Value}
	case "hash", "zset":
		u.args = writeCollection(e.Type, e.Items)
	default:
		return Undo{}, fmt.Errorf("dlock cannot restore a %s", e.Type)
	}
	return u, nil
}

// Run sends the undo once. The effect is [Restored], or [Gone] if the TTL has run out, [Other] if
// the key is not free, [Anew] if the lock was acquired since the release.
func (u Undo) Run(ctx context.Context, c redis.Scripter, now func() time.Time) (Effect, error) {
	// The expiry is absolute, by the node's clock: a TTL would count from whenever a stalled node
	// runs the request, and outlast the original.
	var end int64
	if u.Left >= 0 {
		began := now()
		clock, err := clockScript.built().run.Run(ctx, c, u.keys[:1]).Int64()
		if err != nil {
			return 0, err
		}
		end = max(1, clock+(u.Left-now().Sub(began)).Milliseconds()-1)
	}

	args := []any{end}
	for _, a := range u.args {
		args = append(args, a)
	}
	n, err := u.script.built().run.Run(ctx, c, u.keys, args...).Int64()
	if err != nil {
		return 0, err
	}

	effect, ok := map[int64]Effect{1: Restored, 0: Gone, -1: Other, -3: Anew}[n]
	if !ok {
		return 0, fmt.Errorf("unexpected reply %d from the undo script", n)
	}
	return effect, nil
}
