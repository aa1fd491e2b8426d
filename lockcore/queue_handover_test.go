package lockcore_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// observedWaiter waits for "job" until the test ends. Its TTL needs no claim, so a handover may be a vote.
type observedWaiter struct {
	t        testing.TB
	locker   *lockcore.Locker
	refusals atomic.Int64
	lock     atomic.Pointer[lockcore.Lock]
	hasEnded atomic.Bool
}

// startWaiter returns once the waiter is queued on all nodes.
func (d *deployment) startWaiter(opts ...lockcore.Option) *observedWaiter {
	w := &observedWaiter{t: d.t}
	count := lockcore.WithObserver(lockcore.Observer{Refused: func(string, error) { w.refusals.Add(1) }})
	w.locker = d.stallProofLocker(append(opts, count, lockcore.WithWait(time.Hour))...)
	go func() {
		k, _ := w.locker.Acquire(d.t.Context(), "job")
		w.lock.Store(k)
		w.hasEnded.Store(true)
	}()
	eventually(d.t, "the waiter to be queued", d.waitingEverywhere("lock:job", 1))
	return w
}

// isGrantedWithin reports whether the waiter gets the lock before it has been refused in that many more rounds.
func (w *observedWaiter) isGrantedWithin(rounds int64) bool {
	last := w.refusals.Load() + rounds
	eventually(w.t, "the waiter's next rounds", func() bool { return w.hasEnded.Load() || w.refusals.Load() >= last })
	return w.lock.Load() != nil
}

// queuedWaiter returns the token and the channel of the first waiter for "job".
func queuedWaiter(t *testing.T, server redis.Cmdable) (token, channel string) {
	t.Helper()
	eventually(t, "a waiter's record", func() bool {
		token = strings.Join(server.ZRange(t.Context(), queueKey("lock:job"), 0, 0).Val(), "")
		record := server.HGet(t.Context(), waitKey("lock:job"), token).Val()
		channel = record[strings.LastIndex(record, " ")+1:]
		return channel != ""
	})
	return token, channel
}

// plantWaiter queues a token for "job" whose record does not age, and returns the token.
func (d *deployment) plantWaiter(ticket int, channel string) string {
	token := labtest.Token(ticket)
	record := fmt.Sprintf("%d 600000 1 0 %s", time.Now().Add(time.Hour).UnixMilli(), channel)
	d.do([]int{0}, "ZADD", queueKey("lock:job"), ticket, token)
	d.do([]int{0}, "HSET", waitKey("lock:job"), token, record)
	return token
}

func confirmedSubscription(t *testing.T, sub *redis.PubSub) *redis.PubSub {
	t.Helper()
	t.Cleanup(func() { _ = sub.Close() })
	if _, err := sub.ReceiveTimeout(t.Context(), labtest.Patience); err != nil {
		t.Fatal(err)
	}
	return sub
}

// messagesSoFar returns what has been published on a channel of the primary.
func messagesSoFar(t *testing.T, primary *redis.Client, sub *redis.PubSub, channel string) (payloads []string) {
	t.Helper()
	primary.Publish(t.Context(), channel, "end")
	for !slices.Contains(payloads, "end") {
		got, err := sub.ReceiveTimeout(t.Context(), labtest.Patience)
		message, ok := got.(*redis.Message)
		if !ok {
			t.Fatalf("received %v, %v", got, err)
		}
		payloads = append(payloads, message.Payload)
	}
	return payloads
}

// A waiter counts the message as a vote, so none may be published without its grant.
func TestServersPublishOnlyStoredHandovers(t *testing.T) {
	t.Parallel()
	e := labtest.StartEndpoint(t)
	d := openOneWithTimeout(t, e.URL, stallTimeout)
	for name, c := range map[string]struct {
		subscribesOn *redis.Client
		permission   string
		isStored     bool
	}{
		"primary":    {e.Old, "+set", true},
		"replica":    {e.New, "+set", false},
		"failed-set": {e.Old, "-set", false},
	} {
		for i, mutation := range lockcore.Variants(t, "publish first") {
			channel := fmt.Sprint("lock:wake:", name, i)
			sub := confirmedSubscription(t, c.subscribesOn.Subscribe(t.Context(), channel))
			l := d.stallProofLocker(mutation)
			k := d.acquire(l, "job")
			token := d.plantWaiter(1, channel)
			d.do([]int{0}, "ACL", "SETUSER", "default", c.permission)
			_ = k.Release(background) // fails without SET
			_ = l.Close()
			d.do([]int{0}, "ACL", "SETUSER", "default", "+set")

			messages := messagesSoFar(t, e.Old, sub, channel)
			isPublished := slices.ContainsFunc(messages, func(m string) bool { return strings.HasPrefix(m, "granted") })
			isStored := d.count("lock:job", token) == 1
			if isStored != c.isStored || isPublished != (isStored || mutation != nil) {
				t.Errorf("%s, mutated: %v: stored: %v, messages: %q", name, mutation != nil, isStored, messages)
			}
			d.do([]int{0}, "FLUSHALL")
		}
	}
}

func TestServersCountNoPatternAsAWaiter(t *testing.T) {
	t.Parallel()
	for _, mutation := range lockcore.Variants(t, "pattern counts") {
		d := deployWithTimeout(t, lab.Process, 1, stallTimeout)
		d.do([]int{0}, "ACL", "SETUSER", "default", "-pubsub")
		confirmedSubscription(t, d.nodes[0].Client().PSubscribe(t.Context(), "*"))
		confirmedSubscription(t, d.nodes[0].Client().Subscribe(t.Context(), "lock:wake:live"))
		k := d.acquire(d.stallProofLocker(mutation), "job")
		d.plantWaiter(1, "lock:wake:dead")
		live := d.plantWaiter(2, "lock:wake:live")
		if err := k.Release(background); err != nil {
			t.Fatal(err)
		}
		isServed := d.count("lock:job", live) == 1
		if isServed != (mutation == nil) {
			t.Errorf("mutated: %v, the live waiter is served: %v", mutation != nil, isServed)
		}
	}
}

func TestAnUnprovenHandoverIsNoVote(t *testing.T) {
	t.Parallel()
	check := func(url, sign string, mutation lockcore.Option) {
		d := openOneWithTimeout(t, url, stallTimeout)
		k := d.acquire(d.stallProofLocker(), "job")
		w := d.startWaiter(mutation)
		token, _ := queuedWaiter(t, d.nodes[0].Client())
		w.locker.Hear(0, fmt.Sprintf("granted %s%d %s lock:job", sign, k.Fence()+1, token))
		overlaps := w.isGrantedWithin(3)
		if overlaps != (mutation != nil) {
			t.Errorf("%s, mutated: %v, two holders: %v", url, mutation != nil, overlaps)
		}
	}
	for _, mutation := range lockcore.Variants(t, "unmarked counts") {
		check(labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).URLs()[0], "", mutation)
	}
	for _, mutation := range lockcore.Variants(t, "any server counts") {
		check(labtest.StartCluster(t, 3).URL, "+", mutation)
	}
}

func TestAnOlderClientsHandoverNeedsNoPoll(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		playRestarts(t, nodes, nil, func(s *scene) {
			k := s.acquire("job", unrenewed)
			c, got := s.await(lockcore.WithTTL(lockcore.DefaultTTL))
			published := time.Now()
			for i, n := range s.nodes {
				tokens, _ := n.redis.ZMembers(queueKey("lock:job"))
				n.redis.Del(queueKey("lock:job"))
				s.is("the grant", n.redis.Set("lock:job", tokens[0]), nil)
				c.locker.Hear(i, fmt.Sprintf("granted %d %s lock:job", k.Fence(), tokens[0]))
			}
			if <-got == nil || time.Since(published) > 20*time.Millisecond {
				t.Errorf("%d nodes: the wait ended after %v of fake time", nodes, time.Since(published))
			}
		})
	}
}

func TestDatabasesOfOneServerShareNoHandovers(t *testing.T) {
	t.Parallel()
	for want, mutation := range lockcore.Outcomes(t, "shared channel", int64(1), 3) {
		server := labtest.Client(t, labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).Nodes()[0])
		dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, server.Options().Addr)
		}
		nodes, err := node.OpenAll([]string{"redis://a.invalid/0", "redis://b.invalid/1", "redis://c.invalid/2"},
			node.Options{Dialer: dial, Timeout: stallTimeout, DialTimeout: stallTimeout})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { node.CloseAll(nodes) })
		d := &deployment{t: t, nodes: nodes}
		d.do([]int{0}, "ACL", "SETUSER", "default", "-info") // which would show that the nodes are one server
		k := d.acquire(d.stallProofLocker(), "job")
		eventually(t, "the lock on all nodes", func() bool { return d.count(k.Key(), k.Token().String()) == 3 })
		d.startWaiter(mutation)

		_, channel := queuedWaiter(t, server)
		got := server.Publish(t.Context(), channel, "").Val()
		if got != want {
			t.Errorf("one node's message reaches the subscriptions of %d nodes, want %d", got, want)
		}
	}
}
