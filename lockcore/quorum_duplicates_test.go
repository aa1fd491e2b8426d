package lockcore_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// twinLocker lists the first server under two addresses, and then the second server.
func (d *deployment) twinLocker(t *testing.T, borrowed bool, opts ...lockcore.Option) *lockcore.Locker {
	first := d.lab.Nodes()[0].Addr()
	var urls []string
	var clients []*redis.Client
	for _, addr := range []string{first, strings.Replace(first, "127.0.0.1", "localhost", 1), d.lab.Nodes()[1].Addr()} {
		urls = append(urls, "redis://"+addr)
		clients = append(clients, closedLater(t, redis.NewClient(&redis.Options{Addr: addr, DialerRetries: 1})))
	}
	opts = append(opts, lockcore.WithTTL(stallProofTTL), lockcore.WithBrief(stallProofTTL), lockcore.WithNodeTimeout(stallTimeout))
	open := func() (*lockcore.Locker, error) { return lockcore.Open(urls, opts...) }
	if borrowed {
		open = func() (*lockcore.Locker, error) { return lockcore.FromClients(clients, opts...) }
	}
	l, err := open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func TestOneServerNeverVotesTwice(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		info              string
		borrowed, durable bool
	}{{"+info", false, false}, {"-info", false, false}, {"+info", true, false}, {"-info", true, false}, {"+info", false, true}, {"-info", false, true}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			d := deploy(t, lab.Process, 2)
			d.do([]int{0, 1}, "ACL", "SETUSER", "default", c.info)
			d.do([]int{0, 1}, "SET", "lock:node", "0 1 ")
			var opts []lockcore.Option
			if c.durable {
				opts = append(opts, lockcore.WithDurable())
			}
			rejected := func(what string, err error) {
				t.Helper()
				if !errors.Is(err, lockcore.ErrNoQuorum) || !strings.Contains(err.Error(), "is the same server as") {
					t.Errorf("%s: %v", what, err)
				}
			}

			// The server keeps one vote, so the two servers are a quorum.
			k := d.acquire(d.twinLocker(t, c.borrowed, opts...), "held")
			if err := k.Extend(background); err != nil {
				t.Errorf("with both servers: %v", err)
			}

			d.kill(1)
			rejected("the holder's renewal", k.Extend(background))
			_, err := d.twinLocker(t, c.borrowed, opts...).Attach(background, "held", k.Token(), k.Fence())
			rejected("Attach", err)
			l := d.twinLocker(t, c.borrowed, opts...)
			_, err = l.TryAcquire(background, "once")
			rejected("one attempt", err)
			_, err = l.Holder(background, "held")
			rejected("Holder", err)
			_, err = d.twinLocker(t, c.borrowed, opts...).Acquire(background, "waiting", lockcore.WithWait(200*time.Millisecond))
			rejected("several rounds", err)
		})
	}
}

// The waiter receives the one handover on both of its subscriptions.
func TestAHandoverOfOneServerIsOneVote(t *testing.T) {
	t.Parallel()
	d := deploy(t, lab.Process, 2)
	d.do([]int{0}, "ACL", "SETUSER", "default", "-info")
	d.do([]int{0}, "SET", "lock:node", "0 1 ")
	d.kill(1)
	holder, err := lockcore.New(d.nodes[:1], lockcore.WithNodeTimeout(patient), lockcore.WithTTL(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	defer holder.Close()
	token := lockcore.Token{Owner: "holder:1"}
	d.do([]int{0}, "SET", "lock:job", token.String())
	refusals := make(chan error, 1)
	l := d.twinLocker(t, false, lockcore.WithObserver(lockcore.Observer{
		Refused: func(_ string, reason error) {
			if strings.Contains(reason.Error(), "is the same server as") {
				select {
				case refusals <- reason:
				default:
				}
			}
		},
	}))
	result := make(chan error, 1)
	go func() { result <- l.Do(background, "job", noWork, lockcore.WithWait(labtest.Patience)) }()
	eventually(t, "the waiter to be queued", func() bool { return d.waiting(0, "lock:job") == 1 })
	if err := holder.ReleaseToken(background, "job", token); err != nil {
		t.Fatal(err)
	}
	select {
	case <-refusals:
		l.Close()
		<-result
	case err := <-result:
		t.Errorf("the waiter: %v", err)
	}
}
