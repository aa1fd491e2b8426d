package tui

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestLocksLostInARestartNameThePreviousHolder(t *testing.T) {
	t.Parallel()
	s := newServerScreen(t, 5, inspect.Config{Interval: 200 * time.Millisecond})
	s.set("lock:a", uuidToken(1), 15*time.Minute)
	s.set("lock:b", uuidToken(2), 15*time.Minute)
	s.until("both locks", func(inspect.Snapshot) bool { return s.shows("HELD lock:a .* HELD lock:b") })
	for _, n := range s.lab.Nodes()[:3] {
		if err := n.Restart(t.Context(), true); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range s.clients[:3] {
		if err := c.SetNX(t.Context(), "lock:a", uuidToken(3), 15*time.Minute).Err(); err != nil {
			t.Fatal(err)
		}
	}
	s.until("both losses", func(inspect.Snapshot) bool { return s.shows(`LOST lock:b .* TWO-HOLDERS\? lock:a`) })
	s.want(`Lock lost in a node restart at .* The holder \(token ` + uuidToken(2) + `\) may still be running`)
	s.press("j", "j")
	s.want(`Lock lost in a node restart at .* then reacquired. The previous holder \(token ` + uuidToken(1) + `\) may still be running`)
}
