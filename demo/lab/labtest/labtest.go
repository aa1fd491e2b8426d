// Package labtest gives tests a lab of Redis nodes that ends with the test.
// Its Go API is for dlock itself, and may change in any release.
package labtest

import (
	"errors"
	"flag"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/redis/go-redis/v9/maintnotifications"

	"dlock/demo/lab"
)

// RequireRedis is the environment variable that, set to 1, turns a test that
// would be skipped for want of redis-server into one that fails. Machines
// whose verdict counts set it.
const RequireRedis = "DLOCK_REQUIRE_REDIS"

// commandTimeout bounds a command of [Client]. It is far longer than any
// answer takes, so that only a node that does not answer reaches it.
const commandTimeout = 10 * time.Second

// SideBySide lets n tests that are marked as parallel run at a time, where go
// test would run one for each processor: those that need a lab mostly wait for
// it. It is for TestMain, before the tests are run; the option -parallel of go
// test still counts, since that is read later.
func SideBySide(n int) {
	if err := flag.Set("test.parallel", strconv.Itoa(n)); err != nil {
		panic(err)
	}
}

// HeedSignals lets the programs that tests start be interrupted and hung up where the
// tests themselves are to ignore that, as under nohup or in the background of a script:
// what a program ignores its children ignore too. It is for TestMain, before the tests
// are run.
func HeedSignals() {
	for _, s := range []os.Signal{os.Interrupt, syscall.SIGHUP} {
		if signal.Ignored(s) {
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}
}

// Start starts a lab and closes it when the test is over. A test that wants
// redis-server processes on a machine without redis-server is skipped, or
// fails where [RequireRedis] is set; for etcd and ZooKeeper see [Need].
func Start(t testing.TB, c lab.Config) *lab.Lab {
	t.Helper()
	if c.Kind == lab.Process && c.ServerPath == "" {
		NeedServer(t)
	}
	if c.Kind == lab.Postgres || c.Kind == lab.Etcd || c.Kind == lab.ZooKeeper {
		Need(t, c.Kind)
	}
	admit(t)
	l, err := lab.Start(t.Context(), c)
	if err != nil {
		t.Fatalf("the lab does not start: %v", err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Errorf("the lab does not close: %v", err)
		}
	})
	return l
}

// NeedServer skips the test, or fails it where [RequireRedis] is set, when
// redis-server cannot be run here.
func NeedServer(t testing.TB) {
	t.Helper()
	if _, ok := lab.FindServer(); !ok || runtime.GOOS == "windows" {
		skipUnless(t, RequireRedis, errors.New("redis-server is not installed"))
	}
}

// skipUnless skips a test for what is missing, or fails it where the variable require is 1.
func skipUnless(t testing.TB, require string, missing error) {
	t.Helper()
	if os.Getenv(require) == "1" {
		t.Fatalf("%s=1, but %v", require, missing)
	}
	t.Skip(missing)
}

// must fails the test at an error.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Client connects to a node, with neither retries nor a handshake beyond the
// necessary, and disconnects when the test is over. A command ends with its
// context, at the latest after ten seconds.
func Client(t testing.TB, n *lab.Node) *redis.Client {
	t.Helper()
	return ClientAt(t, n.Addr())
}

// Broken connections are what these tests are about, and go-redis would log each one.
func init() { logging.Disable() }

// ClientAt is [Client] for a server that is no lab's.
func ClientAt(t testing.TB, addr string) *redis.Client {
	t.Helper()
	c := redis.NewClient(&redis.Options{
		Addr:                     addr,
		Protocol:                 2,
		MaxRetries:               -1,
		DialerRetries:            1,
		DialTimeout:              commandTimeout,
		ReadTimeout:              commandTimeout,
		WriteTimeout:             commandTimeout,
		ContextTimeoutEnabled:    true,
		DisableIdentity:          true,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	})
	t.Cleanup(func() { c.Close() })
	return c
}

// Patience is when a test gives up on something that has to happen. Only what
// hangs reaches it.
const Patience = 90 * time.Second

// Eventually asks ok again and again, at once and then at intervals that grow from 2 to 25 ms,
// until it reports true, and fails the test if it never does. It is for what
// happens outside of the test's process and tells nobody; where there is an
// event, wait for that. ok is called by the test's own goroutine.
func Eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	deadline := time.NewTimer(Patience)
	defer deadline.Stop()
	for began := time.Now(); !ok(); {
		select {
		case <-deadline.C:
			t.Fatalf("never happened: %s", what)
		case <-time.After(min(2*time.Millisecond+time.Since(began)/20, 25*time.Millisecond)):
		}
	}
}

// Kinds are the kinds of nodes on which to test what uses them: both in the long form
// (see [Size]), and otherwise only redis-server processes, where there are any. Embedded
// nodes cost more processor time, and under the race detector they answer so late on a
// busy machine that no client reaches a quorum.
func Kinds() []lab.Kind {
	if _, ok := lab.FindServer(); ok && runtime.GOOS != "windows" && !longForm() {
		return []lab.Kind{lab.Process}
	}
	return []lab.Kind{lab.Embedded, lab.Process}
}

// EachKind runs the test once per kind of node, as a subtest. The one for
// redis-server processes is skipped where [NeedServer] says so.
func EachKind(t *testing.T, test func(t *testing.T, kind lab.Kind)) {
	t.Helper()
	for _, kind := range []lab.Kind{lab.Embedded, lab.Process} {
		t.Run(string(kind), func(t *testing.T) {
			if kind == lab.Process {
				NeedServer(t)
			}
			test(t, kind)
		})
	}
}
