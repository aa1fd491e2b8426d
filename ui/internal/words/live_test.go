package words

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

const (
	tokenA = "a91f52c7-6d7e-4a07-9a5e-1f6b0c2d3c0d 1773489751400000 worker-7f9c:4411"
	tokenB = "77be0012-93aa-4c1e-8e0b-55d1c02f0142 1773489869100000 api-2:88"
)

func ago(d time.Duration) time.Time { return now.Add(-d) }

func TestDoubtAboutTheLibrary(t *testing.T) {
	for want, l := range map[string]inspect.Lock{
		"": {Library: dialect.Dlock, Confidence: dialect.Certain},
		"possibly redsync, based only on the value format": {Library: "redsync", Confidence: dialect.Possible},
		"likely bull, based on the key's format":           {Library: "bull", Confidence: dialect.Likely},
		"the value format matches a, b or c":               {Library: dialect.Unknown, Candidates: []string{"a", "b", "c"}},
		"the value format matches a or b":                  {Library: "a/b", Candidates: []string{"a", "b"}, Confidence: dialect.Possible},
		"likely a; the value format matches a or b":        {Library: "a", Candidates: []string{"a", "b"}, Confidence: dialect.Likely},
	} {
		if got := string(Doubt(&l)); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestReplicasAreNoVotes(t *testing.T) {
	for _, c := range []struct {
		topology           inspect.Topology
		up, replicas, down int
		says               text.Safe
	}{
		{inspect.Redlock, 5, 0, 0, "5 of 5 nodes up, quorum 3: tolerates 2 failures"},
		{inspect.Redlock, 4, 1, 0, "5 of 5 nodes up, 4 can vote, quorum 3: tolerates 1 more failure; n5 is a replica"},
		{inspect.Redlock, 3, 1, 1, "4 of 5 nodes up, 3 can vote, quorum 3: no redundancy left; n4 is a replica"},
		{inspect.Redlock, 1, 2, 0, "3 of 3 nodes up, 1 can vote, quorum 2: no lock can be acquired or renewed; n2 and n3 are replicas"},
		{inspect.Redlock, 1, 1, 3, "NO QUORUM: 2 of 5 nodes up, quorum 3; no lock can be acquired or verified"},
		{inspect.Single, 0, 1, 0, "single primary: if it fails, locks not yet replicated are lost"},
	} {
		tg := inspect.Target{Topology: c.topology}
		for i := range c.up + c.replicas + c.down {
			n := inspect.NodeStatus{Name: "n" + string(rune('1'+i)), State: inspect.NodeUp}
			switch {
			case i >= c.up+c.replicas:
				n.State = inspect.NodeDown
			case i >= c.up:
				n.State = inspect.NodeReplica
			}
			tg.Nodes = append(tg.Nodes, n)
		}
		tg.Quorum = len(tg.Nodes)/2 + 1
		if got := (Census{}).Quorum(&inspect.Snapshot{Target: tg}); got != c.says {
			t.Errorf("%d up, %d replicas, %d down: it says %q", c.up, c.replicas, c.down, got)
		}
	}
}

func TestSpacesAroundAKeyAreSeen(t *testing.T) {
	for key, want := range map[string]string{"lock:a ": `lock:a\x20`, " lock:a b": `\x20lock:a b`, "": "(empty name)"} {
		if got := live.Key(key); string(got) != want {
			t.Errorf("%q is shown as %q, want %q", key, got, want)
		}
	}
}

func TestTokensAreToldApart(t *testing.T) {
	for _, tokens := range [][]string{
		{"worker-1", "worker-2"}, {"abcdeX", "abcdeY"}, {"prefix-that-is-long-1-tail", "prefix-that-is-long-2-tail"},
		{tokenA, tokenA[:40] + "X worker-1:2"}, {tokenA, tokenB}, {"abcd", "abcdef"}, {"aaaa1111-same-end", "aaaa2222-same-end"},
	} {
		l := inspect.Lock{Owners: []inspect.Owner{{Token: tokens[0]}}, Copies: []inspect.Copy{{Token: tokens[0]}, {Token: tokens[1]}}}
		for name, f := range map[string]func(*inspect.Lock, string) string{
			"tiny":  func(l *inspect.Lock, s string) string { return string(live.TinyToken(l, s)) },
			"short": func(l *inspect.Lock, s string) string { return string(live.ShortToken(l, s)) },
		} {
			a, b := f(&l, tokens[0]), f(&l, tokens[1])
			if a == b {
				t.Errorf("%s: both are %q", name, a)
			}
			if name == "tiny" && len([]rune(a)) > 8 {
				t.Errorf("%q is no short form", a)
			}
		}
	}
}

func TestArmWord(t *testing.T) {
	for key, want := range map[string]string{
		"lock:search:reindex": "reindex", "lock:plain": "plain", "single": "single", "a/b": "b", "lock:x:": "x:",
		"lock:注文": "release", "lock:a\x1bb": "release",
		"lock:" + strings.Repeat("n", 40): "release", "lock:a b": "release", "": "release", `lock:a\b`: "release",
		"bull:mail:17:lock": "lock", "uniquejobs:9c:LOCKED": "LOCKED", "lock:user:7:sync": "sync", "lock:padlock": "padlock",
	} {
		l := inspect.Lock{ID: inspect.ID{Key: key}}
		l.Resource = strings.TrimPrefix(key, "lock:")
		if got, _ := ArmWord(l, tokenA); got != want {
			t.Errorf("%q: type %q, want %q", key, got, want)
		}
	}
	if got, _ := ArmWord(inspect.Lock{ID: inspect.ID{Key: "注"}}, "\x00\x01"); got != "release" {
		t.Errorf("without anything to type: %q", got)
	}
}

func TestAliveHint(t *testing.T) {
	base := inspect.Lock{State: inspect.Held, Expiry: inspect.Expiry{At: now.Add(20 * time.Second)}}
	base.FullTTL = 10 * time.Second
	base.HeldSince, base.HeldIsMinimum = ago(time.Hour), true
	renewed := base
	renewed.Renewals, renewed.LastRenewal = 3, ago(4*time.Second)
	quietOne := renewed
	quietOne.LastRenewal = ago(time.Minute)
	forever := base
	forever.Expiry = inspect.Expiry{Never: true}
	idle := forever
	idle.Idle = inspect.Known(time.Hour)
	// Its time to live says nothing about how often its holder shows up.
	usual, stopped := base, renewed
	usual.FullTTL, usual.Habits.Renews = 10*time.Minute, 15*time.Second
	stopped.FullTTL, stopped.RenewalPeriod, stopped.LastRenewal = 10*time.Minute, 10*time.Second, ago(time.Minute)
	newcomer := base
	newcomer.HeldSince = ago(2 * time.Second)
	young := base
	young.HeldSince, young.HeldIsMinimum = ago(2*time.Second), false
	for name, c := range map[string]struct {
		l             inspect.Lock
		alive, silent bool
	}{
		"renewed lately":      {l: renewed, alive: true},
		"renewed long ago":    {l: quietOne, silent: true},
		"never renewed":       {l: base},
		"renews by habit":     {l: usual},
		"renewals stopped":    {l: stopped, silent: true},
		"no expiry":           {l: forever},
		"no expiry and idle":  {l: idle},
		"first seen just now": {l: newcomer},
		"just taken":          {l: young},
	} {
		if sign := c.l.Sign(now); sign.Alive() != c.alive || sign.Silent() != c.silent {
			t.Errorf("%s: %s", name, signText(&c.l, now, now))
		}
	}
	for _, l := range []inspect.Lock{forever, idle} {
		if says := signText(&l, now, now); !strings.Contains(string(says), "no renewals to observe") {
			t.Errorf("without expiry: %s", says)
		}
	}
}

// A node that another owner's token is on from the beginning has not changed.
func TestOthersCopyHasNotChanged(t *testing.T) {
	n := inspect.NodeOutcome{Node: "n1", Outcome: inspect.OutChanged, Detail: "stores another token"}
	for planned, want := range map[bool]text.Safe{true: "different holder, not released: stores another token", false: "unchanged: stores another token"} {
		r := Release{Result: inspect.Result{Plan: inspect.Plan{Steps: []inspect.Step{{Node: "n1", Send: planned}}}}}
		if got := r.OnNode(n, now); got != want {
			t.Errorf("planned %v: %q", planned, got)
		}
	}
}
