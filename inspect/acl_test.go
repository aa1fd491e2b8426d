package inspect

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// grants are the ACL lines that dlock doctor --acl gives a role: what it cannot do
// without, and what may be added.
type grants struct {
	needed   []string
	optional [][]string
}

const aclPassword = "pw-of-the-test"

func grantsFor(t *testing.T, user string) grants {
	t.Helper()
	text, err := os.ReadFile("testdata/acl.txt")
	if err != nil {
		t.Fatal(err)
	}
	var g grants
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) < 4 || words[0] != "ACL" || words[1] != "SETUSER" || words[2] != user {
			continue
		}
		rules := strings.Fields(strings.ReplaceAll(strings.Join(words[3:], " "), "PASSWORD", aclPassword))
		if g.needed == nil {
			g.needed = rules
		} else {
			g.optional = append(g.optional, rules)
		}
	}
	if len(g.needed) == 0 || len(g.optional) == 0 {
		t.Fatalf("testdata/acl.txt has no lines for %s", user)
	}
	return g
}

// permit gives the user exactly these rules.
func permit(t *testing.T, c *redis.Client, user string, rules ...string) {
	t.Helper()
	args := []any{"acl", "setuser", user}
	for _, r := range rules {
		args = append(args, r)
	}
	if err := c.Do(context.Background(), args...).Err(); err != nil {
		t.Fatalf("%v: %v", rules, err)
	}
}

// as opens the lab's nodes as a user.
func as(t *testing.T, user string, urls ...string) []*node.Node {
	t.Helper()
	return open(t, urls, node.Options{Username: user, Password: aclPassword})
}

// A user whom a server permits all channels at first, as Redis 6.2 does, has those of
// its role in the end and no others.
func TestLeastUsersHaveTheirOwnChannels(t *testing.T) {
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process, Args: []string{"--acl-pubsub-default", "allchannels"}})
	c := labtest.Client(t, l.Nodes()[0])
	for user, own := range map[string]string{"dlock-look": "", "dlock-release": "lock:wake:x", "dlock-lock": "lock:wake:x"} {
		g := grantsFor(t, user)
		permit(t, c, user, g.needed...)
		for _, rules := range g.optional {
			permit(t, c, user, rules...)
		}
		permit(t, c, user, "+publish")
		for _, channel := range []string{"lock:wake:x", "other"} {
			err := as(t, user, l.URLs()...)[0].Client().Publish(t.Context(), channel, "").Err()
			if (err == nil) != (channel == own) {
				t.Errorf("%s publishes on %s: %v", user, channel, err)
			}
		}
		// The rules for notifications.
		permit(t, c, user, "+subscribe", "+unsubscribe", "&__keyspace*")
	}
}

func TestLeastUserLooks(t *testing.T) {
	const user = "dlock-look"
	g := grantsFor(t, user)
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	c := labtest.Client(t, l.Nodes()[0])
	// The role has no line for this rule, since older servers refuse the rule.
	if c.Do(t.Context(), "hpttl", "none", "fields", 1, "f").Err() == nil {
		g.optional = append(g.optional, []string{"+hpttl"})
	}
	for key, token := range map[string]string{"lock:a": "token-a", "lock:open": "c6488a7a-4172-4c43-8e7e-795733fe3de7", "lock:mail:17:lock": "c6488a7a-4172-4c43-8e7e-795733fe3de7:3", "lock:fence:{lock:a}": "7 0", "other": "x"} {
		if err := c.Set(t.Context(), key, token, time.Minute).Err(); err != nil {
			t.Fatal(err)
		}
	}
	for _, words := range [][]any{
		{"hset", "lock:hash", thread1, "1"}, {"hset", "lock:rw", "mode", "read", thread1, "1"}, {"zadd", "lock:zset", 1, "m"}, {"sadd", "lock:set", "m"}, {"rpush", "lock:list", "m"},
	} {
		if err := c.Do(t.Context(), words...).Err(); err != nil {
			t.Fatal(err)
		}
	}
	full, err := lockcore.New(open(t, l.URLs(), node.Options{}), lockcore.WithNodeTimeout(patient))
	if err != nil {
		t.Fatal(err)
	}
	defer full.Close()
	if _, err := full.Acquire(t.Context(), "own"); err != nil {
		t.Fatal(err)
	}
	look := func(rules ...string) Snapshot {
		t.Helper()
		permit(t, c, user, rules...)
		snap, err := New(as(t, user, l.URLs()...), Config{}).Look(t.Context())
		if err != nil || !snap.Complete || len(snap.Locks) != 9 || snap.Target.Nodes[0].State != NodeUp {
			t.Errorf("%q: %+v, %v", rules, snap, err)
		}
		for _, one := range snap.Locks {
			if one.State != Held || !one.Expiry.IsKnown() {
				t.Errorf("%q: %+v", rules, one)
			}
		}
		return snap
	}
	least := look(g.needed...)
	if got := lock(t, least, "lock:a"); len(got.Owners) != 0 {
		t.Errorf("an owner that may not be read: %+v", got)
	}
	denied := least.Target.Nodes[0].Denied
	if want := []string{"CONFIG", "GET", "GETRANGE", "INFO", "OBJECT", "ROLE", "TIME", "TYPE"}; !slices.Equal(denied, want) {
		t.Errorf("not permitted: %q, want %q", denied, want)
	}

	// Without any of those that are listed as optional something is not
	// permitted.
	everything := slices.Clone(g.needed)
	for _, rules := range g.optional {
		everything = append(everything, rules...)
	}
	for n, rules := range g.optional {
		command, _, _ := strings.Cut(strings.ToUpper(strings.TrimPrefix(rules[0], "+")), "|")
		switch command {
		case "CLIENT", "PSUBSCRIBE", "SELECT", "CLUSTER", "ASKING":
			continue // see below
		}
		others := slices.Clone(g.needed)
		for i, rules := range g.optional {
			if i != n {
				others = append(others, rules...)
			}
		}
		denied := look(others...).Target.Nodes[0].Denied
		if !slices.ContainsFunc(denied, func(d string) bool { return strings.HasPrefix(d, command) }) {
			t.Errorf("%q changes nothing: %q", rules, denied)
		}
	}
	best := look(everything...)
	lacking := func(command string) bool { // what came with Redis 7.0
		return strings.HasPrefix(best.Target.Nodes[0].Version, "6.") && command == "PUBSUB SHARDNUMSUB"
	}
	if n := best.Target.Nodes[0]; len(slices.DeleteFunc(n.Denied, lacking)) != 0 || n.Role != "master" || n.Version == "" || n.Eviction == "" || !n.ClockOffset.Known {
		t.Errorf("%+v", n)
	}
	if got := lock(t, best, "lock:own"); !got.Fence.Known || !got.Waiters.Known || !got.Idle.Known || len(got.Owners) != 1 {
		t.Errorf("%+v", got)
	}
	if got := lock(t, best, "lock:hash"); got.Type != "hash" || len(got.Owners) != 1 || got.Library != "redisson" {
		t.Errorf("%+v", got)
	}
	list := c.ClientList(t.Context()).Val()
	named := slices.ContainsFunc(strings.Split(list, "\n"), func(line string) bool {
		return strings.Contains(line, " name="+node.ClientName+" ") && strings.Contains(line, " user="+user+" ")
	})
	if !named {
		t.Errorf("no connection of that name: %s", list)
	}
	nodes := as(t, user, l.URLs()[0]+"/3")
	if snap, err := New(nodes, Config{}).Look(t.Context()); err != nil || len(snap.Locks) != 0 {
		t.Errorf("database 3: %+v, %v", snap, err)
	}
}

// The user frees a foreign lock, and one of our own, which goes to its waiter.
func TestLeastUserReleases(t *testing.T) {
	t.Parallel()
	const user = "dlock-release"
	g := grantsFor(t, user)
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			l := labtest.Start(t, lab.Config{Nodes: nodes, Kind: lab.Process})
			for _, n := range l.Nodes() {
				c := labtest.Client(t, n)
				permit(t, c, user, g.needed...)
				if err := c.Set(t.Context(), "lock:a", "token-a", time.Minute).Err(); err != nil {
					t.Fatal(err)
				}
			}
			i := New(as(t, user, l.URLs()...), Config{})
			release(t, i, "lock:a", "token-a")

			full := open(t, l.URLs(), node.Options{})
			locker, err := lockcore.New(full, lockcore.WithNodeTimeout(patient), lockcore.WithTTL(time.Minute), lockcore.WithWatchdog(false))
			if err != nil {
				t.Fatal(err)
			}
			defer locker.Close()
			stuck, err := locker.Acquire(t.Context(), "own")
			if err != nil {
				t.Fatal(err)
			}
			served := make(chan error, 1)
			go func() {
				next, err := locker.Acquire(t.Context(), "own", lockcore.WithWait(time.Minute))
				if err == nil && next.Fence() <= stuck.Fence() {
					err = fmt.Errorf("fence %d after %d", next.Fence(), stuck.Fence())
				}
				served <- err
			}()
			queue := lockcore.CompanionKey(lockcore.DefaultPrefix, lockcore.QueueCompanion, stuck.Key())
			for _, n := range full {
				labtest.Eventually(t, "the waiter is queued everywhere", func() bool { return n.Client().ZCard(t.Context(), queue).Val() == 1 })
			}
			snap, err := i.Get(t.Context(), stuck.Key())
			if err != nil {
				t.Fatal(err)
			}
			p, err := PlanRelease(lock(t, snap, stuck.Key()), stuck.Token().String())
			if err != nil {
				t.Fatal(err)
			}
			if r := i.Execute(t.Context(), p, false); r.Outcome != OutReleased {
				t.Errorf("%s %+v", r.Outcome, r.Nodes)
			}
			if err := <-served; err != nil {
				t.Errorf("the waiter: %v", err)
			}
		})
	}
}

// release frees a lock as `dlock release` does.
func release(t *testing.T, i *Inspector, key, token string) {
	t.Helper()
	snap, err := i.Get(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	p, err := PlanRelease(lock(t, snap, key), token)
	if err != nil {
		t.Fatalf("%v: %+v", err, snap)
	}
	if r := i.Execute(t.Context(), p, false); r.Outcome != OutReleased || !r.Freed {
		t.Errorf("%+v", r)
	}
}

// What the user may not do is said, and nothing is called released.
func TestReleaseThatIsNotPermitted(t *testing.T) {
	const user = "dlock-look"
	g := grantsFor(t, user)
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	c := labtest.Client(t, l.Nodes()[0])
	permit(t, c, user, append(slices.Clone(g.needed), "+get")...)
	if err := c.Set(t.Context(), "lock:a", "token-a", time.Minute).Err(); err != nil {
		t.Fatal(err)
	}
	i := New(as(t, user, l.URLs()...), Config{})
	snap, err := i.Get(t.Context(), "lock:a")
	if err != nil {
		t.Fatal(err)
	}
	p, err := PlanRelease(lock(t, snap, "lock:a"), "token-a")
	if err != nil {
		t.Fatal(err)
	}
	if r := i.Execute(t.Context(), p, false); r.Outcome != OutRefused || r.Freed || !strings.Contains(r.Nodes[0].Detail, "NOPERM") {
		t.Errorf("%+v", r)
	}
}

func TestLeastUsersOnACluster(t *testing.T) {
	t.Parallel()
	d := labtest.StartCluster(t, 3)
	f := fieldOn(t, d, Config{})
	looks, releases, locks := grantsFor(t, "dlock-look"), grantsFor(t, "dlock-release"), grantsFor(t, "dlock-lock")
	clusterOnly := func(g grants) []string { return append(slices.Clone(g.needed), "+cluster|slots") }
	for _, g := range []grants{looks, releases, locks} {
		if !slices.ContainsFunc(g.optional, func(rules []string) bool { return slices.Equal(rules, []string{"+cluster|slots"}) }) {
			t.Error("the role lacks what a cluster needs")
		}
	}
	for n, c := range f.clients {
		permit(t, c, "dlock-look", clusterOnly(looks)...)
		permit(t, c, "dlock-release", clusterOnly(releases)...)
		permit(t, c, "dlock-lock", clusterOnly(locks)...)
		f.set(f.keysOn(n, 1)[0], "token-a", time.Minute, n+1)
	}
	snap, err := New(as(t, "dlock-look", d.URL), Config{}).Look(t.Context())
	if err != nil || !snap.Complete || len(snap.Locks) != 3 {
		t.Errorf("%+v, %v", snap, err)
	}
	for n := range f.clients {
		release(t, New(as(t, "dlock-release", d.URL), Config{}), f.keysOn(n, 1)[0], "token-a")
	}
	lockAndHandOver(t, as(t, "dlock-lock", d.URL))
	for _, c := range f.clients {
		permit(t, c, "dlock-look", looks.needed...)
	}
	snap, err = New(as(t, "dlock-look", d.URL), Config{}).Look(t.Context())
	if n := snap.Target.Nodes[0]; n.State != NodeDenied || !strings.Contains(n.Error, "'cluster") {
		t.Errorf("%+v, %v", n, err)
	}
}

func TestLeastUserLocks(t *testing.T) {
	t.Parallel()
	const user = "dlock-lock"
	g := grantsFor(t, user)
	// Each lets a lock be renewed, which takes a while.
	for _, nodes := range []int{1, 3} {
		for _, rules := range append([][]string{nil}, g.optional...) {
			t.Run(fmt.Sprintf("%d nodes %q", nodes, rules), func(t *testing.T) {
				t.Parallel()
				l := labtest.Start(t, lab.Config{Nodes: nodes, Kind: lab.Process})
				for _, n := range l.Nodes() {
					permit(t, labtest.Client(t, n), user, append(slices.Clone(g.needed), rules...)...)
				}
				lockAndHandOver(t, as(t, user, l.URLs()...))
				keepAndAsk(t, as(t, user, l.URLs()...))
				for _, n := range l.Nodes() {
					// Whatever was tried in vain stands in the server's log.
					log := labtest.Client(t, n).Do(t.Context(), "acl", "log").Val()
					for _, entry := range log.([]any) {
						fields := entry.([]any)
						for i := 0; i+1 < len(fields); i += 2 {
							if fields[i] == "object" && !slices.Contains([]any{"client|setname", "client|tracking", "client", "info"}, fields[i+1]) {
								t.Errorf("%s was refused %v", n.Name(), fields[i+1])
							}
						}
					}
				}
			})
		}
	}
}

// keepAndAsk leaves a lock to its least hold, and asks who holds the lock.
func keepAndAsk(t *testing.T, nodes []*node.Node) {
	t.Helper()
	l, err := lockcore.New(nodes, lockcore.WithNodeTimeout(2*time.Second), lockcore.WithMinHold(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	k, err := l.Acquire(t.Context(), "tick")
	if err != nil {
		t.Fatal(err)
	}
	if renewed, kept := k.Extend(t.Context()), k.Release(t.Context()); renewed != nil || kept != nil {
		t.Errorf("renewing: %v; keeping: %v", renewed, kept)
	}
	if h, err := l.Holder(t.Context(), "tick"); err != nil || h.Value != k.Token().String() || h.Remaining < time.Minute {
		t.Errorf("the holder: %+v, %v", h, err)
	}
}

// lockAndHandOver takes a lock, lets the watchdog renew it, waits for it in
// another process' place, and releases it to that.
func lockAndHandOver(t *testing.T, nodes []*node.Node) {
	t.Helper()
	renewed := make(chan error, 100)
	first, err := lockcore.New(nodes, lockcore.WithNodeTimeout(2*time.Second), lockcore.WithTTL(3*time.Second), lockcore.WithObserver(lockcore.Observer{
		Renewed: func(_ string, _ time.Duration, err error) { renewed <- err },
	}))
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	second, err := lockcore.New(nodes, lockcore.WithNodeTimeout(2*time.Second), lockcore.WithOwner("second:1"))
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()
	k, err := first.Acquire(t.Context(), "job")
	if err != nil {
		t.Fatal(err)
	}
	if err := <-renewed; err != nil {
		t.Errorf("not renewed: %v", err)
	}
	type grant struct {
		lock *lockcore.Lock
		err  error
	}
	got := make(chan grant, 1)
	go func() {
		next, err := second.Acquire(t.Context(), "job", lockcore.WithWait(time.Minute))
		got <- grant{next, err}
	}()
	watch := nodes[0].Client()
	labtest.Eventually(t, "the waiter is queued", func() bool {
		n, err := watch.Eval(t.Context(), "return #redis.call('ZRANGE', KEYS[1], 0, -1)", []string{lockcore.CompanionKey(lockcore.DefaultPrefix, lockcore.QueueCompanion, k.Key())}).Int()
		return err == nil && n == 1
	})
	if err := k.Release(t.Context()); err != nil {
		t.Errorf("not released: %v", err)
	}
	next := <-got
	if next.err != nil {
		t.Fatalf("not handed over: %v", next.err)
	}
	if next.lock.Fence() <= k.Fence() {
		t.Errorf("fence %d after %d", next.lock.Fence(), k.Fence())
	}
	if err := next.lock.Release(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestLeastUserOfSentinels(t *testing.T) {
	t.Parallel()
	d := labtest.StartSentinel(t)
	g := grantsFor(t, "dlock-sentinel")
	sentinel := redis.NewClient(&redis.Options{Addr: d.Sentinel, DisableIdentity: true, Protocol: 2})
	defer sentinel.Close()
	master := labtest.Client(t, d.Lab.Nodes()[0])
	looks, locks := grantsFor(t, "dlock-look"), grantsFor(t, "dlock-lock")
	permit(t, master, "dlock-look", looks.needed...)
	permit(t, master, "dlock-lock", locks.needed...)
	if err := master.Set(t.Context(), "lock:a", "token-a", time.Minute).Err(); err != nil {
		t.Fatal(err)
	}
	as := func(user, sentinelUser string) []*node.Node {
		return open(t, []string{d.URL}, node.Options{
			Username: user, Password: aclPassword, SentinelUsername: sentinelUser, SentinelPassword: aclPassword,
		})
	}
	permit(t, sentinel, "dlock-sentinel", g.needed...)
	snap, err := New(as("dlock-look", "dlock-sentinel"), Config{}).Look(t.Context())
	if err != nil || !snap.Complete || lock(t, snap, "lock:a").State != Held {
		t.Errorf("%+v, %v", snap, err)
	}
	permit(t, sentinel, "dlock-sentinel", slices.Concat(append([][]string{g.needed}, g.optional...)...)...)
	lockAndHandOver(t, as("dlock-lock", "dlock-sentinel"))
	for _, entry := range sentinel.Do(t.Context(), "acl", "log").Val().([]any) {
		if fields := entry.([]any); !slices.Contains(fields, any("client|setname")) && !slices.Contains(fields, any("client")) {
			t.Errorf("the sentinel refused %v", fields)
		}
	}
	permit(t, sentinel, "dlock-sentinel", "-@all")
	snap, err = New(as("dlock-look", "dlock-sentinel"), Config{}).Look(t.Context())
	if n := snap.Target.Nodes[0]; n.State != NodeDenied || !strings.Contains(n.Error, "NOPERM") {
		t.Errorf("%+v, %v", n, err)
	}
}
