package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore"
)

// scene is three nodes on fake time, with a TTL of a second, on which nothing goes wrong by itself.
type scene struct {
	*bubble
	t       *testing.T
	clients []*client
}

func playScene(t *testing.T, mutation lockcore.Option, play func(s *scene)) {
	p := plan{nodes: 3, ttl: time.Second, nodeTimeout: 50 * time.Millisecond, latency: time.Millisecond, calm: true, mutation: mutation}
	p.bubble(t, func(b *bubble) {
		s := &scene{bubble: b, t: t}
		play(s)
		for _, c := range s.clients {
			c.close()
		}
		time.Sleep(time.Minute) // for pools that still try to connect
	})
}

// process starts one more client.
func (s *scene) process() *lockcore.Locker {
	c := s.actor(len(s.clients))
	s.clients = append(s.clients, c)
	return c.locker
}

func (s *scene) is(what string, got, want error) {
	s.t.Helper()
	if !errors.Is(got, want) {
		s.t.Errorf("%s: %v, want %v", what, got, want)
	}
}

// try is what another process gets that wants a lock at this moment.
func (s *scene) try(name string) error {
	return s.process().Do(background, name, noWork, lockcore.WithoutWait())
}

// until lets fake time pass until ok is true of every node. The limit keeps an expiry from passing for a deletion.
func (s *scene) until(what string, limit time.Duration, ok func(node int) bool) {
	s.t.Helper()
	deadline := time.Now().Add(limit)
	for i := range s.nodes {
		for !ok(i) {
			if time.Now().After(deadline) {
				s.t.Errorf("not within %v on node %d: %s", limit, i, what) // Fatal would leave the bubble's goroutines behind
				return
			}
			time.Sleep(time.Millisecond)
		}
	}
}

// untilFree returns once a release has reached all nodes.
func (s *scene) untilFree(name string) {
	s.t.Helper()
	s.until("the release of "+name, 10*time.Millisecond, func(i int) bool { return s.stored(i, "lock:"+name) == "" })
}

// untilVoting returns once none of the first n nodes is in quarantine.
func (s *scene) untilVoting(n int) {
	s.t.Helper()
	s.until("the end of the quarantine", 20*time.Second, func(i int) bool {
		_, votes := s.nodes[i].marked()
		return votes || i >= n
	})
}

func (s *scene) remove(name string) {
	time.Sleep(10 * time.Millisecond) // the grant reaches the last node
	for _, n := range s.nodes {
		n.redis.Del("lock:" + name)
	}
}

func noWork(context.Context, int64) error { return nil }

func TestDoReleasesHoweverWorkEnds(t *testing.T) {
	playScene(t, nil, func(s *scene) {
		l := s.process()
		type key struct{}
		end := time.Now().Add(3 * time.Second)
		ctx, cancel := context.WithDeadline(context.WithValue(background, key{}, 7), end)
		defer cancel()
		s.is("deadline", l.Do(ctx, "a", func(ctx context.Context, fence int64) error {
			if got, _ := ctx.Deadline(); !got.Equal(end) || ctx.Value(key{}) != 7 || fence <= 0 {
				t.Errorf("deadline %v, value %v, fence %d", got, ctx.Value(key{}), fence)
			}
			<-ctx.Done()
			time.Sleep(2 * time.Second)
			s.is("while work winds up", s.try("a"), lockcore.ErrNotAcquired)
			return ctx.Err()
		}), context.DeadlineExceeded)
		s.is("after the deadline", s.try("a"), nil)

		if err := l.Do(background, "a", func(context.Context, int64) error { return io.EOF }); err != io.EOF {
			t.Errorf("the error of work became %#v", err)
		}
		defer func() {
			if got := recover(); got != "boom" {
				t.Errorf("recovered %v", got)
			}
			s.is("after a panic", s.try("a"), nil)
		}()
		_ = l.Do(background, "a", func(context.Context, int64) error { panic("boom") })
	})
}

func TestDoTellsErrorsApart(t *testing.T) {
	playScene(t, nil, func(s *scene) {
		l := s.process()
		for _, own := range []error{nil, io.EOF} {
			for _, least := range []time.Duration{0, time.Hour} {
				err := l.Do(background, "a", func(context.Context, int64) error { s.remove("a"); return own }, lockcore.WithMinHold(least))
				if !errors.Is(err, lockcore.ErrLost) || own != nil && !errors.Is(err, own) {
					t.Errorf("a loss that only the release finds, beside %v: %v", own, err)
				}
			}
		}
		err := l.Do(background, "a", func(context.Context, int64) error { return errors.Join(io.EOF, s.try("a")) })
		var taken *lockcore.NotAcquiredError
		var own *lockcore.WorkError
		if errors.Is(err, lockcore.ErrNotAcquired) || errors.As(err, &taken) ||
			!errors.Is(err, io.EOF) || !errors.As(err, &own) || !errors.As(own.Err, &taken) {
			t.Errorf("work that was refused a lock: %#v", err)
		}
		for least, want := range map[time.Duration]error{0: nil, time.Hour: lockcore.ErrNotKept} {
			s.is("nodes that die after the work", s.process().Do(background, fmt.Sprint(least), func(context.Context, int64) error {
				s.nodes[0].site.crash()
				s.nodes[1].site.crash()
				return nil
			}, lockcore.WithMinHold(least)), want)
			s.nodes[0].site.recover()
			s.nodes[1].site.recover()
		}
		none := func(context.Context, map[string]int64) error { return nil }
		for want, err := range map[string]error{
			"work function is nil": l.Do(background, "a", nil),
			"negative":             l.Do(background, "a", noWork, lockcore.WithMinHold(-1)),
			"no lock name":         l.DoAll(background, nil, none),
			"reserved":             l.DoAll(background, []string{"a", "node"}, none),
			"empty":                l.Lead(background, "", noWork),
		} {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%v, want %q", err, want)
			}
		}
	})
}

// Each host is next to another node, so that each gets one vote.
func TestDoRunsOnceAlthoughVotesSplit(t *testing.T) {
	for want, wait := range []lockcore.Option{lockcore.WithWait(0), lockcore.WithoutWait()} {
		playScene(t, nil, func(s *scene) {
			var hosts sync.WaitGroup
			var runs atomic.Int32
			for i := range 3 {
				l := s.process()
				for _, link := range s.clients[i].links {
					link.latency = time.Millisecond
				}
				s.clients[i].links[i].latency = time.Microsecond
				s.is("connecting", l.Do(background, fmt.Sprint(i), noWork), nil)
			}
			time.Sleep(time.Second)
			for _, c := range s.clients {
				hosts.Go(func() {
					_ = c.locker.Do(background, "a", func(context.Context, int64) error { runs.Add(1); return nil }, wait, lockcore.WithMinHold(time.Minute))
				})
			}
			hosts.Wait()
			if int(runs.Load()) != want {
				t.Errorf("%d runs, want %d", runs.Load(), want)
			}
		})
	}
}

func TestDoAllTakesAllOrNone(t *testing.T) {
	playScene(t, lockcore.WithDurable(), func(s *scene) {
		l := s.process()
		s.is("a first grant", s.try("b"), nil)
		names := []string{"b", "a", "b"}
		for i, gone := range []string{"a", "b"} {
			time.Sleep(time.Second)
			s.is("one is lost", l.DoAll(background, names, func(ctx context.Context, fences map[string]int64) error {
				if !maps.Equal(fences, map[string]int64{"a": int64(1 + i), "b": int64(2 + i)}) || names[0] != "b" {
					t.Errorf("fences %v of %q", fences, names)
				}
				s.remove(gone)
				<-ctx.Done()
				s.is("the cause", context.Cause(ctx), lockcore.ErrLost)
				return nil
			}), lockcore.ErrLost)
		}

		never := func(context.Context, map[string]int64) error { t.Error("work was called"); return nil }
		s.is("a", l.Do(background, "a", noWork, lockcore.WithMinHold(2*time.Second)), nil)
		s.is("b", l.Do(background, "b", noWork, lockcore.WithMinHold(4500*time.Millisecond)), nil)
		s.is("one wait for both", l.DoAll(background, names, never, lockcore.WithWait(3*time.Second), lockcore.WithMinHold(time.Hour)), lockcore.ErrNotAcquired)
		s.is("the lock that was had", s.try("a"), nil)
		time.AfterFunc(100*time.Millisecond, func() { s.remove("a") })
		s.is("a loss during the wait", l.DoAll(background, names, never), lockcore.ErrLost)
	})
}

func TestDoAllDoesNotDeadlock(t *testing.T) {
	for want, mutation := range lockcore.Outcomes(t, "unsorted", nil, lockcore.ErrNotAcquired) {
		playScene(t, mutation, func(s *scene) {
			// Each caller has its first lock before either gets past "m".
			s.is("m", s.process().Do(background, "m", noWork, lockcore.WithMinHold(time.Second)), nil)
			errs := make(chan error)
			for _, names := range [][]string{{"a", "m", "z"}, {"z", "m", "a"}} {
				l := s.process()
				go func() {
					errs <- l.DoAll(background, names, func(context.Context, map[string]int64) error { return nil }, lockcore.WithWait(3*time.Second))
				}()
			}
			s.is("opposite orders", errors.Join(<-errs, <-errs), want)
		})
	}
}

func TestOpenOwnsItsNodes(t *testing.T) {
	d := deploy(t, lab.Process, 1)
	l, err := lockcore.Open(d.lab.URLs())
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(l.Do(background, "a", noWork), l.Close(), l.Close()); err != nil {
		t.Error(err)
	}
	eventually(t, "only our own connection to be left", func() bool {
		return strings.Count(d.nodes[0].Client().ClientList(background).Val(), "name=dlock") == 1
	})
	// The node timeout follows a short TTL, so nothing is wrong with the options.
	if err := l.Do(background, "a", noWork, lockcore.WithTTL(100*time.Millisecond)); !errors.Is(err, lockcore.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
	for _, urls := range [][]string{nil, {"http://:secret@127.0.0.1"}, append(d.lab.URLs(), d.lab.URLs()...)} {
		if _, err := lockcore.Open(urls); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", urls, err)
		}
	}
}
