package locklog_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/locklog"
)

// records are the lines of a log.
type records chan string

func (r records) Write(line []byte) (int, error) {
	r <- string(line)
	return len(line), nil
}

func (r records) observer(t *testing.T) lockcore.Observer {
	return locklog.Observer(slog.New(slog.NewTextHandler(r, &slog.HandlerOptions{
		Level: slog.LevelDebug,
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if _, is := a.Value.Any().(error); is {
				t.Errorf("a handler can look into %s", a)
			}
			return a
		},
	})))
}

// await reads up to a record, and looks for the secret in all that it reads.
func (r records) await(t *testing.T, want, secret string) {
	t.Helper()
	for line := ""; !strings.Contains(line, want); {
		select {
		case line = <-r:
			t.Log(line)
			if strings.Contains(line, secret) {
				t.Errorf("the record tells %s", secret)
			}
		case <-time.After(labtest.Patience):
			t.Fatalf("no record has %s", want)
		}
	}
}

func (r records) locker(t *testing.T, o *redis.Options) *lockcore.Locker {
	client := redis.NewClient(o)
	t.Cleanup(func() { _ = client.Close() })
	l, err := lockcore.FromClient(client, lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(time.Minute), lockcore.WithObserver(r.observer(t)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func TestTheLifeOfALock(t *testing.T) {
	ctx, log := t.Context(), make(records, 100)
	server := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).Nodes()[0]
	l := log.locker(t, &redis.Options{Addr: server.Addr()})
	k, err := l.Acquire(ctx, "job")
	if err != nil {
		t.Fatal(err)
	}
	token := k.Token().String()
	log.await(t, `INFO msg="lock acquired" lock=job waited=`, token)
	_, _ = l.TryAcquire(ctx, "job")
	log.await(t, `DEBUG msg="lock attempt rejected" lock=job reason=`, token)
	log.await(t, `INFO msg="lock not acquired"`, token)
	_ = k.Extend(ctx)
	log.await(t, `DEBUG msg="lock renewed" lock=job took=`, token)
	_ = k.Release(ctx)
	log.await(t, `INFO msg="lock released" lock=job held=`, token)

	if k, err = l.Acquire(ctx, "handed on"); err != nil {
		t.Fatal(err)
	}
	_ = k.Detach()
	log.await(t, `INFO msg="lock detached" lock="handed on" held=`, k.Token().String())

	if k, err = l.Acquire(ctx, "job"); err != nil {
		t.Fatal(err)
	}
	labtest.Client(t, server).Set(ctx, k.Key(), token, 0)
	_ = k.Extend(ctx)
	log.await(t, `ERROR msg="lock lost"`, token)
}

func TestAReleaseThatFailsIsLogged(t *testing.T) {
	ctx, log := t.Context(), make(records, 100)
	server := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).Nodes()[0]
	l := log.locker(t, &redis.Options{Addr: server.Addr()})
	deleted, err := l.Acquire(ctx, "deleted")
	if err != nil {
		t.Fatal(err)
	}
	unreachable, err := l.Acquire(ctx, "unreachable")
	if err != nil {
		t.Fatal(err)
	}
	labtest.Client(t, server).Del(ctx, deleted.Key())
	_ = deleted.Release(ctx)
	log.await(t, `ERROR msg="lock lost" lock=deleted reason=`, deleted.Token().String())
	if err := server.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = unreachable.Release(ctx)
	log.await(t, `WARN msg="lock release failed" lock=unreachable reason=`, unreachable.Token().String())
}

func TestAKnownLossIsNotReportedAgainByRelease(t *testing.T) {
	ctx, failed := t.Context(), make(chan string, 3)
	servers := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Embedded})
	observer := lockcore.WithObserver(lockcore.Observer{ReleaseFailed: func(resource string, _ error) { failed <- resource }})
	l, err := lockcore.Open(servers.URLs(), lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(time.Minute), observer)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	for _, resource := range []string{"known", "unnoticed"} {
		k, err := l.Acquire(ctx, resource)
		if err != nil {
			t.Fatal(err)
		}
		labtest.Client(t, servers.Nodes()[0]).Del(ctx, k.Key())
		if resource == "known" {
			_ = k.Extend(ctx)
		}
		_ = k.Release(ctx)
	}
	first := <-failed
	if first != "unnoticed" {
		t.Errorf("reported %s", first)
	}
}

func TestOnlyALockThatWasHeldIsReportedAsLost(t *testing.T) {
	servers := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Embedded})
	ctx, failed := t.Context(), make(chan string, 4)
	observer := lockcore.WithObserver(lockcore.Observer{ReleaseFailed: func(resource string, _ error) { failed <- resource }})
	l, err := lockcore.Open(servers.URLs(), lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(time.Minute), observer)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	released, err := l.Acquire(ctx, "released")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(released.Release(ctx), released.Release(ctx)); err != nil {
		t.Fatal(err)
	}
	if err := l.ReleaseToken(ctx, "released", released.Token()); !errors.Is(err, lockcore.ErrLost) {
		t.Fatalf("ReleaseToken: %v", err)
	}
	if _, err := l.Attach(ctx, "released", released.Token(), 0); !errors.Is(err, lockcore.ErrLost) {
		t.Fatalf("Attach: %v", err)
	}

	original, err := l.Acquire(ctx, "attached")
	if err != nil {
		t.Fatal(err)
	}
	attached, err := l.Attach(ctx, "attached", original.Token(), original.Fence())
	if err != nil {
		t.Fatal(err)
	}
	labtest.Client(t, servers.Nodes()[0]).Del(ctx, attached.Key())
	_ = attached.Release(ctx)
	first := <-failed
	if first != "attached" {
		t.Errorf("reported %s", first)
	}
}

func TestACancelledRenewalIsNoWarning(t *testing.T) {
	log := make(records, 1)
	for end, level := range map[error]string{context.Canceled: "DEBUG", context.DeadlineExceeded: "WARN"} {
		log.observer(t).Renewed("job", 0, errors.Join(lockcore.ErrNoQuorum, end))
		line := <-log
		if !strings.Contains(line, level+` msg="lock not renewed"`) {
			t.Errorf("%v: %s", end, line)
		}
	}
}

func TestAPasswordThatAServerRepeats(t *testing.T) {
	const password = "opensesame"
	addr := labtest.Answering(t, func(words []string) (string, bool) {
		return "-ERR what is " + strings.Join(words, " ") + "\r\n", true
	})
	for _, o := range []*redis.Options{
		{Addr: addr, Password: password},
		{Addr: addr, CredentialsProvider: func() (string, string) { return "", password }},
	} {
		log := make(records, 100)
		_, _ = log.locker(t, o).TryAcquire(t.Context(), "job")
		log.await(t, `WARN msg="lock not acquired"`, password)
	}
}

func TestLevels(t *testing.T) {
	log := make(records, 1)
	o := log.observer(t)
	acquired := func(_ string, _ time.Duration, err error) { o.Acquired(lockcore.Acquisition{Err: err}) }
	for _, c := range []struct {
		tell  func(string, time.Duration, error)
		err   error
		level string
	}{
		{acquired, context.Canceled, "INFO"},
		{acquired, errors.Join(lockcore.ErrNoQuorum, context.Canceled), "WARN"},
		{acquired, lockcore.ErrExpiredDuringAcquire, "WARN"},
		{o.Renewed, lockcore.ErrNoQuorum, "WARN"},
		{o.Renewed, lockcore.ErrReleased, "DEBUG"},
		{o.Ended, &lockcore.LostError{Reason: lockcore.LossClosed}, "WARN"},
		{o.Ended, &lockcore.LostError{Reason: lockcore.LossExpired}, "ERROR"},
	} {
		c.tell("job", time.Second, c.err)
		if line := <-log; !strings.Contains(line, "level="+c.level) {
			t.Errorf("want %s: %s", c.level, line)
		}
	}
}

func TestAFailedMinorityIsLogged(t *testing.T) {
	ctx := t.Context()
	log := make(records, 100)
	servers := labtest.Start(t, lab.Config{Nodes: 3, Kind: lab.Process})
	l, err := lockcore.Open(servers.URLs(), lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(time.Minute), lockcore.WithObserver(log.observer(t)))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	k, err := l.Acquire(ctx, "job")
	if err != nil {
		t.Fatal(err)
	}

	third := servers.Nodes()[2]
	if err := third.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = k.Extend(ctx)
	log.await(t, `WARN msg="lock node failed" node=n3 reason=`, k.Token().String())
	if err := third.Restart(ctx, false); err != nil {
		t.Fatal(err)
	}
	_ = k.Extend(ctx)
	log.await(t, `INFO msg="lock node returned" node=n3`, k.Token().String())
}
