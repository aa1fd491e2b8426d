package cli

import (
	"context"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"
)

func TestWhyListsACronLockWithoutALockWord(t *testing.T) {
	in := newClientSite(t)
	ctx, token := in.Context(), uuid.NewString()
	in.admin.Set(ctx, "stripe_key", token, time.Hour)
	dump := in.admin.Dump(ctx, "stripe_key").Val()
	for _, key := range []string{"billing_run", "stripe_key"} {
		in.admin.Do(ctx, "RESTORE", key, time.Hour.Milliseconds(), dump, "REPLACE", "IDLETIME", 600)
	}
	in.evidence = []awaited{keyPolled("billing_run")}
	wantOnEitherStream(t, in.why("billing_run", "--for", "2s"), "!stripe_key", "!dlock release", "!"+token)
	if in.admin.ObjectIdleTime(ctx, "stripe_key").Val() < time.Minute {
		t.Error("the secret was read")
	}
}

// With a constant value each EXPIRE restarts the lock's age, which a constructed assessment does not show.
func TestWhyGivesTheReleaseOfAConstantThatItsWaitersRenew(t *testing.T) {
	in := newClientSite(t)
	const key = "lock:invoices"
	in.admin.Set(in.Context(), key, 1, time.Hour)
	in.repeat(300*time.Millisecond, func(ctx context.Context, c *redis.Conn) {
		c.SetNX(ctx, key, 1, 0)
		c.Expire(ctx, key, time.Hour)
	})
	in.evidence = []awaited{attemptsTraced(15, key)}
	wantOnEitherStream(t, in.why("--hold unknown", key, "--for", "6s"), "dlock release lock:invoices --token 1", "Acquire with one command")
}
