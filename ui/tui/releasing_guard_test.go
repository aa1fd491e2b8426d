package tui

import (
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
)

func TestTheDialogAsksAgainAfterAHandoverThatOnlyTheServerSaw(t *testing.T) {
	s := newServerScreen(t, 1, inspect.Config{})
	nodes, err := node.OpenAll(s.lab.URLs(), node.Options{Timeout: 5 * time.Second, DialTimeout: 5 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	s.app.backend.source = inspect.New(nodes, inspect.Config{})
	stored := func() bool { return s.clients[0].Exists(t.Context(), "lock:billing").Val() == 1 }
	watching := func() bool { return strings.Contains(s.clients[0].ClientList(t.Context()).Val(), "cmd=watch") }
	confirm := func() {
		s.press(strings.Split(s.confirmationWord(), "")...)
		s.press("enter")
	}
	s.set("lock:billing", "1", 0)
	s.until("the lock", func(snap inspect.Snapshot) bool { return len(snap.Locks) == 1 })

	s.press("down", "X")
	if !watching() {
		t.Fatal("the dialog does not watch the key")
	}
	s.press("esc")
	labtest.Eventually(t, "the closed dialog's connection to end", func() bool { return !watching() })

	s.press("X")
	s.set("lock:billing", "1", 0)
	confirm()
	s.mustShow("The key was written since it was shown")
	if !stored() {
		t.Fatal("the next holder's lock was deleted")
	}
	s.tick()
	confirm()
	if stored() {
		t.Errorf("the second confirmation has not released it:\n%s", s.view())
	}
}
