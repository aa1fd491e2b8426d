package cli

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/ui/cli/internal/exit"
)

func TestWhyNamesTheHostsThatRenewAVanishedLock(t *testing.T) {
	in := newClientSite(t)
	const key = "scheduler::lock"
	in.repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.PExpire(ctx, key, time.Minute) })
	in.evidence = []awaited{commandRepeated}
	e := in.why("does not exist, but 1 host keeps renewing it.", key, "--for", "2s")
	wantCode(t, e, exit.OK)
	wantOnEitherStream(t, e, "127.0.0.1: ", " PEXPIRE If it is a lock", "!PTTL", "Restart them")
}
