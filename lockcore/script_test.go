package lockcore_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"pgregory.net/rapid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// nodeModel is what one node must do, in plain Go. Nothing expires in it by
// itself: that a key's time is over is an action.
type nodeModel struct {
	marked      bool // whether the node has a marker
	quarantined bool
	longest     int64

	holder  string
	fence   int64
	waiters map[string]waiter
	gone    map[string]bool // tokens released before their acquire arrived
	shared  *sharing        // what is known of clients of other kinds, if anything
	heard   []string        // what was published to those who listen
}

// sharing is the record of clients of other kinds.
type sharing struct {
	over bool // whether it may be dropped
	open bool // whether there is a gap
	gaps int  // to be made yet
}

// modelGaps is how many gaps a node makes for clients of other kinds that do not
// use them.
const modelGaps = 3

// gap reports whether there is a gap, and how many are to be made yet.
func (m *nodeModel) gap() (open bool, gaps int) {
	if m.shared == nil || m.shared.over {
		m.shared = nil
		return false, 0
	}
	return m.shared.open, m.shared.gaps
}

// meet takes note of who has the lock.
func (m *nodeModel) meet() {
	if m.holder == strange {
		m.shared = &sharing{gaps: modelGaps}
	}
}

// strange is what a client of another kind stores under the lock.
const strange = "2f6a2f0c-9b11:42"

// waiter is a token in the queue.
type waiter struct {
	ticket int64
	until  bool // whether it has asked lately
	ttl    int64
	least  int64
	seeded bool // whether least is a clock, as it is unless nodes are durable
	aged   bool // whether it asked modelAge ago
	listen bool // whether somebody listens on its channel
}

// contender is a token and what its client always says of it.
type contender struct {
	token  string
	ticket int64
	listen bool
}

const modelTTL = int64(3_600_000)

// modelAge is the step in which a waiter's record ages, ms.
const modelAge = int64(600_000)

func (m *nodeModel) clone() *nodeModel {
	c := *m
	c.waiters, c.gone = maps.Clone(m.waiters), maps.Clone(m.gone)
	if m.shared != nil {
		c.shared = new(*m.shared)
	}
	return &c
}

// contenders have tickets as large as they are in life, which must keep all
// their digits, and two asked at the same microsecond.
var contenders = func() []contender {
	var cs []contender
	for i, ticket := range []int64{1796118050123456, 1796118050123457, 1796118050123457, 1796118050123460, 7, 1796118050123461} {
		cs = append(cs, contender{token: fmt.Sprintf("%08d-0000-4000-8000-000000000000/%d/o", i, ticket), ticket: ticket, listen: i != 3})
	}
	return cs
}()

func (m *nodeModel) head() (string, bool) {
	tokens := slices.SortedFunc(maps.Keys(m.waiters), m.order)
	if len(tokens) == 0 {
		return "", false
	}
	return tokens[0], true
}

func (m *nodeModel) order(a, b string) int {
	return cmp.Or(cmp.Compare(m.waiters[a].ticket, m.waiters[b].ticket), strings.Compare(a, b))
}

func (m *nodeModel) votes() bool { return m.marked && !m.quarantined }

// serve hands a free lock to the first waiter with a ticket below the given
// one. It reports whether it did, and whether nobody waits.
func (m *nodeModel) serve(below int64) (served, empty bool) {
	for range 16 {
		token, any := m.head()
		if !any {
			return false, true
		}
		w := m.waiters[token]
		if w.ticket >= below || !m.votes() {
			return false, false
		}
		delete(m.waiters, token)
		if w.seeded && w.aged {
			w.least += modelAge * 1000
		}
		if w.until && w.listen && w.least < 1<<53 {
			m.fence = max(m.fence+1, w.least)
			m.holder = token
			m.heard = append(m.heard, "", fmt.Sprintf("granted +%d %s lock:m", m.fence, token))
			return true, false
		}
	}
	return false, false
}

// ahead is the error for a fencing token of a clock that is far ahead.
const ahead = "ERR the client's clock is more than an hour ahead of this node's, so no fencing token was granted; set both clocks right"

// tooFarBehind is the error for a clock that may be behind an expired counter.
const tooFarBehind = "ERR the client's clock is too far behind this node's, so no fencing token was granted; set both clocks right"

// acquire returns what the script must answer; -1 stands for some time.
func (m *nodeModel) acquire(c contender, least, ttl, life int64, queue bool) string {
	if !m.marked {
		return "2 0 0 0 0 " + m.holder
	}
	if m.holder != c.token && least > m.fence+1 && least > seedNow()+time.Hour.Microseconds() {
		return ahead
	}
	if m.holder != c.token && m.fence == 0 && life > 0 && least < seedNow()-time.Hour.Microseconds() {
		return tooFarBehind
	}
	if m.quarantined {
		return fmt.Sprintf("3 %d -1 0 %d %s", m.fence, m.longest, m.holder)
	}
	if m.holder == c.token {
		return fmt.Sprintf("1 %d -1 0 %d ", m.fence, m.longest)
	}
	if m.gone[c.token] {
		return fmt.Sprintf("4 %d 0 0 %d %s", m.fence, m.longest, m.holder)
	}
	open, gaps := m.gap()
	gap := false
	if m.holder == "" {
		head, waited := m.head()
		gap = open && (queue || waited && head != c.token)
		served, empty := false, false
		if !gap {
			served, empty = m.serve(c.ticket)
		}
		if !served && !gap {
			if !empty {
				delete(m.waiters, c.token)
			}
			m.longest = max(m.longest, ttl)
			m.fence = max(m.fence+1, least)
			m.holder = c.token
			return fmt.Sprintf("%d %d -1 0 %d ", 1+5*min(gaps, 1), m.fence, m.longest)
		}
		if m.holder == c.token {
			panic("served itself, who is not below its own ticket")
		}
	}
	before := 0
	if queue {
		m.longest = max(m.longest, ttl)
		m.waiters[c.token] = waiter{ticket: c.ticket, until: true, ttl: ttl, least: least, seeded: life > 0, listen: c.listen}
		before = slices.Index(slices.SortedFunc(maps.Keys(m.waiters), m.order), c.token)
	}
	found := m.holder
	if gap {
		found, _ = m.head()
	}
	m.meet()
	if m.holder == strange {
		gaps = modelGaps
	}
	return fmt.Sprintf("%d %d -1 %d %d %s", 5*min(gaps, 1), m.fence, before, m.longest, found)
}

// extend takes the TTL that the script records in the marker.
func (m *nodeModel) extend(c contender, fence, recorded int64, back bool) string {
	abstains := ""
	if !m.votes() {
		abstains = "abstains"
	}
	switch {
	case m.holder == c.token && recorded == 0:
		return "1 0 " // only extend.lua reads the counter
	case m.holder == c.token:
		if m.votes() {
			m.longest = max(m.longest, recorded)
		}
		return fmt.Sprintf("1 %d %s", m.fence, abstains)
	case m.holder != "":
		return fmt.Sprintf("-1 %d %s", m.fence, m.holder)
	case back && m.fence <= fence && m.votes() && !m.gone[c.token]:
		m.holder, m.longest = c.token, max(m.longest, recorded)
		delete(m.waiters, c.token)
		m.fence = max(m.fence, fence)
		return fmt.Sprintf("2 %d ", fence)
	}
	return fmt.Sprintf("0 %d %s", m.fence, abstains)
}

func (m *nodeModel) raise(c contender, fence int64) string {
	if m.holder != c.token {
		return "0"
	}
	m.fence = max(m.fence, fence)
	return "1"
}

// leave is what a release and a keep begin with.
func (m *nodeModel) leave(c contender, fence int64, late bool) {
	m.fence = max(m.fence, fence)
	if late {
		// Waiters whose time is over are swept along.
		maps.DeleteFunc(m.waiters, func(_ string, w waiter) bool { return !w.until })
		delete(m.waiters, c.token)
		m.gone[c.token] = true
		if m.shared != nil && m.shared.over {
			m.shared = nil
		}
	}
}

func (m *nodeModel) keep(c contender, fence int64, late bool, left int64) string {
	m.leave(c, fence, late)
	if m.holder == c.token {
		if m.votes() {
			m.longest = max(m.longest, left)
		}
		return "1 0 "
	}
	delete(m.waiters, c.token)
	if m.holder == "" {
		return "0 0 "
	}
	return "-1 0 " + m.holder
}

func (m *nodeModel) tell() string {
	switch {
	case m.holder != "" && m.quarantined:
		return fmt.Sprintf("0 0 -1 1 %d %s", m.longest, m.holder)
	case m.holder != "":
		return fmt.Sprintf("0 0 -1 0 %d %s", m.longest, m.holder)
	case !m.marked:
		return "2 0 0 0 0 "
	case m.quarantined:
		return fmt.Sprintf("3 0 -1 0 %d ", m.longest)
	}
	return fmt.Sprintf("1 0 0 0 %d ", m.longest)
}

func (m *nodeModel) release(c contender, fence int64, late bool, gap int) string {
	m.leave(c, fence, late)
	if m.holder != c.token {
		delete(m.waiters, c.token)
	}
	leavesGap := gap == 1 || gap == 2 && len(m.waiters) > 0
	if leavesGap {
		_, gaps := m.gap()
		m.shared = &sharing{open: m.holder == "" || m.holder == c.token, gaps: max(gaps-1, 0)}
	}
	if m.holder == c.token {
		m.holder = ""
		if leavesGap {
			return "1 -1 "
		}
		m.serve(1 << 62)
		return "1 0 "
	}
	if m.holder == "" {
		if open, _ := m.gap(); open {
			return "0 -1 "
		}
		m.serve(1 << 62)
		return "0 0 "
	}
	m.meet()
	return "-1 -1 " + m.holder
}

// scriptNode is a node the scripts run on.
type scriptNode struct {
	client *redis.Client
	heard  <-chan *redis.Message
}

func (n *scriptNode) keys() []string {
	return []string{"lock:m", "lock:fence:{lock:m}", "lock:queue:{lock:m}", "lock:wait:{lock:m}", "lock:node"}
}

// seedNow is the fencing token of a client whose clock is right.
func seedNow() int64 {
	return time.Since(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)).Microseconds()
}

// noTime is for run where the answer holds no time.
const noTime = -1

// run runs a script and writes its answer as the model does. at is the part of
// the answer that is a time, which must be positive.
func (n *scriptNode) run(t *rapid.T, name string, at int, args ...any) string {
	// Nothing ends by itself here, and gaps are soon enough.
	source := strings.NewReplacer(
		"local GAP = 20 ", fmt.Sprintf("local GAP = %d ", modelTTL),
		"local LATELY = 60000 ", fmt.Sprintf("local LATELY = %d ", 2*modelTTL),
		"local GAPS = 64 ", fmt.Sprintf("local GAPS = %d ", modelGaps),
		"- ends) > 50 ", fmt.Sprintf("- ends) > %d ", modelTTL/8),
		"age <= 5000", fmt.Sprint("age <= ", modelTTL),
		"math.min(tonumber(ttl), 100)", fmt.Sprint(modelAge),
	).Replace(lockcore.ScriptSource(name))
	reply, err := n.client.Eval(background, source, n.keys(), args...).Text()
	var said redis.Error
	if errors.As(err, &said) {
		return said.Error()
	}
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	parts := strings.Split(reply, " ")
	if at >= 0 && at < len(parts) {
		if ms, err := strconv.ParseInt(parts[at], 10, 64); err == nil && ms > 0 && ms <= 2*modelTTL {
			parts[at] = "-1"
		}
	}
	return strings.Join(parts, " ")
}

// notRenewed checks that the lock's TTL has not grown.
func (n *scriptNode) notRenewed(t *rapid.T, before time.Duration) {
	if after := n.client.PTTL(background, "lock:m").Val(); after > before {
		t.Fatalf("the TTL grew from %v to %v", before, after)
	}
}

// state is what is stored, as the model has it.
func (n *scriptNode) state(t *rapid.T) string {
	pipe := n.client.Pipeline()
	holder, fence := pipe.Get(background, "lock:m"), pipe.Get(background, "lock:fence:{lock:m}")
	queue, wait := pipe.ZRangeWithScores(background, "lock:queue:{lock:m}", 0, -1), pipe.HGetAll(background, "lock:wait:{lock:m}")
	if _, err := pipe.Exec(background); err != nil && err != redis.Nil {
		t.Fatal(err)
	}
	count, _, ok := lockcore.ParseFence(cmp.Or(fence.Val(), "0 0"))
	if !ok {
		t.Fatalf("the fence companion holds %q", fence.Val())
	}
	var lines []string
	for _, z := range queue.Val() {
		lines = append(lines, fmt.Sprintf("%s at %.0f", z.Member, z.Score))
	}
	for _, token := range slices.Sorted(maps.Keys(wait.Val())) {
		if token == "shared" {
			until, open, gaps := sharedRecord(t, wait.Val()[token])
			now := time.Now().UnixMilli()
			lines = append(lines, fmt.Sprint(sharing{over: until < now, open: open > now, gaps: gaps}))
		} else if strings.HasPrefix(wait.Val()[token], "gone ") {
			lines = append(lines, "gone "+token)
		} else {
			lines = append(lines, "waits "+token)
		}
	}
	return fmt.Sprintf("holder %q fence %d\n%s", holder.Val(), count, strings.Join(lines, "\n"))
}

// sharedRecord takes apart what is known of clients of other kinds.
func sharedRecord(t *rapid.T, record string) (until, open int64, gaps int) {
	if _, err := fmt.Sscanf(record, "shared %d %d %d", &until, &open, &gaps); err != nil {
		t.Fatalf("%q: %v", record, err)
	}
	return until, open, gaps
}

func (m *nodeModel) state() string {
	var lines []string
	for _, token := range slices.SortedFunc(maps.Keys(m.waiters), m.order) {
		lines = append(lines, fmt.Sprintf("%s at %d", token, m.waiters[token].ticket))
	}
	records := make(map[string]string)
	for token := range m.waiters {
		records[token] = "waits "
	}
	for token := range m.gone {
		records[token] = "gone "
	}
	for _, token := range slices.Sorted(maps.Keys(records)) {
		lines = append(lines, records[token]+token)
	}
	if m.shared != nil {
		lines = append(lines, fmt.Sprint(*m.shared)) // behind the tokens, which begin with a digit
	}
	return fmt.Sprintf("holder %q fence %d\n%s", m.holder, m.fence, strings.Join(lines, "\n"))
}

// Each script does on a real and on an embedded node what the model does, for
// any sequence of calls, lost keys, dead waiters and restarts.
func TestScriptsFollowTheModel(t *testing.T) {
	t.Parallel()
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		n := &scriptNode{client: labtest.Client(t, labtest.Start(t, lab.Config{Nodes: 1, Kind: kind}).Nodes()[0])}
		sub := n.client.Subscribe(background, "lock:wake:live")
		t.Cleanup(func() { sub.Close() })
		if _, err := sub.Receive(background); err != nil {
			t.Fatal(err)
		}
		n.heard = sub.Channel(redis.WithChannelSize(1000))
		rapid.Check(t, n.check)
	})
}

func (n *scriptNode) check(t *rapid.T) {
	if err := n.client.FlushAll(background).Err(); err != nil {
		t.Fatal(err)
	}
	m := &nodeModel{waiters: make(map[string]waiter), gone: make(map[string]bool)}
	who := rapid.SampledFrom(contenders)
	number := rapid.SampledFrom([]int64{1, 2, 3, 10, 99_999_999_999_999, 100_000_000_000_001, 30_000_000_000_000_001 / 10, 1<<53 - 1000})
	seed := rapid.OneOf(rapid.SampledFrom([]int64{1, 2, 3, 10, 20_000_000_000_000, seedNow()}), number) // least of an acquire
	life := rapid.SampledFrom([]int64{0, 604_800_000})
	ttl := rapid.SampledFrom([]int64{modelTTL / 2, modelTTL})
	flag := rapid.Bool()
	compare := func(t *rapid.T, what, got, want string) {
		t.Helper()
		if got != want {
			t.Fatalf("%s answered %q, the model %q", what, got, want)
		}
	}
	channel := func(c contender) string {
		if c.listen {
			return "lock:wake:live"
		}
		return "lock:wake:nobody"
	}
	bit := map[bool]int{true: 1}
	birth := func(t *rapid.T, first bool) {
		want := "0"
		if !m.marked {
			want = "1"
			m.marked, m.quarantined, m.longest = true, !first, modelTTL/4
		}
		got, err := n.client.Eval(background, lockcore.ScriptSource("birth"), []string{"lock:node"}, bit[first], modelTTL/4, "", 0).Result()
		if err != nil {
			t.Fatal(err)
		}
		compare(t, "birth", fmt.Sprint(got), want)
	}
	// Most of what there is to see, votes and holders have a part in.
	if rapid.IntRange(0, 3).Draw(t, "a node without a marker") > 0 {
		birth(t, true)
	}
	holder := func(t *rapid.T) contender {
		i := slices.IndexFunc(contenders, func(c contender) bool { return c.token == m.holder })
		if i < 0 || flag.Draw(t, "somebody else") {
			return who.Draw(t, "who")
		}
		return contenders[i]
	}
	type saved struct {
		data  snapshot
		model *nodeModel
	}
	var snapshots []saved
	restart := func(t *rapid.T, run string) {
		marker := n.client.Get(background, "lock:node").Val()
		got, err := n.client.Eval(background, lockcore.ScriptSource("birth"), []string{"lock:node"}, 0, 0, run, 1).Result()
		if err != nil {
			t.Fatal(err)
		}
		fields := strings.SplitN(marker, " ", 3)
		want := "1"
		switch {
		case marker == "" || fields[2] == run:
			want = "0"
		case fields[2] != "":
			m.quarantined = true
		}
		compare(t, "birth after a restart", fmt.Sprint(got), want)
	}
	actions := map[string]func(*rapid.T){
		"acquire": func(t *rapid.T) {
			c, least, ttl, queue := who.Draw(t, "who"), seed.Draw(t, "least"), ttl.Draw(t, "ttl"), flag.Draw(t, "queue")
			window := int64(0)
			if queue {
				window = ttl
			}
			life := life.Draw(t, "life")
			got := n.run(t, "acquire", 2, c.token, least, life, ttl, window, channel(c))
			if got == "1 -1" {
				got = fmt.Sprintf("1 -1 -1 0 %d ", ttl)
			}
			if rest, asAsked := strings.CutPrefix(got, "1 -1 "); asAsked {
				got = fmt.Sprint("1 ", least, " ", rest)
			}
			want := m.acquire(c, least, ttl, life, queue)
			compare(t, "acquire", got, want)
		},
		"extend": func(t *rapid.T) {
			c, fence, back := holder(t), number.Draw(t, "fence"), flag.Draw(t, "back")
			script := rapid.SampledFrom([]string{"extend", "lengthen"}).Draw(t, "script")
			ttl := ttl.Draw(t, "ttl")
			recorded := ttl
			if m.holder == c.token && (script == "extend" && m.votes() || script == "lengthen" && n.client.PTTL(background, "lock:m").Val().Milliseconds() > ttl) {
				recorded = 0 // still.lua or lengthen.lua answers
			}
			compare(t, script, n.run(t, script, noTime, c.token, fence, bit[back], life.Draw(t, "life"), ttl), m.extend(c, fence, recorded, back))
		},
		"attach": func(t *rapid.T) {
			c, fence, ttl := holder(t), number.Draw(t, "fence"), ttl.Draw(t, "ttl")
			if m.quarantined || !m.marked && m.holder == "" {
				before := n.client.PTTL(background, "lock:m").Val()
				compare(t, "attach", n.run(t, "attach", 1, c.token, fence, 0, life.Draw(t, "life"), 2*modelTTL), fmt.Sprintf("3 %d ", -bit[m.marked]))
				n.notRenewed(t, before)
				return
			}
			compare(t, "attach", n.run(t, "attach", noTime, c.token, fence, 0, life.Draw(t, "life"), ttl), m.extend(c, fence, ttl, false))
		},
		"discard": func(t *rapid.T) {
			c := holder(t)
			ends, renewed := time.Now().Add(n.client.PTTL(background, "lock:m").Val()).UnixMilli(), flag.Draw(t, "renewed")
			if renewed {
				ends -= modelTTL / 4
			}
			kept := !m.quarantined || renewed && m.holder == c.token
			compare(t, "discard", n.run(t, "discard", noTime, c.token, ends), fmt.Sprint(bit[!kept]))
			if !kept && m.holder == c.token {
				m.holder = ""
			}
		},
		"restore": func(t *rapid.T) {
			c, fence := holder(t), number.Draw(t, "fence")
			if _, waits := m.waiters[c.token]; waits || !m.quarantined {
				t.Skip()
			}
			before, occupied := n.client.PTTL(background, "lock:m").Val(), m.holder != "" && m.holder != c.token
			want := fmt.Sprint(bit[!occupied])
			if _, ours := lockcore.ParseToken(m.holder); occupied && !ours {
				want = "-1"
			}
			compare(t, "restore", n.run(t, "restore", noTime, c.token, fence, modelTTL, life.Draw(t, "life")), want)
			if occupied {
				n.notRenewed(t, before)
			} else {
				m.holder, m.fence = c.token, max(m.fence, fence)
			}
		},
		"raise": func(t *rapid.T) {
			c, fence := holder(t), number.Draw(t, "fence")
			compare(t, "raise", n.run(t, "raise", noTime, c.token, fence, life.Draw(t, "life")), m.raise(c, fence))
		},
		"release": func(t *rapid.T) {
			c, fence, late := holder(t), rapid.SampledFrom([]int64{0, 5}).Draw(t, "fence"), rapid.IntRange(0, 3).Draw(t, "late") == 0
			gap := rapid.IntRange(0, 2).Draw(t, "gap")
			got := n.run(t, "release", 1, c.token, fence, int64(bit[late])*modelTTL, gap, life.Draw(t, "life"))
			compare(t, "release", got, m.release(c, fence, late, gap))
		},
		"keep": func(t *rapid.T) {
			c, fence, late, left := holder(t), rapid.SampledFrom([]int64{0, 5}).Draw(t, "fence"), flag.Draw(t, "late"), ttl.Draw(t, "left")*3/2
			compare(t, "keep", n.run(t, "keep", noTime, c.token, fence, int64(bit[late])*modelTTL, life.Draw(t, "life"), left), m.keep(c, fence, late, left))
		},
		"holder": func(t *rapid.T) { compare(t, "holder", n.run(t, "holder", 2, ""), m.tell()) },
		"plain release": func(t *rapid.T) {
			c := holder(t)
			compare(t, "plain release", n.run(t, "release", 1, c.token), m.release(c, 0, false, 0))
		},
		"a client of another kind takes it": func(t *rapid.T) {
			if n.client.SetNX(background, "lock:m", strange, time.Hour).Val() != (m.holder == "") {
				t.Fatalf("the model's holder is %q", m.holder)
			}
			m.holder = cmp.Or(m.holder, strange)
		},
		"a gap ends": func(t *rapid.T) {
			if m.shared == nil || !m.shared.open {
				t.Skip()
			}
			until, open, gaps := sharedRecord(t, n.client.HGet(background, "lock:wait:{lock:m}", "shared").Val())
			m.shared.open, m.shared.over = false, until == open
			if until == open {
				until = 1
			}
			n.client.HSet(background, "lock:wait:{lock:m}", "shared", fmt.Sprintf("shared %d 1 %d", until, gaps))
		},
		"clients of other kinds stay away": func(t *rapid.T) {
			if m.shared == nil {
				t.Skip()
			}
			n.client.HSet(background, "lock:wait:{lock:m}", "shared", "shared 1 1 1")
			m.shared = &sharing{over: true, gaps: 1}
		},
		"the counter jumps": func(t *rapid.T) {
			m.fence = max(m.fence, number.Draw(t, "to"))
			n.client.Set(background, "lock:fence:{lock:m}", fmt.Sprint(m.fence, " 0"), 0)
		},
		"expire": func(t *rapid.T) {
			n.client.Del(background, "lock:m")
			m.holder = ""
		},
		"a waiter dies": func(t *rapid.T) {
			tokens := slices.Sorted(maps.Keys(m.waiters))
			if len(tokens) == 0 {
				t.Skip()
			}
			token := rapid.SampledFrom(tokens).Draw(t, "which")
			record := strings.Fields(n.client.HGet(background, "lock:wait:{lock:m}", token).Val())
			record[0] = strconv.FormatInt(time.Now().Add(-time.Minute).UnixMilli(), 10)
			n.client.HSet(background, "lock:wait:{lock:m}", token, strings.Join(record, " "))
			w := m.waiters[token]
			w.until = false
			m.waiters[token] = w
		},
		"birth": func(t *rapid.T) {
			birth(t, flag.Draw(t, "nothing forgotten"))
		},
		"restart": func(t *rapid.T) { restart(t, rapid.SampledFrom([]string{"a", "b"}).Draw(t, "run")) },
		"snapshot": func(t *rapid.T) {
			data, err := takeSnapshot(n.client)
			if err != nil {
				t.Fatal(err)
			}
			snapshots = append(snapshots, saved{data, m.clone()})
		},
		"restart from a snapshot": func(t *rapid.T) {
			if len(snapshots) == 0 {
				t.Skip()
			}
			from := snapshots[rapid.IntRange(0, len(snapshots)-1).Draw(t, "which")]
			if err := from.data.load(n.client); err != nil {
				t.Fatal(err)
			}
			m = from.model.clone()
			restart(t, fmt.Sprint("run", len(snapshots)))
		},
		"a waiter's record ages": func(t *rapid.T) {
			token, _ := m.head()
			w := m.waiters[token]
			if !w.until || w.aged {
				t.Skip()
			}
			until, rest, _ := strings.Cut(n.client.HGet(background, "lock:wait:{lock:m}", token).Val(), " ")
			ms, _ := strconv.ParseInt(until, 10, 64)
			n.client.HSet(background, "lock:wait:{lock:m}", token, fmt.Sprint(ms-modelAge, " ", rest))
			w.aged = true
			m.waiters[token] = w
		},
		// A quarantine is over by the node's own marker, which must not end it.
		"admit": func(t *rapid.T) {
			if !m.quarantined {
				t.Skip()
			}
			passed := 2 * m.longest
			_, rest, _ := strings.Cut(n.client.Get(background, "lock:node").Val(), " ")
			marker := fmt.Sprint(time.Now().UnixMilli()-passed, " ", rest)
			n.client.Set(background, "lock:node", marker, 0)
			compare(t, "holder before admission", n.run(t, "holder", 2, ""), m.tell())
			reported := rapid.SampledFrom([]int64{0, m.longest, modelTTL * 3 / 2}).Draw(t, "the others' longest TTL")
			got, err := n.client.Eval(background, lockcore.ScriptSource("admit"), []string{"lock:node"}, marker, reported, 1, 0).Text()
			if err != nil {
				t.Fatal(err)
			}
			m.longest, m.quarantined = max(m.longest, reported), reported >= passed
			if strings.HasPrefix(got, "0 0 ") == m.quarantined {
				t.Fatalf("admit answered %q; in quarantine: %v", got, m.quarantined)
			}
		},
		"": func(t *rapid.T) {
			if got, want := n.state(t), m.state(); got != want {
				t.Fatalf("stored:\n%s\nthe model:\n%s", got, want)
			}
			for _, want := range m.heard {
				ctx, cancel := context.WithTimeout(background, 20*time.Second)
				select {
				case got := <-n.heard:
					if got.Payload != want {
						t.Fatalf("heard %q, want %q", got.Payload, want)
					}
				case <-ctx.Done():
					t.Fatalf("never heard %q", want)
				}
				cancel()
			}
			m.heard = nil
		},
	}
	// Half of what happens is what happens most in life.
	for i := range 4 {
		actions[fmt.Sprint("acquire ", i)] = actions["acquire"]
		actions[fmt.Sprint("release ", i)] = actions[[]string{"release", "plain release"}[i%2]]
	}
	t.Repeat(actions)
}
