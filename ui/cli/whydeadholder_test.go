package cli

import (
	"context"
	"strings"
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
	setIdle := func(key string) {
		in.admin.Do(ctx, "RESTORE", key, time.Hour.Milliseconds(), dump, "REPLACE", "IDLETIME", 600)
	}
	setIdle("stripe_key")
	var e ending
	for try := 0; try < 4 && !strings.Contains(e.out, "billing_run"); try++ { // a busy machine may not let it finish its search
		setIdle("billing_run") // the last try has read it
		e = in.run("why", "--for", "2s")
	}
	wantOnEitherStream(t, e, "billing_run", "!stripe_key", "!dlock release", "!"+token)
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
	wantOnEitherStream(t, in.why("--hold unknown", key, "--for", "6s"), "dlock release lock:invoices --token 1", "Acquire with one command")
}
