//go:build unix

package cli

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/exit"
)

func TestRenewalOutweighsTheHolderCommand(t *testing.T) {
	t.Parallel()
	short := in(300 * time.Millisecond)
	for name, c := range map[string]struct {
		first, later inspect.Lock
		message      string
		sent         int
	}{
		"renewed":     {lockOf("lock:a", in(time.Hour), tokenA), lockOf("lock:a", in(2*time.Hour), tokenA), "just renewed", 0},
		"not renewed": {lockOf("lock:a", short, tokenA), lockOf("lock:a", short, tokenA), "released", 1},
		"unreadable":  {lockOf("lock:a", short, tokenA), lockOf("lock:a", short, "!"), "cannot determine whether", 0},
	} {
		fake := &fakeInspector{snapshot: picture(1, []inspect.Lock{c.first}), later: new(picture(1, []inspect.Lock{c.later}))}
		e := invocation{args: []string{"release", "lock:a", "--if-holder-gone", "--holder-command", ": %o", "--audit", "none"}, fake: fake}.run(t)
		if len(fake.executed) != c.sent || !strings.Contains(e.out, c.message) || (e.code == exit.OK) != (c.sent == 1) {
			t.Errorf("%s: %d sent, exit code %d\n%s%s", name, len(fake.executed), e.code, e.out, e.err)
		}
	}
}

func TestRenewalOfASharedLock(t *testing.T) {
	t.Parallel()
	readers := func(ttl inspect.Expiry, until time.Time, tokens ...string) inspect.Lock {
		l := lockOf("lock:a", ttl, tokenA)
		l.Shared, l.Owners, l.Copies[0].Tokens = true, nil, tokens
		for _, token := range tokens {
			o := lockOf("lock:a", ttl, token).Owners[0]
			o.Holds, o.Until = true, until
			l.Owners = append(l.Owners, o)
		}
		return l
	}
	var shared time.Time // no holder has a deadline of its own
	short, long, longer := in(300*time.Millisecond), in(time.Hour), in(2*time.Hour)
	for name, c := range map[string]struct {
		first, later inspect.Lock
		message      string
		sent         int
	}{
		"renewed":            {readers(long, shared, tokenA, tokenB), readers(longer, shared, tokenA, tokenB), "share one TTL", 0},
		"another has joined": {readers(long, shared, tokenA), readers(longer, shared, tokenA, tokenB), "share one TTL", 0},
		"own deadline":       {readers(long, long.At, tokenA, tokenB), readers(longer, longer.At, tokenA, tokenB), "is ALIVE", 0},
		"not renewed":        {readers(short, shared, tokenA, tokenB), readers(short, shared, tokenA, tokenB), "released", 1},
	} {
		fake := &fakeInspector{snapshot: picture(1, []inspect.Lock{c.first}), later: new(picture(1, []inspect.Lock{c.later}))}
		args := []string{"release", "lock:a", "--token", tokenA, "--if-holder-gone", "--holder-command", ": %o", "--audit", "none"}
		e := invocation{args: args, fake: fake}.run(t)
		if len(fake.executed) != c.sent || !strings.Contains(e.out, c.message) || (e.code == exit.OK) != (c.sent == 1) {
			t.Errorf("%s: %d sent, exit code %d\n%s%s", name, len(fake.executed), e.code, e.out, e.err)
		}
	}
}
