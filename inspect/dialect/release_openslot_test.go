package dialect

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// migratingSlot rejects scripts with several keys, and gives one reply to all others.
type migratingSlot struct {
	redis.Scripter
	rejection error
	reply     int64
}

func (m migratingSlot) EvalSha(_ context.Context, _ string, keys []string, _ ...any) *redis.Cmd {
	if len(keys) > 1 {
		return redis.NewCmdResult(nil, m.rejection)
	}
	return redis.NewCmdResult(m.reply, nil)
}

func TestEffectOfAReleaseInAMigratingSlot(t *testing.T) {
	notBegun := errors.New("TRYAGAIN Multiple keys request during rehashing of slot")
	stopped := errors.New("ERR Script attempted to access a non local key in a cluster node")
	r := Release{script: evictScript, keys: []string{"lock", "queue"}, alone: &Release{script: deleteScript, keys: []string{"lock"}}}
	for name, c := range map[string]struct {
		server migratingSlot
		want   Effect
	}{
		"deleted by the second script":        {migratingSlot{rejection: notBegun, reply: 1}, DeletedAlone},
		"free before either script":           {migratingSlot{rejection: notBegun, reply: 0}, Gone},
		"another holder before either script": {migratingSlot{rejection: notBegun, reply: -1}, Other},
		"deleted by the first script":         {migratingSlot{rejection: stopped, reply: 0}, DeletedAlone},
		"and acquired before the second":      {migratingSlot{rejection: stopped, reply: -1}, DeletedAlone},
	} {
		if got, err := r.Run(t.Context(), c.server); err != nil || got != c.want {
			t.Errorf("%s: effect %d, %v; want %d", name, got, err, c.want)
		}
	}
}

// recordingSlot is a migratingSlot that keeps the arguments of each script.
type recordingSlot struct {
	migratingSlot
	sent [][]any
}

func (r *recordingSlot) EvalSha(ctx context.Context, sha string, keys []string, args ...any) *redis.Cmd {
	r.sent = append(r.sent, args)
	return r.migratingSlot.EvalSha(ctx, sha, keys, args...)
}

func TestAReleaseInAMigratingSlotComparesTheSameExpiry(t *testing.T) {
	single := Release{script: deleteScript, keys: []string{"lock"}}
	strict, _ := Release{script: evictScript, keys: []string{"lock", "queue"}, alone: &single}.Unchanged(time.Second)
	server := recordingSlot{migratingSlot: migratingSlot{rejection: errors.New("TRYAGAIN"), reply: 1}}
	_, err := strict.ExpiringAt(time.UnixMilli(5000)).Run(t.Context(), &server)
	if err != nil || len(server.sent) != 2 || !slices.Equal(server.sent[0], server.sent[1]) {
		t.Errorf("sent %q: %v", server.sent, err)
	}
}
