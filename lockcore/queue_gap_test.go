package lockcore_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// stranger takes locks as clients of other libraries do, over plain connections: it
// sets the key on each node where there is none, and asks again after a while.
type stranger struct {
	t       testing.TB
	nodes   []*plainConn
	ttl     time.Duration
	patient bool // with nodes that refuse what they are asked
	tries   int
	granted atomic.Int64
}

// strangerPause is between two tries of a stranger.
const strangerPause = 10 * time.Millisecond

// plainConn is a connection on which commands are answered one by one.
type plainConn struct {
	net.Conn
	answers *bufio.Reader
	before  func() // each command
}

func newStranger(t testing.TB, before func(node int), conns ...net.Conn) *stranger {
	s := &stranger{t: t, ttl: 10 * time.Second}
	for i, c := range conns {
		s.nodes = append(s.nodes, &plainConn{c, bufio.NewReader(c), func() { before(i) }})
	}
	return s
}

// do returns the first line of the answer.
func (c *plainConn) do(words ...string) (string, error) {
	c.before()
	request := fmt.Sprintf("*%d\r\n", len(words))
	for _, w := range words {
		request += fmt.Sprintf("$%d\r\n%s\r\n", len(w), w)
	}
	if _, err := c.Write([]byte(request)); err != nil {
		return "", err
	}
	line, err := c.answers.ReadString('\n')
	return strings.TrimSpace(line), err
}

// try asks once, and gives back what is no quorum.
func (s *stranger) try(key string) (token string, ok bool) {
	s.tries++
	token = fmt.Sprint("stranger-", s.tries)
	votes := 0
	for _, n := range s.nodes {
		switch answer, err := n.do("SET", key, token, "NX", "PX", fmt.Sprint(s.ttl.Milliseconds())); {
		case err != nil:
			s.t.Error(err)
		case answer == "+OK":
			votes++
		case answer != "$-1" && !s.patient: // nil
			s.t.Errorf("SET NX is answered %q", answer)
		}
	}
	if votes < lockcore.Quorum(len(s.nodes)) {
		if votes > 0 {
			s.release(key, token)
		}
		return "", false
	}
	return token, true
}

func (s *stranger) release(key, token string) {
	const compareAndDelete = `if redis.call("GET", KEYS[1]) == ARGV[1] then return redis.call("DEL", KEYS[1]) end return 0`
	for _, n := range s.nodes {
		if _, err := n.do("EVAL", compareAndDelete, "1", key, token); err != nil {
			s.t.Error(err)
		}
	}
}

// work takes the lock again and again until stop is closed.
func (s *stranger) work(key string, hold time.Duration, stop <-chan struct{}) {
	for {
		select {
		case <-stop:
			return
		case <-time.After(strangerPause):
		}
		if token, ok := s.try(key); ok {
			time.Sleep(hold)
			s.granted.Add(1)
			s.release(key, token)
		}
	}
}

// crew is clients of ours that take a lock by turns.
type crew struct {
	granted atomic.Int64
	working sync.WaitGroup
	stop    chan struct{}
}

func work(t testing.TB, hold time.Duration, lockers ...*lockcore.Locker) *crew {
	c := &crew{stop: make(chan struct{})}
	for _, l := range lockers {
		c.working.Go(func() {
			for {
				select {
				case <-c.stop:
					return
				default:
				}
				k, err := l.Acquire(background, "job", lockcore.WithWait(time.Minute))
				if err != nil {
					t.Error(err)
					return
				}
				time.Sleep(hold)
				c.granted.Add(1)
				if err := k.Release(background); err != nil {
					t.Error(err)
				}
			}
		})
	}
	return c
}

func (c *crew) end() {
	close(c.stop)
	c.working.Wait()
}

// A client that does not queue gets its turns beside those that hand the lock on
// to each other. On a busy machine it misses gaps, so the next test measures its share on simulated time.
func TestAClientThatDoesNotQueueGetsItsTurns(t *testing.T) {
	labtest.NotQuick(t)
	for _, n := range labtest.Size([]int{1}, []int{1, 3}) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			onEach(t, n, func(t *testing.T, d *deployment) {
				const hold, turns = 3 * time.Millisecond, 30
				var conns []net.Conn
				for _, n := range d.nodes {
					c, err := net.Dial("tcp", n.Addr())
					if err != nil {
						t.Fatal(err)
					}
					t.Cleanup(func() { _ = c.Close() })
					conns = append(conns, c)
				}
				crew := work(t, hold, d.locker(), d.locker(), d.locker(), d.locker())
				s := newStranger(t, func(int) {}, conns...)
				var asking sync.WaitGroup
				asking.Go(func() { s.work("lock:job", hold, crew.stop) })
				defer asking.Wait()
				defer crew.end()
				eventually(t, "many turns of both", func() bool { return min(s.granted.Load(), crew.granted.Load()) >= turns })
			})
		})
	}
}

func TestAClientThatDoesNotQueueGetsItsShare(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for _, n := range labtest.Size([]int{1}, []int{1, 3}) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			played(t, n, 3*time.Second, func(t *testing.T, b *bubble) {
				const hold, grants = 3 * time.Millisecond, 300
				var lockers []*lockcore.Locker
				for i := range 4 {
					c := b.actor(i)
					defer c.close()
					lockers = append(lockers, c.locker)
				}
				must(t, lockers[0].Do(background, "first", noWork)) // a new server's pause would be the other client's turn
				crew := work(t, hold, lockers...)
				s := b.stranger(t)
				defer s.close()
				// A hold that is no longer than the pause between two checks of a gap can pass unnoticed.
				const strangersHold = 2 * hold
				var asking sync.WaitGroup
				asking.Go(func() { s.work("lock:job", strangersHold, crew.stop) })
				defer asking.Wait()
				defer crew.end()

				eventually(t, "the first grant", func() bool { return s.granted.Load() > 0 })
				total := func() int64 { return crew.granted.Load() + s.granted.Load() }
				allBefore := total()
				theirsBefore := s.granted.Load()
				eventually(t, "many grants", func() bool { return total()-allBefore >= grants })
				all := total() - allBefore
				theirs := s.granted.Load() - theirsBefore
				t.Logf("of %d grants %d went to the client that does not queue", all, theirs)
				if 10*theirs < all {
					t.Error("that is less than a tenth")
				}
			})
		})
	}
}

// stranger is a client of another kind, connected to the bubble's nodes.
func (b *bubble) stranger(t testing.TB) *stranger {
	var conns []net.Conn
	for _, n := range b.nodes {
		c, err := n.redis.Dial()
		if err != nil {
			t.Fatal(err)
		}
		conns = append(conns, c)
	}
	return newStranger(t, func(node int) { b.nodes[node].tick() }, conns...)
}

func (s *stranger) close() {
	for _, n := range s.nodes {
		_ = n.Close()
	}
}

// A client that comes when our own have handed the lock on to each other for long
// has left no trace yet. It gets its first turn all the same, and a share from then on;
// our own lose next to nothing before it comes and after it has gone.
func TestAClientThatDoesNotQueueIsNoticed(t *testing.T) {
	t.Parallel()
	for _, n := range labtest.Size([]int{1}, []int{1, 3}) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			played(t, n, 3*time.Second, func(t *testing.T, b *bubble) {
				const hold, while = 50 * time.Millisecond, 8 * time.Second
				var lockers []*lockcore.Locker
				for i := range 4 {
					c := b.actor(i)
					defer c.close()
					lockers = append(lockers, c.locker)
				}
				crew := work(t, hold, lockers...)
				during := func() int64 {
					before := crew.granted.Load()
					time.Sleep(while)
					return crew.granted.Load() - before
				}
				during()
				before := during()

				s := b.stranger(t)
				defer s.close()
				leaves := make(chan struct{})
				var asking sync.WaitGroup
				asking.Go(func() { s.work("lock:job", hold, leaves) })
				came := time.Now()
				for s.granted.Load() == 0 {
					time.Sleep(time.Millisecond)
				}
				first := time.Since(came)
				them := s.granted.Load()
				us := during()
				them = s.granted.Load() - them
				close(leaves)
				asking.Wait()

				during() // there are some gaps yet that no client uses
				during()
				after := during()
				crew.end()
				t.Logf("%d grants; the first to the other after %v, then %d to us and %d to the other, then %d", before, first, us, them, after)
				if first > 8*time.Second { // it is due every 2.56 s
					t.Errorf("the first turn came after %v", first)
				}
				if 20*them < us+them { // a fifth, but it is only some dozens of grants
					t.Errorf("of %d grants %d went to the client that does not queue", us+them, them)
				}
				if all := int64(while / hold); before < all*17/20 || after < all*17/20 {
					t.Errorf("among ourselves there were %d and %d grants where %d would fit in", before, after, all)
				}
			})
		})
	}
}

// A node that grants nothing to the holders must not keep the gaps going.
func TestGapsAreCountedOnANodeWithoutTheHoldersEntry(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	played(t, 3, 3*time.Second, func(t *testing.T, b *bubble) {
		const wait = "lock:wait:{lock:job}"
		for _, n := range b.nodes {
			n.redis.HSet(wait, "shared", fmt.Sprintf("shared %d 0 5", time.Now().Add(time.Hour).UnixMilli()))
			n.redis.SetTTL(wait, time.Hour)
		}
		if err := b.nodes[2].redis.Set("lock:job", uuid.NewString()+"/1/other:1"); err != nil {
			t.Fatal(err)
		}
		c := b.actor(0)
		defer c.close()
		for range 150 { // one release in four leaves a gap
			c.take("job", time.Minute).release()
		}
		for i, n := range b.nodes {
			record := n.redis.HGet(wait, "shared")
			if record != "" && !strings.HasSuffix(record, " 0") {
				t.Errorf("node %d still asks for gaps: %q", i, record)
			}
		}
	})
}

// gap makes a gap as a release does, of a client that sends nothing more.
func (b *bubble) gap() {
	const wait = "lock:wait:{lock:job}"
	for _, n := range b.nodes {
		n.tick()
		n.redis.Del("lock:job")
		now := time.Now()
		n.redis.HSet(wait, "shared", fmt.Sprintf("shared %d %d 9", now.Add(time.Minute).UnixMilli(), now.Add(gapLength).UnixMilli()))
		n.redis.SetTTL(wait, time.Minute)
	}
}

const gapLength = 20 * time.Millisecond

// A gap keeps the lock from those who can wait, and from no client for longer than it
// lasts.
func TestAGapCostsNobodyTheLock(t *testing.T) {
	for _, n := range []int{1, 3} {
		for name, play := range map[string]func(t *testing.T, b *bubble, c *client){
			"asks once": func(t *testing.T, b *bubble, c *client) {
				b.gap()
				asked := time.Now()
				k, err := c.locker.TryAcquire(background, "job")
				if err != nil {
					t.Fatalf("a lock that is free and not waited for: %v", err)
				}
				b.book.granted(c, asked, k).release()
			},
			"has little time": func(t *testing.T, b *bubble, c *client) {
				b.gap()
				asked := time.Now()
				k, err := c.locker.Acquire(background, "job", lockcore.WithWait(gapLength/4))
				if err != nil {
					t.Fatalf("a lock that is free and not waited for: %v", err)
				}
				b.book.granted(c, asked, k).release()
			},
			"waits": func(t *testing.T, b *bubble, c *client) {
				b.gap()
				begun := time.Now()
				c.take("job", time.Minute).release()
				if took := time.Since(begun); took < gapLength || took > 2*gapLength {
					t.Errorf("it took %v", took)
				}
			},
			"is called off": func(t *testing.T, b *bubble, c *client) {
				b.gap()
				ctx, cancel := context.WithTimeout(background, gapLength/2)
				defer cancel()
				_, err := c.locker.Acquire(ctx, "job")
				var held *lockcore.NotAcquiredError
				if !errors.As(err, &held) || held.Holder != "" {
					t.Errorf("nobody has the lock, but it says %v", err)
				}
			},
			"behind somebody": func(t *testing.T, b *bubble, c *client) {
				b.gap()
				first := b.actor(2)
				defer first.close()
				first.take("warm", 0).release()
				got := first.willTake("job")
				time.Sleep(gapLength / 2)
				_, err := c.locker.TryAcquire(background, "job")
				var held *lockcore.NotAcquiredError
				if !errors.As(err, &held) || held.Owner != first.name {
					t.Errorf("got %v", err)
				}
				(<-got).release()
			},
			"has waited": func(t *testing.T, b *bubble, c *client) {
				holder := b.actor(2)
				defer holder.close()
				holder.take("job", 0)
				got := c.willTake("job")
				time.Sleep(time.Second)
				b.gap()
				begun := time.Now()
				next := <-got
				if took := time.Since(begun); took < gapLength || took > gapLength+300*time.Millisecond {
					t.Errorf("it took %v", took)
				}
				next.release()
			},
		} {
			t.Run(fmt.Sprint(name, " ", n), func(t *testing.T) {
				t.Parallel()
				played(t, n, 3*time.Second, func(t *testing.T, b *bubble) {
					c := b.actor(0)
					defer c.close()
					c.take("warm", 0).release() // it is connected now, and listens
					time.Sleep(100 * time.Millisecond)
					play(t, b, c)
				})
			})
		}
	}
}
