package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// Nodes that never had the token say nothing about what became of its release.
func TestReleaseOfOneSideOfASplit(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Embedded, 5)
	f.set("lock:a", "token-aaaa", time.Minute, 1, 2)
	f.set("lock:a", "token-bbbb", time.Minute, 3, 4)
	p := f.plan("lock:a", "token-bbbb")
	for _, name := range []string{"n3", "n4"} {
		kill(t, f.lab, name)
	}
	r := i.Execute(t.Context(), p, false)
	want := []Outcome{OutChanged, OutChanged, OutNotReached, OutNotReached, OutAlreadyGone}
	if r.Outcome != OutNotReached || !slices.Equal(outcomes(r), want) || r.Freed {
		t.Errorf("%s %v", r.Outcome, outcomes(r))
	}
	if d := r.Nodes[0].Detail; d != "stores another token" {
		t.Errorf("n1: %q", d)
	}
}

func TestPlanRelease(t *testing.T) {
	now := time.Now()
	in := func(s int) Expiry { return Expiry{At: now.Add(time.Duration(s) * time.Second)} }
	held := func(node string, e Expiry) Copy {
		return Copy{Node: node, Answer: AnswerHeld, Token: "token-a", HasToken: true, Type: "string", Expiry: e}
	}
	l := Lock{
		ID: ID{Key: "lock:a b"}, State: Held, Library: "unknown", Type: "string", Renewals: 3,
		Owners: []Owner{{Token: "token-a", Votes: []string{"n1", "n2"}, Expiry: in(9)}, {Token: "token-b", Votes: []string{"n3"}}},
		Copies: []Copy{
			held("n1", in(8)), held("n2", in(9)),
			{Node: "n3", Answer: AnswerOther, Token: "token-b", HasToken: true},
			{Node: "n4", Answer: AnswerFree},
			{Node: "n5", Answer: AnswerUnreachable, Error: "connection refused"},
			{Node: "n6", Answer: AnswerUnreachable, Error: "no answer in time", Token: "token-a", HasToken: true, Expiry: in(5)},
			{Node: "n7", Answer: AnswerDenied, Error: "NOPERM"},
		},
	}
	p, err := PlanRelease(l, "token-a")
	if err != nil {
		t.Fatal(err)
	}
	want := []struct {
		send   bool
		expiry Expiry
	}{{true, in(8)}, {true, in(9)}, {false, Expiry{}}, {false, Expiry{}}, {false, in(9)}, {false, in(5)}, {true, Expiry{}}}
	for i, w := range want {
		s := p.Steps[i]
		if s.Send != w.send || s.Expiry != w.expiry || s.Send == (s.Why != "") {
			t.Errorf("%s: %+v", l.Copies[i].Node, s)
		}
		if !strings.HasPrefix(s.Command, `EVAL "`) || !strings.HasSuffix(s.Command, ` 1 "lock:a b" token-a "lock-signal:a b"`) {
			t.Errorf("command %s", s.Command)
		}
	}
	if p.Token != "token-a" || p.ID != l.ID || len(p.Warnings) < 4 {
		t.Errorf("%+v", p)
	}

	for never, says := range map[bool]string{false: "remain there until it expires", true: "remain there until it is deleted"} {
		l := l
		l.Owners = slices.Clone(l.Owners)
		for i := range l.Owners {
			l.Owners[i].Expiry.Never = never
		}
		if p, err := PlanRelease(l, "token-a"); err != nil || !slices.ContainsFunc(p.Warnings, func(w string) bool { return strings.Contains(w, says) }) {
			t.Errorf("a silent node's copy, without expiry %v: %v %q", never, err, p.Warnings)
		}
	}

	_, err = PlanRelease(l, "token-c")
	var changed ErrOwnerChanged
	if !errors.As(err, &changed) || len(changed.Seen) != 2 || strings.Contains(err.Error(), "token-") {
		t.Errorf("%v", err)
	}
	l.State = Expired
	if _, err := PlanRelease(l, "token-a"); !errors.Is(err, ErrGone) {
		t.Errorf("%v", err)
	}
}

// hand is a field with an inspector that may write.
func hand(t *testing.T, kind lab.Kind, n int) (*field, *Inspector) {
	t.Helper()
	f := newField(t, kind, n, Config{})
	return f, New(open(t, f.lab.URLs(), node.Options{}), Config{})
}

func (f *field) plan(key, token string) Plan {
	f.t.Helper()
	snap, err := f.Get(f.t.Context(), key)
	if err != nil {
		f.t.Fatal(err)
	}
	p, err := PlanRelease(*snap.Locks[0], token)
	if err != nil {
		f.t.Fatal(err)
	}
	return p
}

func outcomes(r Result) []Outcome {
	var out []Outcome
	for _, n := range r.Nodes {
		out = append(out, n.Outcome)
	}
	return out
}

// Whichever owner is chosen, exactly the nodes that store its token are sent
// the delete.
func TestPlanReleaseGoesToTheNodesOfTheChosenOwner(t *testing.T) {
	tokens := []string{"token-a", "token-a", "token-b", "token-b", ""}
	l := Lock{ID: ID{Key: "lock:x"}, State: Split, Library: "unknown", Type: "string", Owners: []Owner{
		{Token: "token-a", Votes: []string{"n1", "n2"}}, {Token: "token-b", Votes: []string{"n3", "n4"}},
	}}
	for i, token := range tokens {
		c := Copy{Node: []string{"n1", "n2", "n3", "n4", "n5"}[i], Answer: AnswerFree}
		if token != "" {
			c.Answer, c.Token, c.HasToken, c.Type = AnswerHeld, token, true, "string"
			if token != "token-a" {
				c.Answer = AnswerOther
			}
		}
		l.Copies = append(l.Copies, c)
	}
	for _, o := range l.Owners {
		p, err := PlanRelease(l, o.Token)
		if err != nil {
			t.Fatal(err)
		}
		var sent []string
		for _, s := range p.Steps {
			if s.Send {
				sent = append(sent, s.Node)
			}
		}
		if !slices.Equal(sent, o.Votes) {
			t.Errorf("releasing %s goes to %v, which is stored on %v", o.Token, sent, o.Votes)
		}
	}
}

func TestExecute(t *testing.T) {
	t.Parallel()
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		f, i := hand(t, kind, 3)
		ctx := t.Context()
		value := func(n int, key string) string {
			v, err := f.clients[n-1].Get(ctx, key).Result()
			if err != nil && !errors.Is(err, redis.Nil) {
				t.Fatal(err)
			}
			return v
		}

		t.Run("the right token", func(t *testing.T) {
			f.set("lock:a", "token", time.Minute, 1, 2, 3)
			r := i.Execute(ctx, f.plan("lock:a", "token"), false)
			if r.Outcome != OutReleased || !r.Freed || r.DryRun || r.Took <= 0 || !slices.Equal(outcomes(r), slices.Repeat([]Outcome{OutReleased}, 3)) {
				t.Errorf("%+v", r)
			}
			for n := 1; n <= 3; n++ {
				if v := value(n, "lock:a"); v != "" {
					t.Errorf("n%d still has %q", n, v)
				}
			}
		})
		t.Run("dry run", func(t *testing.T) {
			f.set("lock:a", "token", time.Minute, 1, 2, 3)
			r := i.Execute(ctx, f.plan("lock:a", "token"), true)
			if r.Outcome != OutNotSent || !r.DryRun || r.Freed || value(1, "lock:a") != "token" {
				t.Errorf("%+v", r)
			}
		})
		t.Run("a new owner meanwhile", func(t *testing.T) {
			p := f.plan("lock:a", "token")
			f.set("lock:a", "successor", time.Minute, 1, 2, 3)
			r := i.Execute(ctx, p, false)
			if r.Outcome != OutChanged || r.Freed || !slices.Equal(outcomes(r), slices.Repeat([]Outcome{OutChanged}, 3)) {
				t.Errorf("%+v", r)
			}
			for n := 1; n <= 3; n++ {
				if value(n, "lock:a") != "successor" {
					t.Errorf("the successor's lock on n%d was touched", n)
				}
			}
		})
		t.Run("gone meanwhile", func(t *testing.T) {
			p := f.plan("lock:a", "successor")
			f.del("lock:a", 1, 2, 3)
			r := i.Execute(ctx, p, false)
			if r.Outcome != OutAlreadyGone || !r.Freed {
				t.Errorf("%+v", r)
			}
		})
		t.Run("another type meanwhile", func(t *testing.T) {
			f.set("lock:h", "token", time.Minute, 1, 2, 3)
			p := f.plan("lock:h", "token")
			for n := range f.clients {
				f.del("lock:h", n+1)
				f.clients[n].HSet(ctx, "lock:h", "f", "v")
			}
			r := i.Execute(ctx, p, false)
			if r.Outcome != OutChanged || r.Freed || f.clients[0].HGet(ctx, "lock:h", "f").Val() != "v" {
				t.Errorf("%+v", r)
			}
		})
		t.Run("one side of a split", func(t *testing.T) {
			f.set("lock:s", "one", time.Minute, 1)
			f.set("lock:s", "two", time.Minute, 2)
			r := i.Execute(ctx, f.plan("lock:s", "one"), false)
			if r.Outcome != OutReleased || !r.Freed || !slices.Equal(outcomes(r), []Outcome{OutReleased, OutChanged, OutAlreadyGone}) || value(2, "lock:s") != "two" {
				t.Errorf("%+v", r)
			}
		})
		t.Run("came back", func(t *testing.T) {
			const token = "8d0f5b1e-2f0e-4b53-9a57-2f6a2f0c9b11" // any waiter could write a word
			f.set("lock:z", token, time.Minute, 1, 2, 3)
			p := f.plan("lock:z", token)
			p.Recheck = time.Minute // a busy machine may be slow to take it again
			done := make(chan struct{})
			go func() {
				defer close(done)
				for n := range f.clients {
					for !f.clients[n].SetNX(ctx, "lock:z", token, time.Minute).Val() && ctx.Err() == nil {
					}
				}
			}()
			r := i.Execute(ctx, p, false)
			<-done
			if r.Outcome != OutCameBack || r.Freed || !r.Nodes[0].Expiry.IsKnown() {
				t.Errorf("%+v", r)
			}
		})
		t.Run("taken by the next one at once is no coming back", func(t *testing.T) {
			f.set("lock:n", "token", time.Minute, 1, 2, 3)
			p := f.plan("lock:n", "token")
			done := make(chan struct{})
			go func() {
				defer close(done)
				for n := range f.clients {
					for !f.clients[n].SetNX(ctx, "lock:n", "next", time.Minute).Val() && ctx.Err() == nil {
					}
				}
			}()
			r := i.Execute(ctx, p, false)
			<-done
			if r.Outcome != OutReleased {
				t.Errorf("%+v", r)
			}
		})
		t.Run("read-only", func(t *testing.T) {
			f.set("lock:r", "token", time.Minute, 1, 2, 3)
			r := f.Execute(ctx, f.plan("lock:r", "token"), false)
			if r.Outcome != OutRefused || !strings.Contains(r.Nodes[0].Detail, "--read-only") || value(1, "lock:r") != "token" {
				t.Errorf("%+v", r)
			}
		})
		t.Run("a node down", func(t *testing.T) {
			f.set("lock:d", "token", time.Minute, 1, 2, 3)
			p := f.plan("lock:d", "token")
			kill(t, f.lab, "n3")
			r := i.Execute(ctx, p, false)
			if r.Outcome != OutReleased || !r.Freed || r.Nodes[2].Outcome != OutNotReached || r.Nodes[2].Detail == "" {
				t.Errorf("%+v", r)
			}
			if left, ok := r.Nodes[2].Expiry.Remaining(time.Now()); !ok || left > time.Minute || left < 30*time.Second {
				t.Errorf("n3 keeps it for %v %v", left, ok)
			}
			f.set("lock:e", "token", time.Minute, 1, 2)
			r = i.Execute(ctx, f.plan("lock:e", "token"), false)
			if left, ok := r.Nodes[2].Expiry.Remaining(time.Now()); r.Outcome != OutReleased || r.Nodes[2].Outcome != OutNotReached || !ok || left > time.Minute {
				t.Errorf("%+v", r)
			}
			kill(t, f.lab, "n2")
			f.set("lock:q", "token", time.Minute, 1)
			r = i.Execute(ctx, f.plan("lock:q", "token"), false)
			if r.Outcome != OutNotReached || r.Freed || r.Nodes[0].Outcome != OutReleased {
				t.Errorf("two of three not reached: %+v", r)
			}
		})
	})
}

func TestExecuteRefusedByServer(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{})
	f.set("lock:a", "token", time.Minute, 1)
	for _, rules := range [][]any{{"+@read", "+eval", "+evalsha"}, {"+@read"}} {
		f.clients[0].Do(t.Context(), append([]any{"acl", "setuser", "eye", "reset", "on", ">pw", "~lock:*"}, rules...)...)
		i := New(open(t, []string{"redis://eye:pw@" + f.nodes[0].Addr()}, node.Options{}), Config{})
		r := i.Execute(t.Context(), f.plan("lock:a", "token"), false)
		if r.Outcome != OutRefused || r.Freed || !slices.ContainsFunc([]string{"NOPERM", "can't run this command", "has no permissions"}, func(words string) bool { return strings.Contains(r.Nodes[0].Detail, words) }) || !r.Nodes[0].Expiry.IsKnown() {
			t.Errorf("%v: %+v", rules, r)
		}
	}
	f.clients[0].ScriptFlush(t.Context())
	i := New(open(t, f.lab.URLs(), node.Options{Name: "n1"}), Config{})
	if r := i.Execute(t.Context(), f.plan("lock:a", "token"), false); r.Outcome != OutReleased || !r.Freed {
		t.Errorf("%+v", r)
	}
}

// The connection that breaks may have taken only the answer with it. A server that is there
// again soon is asked.
func TestExecuteWhoseAnswerIsLost(t *testing.T) {
	t.Parallel()
	for away, want := range map[int64]Outcome{2: OutReleased, 1 << 40: OutNotReached} {
		var left atomic.Int64 // commands for which the server is away; below 0 the release has not come
		left.Store(-1)
		expiry := time.Now().Add(time.Hour) // a TTL that stood still would look renewed
		addr := labtest.Answering(t, func(command []string) (string, bool) {
			switch name := strings.ToLower(command[0]); {
			case strings.HasPrefix(name, "eval"):
				left.Store(away)
				return "", false
			case left.Load() > 0:
				left.Add(-1)
				return "", false
			case name == "pttl" && left.Load() < 0:
				return fmt.Sprintf(":%d\r\n", time.Until(expiry).Milliseconds()), true
			case name == "pttl":
				return ":-2\r\n", true
			case name == "getrange":
				return "$5\r\ntoken\r\n", true
			}
			return "-ERR unknown command\r\n", true
		})
		i := New(open(t, []string{"redis://" + addr}, node.Options{}), Config{})
		snap, err := i.Get(t.Context(), "lock:a")
		if err != nil {
			t.Fatal(err)
		}
		p, err := PlanRelease(*snap.Locks[0], "token")
		if err != nil {
			t.Fatal(err)
		}
		r := i.Execute(t.Context(), p, false)
		if r.Outcome != want || r.Freed != (want == OutReleased) || want == OutNotReached && !strings.HasSuffix(r.Nodes[0].Detail, "may have been released") {
			t.Errorf("away for %d commands: %+v", away, r)
		}
	}
}

// A plan that PlanRelease did not make does not say what to compare.
func TestExecuteBadPlan(t *testing.T) {
	f, i := hand(t, lab.Embedded, 1)
	f.set("lock:a", "token", time.Minute, 1)
	made := f.plan("lock:a", "token")
	p := made
	p.Steps = []Step{{Node: "n1", Key: "lock:a", Send: true, Command: made.Steps[0].Command}}
	if r := i.Execute(t.Context(), p, false); r.Outcome != OutRefused || r.Nodes[0].Detail == "" {
		t.Errorf("%+v", r)
	}
	if v := f.clients[0].Get(t.Context(), "lock:a").Val(); v != "token" {
		t.Errorf("the lock is %q now", v)
	}
}

// A word is no token of one holder: what the next one has taken with the same
// word since it was looked at is not touched.
func TestReleaseOfAWord(t *testing.T) {
	t.Parallel()
	bothKinds(t, func(t *testing.T, kind lab.Kind) {
		const word = "nightly-backup"
		f, i := hand(t, kind, 3)
		for _, tt := range []struct {
			name string
			seen time.Duration // 0 is no expiry
			then func()
			want Outcome
			left int // nodes that keep it
		}{
			{"untouched", time.Minute, func() {}, OutReleased, 0},
			{"untouched, without expiry", 0, func() {}, OutReleased, 0},
			{"taken by the next", 30 * time.Second, func() { f.set("lock:a", word, time.Minute, 1, 2, 3) }, OutChanged, 3},
			{"taken by the next on a quorum", 30 * time.Second, func() { f.set("lock:a", word, time.Minute, 2, 3) }, OutChanged, 3},
			{"a minority taken", 30 * time.Second, func() { f.set("lock:a", word, time.Minute, 3) }, OutChanged, 3},
			{"taken for a shorter time", time.Minute, func() { f.set("lock:a", word, 30*time.Second, 1, 2, 3) }, OutChanged, 3},
			{"given an expiry", 0, func() { f.set("lock:a", word, time.Minute, 1, 2, 3) }, OutChanged, 3},
			{"its expiry taken", time.Minute, func() { f.set("lock:a", word, 0, 1, 2, 3) }, OutChanged, 3},
		} {
			f.del("lock:a", 1, 2, 3)
			f.set("lock:a", word, tt.seen, 1, 2, 3)
			p := f.plan("lock:a", word)
			warned := slices.ContainsFunc(p.Warnings, func(w string) bool { return strings.Contains(w, "not unique") })
			if !p.Weak || !warned || !slices.Equal(p.Keys(), []string{"lock:a", "lock-signal:a"}) {
				t.Errorf("%s: weak %v, keys %q, warnings %q", tt.name, p.Weak, p.Keys(), p.Warnings)
			}
			tt.then()
			r := i.Execute(t.Context(), p, false)
			left := 0
			for _, c := range f.clients {
				left += int(c.Exists(t.Context(), "lock:a").Val())
			}
			if r.Outcome != tt.want || left != tt.left || r.Freed != (left < 2) {
				t.Errorf("%s: %s, freed %v, %d left: %+v", tt.name, r.Outcome, r.Freed, left, r.Nodes)
			}
		}
		f.set("lock:c", "3", 0, 1, 2, 3)
		if p := f.plan("lock:c", "3"); !slices.ContainsFunc(p.Warnings, func(w string) bool { return strings.Contains(w, "counter") }) {
			t.Errorf("of a number that may be a counter: %q", p.Warnings)
		}
		f.set("lock:b", "8d0f5b1e-2f0e-4b53-9a57-2f6a2f0c9b11", time.Minute, 1, 2, 3)
		if p := f.plan("lock:b", "8d0f5b1e-2f0e-4b53-9a57-2f6a2f0c9b11"); p.Weak {
			t.Errorf("a random token is called weak: %+v", p)
		}
	})
}

// A lock that several libraries may have written is released as the one does it
// that was singled out: with a message to those who wait, if it sends one.
func TestReleaseByTheLibraryThatWasSingledOut(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Embedded, 1)
	const token = "c6488a7a-4172-4c43-8e7e-795733fe3de7"
	for _, tt := range []struct {
		name, channel string
		known         string // whose scripts the server knows
	}{
		{"by who listens", "app-channel", ""},
		{"by its scripts", "app-channel:*", "spring"},
	} {
		k := &knowing{name: tt.known}
		look := open(t, f.lab.URLs(), node.Options{})
		look[0].Client().(*redis.Client).AddHook(k)
		f.Inspector = New(look, Config{})
		waits := f.clients[0].Subscribe(t.Context())
		t.Cleanup(func() { waits.Close() })
		subscribe := waits.Subscribe
		if strings.HasSuffix(tt.channel, "*") {
			subscribe = waits.PSubscribe
		}
		if err := subscribe(t.Context(), tt.channel); err != nil {
			t.Fatal(err)
		}
		if _, err := waits.Receive(t.Context()); err != nil {
			t.Fatal(err)
		}
		f.set("app:orders", token, time.Minute, 1)
		p := f.plan("app:orders", token)
		if r := i.Execute(t.Context(), p, false); p.Library != "spring" || r.Outcome != OutReleased {
			t.Fatalf("%s: as %s, %s", tt.name, p.Library, r.Outcome)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		if m, err := waits.ReceiveMessage(ctx); err != nil || m.Payload != "app:orders" {
			t.Errorf("%s: who waits hears %v, %v", tt.name, m, err)
		}
		cancel()
		waits.Close()
	}
}
