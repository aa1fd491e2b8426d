package tui

import (
	"bytes"
	"context"
	"encoding/json"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"

	"dlock/inspect"
	"dlock/lockcore/node"
)

// onServers is a screen of 80x24 on servers that fill has given their keys. It is for a test on
// the clock of synctest: on real time, a stall could exceed the time limit of the dialog's reads.
func onServers(t *testing.T, n int, c inspect.Config, fill func(i int, m *miniredis.Miniredis)) (*testScreen, inspect.Snapshot) {
	time.Sleep(time.Until(t0)) // that clock begins in 2000, before the times in the tokens
	var nodes []*node.Node
	for i := range n {
		m := miniredis.NewMiniRedis()
		t.Cleanup(m.Close)
		fill(i, m)
		one, err := node.Open("redis://127.0.0.1:"+strconv.Itoa(7001+i), node.Options{
			Name:   "n" + strconv.Itoa(1+i),
			Dialer: func(context.Context, string, string) (net.Conn, error) { return m.Dial() },
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = one.Close() })
		nodes = append(nodes, one)
	}
	in := inspect.New(nodes, c)
	snap, err := in.Look(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s := newScreen(t, 80, 24, plain, Config{})
	s.app.backend.source, s.now = in, time.Now()
	s.load(snap)
	return s, snap
}

func TestReleaseDialogFits80x24(t *testing.T) {
	t.Parallel()
	synctest.Test(t, testReleaseDialogFits80x24)
}

func testReleaseDialogFits80x24(t *testing.T) {
	rows, err := os.ReadFile("../../inspect/testdata/stuck.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	s, snap := onServers(t, 1, inspect.Config{All: true}, func(_ int, m *miniredis.Miniredis) {
		for row := range bytes.Lines(rows) {
			var kind, key, value string
			var ttl time.Duration
			if json.Unmarshal(row, &[]any{&kind, &key, &value, &ttl}) == nil && m.Set(key, value) == nil && ttl > 0 {
				m.SetTTL(key, ttl*time.Millisecond)
			}
		}
	})
	shown := 0
	for _, l := range snap.Locks {
		s.run(s.app.openRelease("", []*inspect.Lock{l}, nil))
		if s.app.dialog.TakesText() {
			shown++
			if strings.Contains(s.view(), "more line") {
				t.Errorf("it scrolls:\n%s", s.view())
			}
		}
		s.press("esc")
	}
	if shown < 10 {
		t.Errorf("only %d dialogs were shown", shown)
	}
}

func TestBothOwnersOfASplitGetOneVerdict(t *testing.T) {
	t.Parallel()
	synctest.Test(t, testBothOwnersOfASplitGetOneVerdict)
}

func testBothOwnersOfASplitGetOneVerdict(t *testing.T) {
	s, _ := onServers(t, 3, inspect.Config{}, func(i int, m *miniredis.Miniredis) {
		if i < 2 && m.Set("lock:report", []string{tokenA, tokenB}[i]) != nil {
			t.Fatal("the key was not set")
		}
	})
	s.press("g", "X", "down", "down", "enter")
	s.mustNotShow("more line")
	s.press(strings.Split("report", "")...)
	s.tick()
	s.press("enter")
	s.mustShow("Deleted on 2 of 3 nodes. The lock is free.")
	s.mustNotShow("Another token", "not free")
}
