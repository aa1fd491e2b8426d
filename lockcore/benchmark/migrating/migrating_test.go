package migrating

import (
	"context"
	"errors"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestThePageComparesTheseVersions(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		must(t, err)
		return string(text)
	}
	page := read("../../../docs/reference/lock.md")
	for _, library := range []string{"redsync", "redislock"} {
		version := regexp.MustCompile(library + `\S* v(\S+)`).FindStringSubmatch(read("../go.mod"))[1]
		if !strings.Contains(page, library+" "+version) {
			t.Errorf("check the table in docs/reference/lock.md against %s %s, and name that version there", library, version)
		}
	}
}

// fleet is real servers, and the program with the old library.
type fleet struct {
	urls    []string
	clients []*redis.Client
	old     func(context.Context, func(context.Context) error) error
}

func eachFleet(t *testing.T, test func(*testing.T, fleet)) {
	t.Parallel()
	for library, nodes := range map[string]int{"redsync": 3, "redislock": 1} {
		t.Run(library, func(t *testing.T) {
			t.Parallel()
			l := labtest.Start(t, lab.Config{Nodes: nodes, Kind: lab.Process})
			f := fleet{urls: l.URLs()}
			for _, n := range l.Nodes() {
				c := redis.NewClient(&redis.Options{Addr: n.Addr()})
				t.Cleanup(func() { c.Close() })
				f.clients = append(f.clients, c)
			}
			f.old = func(ctx context.Context, settle func(context.Context) error) error {
				if library == "redsync" {
					return withRedsync(ctx, openRedsync(f.clients), settle)
				}
				return withRedislock(ctx, f.clients[0], settle)
			}
			test(t, f)
		})
	}
}

func TestOnlyTheSameKeyExcludes(t *testing.T) {
	eachFleet(t, func(t *testing.T, f fleet) {
		must(t, f.old(t.Context(), func(ctx context.Context) error {
			for _, c := range []struct {
				prefix, name string
				want         error
			}{
				{"orders:", "42", lockcore.ErrNotAcquired},
				{"o", "rders:42", lockcore.ErrNotAcquired},
				{lockcore.DefaultPrefix, "orders:42", nil},
			} {
				locker, err := lockcore.Open(f.urls, lockcore.WithPrefix(c.prefix), lockcore.WithNodeTimeout(lockcore.DefaultTTL/2))
				must(t, err)
				if _, err := locker.TryAcquire(ctx, c.name); !errors.Is(err, c.want) {
					t.Errorf("%q + %q: %v; want %v", c.prefix, c.name, err, c.want)
				}
				must(t, locker.Close())
			}
			return nil
		}))
	})
}

// In each stage all processes go on until each has had its turns, so the stage ends only
// if neither side starves the other.
func TestAFleetMovesAndMovesBack(t *testing.T) {
	const processes, turns = 3, 5
	eachFleet(t, func(t *testing.T, f fleet) {
		ctx, store := t.Context(), f.clients[0]
		var settled, newest atomic.Int64
		settle := func(ctx context.Context) error { // a second holder would lose an update
			n, err := store.Get(ctx, "settled").Int()
			settled.Add(1)
			return errors.Join(err, store.Set(ctx, "settled", n+1, 0).Err())
		}
		fenced := func(ctx context.Context, fence int64) error {
			if before := newest.Swap(fence); fence <= before {
				t.Errorf("fence %d follows %d", fence, before)
			}
			return settle(ctx)
		}
		must(t, store.Set(ctx, "settled", 0, 0).Err())
		for _, moved := range []int{0, 1, 2, 3, 1, 0} {
			var served atomic.Int64
			var all sync.WaitGroup
			for i := range processes {
				locker, err := openDlock(f.urls)
				must(t, err)
				all.Go(func() {
					defer locker.Close()
					for turn := 1; served.Load() < processes && !t.Failed(); turn++ {
						if i < moved {
							err = withDlock(ctx, locker, fenced)
						} else {
							err = f.old(ctx, settle)
						}
						if err != nil {
							t.Errorf("%d moved, process %d: %v", moved, i, err)
						}
						if turn == turns {
							served.Add(1)
						}
					}
				})
			}
			all.Wait()
			if n, err := store.Get(ctx, "settled").Int64(); err != nil || n != settled.Load() {
				t.Fatalf("%d moved: %d of %d updates are stored, %v", moved, n, settled.Load(), err)
			}
		}
	})
}
