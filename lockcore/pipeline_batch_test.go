package lockcore

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"
	"github.com/google/uuid"
	"pgregory.net/rapid"

	"dlock/lockcore/locktest/port"
	"dlock/lockcore/node"
)

// stillNode is a server whose clock stands, so that what it answers and stores
// depends on nothing but what it was sent.
type stillNode struct {
	*miniredis.Miniredis
	pipeliner *pipeliner
}

// asTaken marks miniredis's failure to listen as one that package port retries.
func asTaken(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", port.ErrTaken, err)
}

func newStillNode(t *testing.T, bundled int) *stillNode {
	t.Helper()
	redis := miniredis.NewMiniRedis()
	// A reserved port, since a test closes the server and starts it again.
	reserved, err := port.Take(func(number int) error { return asTaken(redis.StartAddr(port.Addr(number))) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(reserved.Release)
	t.Cleanup(redis.Close)
	redis.SetTime(fenceEpoch) // when small fencing tokens were current
	n, err := node.Open("redis://"+redis.Addr(), node.Options{Timeout: 10 * time.Second, DialTimeout: 10 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	// A script that the server does not know is sent again after the others, and
	// calls keep no order then.
	for _, script := range []*luaScript{acquireScript, extendScript, raiseScript, releaseScript, birthScript} {
		for ; script != nil; script = script.many {
			if err := n.Client().ScriptLoad(t.Context(), script.load().source).Err(); err != nil {
				t.Fatal(err)
			}
		}
	}
	p := newPipeliner(voter{Node: n}, nil)
	p.batchSize.Store(int32(bundled))
	return &stillNode{redis, p}
}

// answers sends calls in one pipeline.
func (n *stillNode) answers(calls []*call) []string {
	out := make([]string, len(calls))
	var batch []*call
	for i, c := range calls {
		c.queued = time.Now()
		c.done = func(reply string, sent bool, err error) {
			out[i] = withFence(c, reply)
			if err != nil {
				// Its words depend on how the script was run.
				out[i] = fmt.Sprintf("an error, sent %v", sent)
			}
		}
		batch = append(batch, c)
	}
	n.pipeliner.flush(&pipeline{calls: batch}, 10*time.Second)
	return out
}

// withFence writes out a grant, which only the fast path abbreviates.
func withFence(c *call, reply string) string {
	if c.script != acquireScript || !strings.HasPrefix(reply, grantedAsAsked) {
		return reply
	}
	v := c.vote(reply)
	return fmt.Sprintf("%d %d %d %d %d %s", v.verdict, v.fence, v.left.Milliseconds(), v.ahead, v.longest.Milliseconds(), v.found)
}

// The fast path compares a counter with the requested token as text.
func TestTheFastPathReadsCountersAsTheFullScriptDoes(t *testing.T) {
	n := newStillNode(t, 1)
	full := lockScript([]string{"token", "least"}, 4, prelude{always: []string{"floor"}}, "common", "gap", "acquire")
	counters := []string{"", "0 0", "0 5", "5 0", "49 7", "49 07", "50 7", "51 7",
		"100 7", "049 7", "4 9", "49", "49 ", "49 x", "4x 7", "49 7 7", " 49 7", "-4 7", "9007199254740991 7"}
	for _, now := range []time.Time{fenceEpoch, fenceEpoch.Add(24 * time.Hour)} {
		for _, counter := range counters {
			for _, least := range []int64{0, 1, 7, 50, 500, now.Sub(fenceEpoch).Microseconds()} {
				outcome := func(script *luaScript, floor string) string {
					n.FlushAll()
					n.SetTime(now)
					e := newEntry(&config{prefix: DefaultPrefix, ttl: time.Second}, "", "lock:a", Token{Ticket: 1, Owner: "o"})
					if counter != "" {
						_ = n.Set(e.keys[1], counter)
					}
					c := e.call(script, least)
					if floor != "" {
						c.floor = floorKey(DefaultPrefix, 0)
						_ = n.Set(c.floor, floor)
					}
					return fmt.Sprintf("%q\n%s", n.answers([]*call{c}), n.contents())
				}
				for _, floor := range []string{"", "50 0"} {
					if fast, want := outcome(acquireScript, floor), outcome(full, floor); fast != want {
						t.Errorf("counter %q, floor %q, least %d, at %v:\n%s\nwant\n%s", counter, floor, least, now, fast, want)
					}
				}
			}
		}
	}
}

// The fast path compares a marker's longest TTL with the requested one as text.
func TestTheFastPathReadsMarkersAsTheFullScriptDoes(t *testing.T) {
	n := newStillNode(t, 1)
	full := lockScript([]string{"token", "least"}, 4, prelude{always: []string{"floor"}}, "common", "gap", "acquire")
	for _, marker := range []string{"", "x", "0 1000 run", "0 1000 ", "0 100 run", "0 10000 run", "0 01000 run", "0 100 0 run", "10 1000 run", "00 1000 run"} {
		outcome := func(script *luaScript) string {
			n.FlushAll()
			n.SetTime(fenceEpoch)
			e := newEntry(&config{prefix: DefaultPrefix, ttl: time.Second}, "lock:node", "lock:a", Token{Ticket: 1, Owner: "o"})
			if marker != "" {
				_ = n.Set(e.terms.marker, marker)
			}
			return fmt.Sprintf("%q\n%s", n.answers([]*call{e.call(script, 7)}), n.contents())
		}
		fast, want := outcome(acquireScript), outcome(full)
		if fast != want {
			t.Errorf("marker %q:\n%s\nwant\n%s", marker, fast, want)
		}
	}
}

// contents is all that the server stores.
func (n *stillNode) contents() string {
	all := n.Dump()
	for _, k := range n.Keys() {
		all += fmt.Sprintln(k, n.TTL(k))
	}
	return all
}

// someTerms are what calls may have in common.
var someTerms = rapid.Custom(func(t *rapid.T) terms {
	return terms{
		marker: rapid.SampledFrom([]string{"lock:node", "lock:node", "lock:node", ""}).Draw(t, "marker"),
		life:   rapid.SampledFrom([]int64{0, 90000}).Draw(t, "life"),
		ttl:    rapid.SampledFrom([]int64{1000, 5000}).Draw(t, "ttl"),
	}
})

func TestABundleDoesWhatItsCallsDo(t *testing.T) {
	apart, together := newStillNode(t, 1), newStillNode(t, 7)
	cfg := &config{prefix: DefaultPrefix, ttl: time.Second}
	rapid.Check(t, func(t *rapid.T) {
		now := time.UnixMilli(1796118050123)
		for _, n := range []*stillNode{apart, together} {
			n.FlushAll()
			n.SetTime(now)
		}
		var common terms // of most calls that are made together
		var window int64
		entries := func(t *rapid.T) *entry {
			token := Token{UUID: uuid.UUID{15: byte(rapid.IntRange(0, 3).Draw(t, "token"))}, Owner: "o"}
			token.Ticket = rapid.Int64Range(1, 4).Draw(t, "ticket")
			e := newEntry(cfg, "", rapid.SampledFrom([]string{"lock:a", "lock:b", "lock:c"}).Draw(t, "key"), token)
			e.terms = common
			if rapid.IntRange(0, 9).Draw(t, "other terms") == 0 {
				e.terms = someTerms.Draw(t, "terms")
			}
			return e
		}
		fences := rapid.SampledFrom([]int64{0, 1, 7, 28e12, now.Sub(fenceEpoch).Microseconds(), 1e14, 1 << 53, 1 << 60})
		for range rapid.IntRange(1, 12).Draw(t, "steps") {
			calling := map[string]func(*entry) *call{
				"acquire": func(e *entry) *call {
					c := e.call(acquireScript, fences.Draw(t, "least"))
					c.window = window
					c.channel = new("lock:wake:x")
					return c
				},
				"extend": func(e *entry) *call {
					return e.call(extendScript, fences.Draw(t, "fence"), rapid.Int64Range(0, 1).Draw(t, "back"))
				},
				"raise": func(e *entry) *call { return e.call(raiseScript, fences.Draw(t, "fence")) },
				"release": func(e *entry) *call {
					return e.call(releaseScript, rapid.SampledFrom([]int64{0, 7}).Draw(t, "fence"),
						rapid.SampledFrom([]int64{0, 1000}).Draw(t, "late"), rapid.Int64Range(0, 2).Draw(t, "gap"))
				},
				"plain release": func(e *entry) *call { return e.call(releaseScript) },
				"birth": func(e *entry) *call {
					return &call{script: birthScript, args: []any{1, NodeKey(cfg.prefix), rapid.IntRange(0, 1).Draw(t, "first"), 1000, 1, 0}}
				},
				"foreign": nil,
			}
			what := rapid.SampledFrom([]string{"acquire", "acquire", "acquire", "release", "plain release", "extend", "raise", "birth", "foreign"}).
				Draw(t, "what")
			common = someTerms.Draw(t, "common terms")
			window = rapid.SampledFrom([]int64{0, 1000}).Draw(t, "window")
			if what == "foreign" { // another client's write to our keys
				e := entries(t)
				k := rapid.SampledFrom(e.keys[:]).Draw(t, "of")
				list := rapid.Bool().Draw(t, "list")
				for _, n := range []*stillNode{apart, together} {
					n.Del(k)
					if list {
						_, _ = n.Lpush(k, "x")
					} else {
						_ = n.Set(k, "x")
					}
				}
				continue
			}
			var one, all []string
			var calls []*call
			for range rapid.IntRange(1, 20).Draw(t, "calls") {
				calls = append(calls, calling[what](entries(t)))
			}
			for _, c := range calls {
				one = append(one, apart.answers([]*call{c})...)
			}
			all = together.answers(calls)
			if fmt.Sprint(one) != fmt.Sprint(all) {
				t.Fatalf("%s: one by one\n%q\ntogether\n%q", what, one, all)
			}
			if a, b := apart.contents(), together.contents(); a != b {
				t.Fatalf("%s: one by one\n%s\ntogether\n%s", what, a, b)
			}
		}
	})
}

// A run looks at all its locks with one command. Random calls are seldom all the
// common case, or all but one.
func TestABundleNoticesTheOneLockThatDiffers(t *testing.T) {
	const locks = 3
	of := func(lock int, ticket int64) *entry {
		cfg := &config{prefix: DefaultPrefix, ttl: time.Second}
		return newEntry(cfg, "", fmt.Sprint("lock:", lock), Token{UUID: uuid.UUID{byte(lock)}, Ticket: ticket, Owner: "o"})
	}
	now := time.UnixMilli(1796118050123)
	seed := now.Sub(fenceEpoch).Microseconds()
	take := func(lock int) *call { return of(lock, 2).call(acquireScript, seed) }
	release := func(lock int) *call { return of(lock, 2).call(releaseScript) }
	other := func(lock int) *call {
		c := of(lock, 1).call(acquireScript, seed)
		c.window = 1000
		c.channel = new("lock:wake:x")
		return c
	}
	each := func(do func(int) *call) []*call { return []*call{do(0), do(1), do(2)} }
	apart, together := newStillNode(t, 1), newStillNode(t, maxBatchSize)
	for odd := range locks {
		for name, steps := range map[string][][]*call{
			"like the others":    {each(take), each(release)},
			"waited for":         {each(take), {other(odd)}, each(release)},
			"somebody else's":    {{other(odd)}, each(take), each(release)},
			"released before":    {each(take), {release(odd)}, each(release)},
			"to be raised":       {{take(0), take(1)}, {release(odd % 2), of(1-odd%2, 2).call(releaseScript, seed+2)}},
			"released twice":     {each(take), append(each(release), release(odd))},
			"released too early": {{of(odd, 2).call(releaseScript, 0, 1000)}, each(take)},
			"in a gap":           {{take(odd), other(odd)}, {of(odd, 2).call(releaseScript, 0, 0, int64(dueGap))}, each(take)},
		} {
			outcome := func(n *stillNode) (all string) {
				n.FlushAll()
				n.SetTime(now)
				for _, calls := range steps {
					all += fmt.Sprintf("%q\n%s", n.answers(calls), n.contents())
				}
				return all
			}
			if a, b := outcome(apart), outcome(together); a != b {
				t.Errorf("lock %d is %s: one by one\n%s\ntogether\n%s", odd, name, a, b)
			}
		}
	}
}

// refusing is a script that fails, with the words of its call's token, where it
// is to raise the counter to 13.
func refusing(s *luaScript) *luaScript {
	r := newScript(func() string {
		return strings.Replace(s.load().source, "local function int(", "if fence == '13' then return redis.error_reply(token) end\nlocal function int(", 1)
	})
	r.own, r.terms = s.own, s.terms
	if s.many != nil {
		r.many = refusing(s.many)
	}
	return r
}

// Whatever a server says of one call, those beside it have their own answers. Only READONLY
// fails the whole run, so that the client leaves the replica even if the other calls only read.
func TestAnErrorInABundleIsThatOfOneCall(t *testing.T) {
	n := newStillNode(t, 4)
	script := refusing(raiseScript)
	for name, want := range map[string]node.Kind{
		"OOM command not allowed when used memory > 'maxmemory'.": node.NotServing,
		"NOREPLICAS Not enough good replicas to write.":           node.NotServing,
		"MISCONF Errors writing to the AOF file":                  node.NotServing,
		"READONLY You can't write against a read only replica.":   node.Replica,
		"NOPERM this user has no permissions":                     node.Forbidden,
		"WRONGTYPE Operation against a key":                       node.WrongType,
		"ERR something else":                                      node.Refused,
	} {
		for bad := range 4 {
			var calls []*call
			got := make([]string, 6)
			add := func(script *luaScript, token string, numbers ...int64) {
				i := len(calls)
				e := newEntry(&config{prefix: DefaultPrefix, ttl: time.Second}, "", fmt.Sprint("lock:", i), Token{})
				e.token = token
				c := e.call(script, numbers...)
				c.queued = time.Now()
				c.done = func(reply string, _ bool, err error) {
					got[i] = fmt.Sprint(withFence(c, reply), " ", node.Classify(err))
				}
				calls = append(calls, c)
			}
			failsTheRun := want == node.Replica
			want, ok := fmt.Sprint(" ", want), fmt.Sprint(" ", node.OK)
			wanted := []string{"0" + ok, "0" + ok, "0" + ok, "0" + ok, "0 0 " + ok, "1 7 1000 0 0 " + ok}
			for i := range 4 {
				if i == bad {
					add(script, name, 13)
				} else {
					add(script, "t", 7)
				}
				if i == bad || failsTheRun {
					wanted[i] = want
				}
			}
			n.FlushAll()
			add(releaseScript, "t", 0, 0)
			add(acquireScript, "t", 7)
			n.pipeliner.flush(&pipeline{calls: calls}, 10*time.Second)
			if !slices.Equal(got, wanted) {
				t.Errorf("%s, call %d:\n%q, want\n%q", name, bad, got, wanted)
			}
		}
	}
}

// A server judges all keys of a command before it runs anything.
func TestARunThatIsRefusedIsMadeOneByOne(t *testing.T) {
	for _, c := range []struct {
		text    string
		refuses func(keys []string) bool
		alone   string // what becomes of the last call by itself
	}{
		{"NOPERM No permissions to access a key", func(keys []string) bool { return slices.Contains(keys, "lock:3") }, "an error, sent true"},
		{"CROSSSLOT Keys in request don't hash to the same slot", func(keys []string) bool { return len(keys) > 4 }, "1 7 1000 0 0 "},
	} {
		n := newStillNode(t, 16)
		refused := 0
		n.Server().SetPreHook(func(peer *server.Peer, cmd string, args ...string) bool {
			if !strings.HasPrefix(strings.ToLower(cmd), "eval") {
				return false
			}
			keys, _ := strconv.Atoi(args[1])
			if !c.refuses(args[2 : 2+keys]) {
				return false
			}
			refused++
			peer.WriteError(c.text)
			return true
		})
		for range 2 {
			n.FlushAll()
			var calls []*call
			for i := range 4 {
				e := newEntry(&config{prefix: DefaultPrefix, ttl: time.Second}, "", fmt.Sprint("lock:", i), Token{})
				calls = append(calls, e.call(acquireScript, 7))
			}
			want := []string{"1 7 1000 0 0 ", "1 7 1000 0 0 ", "1 7 1000 0 0 ", c.alone}
			if got := n.answers(calls); !slices.Equal(got, want) {
				t.Errorf("%s: %q, want %q", c.text, got, want)
			}
		}
		if strings.HasPrefix(c.text, "CROSSSLOT") && refused != 1 {
			t.Errorf("keys of several slots were sent %d times", refused)
		}
	}
}
