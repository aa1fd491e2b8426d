package cli

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/exit"
)

func TestWhyListsGuessesApartFromSuspects(t *testing.T) {
	in := newClientSite(t)
	ctx := t.Context()
	in.admin.Set(ctx, "billing_run", uniqueToken, time.Hour)
	in.admin.Set(ctx, "installation", uniqueToken, 0)
	in.admin.Set(ctx, "prices:stamp", uniqueToken, time.Hour)
	in.repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.Get(ctx, "prices:stamp") })

	e := in.why(`"prices:stamp"`, "-o", "json")
	wantJSON(t, "why", e.out)
	type listed struct{ Key string }
	var answer struct {
		Traced   int `json:"traced_ms"`
		Suspects []listed
		Guesses  []listed `json:"data_or_locks"`
	}
	if err := json.Unmarshal([]byte(e.out), &answer); err != nil {
		t.Fatal(err)
	}
	// Without a trace, the reads may be attempts to acquire it.
	isReadKeyRight := slices.Contains(answer.Guesses, listed{"prices:stamp"}) == (answer.Traced >= 1000)
	isLockRight := slices.Contains(answer.Suspects, listed{"billing_run"})
	if !isLockRight || !isReadKeyRight || !slices.Contains(answer.Guesses, listed{"installation"}) {
		t.Error(e.out)
	}
}

func TestWhyNamesLockWordKeysOfUnknownContent(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	s.send("RPUSH lock:queue:7 a b;HSET app:locks a b c d;SET import_lock 1;SET report:locked yes;SADD blocks a;SET clock 1")
	e := s.run("why", "--for", "3s")
	wantOnEitherStream(t, e, "May be data or locks:", "lock:queue:7", "app:locks", "import_lock", "report:locked")
	wantOnEitherStream(t, e, "!blocks,", "!clock", "!No lock was found", "!dlock release")
}

func TestWhyMasksAndProtectsNamedDataWithATTL(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	for key, secret := range map[string]string{
		"api_key":    "62b4dd46050d11f29d69075860c02950", // as redis-py writes its tokens
		"github:app": "8743c9c0a795b907c7fd6c719a6b1f04c2d9e3aa",
	} {
		s.setIdle(key, secret, time.Hour)
		e, release := s.lastEntryRelease(key)
		wantOnEitherStream(t, e, "sha256:", "--token entry:", "!"+secret[:8])
		wantCode(t, s.run(release...), exit.NotThere)
		wantOnEitherStream(t, s.releaseAndUndo(release, func() {}), key+": restored", "!"+secret[:8])
	}
}
