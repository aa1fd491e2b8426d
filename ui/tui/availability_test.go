package tui

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
)

// screensOf shows what servers report, on a narrow and on a wide screen.
func screensOf(t *testing.T, urls []string) (narrow, wide *testScreen) {
	t.Helper()
	nodes, err := node.OpenAll(urls, node.Options{ReadOnly: true, Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	snap, _ := inspect.New(nodes, inspect.Config{}).Look(t.Context()) // the nodes' states have the error
	narrow, wide = newScreen(t, 80, 24, plain, Config{}), newScreen(t, 120, 36, plain, Config{})
	for _, s := range []*testScreen{narrow, wide} {
		s.now = snap.At
		s.load(snap)
		s.tick()
	}
	return narrow, wide
}

func sendTo(t *testing.T, n *lab.Node, args ...any) {
	t.Helper()
	if err := labtest.Client(t, n).Do(t.Context(), args...).Err(); err != nil {
		t.Fatal(err)
	}
}

func TestTheMarginIsThatOfTheLocks(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 5, Kind: lab.Process})
	fill := func(nodes ...int) {
		for _, n := range nodes {
			sendTo(t, l.Nodes()[n-1], "EVAL",
				"for i = 1, 26 do redis.call('SET', 'lock:job:'..i, string.format('7f9c24e5-1f1f-4c3a-9f0e-%012d', i), 'EX', 600) end return 1", 0)
		}
	}
	fill(1, 3, 4)
	narrow, wide := screensOf(t, l.URLs())
	for _, s := range []*testScreen{narrow, wide} {
		for _, view := range []string{"1", "2"} {
			s.press(view)
			s.mustShow("26 locks lose quorum if n1, n3 or n4 fails")
			s.mustNotShow("tolerates", "can lose", "next renewal")
		}
	}
	fill(2)
	_, wide = screensOf(t, l.URLs())
	wide.mustShow("26 locks lose quorum if 2 of n1, n2, n3 and n4 fail")
	fill(5)
	_, wide = screensOf(t, l.URLs())
	wide.mustShow("tolerates 2 failures")
}

func TestAnUnreadableNodeIsNoOutage(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	n := l.Nodes()[0]
	check := func(url, cause, remedy string) {
		t.Helper()
		narrow, wide := screensOf(t, []string{url})
		for _, s := range []*testScreen{narrow, wide} {
			for view, node := range map[string]string{"1": "this node", "2": "n1"} {
				s.press(view)
				s.mustShow("dlock cannot read "+node, cause, remedy)
				s.mustNotShow("no lock can", "unable to acquire", "UNREACHABLE", "0/1 nodes up", " DOWN")
			}
		}
	}
	sendTo(t, n, "ACL", "SETUSER", "viewer", "on", ">look-only", "~*", "+@all", "-scan")
	check("redis://viewer:look-only@"+n.Addr(), "NOPERM", "SCAN")
	check("redis://viewer:mistyped@"+n.Addr(), "WRONGPASS", "DLOCK_PASSWORD")
	sendTo(t, n, "CONFIG", "SET", "lua-time-limit", 1)
	c := labtest.Client(t, n)
	go labtest.Client(t, n).Eval(t.Context(), "while true do end", nil)
	labtest.Eventually(t, "the script to run", func() bool {
		err := c.Ping(t.Context()).Err()
		return err != nil && strings.HasPrefix(err.Error(), "BUSY")
	})
	check(n.URL(), "BUSY", "SCRIPT KILL")
}

func TestAFullServerHasABanner(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	n := l.Nodes()[0]
	sendTo(t, n, "SET", "lock:a", "token-a", "EX", 600)
	sendTo(t, n, "CONFIG", "SET", "maxmemory-policy", "noeviction")
	sendTo(t, n, "CONFIG", "SET", "maxmemory", 1)
	narrow, wide := screensOf(t, l.URLs())
	for _, s := range []*testScreen{narrow, wide} {
		for _, view := range []string{"1", "3"} {
			s.press(view)
			s.mustShow("no new lock can be acquired: maxmemory reached on n1")
			s.mustNotShow("no problems", "NO PROBLEMS")
		}
	}
}
